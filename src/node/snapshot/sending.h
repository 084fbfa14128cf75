/* sending.h -- the leader's side of InstallSnapshot (diss. 5). The file is sent in chunks, each with the
 * complete offer, and one chunk per peer is in flight. Every response reports how many bytes the peer
 * has, so after a failure the core repeats its offer and the transfer resumes from there.
 * The state of a transfer is in peer->sending. Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_SENDING_H
#define RK_NODE_SNAPSHOT_SENDING_H

#include "node/peer/peers.h"
#include "node/snapshot/env.h"

enum {
    SENDING_TIMEOUT_MS = 10 * 1000,     /* the shortest timeout of the request for one chunk */
    SENDING_REFUSED_MS = 1000,          /* the backoff after a peer has rejected a snapshot */
    SENDING_REFUSED_MAX_MS = 30 * 1000, /* the backoff doubles up to this limit */
    SENDING_POLL_MS = 20,               /* between two requests to a peer that is busy */
};

/* Starts the transfer for an offer of the core. */
void sending_begin(const struct snapshot_env *env, struct peer *peer,
                   const struct snapshot_offer *offer);

/* Takes the result of a SNAP_PIECE, and sends that chunk. */
void sending_read(const struct snapshot_env *env, const struct snap_job *job);

/* Takes the result of an OUTGOING_SNAPSHOT request. */
void sending_response(const struct snapshot_env *env, const struct outgoing *outgoing,
                      const struct link_result *result);

void sending_turn(const struct snapshot_env *env);
uint64_t sending_deadline_ms(const struct snapshot_env *env);

#endif
