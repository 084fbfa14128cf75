/* outages.h -- notices on every member when a service loses its last healthy instance, and when it gets one.
 *
 * It remembers one healthy instance of each service, the witness, so changes of other instances need no search. If the
 * witness fails, a search for another runs a slice at a time. Changes during such a search are judged together.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_STATUS_OUTAGES_H
#define RK_NODE_STATUS_OUTAGES_H

#include "node/status/outage_lines.h"
#include "statemachine/journal/journal.h"

enum { OUTAGES_ENTRY_SLICE = 64, OUTAGES_TURN_SLICE = 256 }; /* in services, instances and checks */

struct outages {
    struct outage_lines lines;
    /* Gets each change, even those that are not logged. May be NULL. */
    void (*on_change)(void *context, const struct journal_event *event);
    void *context;
    raft_index judged_index; /* on_change has got all changes up to here */
    struct omap_heap heap;
    /* name -> the witness as NODE 0 ID, or nothing if the service is down; flags: the since_index of its last search */
    struct omap services;
    struct omap due;       /* the names of the services that have changed */
    const struct sm *sm;   /* only compared, to notice a replaced state */
    raft_index seen_index; /* all changes up to here are in `due` */
    raft_index
        quiet_index; /* changes up to here are not logged, because an earlier process may have done so */
    raft_index replaced_index; /* of the last snapshot or restore */
    bool is_sweeping;          /* all services after `swept` are due as well */
    bool has_swept;            /* `services` has been complete */
    char swept[REGISTRY_NAME_SIZE_MAX + 1];
    struct outage_search {
        char service[REGISTRY_NAME_SIZE_MAX + 1]; /* empty between searches */
        struct registry_key position;             /* the last instance that was examined */
        bool is_partial;                          /* this pass began at the witness */
        bool was_up;
        bool is_quiet;
        raft_index began_index; /* of this pass */
        raft_index
            since_index; /* instances that have not changed since then are critical; 0: unknown */
        struct outage_reason reason;
    } search;
};

void outages_open(struct outages *outages);
void outages_close(struct outages *outages);

/* Call it after each command. `replayed_index` is the end of the Raft log at startup. */
void outages_applied(struct outages *outages, const struct sm *sm, raft_index index,
                     raft_index replayed_index);
/* Returns true if work remains. */
bool outages_turn(struct outages *outages, const struct sm *sm, raft_index replayed_index,
                  uint64_t now_ms);

#endif
