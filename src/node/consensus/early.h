/* early.h -- appends that overtook the one before them, since several connections carry them: held for a
 * moment. Nothing depends on that but speed. Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_EARLY_H
#define RK_NODE_CONSENSUS_EARLY_H

#include <stdbool.h>

#include "base/status.h"
#include "raft/types.h"

struct http_exchange;

enum { EARLY_MAX = 64 };

/* Zeroed: none is held. */
struct early_appends {
    struct {
        struct http_exchange *exchange;
        raft_index previous; /* the entry that it follows */
    } items[EARLY_MAX];
    uint32_t count;
    uint64_t since_ms; /* the oldest is held */
};

/* False: there is no room for more of them. */
RK_MUST_USE bool early_hold(struct early_appends *early, struct http_exchange *exchange,
                            raft_index previous, uint64_t now_ms);
/* Takes those out that follow an entry up to `last`, in the order in which they came; returns how many. */
uint32_t early_take(struct early_appends *early, raft_index last,
                    struct http_exchange *ret[EARLY_MAX]);

#endif
