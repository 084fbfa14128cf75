#include "cli/proxy/silence.h"

#include "base/heap.h"
#include "base/min.h"
#include "base/net/blocking_wait.h"

enum {
    REPEAT_MS = 3000,      /* longer than a node waits for a leader */
    COPY_MS = 5500,        /* a copy costs a commit, and a working disk responds within 5 s */
    COPY_TRAVEL_MS = 3000, /* it must reach the leader before its key's deadline */
    WATCH_MS = 25000,      /* an idle stream has a comment every 15 s */
    FINAL_MS = 60000,
    STREAM_SILENCE_MS = 1000, /* of a member, for a stream that could resume at a ready one */
};

static uint64_t open_ended_end_ms(const struct relay *relay)
{
    const struct proxy_request *request = &relay->request;

    if (proxy_request_has_path(request, "/v1/agent/monitor")) {
        return UINT64_MAX; /* a log can be silent for any time */
    }
    if (request->is_sliced) {
        return relay->active_ms + BLOCKING_QUEUE_REPEAT_MS;
    }
    if (request->is_queued) { /* a node responds when the wait is over */
        return rk_max_u64(relay->began_ms + request->wait_ms, relay->active_ms) + PROXY_PLACE_MS;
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

bool proxy_should_leave(const struct relay *relay, uint64_t now_ms)
{
    const struct proxy_request *request = &relay->request;
    const struct proxy_member *member = relay->member;

    if (member->health == PROXY_READY || relay->fetch.is_paused) {
        return false;
    }
    /* A probe can be late soon after the request was sent. A member that woke up then would apply this copy too. */
    if (request->is_ttl_update && request->own_key[0] != '\0' &&
        now_ms + PROXY_KEY_LIFE_MS <= relay->deadline_ms + PROXY_KEY_PROMPT_MS + PROXY_TICK_MS) {
        return false;
    }
    const struct proxy_member *other =
        proxy_members_choose(&relay->proxy->members, relay->failed_members);
    const bool has_better =
        other != NULL && other->health > member->health && other->health >= PROXY_UNREADY;
    if (has_better && !relay->is_answered &&
        (relay_is_repeatable(relay) || !relay->fetch.is_sent)) {
        return true;
    }
    if (member->health == PROXY_UNREADY) { /* a lookup need not wait for a leader */
        return request->is_lookup && !request->is_blocking && !relay->is_degraded &&
               !relay->is_answered;
    }
    /* A node that is stopping refuses probes, but still finishes its requests. */
    return now_ms >= rk_max_u64(member->heard_ms, relay->active_ms) +
                         (request->is_stream && has_better ? STREAM_SILENCE_MS : PROXY_SILENCE_MS);
}

static void lingering_close(struct relay *relay, uint32_t slot)
{
    if (relay->lingering[slot] != NULL) {
        proxy_fetch_end(&relay->proxy->fetcher, relay->lingering[slot]);
        rk_heap_free(relay->lingering[slot]);
        relay->lingering[slot] = NULL;
    }
}

void proxy_linger(struct relay *relay)
{
    if (relay->request.is_queued && relay->fetch.is_sent && !relay->is_answered) {
        const uint32_t slot = relay->left_count++ % PROXY_LINGERING_MAX;
        lingering_close(relay, slot);
        relay->lingering[slot] = proxy_fetch_detach(&relay->fetch);
    }
}

void proxy_linger_end(struct relay *relay)
{
    for (uint32_t slot = 0; slot < PROXY_LINGERING_MAX; slot++) {
        lingering_close(relay, slot);
    }
}
