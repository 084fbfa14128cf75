/* peer.h -- tracks a peer's health, and when to retry it, using exponential backoff with jitter.
 *
 * Does no I/O: the node consults it before sending, and records each result.
 * Thread: the owner's. */
#ifndef RK_NETWORK_PEER_H
#define RK_NETWORK_PEER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"

struct peer_health {
    uint32_t failures;        /* consecutive failures */
    uint64_t retry_at_ms;     /* earliest retry; 0: immediately */
    uint64_t last_success_ms; /* 0: never */
    uint64_t last_failure_ms;
    bool is_reported_down; /* the outage was logged; cleared by a success */
    bool is_lookup_blamed; /* that log line gave the name lookup as the reason */
};

void peer_health_init(struct peer_health *health);
/* Whether the backoff allows a bulk message now. Votes and heartbeats are exempt: they are rare and small,
 * and delaying them beyond the election timeout would cause an election. */
bool peer_health_may_send_bulk(const struct peer_health *health, uint64_t now_ms);
void peer_health_success(struct peer_health *health, uint64_t now_ms);
/* The backoff doubles from `base_ms` up to `max_ms`. The actual delay is a random 50 to 100% of it. */
void peer_health_failure(struct peer_health *health, uint64_t now_ms, uint32_t base_ms,
                         uint32_t max_ms, struct rk_prng *prng);

#endif
