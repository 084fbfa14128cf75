/* scrub.h -- incrementally verifies the items in memory against their hashes.
 *
 * The state digest sums hashes that were computed when the items were written, so a later bit flip changes
 * what clients read but not the digest. Only rehashing detects it. Each step resumes after the last key in
 * the current maps, so every item that survives a round is verified.
 *
 * Thread: the state machine's owner, between commands. */
#ifndef RK_STATEMACHINE_IMAGE_SCRUB_H
#define RK_STATEMACHINE_IMAGE_SCRUB_H

#include <stdbool.h>

#include "base/buf.h"
#include "raft/types.h"
#include "statemachine/sm.h"

struct sm_scrub {
    uint32_t map;        /* which of the maps is being walked */
    struct rk_buf after; /* the last key verified in that map */
    bool has_after;
    uint64_t rounds; /* completed passes over all maps */
};

void sm_scrub_init(struct sm_scrub *scrub);
void sm_scrub_done(struct sm_scrub *scrub);

/* Verifies about `budget` bytes of items, stopping at the end of a round. Returns false on a corrupt item
 * and stores its modify_index, which may itself be corrupt, in *ret_index. */
RK_MUST_USE bool sm_scrub_step(struct sm_scrub *scrub, struct sm *sm, size_t budget,
                               raft_index *ret_index);

#endif
