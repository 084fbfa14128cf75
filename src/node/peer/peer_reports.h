/* peer_reports.h -- tracks and logs the reachability of a peer. Each problem is logged once, until the peer
 * responds again. Thread: the node thread. */
#ifndef RK_NODE_PEER_PEER_REPORTS_H
#define RK_NODE_PEER_PEER_REPORTS_H

#include "network/link.h"
#include "node/peer/peers.h"

/* Records a failed request. Appends to the peer back off, longer after each failure. */
void peer_failed(struct peer *peer, uint64_t now_ms, struct rk_prng *prng, const char *reason);
/* Records a valid response from this member, which ends the backoff and rearms the log messages. */
void peer_answered(struct peer *peer, uint64_t now_ms);
/* Logs the reason for which the peer rejected a request. */
void peer_refused(struct peer *peer, struct rk_bytes reason);

/* Describes why `result` is not a usable response. The text is static. */
const char *peer_failure(const struct link_result *result);
/* Logs the peer as unreachable without starting a backoff. */
void peer_report_down(struct peer *peer, const struct link_result *result);

/* Returns true the first time that `reason` is seen since the peer's last valid response. */
bool peer_refusal_is_new(struct peer *peer, const char *reason);

/* Whether no request has failed or been rejected since the last valid response from this member. */
bool peer_is_confirmed(const struct peer *peer);

#endif
