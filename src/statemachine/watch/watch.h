/* watch.h -- tracks blocking queries and finds those that a new root wakes.
 *
 * A watcher waits until its topic's index exceeds a given value. Changes are found by comparing published
 * roots, whose tree nodes store their subtree's highest index, so no command can forget to notify a
 * watcher. A change that is undone before the next root is not observed.
 *
 * Registration checks the root from which the next comparison starts, on the same thread, so no change is
 * missed in between. A topic that stays absent wakes nobody, although its fallback index rises with every
 * write. Nor does a topic that keeps its digest.
 *
 * Watchers of one topic share a group. They are woken in bounded batches, so that a popular key cannot
 * stall the node. Sockets and timeouts are handled elsewhere. Thread: the node thread. */
#ifndef RK_STATEMACHINE_WATCH_WATCH_H
#define RK_STATEMACHINE_WATCH_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "statemachine/query.h"

struct sm_watch_set;
struct sm_watch_group;

/* Embedded in the waiting request. A zeroed watcher is not registered. */
struct sm_watcher {
    struct sm_watcher *previous;
    struct sm_watcher *next;
    struct sm_watch_group *group; /* NULL: not registered */
    raft_index after;
    const struct acl_rights *reader;          /* the topic's reader; borrowed while it waits */
    const struct sm_topic_instance *instance; /* likewise */
    raft_index evaluated_index;               /* the applied index at the last evaluation */
    uint64_t digest;                          /* the topic's digest as of `after`; 0: unknown */
    bool was_absent;                          /* the topic was absent when last evaluated */
    bool may_be_lost; /* `after` may be the index of a change that a recovery has lost */
};

struct sm_watch_set *sm_watch_set_new(void);
void sm_watch_set_free(struct sm_watch_set *set); /* must be empty (asserted); NULL is allowed */

/* Switches to a newly published root, which must stay valid until the next call. Marks the changed topics
 * for sm_watch_next(). */
void sm_watch_advance(struct sm_watch_set *set, const struct sm_root *root);

/* Registers the watcher to wait for an index above `after`, and copies the topic. Returns false without
 * registering it if the index is already higher. */
RK_MUST_USE bool sm_watch_add(struct sm_watch_set *set, const struct sm_topic *topic,
                              raft_index after, struct sm_watcher *watcher);
void sm_watch_remove(struct sm_watch_set *set, struct sm_watcher *watcher);

/* Unregisters and returns the next watcher to wake. The work is subtracted from *budget. Returns NULL if
 * none is left or the budget is spent; sm_watch_is_due() tells which. */
struct sm_watcher *sm_watch_next(struct sm_watch_set *set, uint32_t *budget);
bool sm_watch_is_due(const struct sm_watch_set *set);

#endif
