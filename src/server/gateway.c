#include "server/gateway.h"

#include <string.h>

#include "api/api.h"
#include "api/browser.h"
#include "api/cached.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log_file.h"
#include "server/gateway_worker.h"
#include "server/read_summaries.h"
#include "server/shown_settings.h"

enum {
    JITTER_SHARE = 16,        /* at most this part of a wait is added to it */
    JITTER_FROM_US = 1000000, /* longer waits only: the short ones are meant */
};

/* -- the handler -- */

static void seal_refusal_denying(enum http_method method, struct http_response *response)
{
    api_seal_refusal(method, response);
    api_say_default_deny(response);
}

static void add_cors_headers(void *context, const struct http_request *request,
                             struct http_response *response)
{
    const struct gateway_loop *loop = context;

    browser_add_cors_headers(&loop->gateway->api_options, request, response);
}

void gateway_respond(struct call *call, struct http_response *response)
{
    if (call->waiter != NULL && gateway_queue_delays(call, response)) {
        return;
    }
    gateway_measure_response(call, response);
    if (call->loop->gateway->is_audited) {
        gateway_audit_end(call, response);
    }
    const bool is_heartbeat = call->api.route != NULL && call->api.route->is_heartbeat;
    if (is_heartbeat && response->status != 501) {
        http_response_header_static(response, "X-Raftkv-Heartbeat", "1");
    }
    /* A new cluster knows no tokens or apps until it is restored. */
    if (response->status == 403 || is_heartbeat) {
        api_name_cluster(response, &call->loop->view);
    }
    gateway_acl_say_default(call->loop, response);
    /* The client decides how long a response takes. Other bodies keep their buffer for the next request. */
    if (response->stream != NULL || call->api.request->body.size > HTTP_SMALL_BODY_SIZE) {
        http_exchange_drop_body(call->request.exchange);
    }
    http_exchange_respond(call->request.exchange, response);
    if (call->job != NULL) {
        gateway_job_end(call);
    }
}

/* Keys, heartbeats and the documents of apps do not need readiness and health, which cost a copy of the whole view. */
static const struct node_view *view_for(struct gateway_loop *loop,
                                        const struct http_request *request)
{
    static const char kv[] = "/v1/kv/";
    static const char app[] = "/v1/app/";
    static const char heartbeat[] = "/v1/apps/heartbeat/";

    node_view_refresh(loop->gateway->node, &loop->view, &loop->view_version);
    if (strncmp(request->target, kv, sizeof(kv) - 1) == 0 ||
        strncmp(request->target, app, sizeof(app) - 1) == 0 ||
        strncmp(request->target, heartbeat, sizeof(heartbeat) - 1) == 0) {
        return &loop->view;
    }
    node_view_copy(loop->gateway->node, &loop->judged);
    return &loop->judged;
}

/* The view is the node's as it is now, that the change has been made. */
static void answer_admin(struct call *call, struct http_response *response)
{
    struct gateway_loop *loop = call->loop;
    struct client_admin *admin = call->request.admin;

    if (admin->is_relayed) {
        const struct api_relayed relayed = {
            .http_status = admin->http_status,
            .is_json = admin->is_json,
            .is_unknown = admin->is_unknown,
            .body = rk_buf_bytes(&admin->body),
        };
        api_finish_relayed(&call->api, &relayed, response);
        return;
    }
    admin->outcome.status = call->request.status;
    node_view_copy(loop->gateway->node, &loop->judged);
    api_finish_admin(&call->api, &admin->outcome, &loop->judged, response);
}

/* The leader may be lost while a read with ?cached waits for it. */
static bool may_read(struct call *call)
{
    return call->request.status == RK_OK ||
           (call->request.status == RK_NO_LEADER && node_has_caught_up(call->loop->gateway->node) &&
            cached_fall_back(&call->api, &call->loop->view));
}

static void refuse(struct call *call, uint32_t status, enum error_code code, const char *text)
{
    struct http_response response;

    http_response_init(&response, 128);
    http_response_error(&response, status, code, text);
    if (status == 429) {
        http_response_header_static(&response, "Retry-After", "1");
    }
    api_seal_refusal(call->api.request->method, &response);
    gateway_respond(call, &response);
}

void gateway_answer(struct call *call)
{
    struct gateway_loop *loop = call->loop;
    struct http_response response;

    gateway_note_answered(loop, &call->request);
    node_view_refresh(loop->gateway->node, &loop->view, &loop->view_version);
    if (call->request.kind == CLIENT_READ && call->request.restore == NULL && may_read(call)) {
        gateway_read(call);
        return;
    }
    if (call->request.status == RK_LAGGING && call->request.wait.unmerged_index != 0) {
        refuse(call, 500, ERROR_SERVER_ERROR,
               "the app's latest change is not merged yet; retry, or read with ?stale");
        return;
    }
    http_response_init(&response, RK_REQUEST_SIZE_MAX);
    rk_buf_lend(&response.body, loop->body_room, sizeof(loop->body_room));
    if (call->request.restore != NULL) {
        gateway_restore_answer(call, &response);
    } else if (call->request.kind == CLIENT_ADMIN) {
        answer_admin(call, &response);
    } else if (call->request.kind == CLIENT_WRITE) {
        if (loop->gateway->is_audited) {
            gateway_audit_result(call);
        }
        api_finish_write(&call->api, call->request.status, &call->request.result, &loop->view,
                         &response);
    } else {
        api_fail_read(&call->api, call->request.status, &loop->view, &response);
    }
    gateway_respond(call, &response);
}

/* Together: the node wakes once for them, and takes them in one turn. */
static void submit_all(struct gateway_loop *loop)
{
    gateway_measure_submitted(loop, rk_monotonic_us());
    const enum rk_status status =
        node_submit(loop->gateway->node, loop->submitted, loop->submitted_count);

    for (uint32_t i = 0; status != RK_OK && i < loop->submitted_count; i++) {
        struct client_request *request = loop->submitted[i];
        request->status = status;
        http_server_complete(request->server, request->exchange, request);
    }
    loop->submitted_count = 0;
}

void gateway_submit(struct call *call)
{
    struct gateway_loop *loop = call->loop;

    call->completions_due++;
    loop->submitted[loop->submitted_count] = &call->request;
    loop->submitted_count++;
    if (loop->submitted_count == GATEWAY_SUBMITTED_MAX) {
        submit_all(loop);
    }
}

static void on_run_end(void *context)
{
    struct gateway_loop *loop = context;

    if (loop->submitted_count > 0) {
        submit_all(loop);
    }
    if (loop->answered_count > 0 || loop->local_count > 0) {
        gateway_measure_sent(loop, rk_monotonic_us());
    }
    gateway_reads_run_end(loop);
    client_loads_publish(loop->gateway->api_options.client_loads, loop->number,
                         loop->meter->woke_us);
}

/* A held request loses its headers when the client disconnects, so it must never go to the worker. */
static bool may_hold(const struct call *call, enum client_kind kind)
{
    const struct api_call *api = &call->api;

    if (api->wants_refresh || api->waits_after_write || api->fallback_frame.size > 0 ||
        call->is_fresh || call->job != NULL || call->waiter != NULL) {
        return false;
    }
    return kind == CLIENT_WRITE ||
           (kind == CLIENT_READ && api->topic.kind == SM_TOPIC_NONE &&
            api->parameters.pointer == NULL && !api->route->has_raw_body && !api->route->may_defer);
}

void gateway_submit_as(struct call *call, enum client_kind kind)
{
    struct client_request *request = &call->request;
    struct http_exchange *exchange = request->exchange;

    request->kind = kind;
    request->is_strict = call->api.consistency == API_CONSISTENT;
    if (kind == CLIENT_READ) {
        request->wait.app = gateway_read_app(call);
    }
    if (kind == CLIENT_WRITE) {
        request->frame = call->api.frame;
        request->sender =
            request->frame.size > HTTP_SMALL_BODY_SIZE ? gateway_body_sender(call) : 0;
        rk_buf_init(&call->api.frame, call->api.frame.size_max);
    }
    if (kind == CLIENT_ADMIN) {
        request->admin = rk_heap_zalloc(1, sizeof(*request->admin));
        request->admin->call = &call->api;
        rk_buf_init(&request->admin->body, RK_PEER_BODY_SIZE_MAX);
    }
    if (may_hold(call, kind)) {
        call->may_defer = false;
        http_exchange_hold(exchange);
    } else {
        http_exchange_suspend(exchange);
    }
    gateway_submit(call);
}

/* Many that began to wait together shall not all come back together. */
static uint64_t jitter_us(struct gateway_loop *loop, uint64_t wait_us)
{
    return wait_us <= JITTER_FROM_US ? 0 : rk_prng_below(&loop->prng, wait_us / JITTER_SHARE);
}

static void submit_wait_until(struct call *call, struct http_exchange *exchange, uint64_t until_ms)
{
    struct client_wait *wait = &call->request.wait;

    wait->topic = call->api.topic;
    wait->after = call->api.after;
    wait->until_ms = until_ms;
    wait->token = call->api.access != NULL ? &call->access->token : NULL;
    wait->is_stale =
        call->api.consistency == API_STALE && node_has_caught_up(call->loop->gateway->node);
    gateway_submit_as(call, CLIENT_READ);
    http_exchange_watch_hangup(exchange);
}

/* Never sooner than asked for: the millisecond under way counts as over. */
static void submit_wait(struct call *call, struct http_exchange *exchange)
{
    const uint64_t wait_us = call->api.wait_us + jitter_us(call->loop, call->api.wait_us);

    submit_wait_until(call, exchange, (rk_monotonic_us() + wait_us + 999) / 1000);
}

static bool may_wait_again(const struct call *call)
{
    const struct client_request *request = &call->request;

    return request->wait.topic.kind != SM_TOPIC_NONE && api_waits_by_content(&call->api) &&
           request->status == RK_OK && call->give_up == NULL &&
           rk_monotonic_ms() < request->wait.until_ms && !http_server_is_closed(request->server);
}

/* False: there is something new to answer. */
static bool wait_again(struct call *call, struct http_exchange *exchange)
{
    struct gateway_loop *loop = call->loop;
    const uint64_t until_ms = call->request.wait.until_ms;
    const struct sm_root *root = root_acquire(loop->gateway->board, loop->slots_first);

    (void)gateway_acl_adopt(call, root);
    const bool waits = api_waits_again(&call->api, root, &loop->view);
    root_release(loop->gateway->board, loop->slots_first);
    if (waits) {
        call->request =
            (struct client_request){.exchange = exchange, .server = http_exchange_server(exchange)};
        submit_wait_until(call, exchange, until_ms);
    }
    return waits;
}

/* A client that closed only its own side is answered with what is there. */
static void on_hangup(void *context, struct http_exchange *exchange)
{
    struct call *call = *http_exchange_user(exchange);

    (void)context;
    if (call->monitor != NULL) {
        gateway_monitor_hangup(call->monitor);
        return;
    }
    struct client_request *give_up = rk_heap_zalloc(1, sizeof(*give_up));
    give_up->kind = CLIENT_GIVE_UP;
    give_up->given_up = &call->request;
    give_up->exchange = exchange;
    give_up->server = call->request.server;
    if (node_submit(call->loop->gateway->node, &give_up, 1) != RK_OK) {
        rk_heap_free(give_up); /* it waits to its end, then */
        return;
    }
    call->give_up = give_up;
    call->completions_due++;
}

static void restore(struct call *call, struct http_exchange *exchange)
{
    if (gateway_restore_begin(call, http_exchange_request(exchange)->sink)) {
        gateway_submit_as(call, CLIENT_RESTORE);
    } else {
        refuse(call, 429, ERROR_TOO_MANY_REQUESTS,
               "This node has only just learned of the token; retry");
    }
}

static void begin_to_wait(struct call *call, struct http_exchange *exchange, enum api_action action)
{
    switch (action) {
    case API_PROPOSE:
        if (call->api.is_queued && gateway_queue_begin(call)) {
            return;
        }
        if (!call->api.waits_after_write || gateway_heartbeat_admit(call)) {
            gateway_submit_as(call, CLIENT_WRITE);
        }
        return;
    case API_ADMIN:
        gateway_submit_as(call, CLIENT_ADMIN);
        return;
    case API_RESTORE:
        restore(call, exchange);
        return;
    case API_READ:
        if (call->api.is_deferred) {
            gateway_job_submit(call, NULL);
        } else if (call->api.access != NULL && call->access->jwks_source.size > 0) {
            gateway_jwks_fetch(call);
        } else if (call->api.topic.kind != SM_TOPIC_NONE) {
            submit_wait(call, exchange);
        } else {
            gateway_submit_as(call, CLIENT_READ);
        }
        return;
    case API_RESPOND:
        break;
    }
    RK_ASSERT(action != API_RESPOND);
}

void gateway_proceed(struct call *call, struct http_response *response)
{
    struct gateway_loop *loop = call->loop;
    enum api_action action = call->api.action;

    if (call->lacks_body) {
        action = gateway_body_deny(call, response);
    }
    if (loop->gateway->is_audited) {
        gateway_audit_begin(call);
    }
    if (call->api.warnings.size > 0) {
        gateway_warning_log(call);
    }
    if (call->api.is_monitor && !gateway_monitor_open(call, response)) {
        http_response_done(response);
        refuse(call, 429, ERROR_TOO_MANY_REQUESTS, "Too many log monitors: at most 16 per node");
        return;
    }
    if (action == API_RESPOND) {
        gateway_respond(call, response);
        return;
    }
    http_response_done(response);
    if (!gateway_body_keep(call)) {
        refuse(call, 429, ERROR_TOO_MANY_REQUESTS, HTTP_OVER_BUDGET_TEXT);
        return;
    }
    if (action == API_READ && call->api.topic.kind == SM_TOPIC_NONE && gateway_read_at_once(call)) {
        loop->local_count++;
        return;
    }
    begin_to_wait(call, call->request.exchange, action);
}

void gateway_begin(struct call *call, struct http_exchange *exchange,
                   const struct http_request *request)
{
    struct http_response response;

    call->request.exchange = exchange;
    call->request.server = http_exchange_server(exchange);
    (void)gateway_acl_begin(call, request, view_for(call->loop, request), &response);
    gateway_proceed(call, &response);
}

static void on_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    struct call *call = gateway_call_new(context);

    *http_exchange_user(exchange) = call;
    call->received_bytes = request->body.size;
    gateway_begin(call, exchange, request);
}

static void on_discarded(void *context, struct http_exchange *exchange,
                         const struct http_request *request)
{
    struct call *call = gateway_call_new(context);

    *http_exchange_user(exchange) = call;
    call->received_bytes = 0;
    call->lacks_body = true;
    gateway_begin(call, exchange, request);
}

static void on_complete(void *context, struct http_exchange *exchange, void *completion)
{
    struct call *call = *http_exchange_user(exchange);

    (void)context;
    (void)completion;
    call->completions_due--;
    if (call->job != NULL && gateway_job_complete(call)) {
        return;
    }
    if (call->monitor != NULL) {
        return; /* resumes its stream */
    }
    if (call->events != NULL) {
        gateway_events_complete(call, exchange);
        return;
    }
    if (call->read.is_waiting) {
        gateway_read_continue(call);
        return;
    }
    if (call->completions_due > 0) {
        http_exchange_suspend(exchange);
        return;
    }
    if ((call->waiter != NULL && gateway_queue_complete(call)) || gateway_retry(call)) {
        return;
    }
    if (call->api.waits_after_write) {
        if (!gateway_heartbeat_wait(call)) {
            gateway_answer(call);
        }
    } else if (!may_wait_again(call) || !wait_again(call, exchange)) {
        gateway_answer(call);
    }
}

static void on_end(void *context, struct http_exchange *exchange)
{
    struct call *call = *http_exchange_user(exchange);

    (void)context;
    if (call != NULL) {
        *http_exchange_user(exchange) = NULL;
        gateway_call_free(call);
    }
}

/* Beside the connections that clients may have: on the first loop, as all its requests. */
static void on_health(void *context, const struct http_request *request,
                      struct http_response *response)
{
    struct gateway_loop *loop = context;
    struct api_call api;

    const enum api_action action =
        api_begin(&api, &loop->gateway->api_options, request, view_for(loop, request), response);
    RK_ASSERT(action == API_RESPOND);
    rk_meter_answered(loop->meter, api.route, response->status);
    gateway_acl_say_default(loop, response);
    api_end(&api);
}

/* -- life -- */

struct gateway *gateway_new(const struct options *options, struct node *node,
                            struct root_board *board)
{
    struct gateway *gateway = rk_heap_zalloc(1, sizeof(*gateway));
    (void)sem_init(&gateway->undo.wake, 0, 0);

    gateway->options = options;
    gateway->node = node;
    gateway->board = board;
    gateway->api_options = *node_api_options(node);
    gateway->api_options.client_loads =
        client_loads_new(options->http_threads, rk_random_u64(), rk_monotonic_us());
    gateway->api_options.settings = options;
    gateway->api_options.settings_render = shown_settings_render;
    gateway->memory_share = gateway_held_memory_share(options);
    gateway_shares_init(gateway);
    gateway->jwks = jwks_cache_new(&jwks_default_timing);
    gateway->loops_count = options->http_threads;
    gateway->loops = rk_heap_zalloc(gateway->loops_count, sizeof(*gateway->loops));
    for (uint32_t i = 0; i < gateway->loops_count; i++) {
        gateway->loops[i].gateway = gateway;
        gateway->loops[i].number = i;
        gateway->loops[i].guard = gateway_guard_new(options);
        if (gateway->loops[i].guard != NULL) {
            gateway->loops[i].guard->jwks = gateway->jwks;
        }
        gateway->loops[i].denies_by_default =
            options->acl == OPTIONS_ACL_ON && !options->acl_default_allow;
        gateway->loops[i].meter = rk_meter_of(node_meters(node), RK_METER_HTTP, i);
        gateway->loops[i].slots_first = i * GATEWAY_SLOTS_PER_LOOP;
        rk_prng_seed(&gateway->loops[i].prng, rk_random_u64());
        gateway->loops[i].queue_owner = rk_prng_next(&gateway->loops[i].prng);
        gateway_reads_init(&gateway->loops[i]);
    }
    return gateway;
}

void gateway_free(struct gateway *gateway)
{
    if (gateway == NULL) {
        return;
    }
    for (uint32_t i = 0; i < gateway->loops_count; i++) {
        gateway_pool_free(&gateway->loops[i]);
        rk_heap_free(gateway->loops[i].guard);
        gateway_reads_done(&gateway->loops[i]);
    }
    gateway->refusals_due_ms = 0;
    gateway_audit_tick(gateway);
    read_summaries_free(gateway->secret_reads);
    rk_log_file_close(gateway->audit_file);
    gateway_worker_free(gateway->worker);
    jwks_cache_free(gateway->jwks);
    client_loads_free(gateway->api_options.client_loads);
    gateway_shares_done(gateway);
    rk_heap_free(gateway->loops);
    rk_heap_free(gateway);
}

enum rk_status gateway_open(struct gateway *gateway, struct http_loops **ret, char *error)
{
    struct http_listener *listener = NULL;
    void *contexts[HTTP_LOOPS_MAX];

    enum rk_status status = gateway_audit_open(gateway, error);
    if (status == RK_OK) {
        status = http_listener_open(gateway->options->client_listen, &listener, error);
    }
    if (status != RK_OK) {
        return status;
    }
    for (uint32_t i = 0; i < gateway->loops_count; i++) {
        contexts[i] = &gateway->loops[i];
    }
    const struct http_loops_options options = {
        .server =
            {
                .trusted_proxies = gateway->options->trusted_proxies,
                .tls = gateway->options->tls,
                .on_head = gateway_restore_sink,
                .body_limit = gateway_body_limit,
                .sharing = &gateway->sharing,
                .budget = gateway->budget,
                .identify = gateway_acl_identify,
                .on_discarded = on_discarded,
                .on_request = on_request,
                .on_complete = on_complete,
                .on_hangup = on_hangup,
                .on_end = on_end,
                .on_run_end = on_run_end,
                .on_refusal =
                    gateway->loops[0].denies_by_default ? seal_refusal_denying : api_seal_refusal,
                .on_response = *gateway->options->allowed_origins != '\0' ? add_cors_headers : NULL,
                .connections_max = gateway->options->max_connections,
                .body_size_max = gateway->options->max_request_size,
                .body_size_swallowed = gateway->options->max_request_size,
            },
        .contexts = contexts,
        .on_health = on_health,
        .client_connections_max = gateway->options->max_connections_per_client,
        .client_requests_max = gateway->options->max_requests_per_client,
        .meters = node_meters(gateway->node),
        .loops_count = gateway->loops_count,
    };
    *ret = http_loops_new(&options, &listener);
    if (*ret == NULL) {
        static const char why[] = "out of file descriptors or memory";
        memcpy(error, why, sizeof(why));
        return RK_BUSY;
    }
    return RK_OK;
}
