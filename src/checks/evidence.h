/* evidence.h -- decides whether a host's other checks show that it is alive, so that the host check need not connect.
 *
 * Some programs log every connection that sends nothing, or block its source. A check counts only if the member would
 * learn of the host's death from it about as soon as from its own probes.
 *
 * Thread: the runner's. */
#ifndef RK_CHECKS_EVIDENCE_H
#define RK_CHECKS_EVIDENCE_H

#include "checks/runner_internal.h"

enum {
    EVIDENCE_POLL_MS = 500,
    /* Once the evidence has lapsed, the probes follow each other at once, with this timeout. */
    EVIDENCE_LAPSED_TIMEOUT_MS = 1000,
};

/* `check` is the host's serfHealth. Returns false until a probe has found a port that answers (host.h). */
bool evidence_shows_alive(const struct runner *runner, const struct registry_item *check);

#endif
