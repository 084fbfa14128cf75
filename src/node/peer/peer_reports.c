#include "node/peer/peer_reports.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/log.h"
#include "base/net/peer_refusal.h"

enum {
    BACKOFF_MS_MIN = 20,
    BACKOFF_MS_MAX = 1000,
};

static const char lookup_pending[] = "the DNS lookup of its name has not finished";
static const char lookup_failed[] = "the DNS lookup of its name failed";

/* Logs the peer as unreachable once, and again if the cause changes to or from a name lookup. */
static void report_down(struct peer *peer, const char *reason)
{
    const bool is_lookup = reason == lookup_pending || reason == lookup_failed;

    (void)snprintf(peer->failure, sizeof(peer->failure), "%s", reason);
    if (!peer->health.is_reported_down || peer->health.is_lookup_blamed != is_lookup) {
        peer->health.is_lookup_blamed = is_lookup;
        peer->health.is_reported_down = true;
        rk_log(RK_LOG_WARN, "peer", "unreachable", RK_TEXT("peer", peer->name),
               RK_TEXT("address", peer->address), RK_TEXT("reason", reason), RK_END);
    }
}

const char *peer_failure(const struct link_result *result)
{
    if (result->lookup != LINK_LOOKUP_OK) {
        return result->lookup == LINK_LOOKUP_PENDING ? lookup_pending : lookup_failed;
    }
    if (result->status == RK_OK) {
        return "the server is not a peer: is it an address for clients?";
    }
    if (result->status != RK_NOT_FOUND) {
        return "no complete response arrived in time";
    }
    return result->is_timed_out ? "connecting timed out: it is down, cut off, or too distant for "
                                  "election-timeout"
                                : "nobody listens there";
}

void peer_report_down(struct peer *peer, const struct link_result *result)
{
    report_down(peer, peer_failure(result));
}

void peer_failed(struct peer *peer, uint64_t now_ms, struct rk_prng *prng, const char *reason)
{
    peer_health_failure(&peer->health, now_ms, BACKOFF_MS_MIN, BACKOFF_MS_MAX, prng);
    report_down(peer, reason);
}

void peer_answered(struct peer *peer, uint64_t now_ms)
{
    if (peer->health.is_reported_down) {
        rk_log(RK_LOG_INFO, "peer", "reachable", RK_TEXT("peer", peer->name),
               RK_TEXT("address", peer->address), RK_END);
    }
    peer_health_success(&peer->health, now_ms);
    peer->refusals_reported = 0;
    peer->failure[0] = '\0';
}

bool peer_is_confirmed(const struct peer *peer)
{
    return !peer->health.is_reported_down && peer->refusals_reported == 0;
}

bool peer_refusal_is_new(struct peer *peer, const char *reason)
{
    const uint32_t bit = UINT32_C(1) << (rk_crc32c(0, reason, strlen(reason)) % 32);
    const bool is_new = (peer->refusals_reported & bit) == 0;

    peer->refusals_reported |= bit;
    return is_new;
}

void peer_refused(struct peer *peer, struct rk_bytes reason)
{
    char text[NODE_FAILURE_SIZE] = "";
    const uint32_t size = reason.size < NODE_FAILURE_SIZE - 1 ? reason.size : NODE_FAILURE_SIZE - 1;

    if (size > 0) {
        memcpy(text, reason.data, size);
    }
    (void)snprintf(peer->failure, sizeof(peer->failure), PEER_PHRASE_REFUSES "%.*s",
                   (int)(sizeof(peer->failure) - sizeof(PEER_PHRASE_REFUSES)), text);
    if (peer_refusal_is_new(peer, text)) {
        rk_log(RK_LOG_WARN, "peer", "refused_by_peer", RK_TEXT("peer", peer->name),
               RK_TEXT("reason", text), RK_END);
    }
}
