#include "cli/proxy/relay.h"

#include <string.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/blocking_wait.h"
#include "base/net/http_status.h"
#include "cli/proxy/registrations.h"
#include "cli/proxy/relay_internal.h"
#include "cli/proxy/silence.h"
#include "cli/proxy/writes.h"

enum {
    ROUND_PAUSE_MS = 400,  /* after every member has failed the request */
    STALE_ANSWER_MS = 500, /* for a member without a leader, before the cache answers instead */
    SETTLED_MS = 1000,     /* a blocking query that has lasted this long was accepted */
    SAVE_MS = 2000,
    TOKEN_NOTE_MS = 60000,
    RECONNECT_TICK_MS = 2,
    RECONNECTS_MAX = 8,
    TEXT_SIZE_MAX = 4096,
};

enum proxy_health relay_best_health(const struct relay *relay)
{
    return relay->proxy->members.current->health;
}

static bool has_own_key(const struct relay *relay)
{
    return relay->request.own_key[0] != '\0';
}

bool relay_is_repeatable(const struct relay *relay)
{
    return relay->request.is_repeatable || has_own_key(relay);
}

/* Such a write gets no error before its deadline, because its client would go on while a copy can still be applied. */
static bool is_undecided(const struct relay *relay)
{
    return has_own_key(relay) && relay->may_be_applied;
}

static void member_leave(struct relay *relay)
{
    if (relay->member != NULL) {
        relay->member->requests_count--;
        relay->member = NULL;
    }
}

static void attempt_cancel(struct relay *relay)
{
    relay->may_be_applied |= relay->member != NULL && relay->fetch.is_sent;
    member_leave(relay);
    proxy_fetch_end(&relay->proxy->fetcher, &relay->fetch);
}

static void refusal_set(struct relay *relay, struct proxy_answer *answer)
{
    proxy_answer_release(relay->refusal);
    relay->refusal = answer != NULL ? proxy_answer_retain(answer) : NULL;
}

static void relay_release(struct relay *relay)
{
    if (--relay->references == 0) {
        rk_heap_free(relay);
    }
}

/* --- answering --- */

static void client_wake(struct relay *relay)
{
    if (relay->is_suspended) {
        relay->is_suspended = false;
        http_server_complete(http_exchange_server(relay->exchange), relay->exchange, relay);
    }
}

void relay_finish(struct relay *relay)
{
    struct proxy *proxy = relay->proxy;

    if (relay->exchange == NULL) {
        proxy->tick_ms = 0;
    } else if (relay->is_ordered && !relay->is_answered &&
               proxy_registrations_record(proxy, &relay->request, &relay->response)) {
        relay->saved_by_ms = rk_monotonic_ms() + SAVE_MS;
        proxy->tick_ms = 0;
    }
    attempt_cancel(relay);
    proxy_linger_end(relay);
    relay->is_answered = true;
    if (relay->saved_by_ms == 0) {
        client_wake(relay);
    }
}

/* A registration is acknowledged once it is in the file, unless the disk has stalled. */
static void save_await(struct relay *relay, uint64_t now_ms)
{
    struct proxy *proxy = relay->proxy;

    if (now_ms < relay->saved_by_ms && proxy_saver_is_busy(proxy->saver)) {
        proxy->tick_ms = rk_min_u64(proxy->tick_ms, now_ms + 1);
    } else if (relay->saved_by_ms != 0) {
        relay->saved_by_ms = 0;
        client_wake(relay);
    }
}

static void answer_render(struct relay *relay, struct proxy_answer *answer)
{
    const struct proxy *proxy = relay->proxy;

    /* A member's not-done covers only its own attempt. */
    if (relay->may_be_applied && *proxy_answer_header(answer, RELAY_OUTCOME_HEADER) != '\0') {
        http_response_header_static(&relay->response, RELAY_OUTCOME_HEADER, "unknown");
    }
    if (proxy->name != NULL && (proxy->store.is_by_address || proxy->present_until_ms == 0) &&
        proxy_request_has_path(&relay->request, "/v1/agent/self")) {
        http_response_header_static(
            &relay->response,
            proxy->store.is_by_address ? PROXY_TAKEN_HEADER : PROXY_PENDING_HEADER, proxy->name);
    }
    proxy_answer_render(answer, &relay->response);
}

void relay_fail(struct relay *relay, uint32_t status, enum error_code code, const char *text)
{
    attempt_cancel(relay);
    if (!relay->is_answered) {
        http_response_error(&relay->response, status, code, text);
        if (relay->request.is_write) {
            http_response_header_static(&relay->response, RELAY_OUTCOME_HEADER,
                                        relay->may_be_applied ? "unknown" : "not-done");
        }
    }
    relay_finish(relay);
}

void relay_drop(struct relay *relay)
{
    relay_fail(relay, HTTP_STATUS_CLIENT_CLOSED_REQUEST, ERROR_NONE,
               "The proxy stopped waiting, because the client closed its side of the connection");
}

/* The texts begin as a node's do, because released clients and Consul's recognize them. */
static void give_up(struct relay *relay)
{
    const bool is_unknown = relay->request.is_write && relay->may_be_applied;
    char text[TEXT_SIZE_MAX];

    if (relay->refusal != NULL && !is_unknown) {
        if (relay->exchange == NULL && relay->request.is_dns) {
            relay->result = proxy_answer_retain(relay->refusal);
        }
        answer_render(relay, relay->refusal);
        relay_finish(relay);
        return;
    }
    (void)snprintf(text, sizeof(text), "%s (%s)",
                   is_unknown ? "outcome unknown: the proxy lost its node"
                              : "No cluster leader: the proxy reaches no node",
                   relay->proxy->members.failure);
    relay_fail(relay, HTTP_STATUS_INTERNAL_SERVER_ERROR, is_unknown ? ERROR_NONE : ERROR_NO_LEADER,
               text);
}

/* Answers with the stored lookup if it is due at `now_ms`. For a blocking query that already has this answer, that is at
 * the end of its wait. Returns whether there is a stored lookup. */
static bool fall_back(struct relay *relay, uint64_t now_ms)
{
    const struct proxy_request *request = &relay->request;
    const struct proxy_lookup *lookup = proxy_lookups_find(&relay->proxy->lookups, request);

    if (lookup != NULL && (proxy_lookup_index(lookup) > request->index ||
                           now_ms >= relay->began_ms + request->wait_ms)) {
        proxy_lookup_render(lookup, &relay->response);
        relay_finish(relay);
    }
    return lookup != NULL;
}

/* --- streams --- */

static size_t stream_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct relay *relay = (struct relay *)stream;
    struct proxy_answer *answer = relay->fetch.answer;

    if (answer == NULL) {
        return HTTP_STREAM_BROKEN;
    }
    if (relay->stream_offset == answer->body.size) {
        relay->stream_offset = 0;
        proxy_answer_clear_body(answer);
        proxy_fetch_resume(&relay->fetch);
    }
    if (answer->body.size > 0) {
        return rk_buf_read(&answer->body, &relay->stream_offset, data, size);
    }
    if (relay->member == NULL) {
        return relay->is_whole ? 0 : HTTP_STREAM_BROKEN;
    }
    relay->is_suspended = true;
    http_exchange_pause(relay->exchange);
    http_exchange_watch_hangup(relay->exchange);
    return HTTP_STREAM_WAIT;
}

static void stream_close(struct http_stream *stream)
{
    relay_release((struct relay *)stream);
}

static void on_progress(void *context)
{
    struct relay *relay = context;
    struct proxy_fetch *fetch = &relay->fetch;
    const bool is_endless = relay->request.is_stream && fetch->answer->status == HTTP_STATUS_OK;

    relay->active_ms = relay->member->heard_ms = rk_monotonic_ms();
    if (relay->exchange != NULL && !fetch->is_streamed && (is_endless || fetch->is_paused)) {
        fetch->is_streamed = relay->is_answered = true;
        relay->references++;
        relay->stream = (struct http_stream){
            .read = stream_read, .close = stream_close, .is_mostly_idle = is_endless};
        relay->response.stream = &relay->stream;
        answer_render(relay, fetch->answer);
    }
    if (fetch->is_streamed) {
        client_wake(relay);
    }
}

/* --- attempts --- */

/* All copies that may be applied are the same request with the same key. Until there is one, each attempt starts afresh. */
static void request_prepare(struct relay *relay, const struct proxy_member *member, uint64_t now_ms)
{
    const struct proxy *proxy = relay->proxy;
    struct proxy_request *request = &relay->request;

    request->is_inspected =
        proxy->name != NULL && request->is_lookup && proxy_lookups_are_recovering(&proxy->lookups);
    if (request->is_queued) {
        request->queue_after = rk_max_u64(rk_max_u64(request->queue_after, proxy->queue_index), 1);
        relay->slice_end_ms = now_ms + BLOCKING_QUEUE_SLICE_MS;
        request->is_sliced = /* the address may be a load balancer's */
            !member->is_listed && relay->slice_end_ms < relay->began_ms + request->wait_ms;
    }
    if (is_undecided(relay)) {
        write_key_repeat(request->own_key);
    }
    if (relay->may_be_applied) {
        return;
    }
    if (relay->exchange != NULL) {
        request->machine = proxy->store.is_by_address ? NULL : proxy->name;
    }
    if (relay->exchange != NULL && relay->is_ordered) {
        proxy_registrations_prepare(relay->proxy, request);
    }
    request->own_key[0] = '\0';
    /* A key would only delay the error if the member that takes over cannot use it. */
    const struct proxy_member *spare = proxy_members_choose(member->members, member->bit);
    if (request->is_ordinary && member->has_time && (spare == NULL || spare->has_time) &&
        !relay->is_key_refused && http_request_header(request->http, "Idempotency-Key") == NULL) {
        relay->deadline_ms = now_ms + PROXY_KEY_LIFE_MS;
        write_key_make(request->own_key, relay->deadline_ms + member->time_offset_ms);
    }
}

static void attempt_start(struct relay *relay, struct proxy_member *member, uint64_t now_ms)
{
    const struct proxy_request *request = &relay->request;

    request_prepare(relay, member, now_ms);
    relay->fetch.uses_ca_directory = member->probe.uses_ca_directory;
    /* Unlike ?stale, ?cached makes the node state the age of its answer, and obey the request's limits for it. */
    relay->is_degraded |= request->is_lookup && member->health != PROXY_READY;
    char *target = proxy_request_target(request, now_ms - relay->began_ms,
                                        relay->is_degraded && !request->allows_stale);
    if (proxy_fetch_start(&relay->proxy->fetcher, &relay->fetch, member->url, &member->position,
                          target, request)) {
        relay->member = member;
        relay->active_ms = now_ms;
        member->requests_count++;
    } else {
        relay->failed_members |= member->bit;
    }
    rk_heap_free(target);
}

/* Clients ask /v1/agent/self for the machine's name. */
static bool awaits_name(const struct relay *relay, uint64_t now_ms)
{
    return relay->proxy->name != NULL && now_ms >= relay->proxy->present_until_ms &&
           now_ms + ROUND_PAUSE_MS < relay->began_ms + PROXY_PATIENCE_MS &&
           proxy_request_has_path(&relay->request, "/v1/agent/self");
}

void relay_advance(struct relay *relay, uint64_t now_ms)
{
    const struct proxy_request *request = &relay->request;
    /* Of a node's errors, only a missing leader and the like are worth waiting for. */
    const bool is_patient =
        is_undecided(relay) ||
        (request->is_queued && relay->may_be_applied &&
         now_ms < relay->served_ms + PROXY_PLACE_MS) ||
        (now_ms < relay->served_ms + PROXY_PATIENCE_MS &&
         (relay->refusal == NULL || relay->refusal->status == HTTP_STATUS_INTERNAL_SERVER_ERROR));

    if (is_undecided(relay) ? now_ms >= relay->deadline_ms + WRITE_KEY_MARGIN_MS
                            : relay->may_be_applied && !request->is_repeatable) {
        give_up(relay);
        return;
    }
    if (relay->next_round_ms != 0 && now_ms >= relay->next_round_ms) {
        relay->next_round_ms = relay->failed_members = 0;
    }
    struct proxy_member *member =
        proxy_members_choose(&relay->proxy->members, relay->failed_members);
    const enum proxy_health needed =
        is_patient || request->is_lookup || request->allows_stale ? PROXY_UNREADY : PROXY_READY;
    if (member != NULL && member->health >= needed && !relay->is_held &&
        !awaits_name(relay, now_ms)) {
        relay->next_round_ms = 0;
        attempt_start(relay, member, now_ms);
    } else if (!fall_back(relay, now_ms) && !is_patient) {
        give_up(relay);
    } else if (relay->next_round_ms == 0) {
        relay->next_round_ms = now_ms + ROUND_PAUSE_MS;
    }
}

static void queued_advance(struct relay *relay, uint64_t now_ms)
{
    const enum proxy_write_step step = proxy_queued_acquire_decide(relay, now_ms);

    relay->is_held = step == PROXY_WRITE_HOLD;
    if (step == PROXY_WRITE_DROP) {
        give_up(relay);
    } else if (relay->is_held && relay_best_health(relay) == PROXY_READY) {
        relay->served_ms = now_ms;
    } else {
        relay_advance(relay, now_ms);
    }
}

/* Whether another member might answer better. As in transfer.c, a long Retry-After reports an overload, to which further
 * attempts would add. /v1/agent/health reports the state of a check with 429 and 503, but without that header. */
static bool is_member_failure(const struct relay *relay, const struct proxy_answer *answer)
{
    const enum error_code code = proxy_answer_code(answer);
    const char *outcome = proxy_answer_header(answer, RELAY_OUTCOME_HEADER);

    if (is_undecided(relay) && (answer->status == HTTP_STATUS_BAD_REQUEST ||
                                answer->status == HTTP_STATUS_TOO_MANY_REQUESTS ||
                                answer->status > HTTP_STATUS_INTERNAL_SERVER_ERROR)) {
        return true;
    }
    if (!relay_is_repeatable(relay) && strcmp(outcome, "not-done") != 0) {
        return false;
    }
    /* A member of the previous release lacks the route for DNS. */
    return (relay->request.is_dns && answer->status == HTTP_STATUS_NOT_FOUND) ||
           code == ERROR_NO_LEADER || code == ERROR_NODE_UNAVAILABLE ||
           strcmp(outcome, "unknown") == 0 ||
           (answer->status == HTTP_STATUS_TOO_MANY_REQUESTS &&
            proxy_answer_number(answer, "Retry-After") == 1);
}

static void token_watch(struct proxy *proxy, const struct proxy_request *request,
                        const struct proxy_answer *answer)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (request->has_default_token && !request->is_prepared_query &&
        now_ms >= proxy->token_note_ms && proxy_answer_code(answer) == ERROR_TOKEN_NOT_FOUND) {
        proxy->token_note_ms = now_ms + TOKEN_NOTE_MS;
        cli_note(proxy->cli,
                 "the cluster does not know the default token. Unless a restore is about to bring "
                 "it back, invite this machine again or replace the token");
    }
}

/* Whether the answer calls for another request: without the proxy's key, or for the machine's other host. */
static bool begins_again(struct relay *relay, const struct proxy_answer *answer)
{
    struct proxy_request *request = &relay->request;
    const char *other_host = proxy_answer_header(answer, PROXY_OTHER_HOST_HEADER);

    if (has_own_key(relay) && answer->status == HTTP_STATUS_BAD_REQUEST) {
        relay->is_key_refused = true;
        return true;
    }
    if (*other_host == '\0' || request->machine == NULL || request->other_host != NULL) {
        return false;
    }
    request->other_host = rk_heap_text(other_host);
    return true;
}

/* Whether a queued acquire must go on, because the member took it for a late copy, or because only its slice is over. */
static bool waits_on(struct relay *relay, const struct proxy_answer *answer)
{
    const uint64_t index = proxy_answer_number(answer, PROXY_QUEUE_HEADER);

    if (index != 0) {
        relay->proxy->queue_index = relay->request.queue_after = index;
    }
    if (answer->status == HTTP_STATUS_OK) {
        return relay->request.is_sliced && rk_monotonic_ms() >= relay->slice_end_ms &&
               proxy_answer_number(answer, "X-Raftkv-Fence") == 0;
    }
    return index != 0;
}

static void answer_deliver(struct relay *relay, struct proxy_answer *answer)
{
    const uint64_t released =
        relay->request.is_write ? proxy_answer_number(answer, PROXY_QUEUE_HEADER) : 0;

    if (released != 0) {
        relay->proxy->queue_index = released;
    }
    if (relay_best_health(relay) == PROXY_READY) {
        proxy_lookups_note_ready(&relay->proxy->lookups);
    }
    const bool is_usable = proxy_lookups_update(&relay->proxy->lookups, &relay->request, answer) &&
                           answer->status < HTTP_STATUS_INTERNAL_SERVER_ERROR &&
                           answer->status != HTTP_STATUS_TOO_MANY_REQUESTS;

    token_watch(relay->proxy, &relay->request, answer);
    if (relay->exchange == NULL) {
        relay->result = proxy_answer_retain(answer);
    } else if (relay->request.may_drain && answer->status == HTTP_STATUS_OK) {
        relay->proxy->lookups.recovered_ms = 0; /* an empty lookup may now be intended */
    }
    if (is_usable || !fall_back(relay, rk_monotonic_ms())) {
        answer_render(relay, answer);
        relay_finish(relay);
    }
}

static void on_done(void *context, CURLcode code)
{
    struct relay *relay = context;
    struct proxy_member *member = relay->member;
    struct proxy_answer *answer = relay->fetch.answer;

    member_leave(relay);
    if (relay->fetch.is_streamed) {
        relay->is_whole = code == CURLE_OK;
        client_wake(relay);
        return;
    }
    relay->failed_members |= member->bit;
    if (code != CURLE_OK) {
        relay->may_be_applied |= relay->fetch.is_sent;
        relay->is_delayed = true;
        proxy_member_suspect(member, relay->fetch.error);
    } else if (is_member_failure(relay, answer)) {
        relay->may_be_applied |=
            strcmp(proxy_answer_header(answer, RELAY_OUTCOME_HEADER), "unknown") == 0;
        relay->is_delayed |= answer->status == HTTP_STATUS_INTERNAL_SERVER_ERROR;
        refusal_set(relay, answer);
        proxy_member_suspect(member, "it cannot serve the request");
        if (relay->request.is_lookup && !relay->is_degraded && member->health != PROXY_READY) {
            relay->is_degraded = true;
            relay->failed_members = 0;
        }
    } else if (relay->request.is_queued && waits_on(relay, answer)) {
        relay->may_be_applied = true;
        relay->failed_members = 0;
        relay->served_ms = rk_monotonic_ms();
    } else if (begins_again(relay, answer)) {
        relay->may_be_applied = false;
        relay->failed_members = 0;
    } else {
        answer_deliver(relay, answer);
    }
    if (!relay->is_answered) {
        attempt_cancel(relay);
        relay->proxy->tick_ms = 0;
    }
}

/* A blocking query can outlast many failures, so each gets the full patience and all members. */
static void failures_forget(struct relay *relay, uint64_t now_ms)
{
    const bool is_stale = relay->request.allows_stale || relay->is_degraded;

    if (relay->member->health >= (is_stale ? PROXY_UNREADY : PROXY_READY) &&
        now_ms >= relay->active_ms + (is_stale ? PROXY_SILENCE_MS : SETTLED_MS) &&
        now_ms < relay->began_ms + relay->request.wait_ms) {
        relay->served_ms = now_ms;
        relay->failed_members = 0;
        refusal_set(relay, NULL);
    }
}

static void attempt_end(struct relay *relay)
{
    proxy_linger(relay);
    attempt_cancel(relay);
    if (relay->is_answered) {
        relay_finish(relay);
    }
}

static void relay_tick(struct relay *relay, uint64_t now_ms)
{
    save_await(relay, now_ms);
    if (relay->proxy->is_stopping && relay->request.is_open_ended) {
        relay_fail(relay, HTTP_STATUS_INTERNAL_SERVER_ERROR, ERROR_NONE, "The proxy is stopping");
    }
    if (relay->exchange == NULL && relay->fetch.is_paused) {
        relay_drop(relay); /* the answer is too large */
    }
    if (relay->member != NULL && proxy_silence_watch(relay, now_ms)) {
        attempt_end(relay);
    }
    if (relay->member != NULL && proxy_should_leave(relay, now_ms)) {
        proxy_member_suspect(relay->member, "it does not respond");
        relay->is_delayed = true;
        attempt_end(relay);
    }
    if (relay->is_answered || relay->member == NULL) {
        return;
    }
    failures_forget(relay, now_ms);
    if (relay_best_health(relay) != PROXY_READY && now_ms >= relay->active_ms + STALE_ANSWER_MS) {
        (void)fall_back(relay, now_ms - STALE_ANSWER_MS);
    }
}

static bool is_connecting(const struct relay *relay)
{
    return relay->member != NULL && !relay->fetch.is_sent;
}

/* The blocking queries of a lost member move a few at a time. Otherwise their handshakes would delay other requests, and the
 * probes, so that the next member would seem lost too. */
void proxy_relays_tick(struct proxy *proxy, uint64_t now_ms)
{
    uint32_t connecting_count = 0;

    proxy->tick_ms = now_ms + PROXY_TICK_MS;
    if (proxy->members.current->health == PROXY_READY) {
        proxy_lookups_note_ready(&proxy->lookups);
    }
    for (struct relay *at = LIST_FIRST(&proxy->relays); at != NULL; at = LIST_NEXT(at, link)) {
        relay_tick(at, now_ms);
        connecting_count += is_connecting(at) && at->member->health >= PROXY_UNREADY;
    }
    for (struct relay *at = LIST_FIRST(&proxy->relays); at != NULL; at = LIST_NEXT(at, link)) {
        if (at->is_answered || at->member != NULL || at->is_ordered) {
            continue;
        }
        if (at->request.is_blocking && connecting_count >= RECONNECTS_MAX) {
            proxy->tick_ms = now_ms + RECONNECT_TICK_MS;
        } else {
            (at->request.is_queued ? queued_advance : relay_advance)(at, now_ms);
            connecting_count += is_connecting(at);
        }
    }
}

/* --- creation and end --- */

struct relay *relay_new(struct proxy *proxy, struct http_exchange *exchange,
                        const struct http_request *request)
{
    struct relay *relay = rk_heap_alloc(sizeof(*relay));
    const uint64_t now_ms = rk_monotonic_ms();

    *relay = (struct relay){
        .proxy = proxy,
        .exchange = exchange,
        .began_ms = now_ms,
        .served_ms = now_ms,
        .fetch = {.on_done = on_done, .on_progress = on_progress, .context = relay},
        .references = 1,
    };
    proxy_request_init(&relay->request, request, &proxy->cli->credentials);
    http_response_init(&relay->response, TEXT_SIZE_MAX);
    /* A member takes "anonymous" for no token, and then does not say whether it filtered the results. */
    if (relay->request.has_default_token && strcmp(relay->request.token, "anonymous") != 0) {
        http_response_header_static(&relay->response, PROXY_TOKEN_HEADER, "true");
    }
    LIST_INSERT_HEAD(&proxy->relays, relay, link);
    proxy->waits_count += relay->request.is_open_ended;
    return relay;
}

void relay_end(struct relay *relay)
{
    struct proxy *proxy = relay->proxy;

    if (relay->is_ordered) {
        TAILQ_REMOVE(&proxy->writes, relay, order);
    }
    proxy_answer_release(relay->result);
    attempt_cancel(relay);
    proxy_linger_end(relay);
    refusal_set(relay, NULL);
    LIST_REMOVE(relay, link);
    proxy->waits_count -= relay->request.is_open_ended;
    proxy_request_done(&relay->request);
    if (!relay->is_sending) {
        http_response_done(&relay->response);
    }
    relay_release(relay);
}
