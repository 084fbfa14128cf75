#include "cli/proxy/silence.h"

#include "base/net/blocking_wait.h"

enum {
    REPEAT_MS = 3000,      /* longer than a node waits for a leader */
    COPY_MS = 5500,        /* a copy costs a commit, and a working disk responds within 5 s */
    COPY_TRAVEL_MS = 3000, /* it must reach the leader before its key's deadline */
    WATCH_MS = 25000,      /* an idle stream has a comment every 15 s */
    FINAL_MS = 60000,
};

static uint64_t open_ended_end_ms(const struct relay *relay)
{
    const struct proxy_request *request = &relay->request;

    if (proxy_request_has_path(request, "/v1/agent/monitor")) {
        return UINT64_MAX; /* a log can be silent for any time */
    }
    /* Repeating a query costs a handshake. A member's own address is no load balancer, so it is spared that. */
    if (request->is_stream || (request->is_blocking && !relay->member->is_listed)) {
        return relay->active_ms + WATCH_MS;
    }
    const uint64_t wait_ms = request->is_blocking ? request->wait_ms : BLOCKING_WAIT_MAX_MS;
    return relay->active_ms + wait_ms + (wait_ms / 16) + WATCH_MS; /* a node adds up to 1/16 */
}

uint64_t proxy_silence_end_ms(const struct relay *relay)
{
    const struct proxy_request *request = &relay->request;
    const uint64_t since_ms = relay->active_ms + relay->fetch.upload_ms;
    const bool has_key = request->own_key[0] != '\0';
    uint64_t limit_ms = REPEAT_MS;

    if (request->is_open_ended) {
        return open_ended_end_ms(relay);
    }
    /* A member that waits for a leader will report that it has not applied the write. A copy would make that unknown. */
    if (relay->member->health == PROXY_UNREADY) {
        return since_ms + FINAL_MS;
    }
    if (has_key && !request->is_ttl_update) {
        const bool is_in_time = since_ms + COPY_MS + COPY_TRAVEL_MS <= relay->deadline_ms;
        return since_ms + (is_in_time ? COPY_MS : FINAL_MS);
    }
    if (!(has_key || request->is_repeatable) || relay->is_answered ||
        proxy_request_has_path(request, "/v1/snapshot")) {
        return since_ms + FINAL_MS;
    }
    for (uint32_t i = 0; i < relay->silences_count; i++) {
        limit_ms += limit_ms / 2; /* so that a slow member can finish */
    }
    return since_ms + limit_ms;
}

bool proxy_silence_watch(struct relay *relay, uint64_t now_ms)
{
    if (relay->fetch.is_paused ||
        (!relay->request.is_open_ended && proxy_fetch_has_progressed(&relay->fetch))) {
        relay->active_ms = now_ms;
    }
    if (now_ms < proxy_silence_end_ms(relay)) {
        return false;
    }
    if (!relay->request.is_blocking) { /* for which silence is normal */
        proxy_member_suspect(relay->member, "a connection does not respond");
        link_sockets_end_idle(&relay->proxy->fetcher.sockets);
    }
    relay->silences_count++;
    relay->served_ms = now_ms;
    relay->fetch.needs_new_connection = true;
    return true;
}
