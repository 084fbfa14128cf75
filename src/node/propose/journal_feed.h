/* journal_feed.h -- proposes what the journal (statemachine/journal/journal.h) cannot derive from the commands: the time, the
 * beginning of a term, the outages of services, and the administrative requests to the leader.
 *
 * Every member queues the outages that it notices until the journal covers their entries, so an election loses none.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_JOURNAL_FEED_H
#define RK_NODE_PROPOSE_JOURNAL_FEED_H

#include "node/propose/proposals.h"
#include "statemachine/journal/journal.h"

struct journal_feed {
    struct proposals *proposals; /* borrowed */
    struct rk_buf outages;       /* encoded events, oldest first */
    size_t outages_offset;       /* of the first one that still waits */
    raft_index overflow_index;   /* of the last outage that did not fit, or 0 */
    raft_term announced_term;
    struct raft_entry_id proposed;
    uint64_t pause_until_ms;
    uint64_t clock_due_ms; /* when to compare the journal's clock again */
};

void journal_feed_open(struct journal_feed *feed, struct proposals *proposals);
void journal_feed_close(struct journal_feed *feed);

/* Queues a JOURNAL_SERVICE_DOWN or JOURNAL_SERVICE_UP, whose numbers[1] is the index of the service. `context` is the feed. */
void journal_feed_outage(void *context, const struct journal_event *event);

/* Proposes an event at once on the leader. Below this release's feature level, it does nothing. */
void journal_feed_propose(struct proposals *proposals, const struct journal_event *event);

/* All outages up to the entry `judged_index` have been queued. */
void journal_feed_turn(struct journal_feed *feed, raft_index judged_index);
uint64_t journal_feed_deadline_ms(const struct journal_feed *feed); /* UINT64_MAX: none */

#endif
