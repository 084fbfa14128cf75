/* gateway_read.c -- serves reads from the response cache, or by rendering the response.
 *
 * The cache does not affect consistency. A read arrives here after its read index or lease was confirmed,
 * is authorized at the current root, and only then uses an entry that is equivalent to that root. */
#include "api/data_index.h"
#include "api/kv/history_lookahead.h"
#include "api/request.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "server/gateway_worker.h"
#include "statemachine/apps/apps.h"

enum {
    CACHE_SIZE_MAX = 32 << 20, /* for each loop */
    RENDERINGS_MAX = 8,
    STREAMS_MAX = GATEWAY_SLOTS_PER_LOOP - 1 - RENDERINGS_MAX,
    RUN_RENDER_US = 4000, /* time budget for new renderings per loop iteration */
    CROWD_MS = 10,
    IDENTITY_SIZE_MAX = 2 * RK_TARGET_SIZE_MAX + ACL_RULE_SETS_MAX * ACL_SMALL_RULES_SIZE_MAX,
};

/* The root held for one read, and the read's cache key. */
struct reading {
    struct call *call;
    uint32_t slot;
    const struct sm_root *root;
    struct rk_bytes identity; /* empty: the response is not shared */
    uint64_t data_index;
    uint64_t expires_ms;
};

/* --- the cache --- */

/* Many blocking queries wake at once, so they share a response even if their route has no data index. It
 * is used only at the same root, and only briefly, because it may depend on the time. ACL routes are
 * excluded because tokens with equal rights get different responses from /v1/acl/token/self. */
static bool is_of_crowd(const struct api_call *api)
{
    return api->topic.kind != SM_TOPIC_NONE && !api_waits_by_content(api) && !api->route->is_of_acl;
}

static void identify(struct reading *reading, struct rk_buf *identity)
{
    struct api_call *api = &reading->call->api;
    struct gateway_loop *loop = reading->call->loop;

    if (!api_is_still_allowed(api, reading->root, &loop->view)) {
        return;
    }
    reading->data_index = data_index_of(api, reading->root);
    if (loop->gateway->is_audited) {
        gateway_audit_read(reading->call, reading->root);
    }
    if (reading->data_index == 0) {
        if (!is_of_crowd(api)) {
            return;
        }
        reading->expires_ms = rk_monotonic_ms() + CROWD_MS;
    }
    rk_buf_reset(identity);
    api_append_identity(api, identity);
    RK_ASSERT(rk_buf_status(identity) == RK_OK);
    reading->identity = rk_buf_bytes(identity);
}

/* Any state that was current since the read became ready is linearizable. Accepting all of them lets waiting
 * reads share a rendering even if the data changes faster than it can be rendered. */
static bool is_current(const struct reading *reading, const struct cached_response *entry)
{
    return entry->lineage == reading->root->lineage &&
           (entry->root_version >= reading->call->read.ready_version ||
            (entry->data_index != 0 && entry->data_index == reading->data_index));
}

static void root_let_go(const struct reading *reading)
{
    gateway_slot_release(reading->call->loop, reading->slot);
}

/* Returns whether the read was answered or is waiting. */
static bool cache_serve(struct reading *reading)
{
    struct call *call = reading->call;
    struct cached_response *entry = response_cache_find(&call->loop->cache, reading->identity);

    if (entry == NULL || (entry->state != CACHED_RENDERING && entry->expires_ms != UINT64_MAX &&
                          entry->expires_ms < rk_monotonic_ms())) {
        return false;
    }
    if (entry->state == CACHED_TOO_LARGE) {
        call->read.must_stream = true;
        return false;
    }
    const bool is_hit = is_current(reading, entry);
    if (!is_hit && entry->state != CACHED_RENDERING) {
        return false;
    }
    root_let_go(reading);
    gateway_turn_end(call);
    if (is_hit) {
        call->loop->cache_hits++;
        call->read.entry = response_cache_hold(entry);
        gateway_render_continue(call);
    } else {
        gateway_wait(call, &entry->waiters); /* one rendering of a response at a time */
    }
    return true;
}

static void entry_add(const struct reading *reading)
{
    struct cached_response *entry =
        response_cache_add(&reading->call->loop->cache, reading->identity);

    entry->root_version = reading->root->version;
    entry->lineage = reading->root->lineage;
    entry->data_index = reading->data_index;
    entry->expires_ms = reading->expires_ms;
    reading->call->read.entry = entry;
}

/* --- rendering --- */

static bool turn_take(const struct reading *reading)
{
    struct call *call = reading->call;

    return gateway_turn_take(call, call->read.must_stream ? &call->loop->streams
                                                          : &call->loop->renderings);
}

/* Handles a response that streams from the root. If no turn is free, it is discarded and redone later. */
static void finish_large(const struct reading *reading, struct http_response *response)
{
    struct call *call = reading->call;

    call->read.must_stream |= call->api.is_backup;
    if (!turn_take(reading)) {
        http_response_done(response);
        call->api.is_backup = false;
        call->loop->queued_route = call->api.route;
        call->loop->queued_parameters = call->api.parameters.given;
        root_let_go(reading);
        return;
    }
    if (!call->read.must_stream) {
        entry_add(reading);
        gateway_render_begin(call, reading->slot, response);
        return;
    }
    if (call->api.is_backup) {
        response->stream = gateway_backup_new(call, reading->root);
        response->is_bulk = true;
    } else {
        gateway_gzip_stream(call, response);
    }
    gateway_held_begin(call, reading->slot, response);
    gateway_respond(call, response);
}

/* Only a route with `data_index` or `takes_conditions` puts the request's conditions into the cache key. */
static bool may_keep(const struct call *call, uint32_t status)
{
    return status == HTTP_STATUS_OK || status == HTTP_STATUS_NOT_FOUND ||
           (status == HTTP_STATUS_NOT_MODIFIED &&
            (call->api.route->data_index != NULL || call->api.route->takes_conditions));
}

static void render(const struct reading *reading)
{
    struct call *call = reading->call;
    struct gateway_loop *loop = call->loop;
    struct http_response response;
    bool streams = false;

    http_response_init(&response, RK_REQUEST_SIZE_MAX);
    rk_buf_lend(&response.body, loop->body_room, sizeof(loop->body_room));
    call->api.lookaheads = loop->lookaheads;
    api_finish_read(&call->api, reading->root, &loop->view, &response, &streams);
    if (streams || call->api.is_backup) {
        finish_large(reading, &response);
        return;
    }
    gateway_turn_end(call);
    if (call->api.is_deferred) {
        RK_ASSERT(call->may_defer); /* see may_hold() */
        http_response_done(&response);
        root_let_go(reading);
        struct cached_response *placeholder = response_cache_add(&loop->cache, reading->identity);
        placeholder->lineage = UINT64_MAX; /* it is never current */
        gateway_job_submit(call, placeholder);
        return;
    }
    if (call->api.is_paused) {
        http_response_done(&response);
        root_let_go(reading);
        gateway_wait(call, NULL);
        return;
    }
    if (reading->identity.size > 0 && may_keep(call, response.status)) {
        entry_add(reading);
        root_let_go(reading);
        gateway_render_keep(call, &response);
        return;
    }
    if (call->api.events != NULL) {
        response.stream = gateway_events_new(call);
    }
    root_let_go(reading);
    gateway_respond(call, &response);
}

static void render_in_turn(const struct reading *reading)
{
    struct gateway_loop *loop = reading->call->loop;

    if (!turn_take(reading)) {
        root_let_go(reading);
        return;
    }
    const struct client_load client = gateway_client_of(reading->call);
    const uint64_t began_us = rk_monotonic_us();
    loop->cache_misses += reading->identity.size > 0;
    render(reading);
    const uint64_t spent_us = rk_monotonic_us() - began_us;
    gateway_charge(loop, client, 0, spent_us);
    loop->render_us += spent_us;
    loop->renderings.is_paused = loop->render_us >= RUN_RENDER_US;
}

/* Whether the read has the same route and parameters as the last one that had to queue. If so, its
 * response is probably large too, and starting to render it now would be wasted work. */
static bool is_like_queued(const struct call *call)
{
    const struct gateway_loop *loop = call->loop;

    return !TAILQ_EMPTY(&loop->renderings.waiters) && call->api.route == loop->queued_route &&
           call->api.parameters.given == loop->queued_parameters;
}

static void read_from(struct call *call, uint32_t slot, const struct sm_root *root)
{
    struct reading reading = {.call = call, .slot = slot, .root = root, .expires_ms = UINT64_MAX};

    call->read.ready_version = rk_min_u64(call->read.ready_version, root->version);
    (void)gateway_acl_adopt(call, root);
    identify(&reading, &call->loop->identity);
    const bool is_shared = reading.identity.size > 0;
    if (is_shared && !call->read.must_stream && cache_serve(&reading)) {
        return;
    }
    if (is_shared || call->read.must_stream || is_like_queued(call)) {
        render_in_turn(&reading);
    } else {
        render(&reading);
    }
}

/* --- rendering on the worker --- */

void gateway_read_job_run(struct gateway_job *job)
{
    struct call *call = job->call;
    const struct gateway_loop *loop = call->loop;
    const struct sm_root *root = root_acquire(loop->gateway->board, loop->slots_first);
    struct reading reading = {.call = call, .root = root, .expires_ms = UINT64_MAX};
    bool streams = false;

    (void)gateway_acl_adopt(call, root);
    rk_buf_init(&job->identity, IDENTITY_SIZE_MAX);
    identify(&reading, &job->identity);
    http_response_init(&job->response, RK_REQUEST_SIZE_MAX);
    api_finish_read(&call->api, root, &loop->view, &job->response, &streams);
    RK_ASSERT(!streams && !call->api.is_paused);
    job->root_version = root->version;
    job->lineage = root->lineage;
    job->data_index = reading.data_index;
    root_release(loop->gateway->board, loop->slots_first);
}

void gateway_read_job_finish(struct gateway_job *job)
{
    struct call *call = job->call;

    if (job->identity.size == 0 || !may_keep(call, job->response.status)) {
        gateway_respond(call, &job->response);
        return;
    }
    struct cached_response *entry =
        response_cache_add(&call->loop->cache, rk_buf_bytes(&job->identity));
    entry->root_version = job->root_version;
    entry->lineage = job->lineage;
    entry->data_index = job->data_index;
    entry->expires_ms = job->data_index != 0 ? UINT64_MAX : rk_monotonic_ms() + CROWD_MS;
    call->read.entry = entry;
    gateway_render_keep(call, &job->response);
}

/* --- reads --- */

/* Skips the read if the client has disconnected, because its ACL token was freed with the headers. */
void gateway_read(struct call *call)
{
    struct gateway_loop *loop = call->loop;
    struct http_response response;

    if (http_exchange_is_orphan(call->request.exchange)) {
        http_response_init(&response, 0);
        response.status = HTTP_STATUS_CLIENT_CLOSED_REQUEST;
        http_exchange_respond(call->request.exchange, &response);
        return;
    }
    const uint32_t slot = gateway_slot_choose(loop);
    read_from(call, slot, root_acquire(loop->gateway->board, loop->slots_first + slot));
}

struct rk_bytes gateway_read_app(const struct call *call)
{
    const struct api_call *api = &call->api;

    return api->route != NULL && api->route->topic == SM_TOPIC_APP && !api->wants_refresh &&
                   api->consistency != API_STALE && sm_app_name_is_valid(request_key(api))
               ? request_key(api)
               : (struct rk_bytes){.size = 0};
}

static bool needs_merge(const struct call *call, const struct sm_root *root)
{
    const struct rk_bytes name = gateway_read_app(call);
    struct sm_app app;

    return name.size > 0 && sm_app_get(root, name, &app) && sm_app_is_stale(root, &app);
}

/* Checks the lease after acquiring the root. Otherwise a pause between the two could cause a stale read. */
static bool read_under_lease(struct call *call)
{
    struct gateway_loop *loop = call->loop;
    struct root_board *board = loop->gateway->board;
    const uint32_t slot = gateway_slot_choose(loop);
    const struct sm_root *root = root_acquire(board, loop->slots_first + slot);

    if (!node_lease_holds(loop->gateway->node, root->last_applied) || needs_merge(call, root)) {
        root_release(board, loop->slots_first + slot);
        return false;
    }
    read_from(call, slot, root);
    return true;
}

bool gateway_read_at_once(struct call *call)
{
    switch (call->api.consistency) {
    case API_CONSISTENT:
        return false;
    case API_DEFAULT:
        return call->loop->gateway->options->lease_reads && read_under_lease(call);
    case API_STALE:
        break;
    }
    if (!node_has_caught_up(call->loop->gateway->node)) {
        return false;
    }
    gateway_read(call);
    return true;
}

void gateway_read_continue(struct call *call)
{
    struct gateway_loop *loop = call->loop;

    call->read.is_waiting = false;
    node_view_refresh(loop->gateway->node, &loop->view, &loop->view_version);
    if (call->read.entry != NULL) {
        const struct client_load client = gateway_client_of(call);
        const uint64_t began_us = rk_monotonic_us();
        gateway_render_continue(call);
        gateway_charge(loop, client, 0, rk_monotonic_us() - began_us);
    } else {
        gateway_read(call);
    }
}

void gateway_read_end(struct call *call)
{
    gateway_wait_cancel(call);
    gateway_turn_end(call);
    gateway_render_end(call);
    gateway_held_end(call);
}

/* --- the loop --- */

/* All caches together take at most a quarter of the memory that the state may take. */
void gateway_reads_init(struct gateway_loop *loop)
{
    const struct gateway *gateway = loop->gateway;

    response_cache_init(
        &loop->cache, rk_min_u64(CACHE_SIZE_MAX, gateway->memory_share / 4 / gateway->loops_count));
    loop->lookaheads = history_lookaheads_new();
    rk_buf_init(&loop->identity, IDENTITY_SIZE_MAX);
    gateway_turns_init(&loop->renderings, RENDERINGS_MAX);
    gateway_turns_init(&loop->streams, STREAMS_MAX);
}

void gateway_reads_done(struct gateway_loop *loop)
{
    response_cache_done(&loop->cache);
    history_lookaheads_free(loop->lookaheads);
    rk_buf_done(&loop->identity);
}

static void figures_publish(struct gateway_loop *loop)
{
    struct rk_meters *meters = node_meters(loop->gateway->node);

    rk_figure_add(meters, RK_FIGURE_CACHE_HITS, loop->cache_hits);
    rk_figure_add(meters, RK_FIGURE_CACHE_MISSES, loop->cache_misses);
    rk_figure_add(meters, RK_FIGURE_CACHE_BYTES, loop->cache.size - loop->cache_size_published);
    loop->cache_hits = 0;
    loop->cache_misses = 0;
    loop->cache_size_published = loop->cache.size;
}

void gateway_reads_run_end(struct gateway_loop *loop)
{
    if (loop->slots_used != 0) {
        gateway_held_limit_memory(loop);
        gateway_held_make_room(loop);
    }
    loop->render_us = 0;
    gateway_turns_grant(&loop->renderings);
    gateway_turns_grant(&loop->streams);
    figures_publish(loop);
}
