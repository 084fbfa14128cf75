/* gateway_heartbeat.c -- admits a heartbeat, and continues it after its write as a blocking query.
 *
 * The leader has confirmed its leadership for the write, so the write's index serves as the read index. A node that
 * has not applied that index yet may already wait, because catching up wakes the query. It must not respond, though. */
#include "api/request.h"
#include "api/router.h"
#include "base/array.h"
#include "base/clock.h"
#include "node/leader/check_clock.h"
#include "server/gateway_internal.h"
#include "statemachine/apps/apps.h"

enum { TICK_MS = 250, ALIGNED_WAIT_MS_MIN = 3000 };

/* The random time keeps the newcomers from returning together. */
static void defer(struct call *call)
{
    static const char *const seconds[] = {"2", "3", "4", "5", "6"};
    struct http_response response;

    http_response_init(&response, 128);
    http_response_text(&response, 429,
                       "This node is overloaded, and serves running instances first");
    http_response_header_static(&response, "Retry-After",
                                seconds[rk_prng_below(&call->loop->prng, RK_COUNT_OF(seconds))]);
    api_seal_refusal(call->api.request->method, &response);
    gateway_respond(call, &response);
}

bool gateway_heartbeat_admit(struct call *call)
{
    const struct rk_meters *meters = node_meters(call->loop->gateway->node);
    const uint64_t wait_ms = call->api.wait_us / 1000;

    if (call->api.is_newcomer && meters->figures[RK_FIGURE_DELAY_MS] >= CHECK_CLOCK_STALL_MS) {
        defer(call);
        return false;
    }
    /* Waits that end on the same tick bring their next heartbeats together. Those then share the wake-ups of the threads,
     * the message to the leader and its round of Raft heartbeats, which cost more than the requests themselves. */
    call->until_ms = rk_monotonic_ms() + wait_ms;
    call->until_ms -= wait_ms >= ALIGNED_WAIT_MS_MIN ? call->until_ms % TICK_MS : 0;
    call->request.wait.until_ms = call->until_ms; /* lets the node batch the write (writes.c) */
    return true;
}

static void write_end(struct call *call)
{
    const struct sm_result *result = &call->request.result;

    if (call->loop->gateway->is_audited && result->modify_index != 0) {
        gateway_audit_end(call, &(struct http_response){.status = 200});
    }
    call->written_index = result->index;
    api_continue_as_read(&call->api, result);
}

static bool needs_merge(const struct call *call, const struct sm_root *root)
{
    struct sm_app app;

    return call->api.awaits_merge && sm_app_get(root, request_key(&call->api), &app) &&
           sm_app_is_stale(root, &app);
}

/* Returns false if the request can be answered from `root`. */
static bool wait_choose(struct call *call, const struct sm_root *root, struct client_wait *ret)
{
    struct api_call *api = &call->api;
    const struct node_view *view = &call->loop->view;
    const bool is_behind = root->last_applied < call->written_index;

    (void)gateway_acl_adopt(call, root);
    if (!api_is_still_allowed(api, root, view)) {
        return false;
    }
    if (rk_monotonic_ms() < call->until_ms && api->route->is_unchanged(api, root, view)) {
        *ret = (struct client_wait){.topic = api->topic,
                                    .after = root->last_applied,
                                    .until_ms = call->until_ms,
                                    .is_confirmed = true,
                                    .token = api->access != NULL ? &call->access->token : NULL};
        return true;
    }
    if (!is_behind && !needs_merge(call, root)) {
        return false;
    }
    *ret = (struct client_wait){.is_confirmed = !is_behind};
    if (api->awaits_merge) {
        ret->app = request_key(api);
        api->awaits_merge = false; /* later writes do not extend the wait */
    }
    return true;
}

bool gateway_heartbeat_wait(struct call *call)
{
    struct gateway_loop *loop = call->loop;
    struct client_request *request = &call->request;
    struct client_wait wait = {.after = 0};

    if (request->status != RK_OK || request->result.reason != SM_DONE) {
        return false;
    }
    if (request->kind == CLIENT_WRITE) {
        write_end(call);
    }
    gateway_request_reset(call, request->exchange);
    gateway_body_release(call);
    request->kind = CLIENT_READ;
    if (http_exchange_is_orphan(request->exchange)) {
        return false;
    }
    if (http_server_is_closed(request->server) || call->give_up != NULL) {
        call->until_ms = 0;
    }
    const bool waits =
        wait_choose(call, root_acquire(loop->gateway->board, loop->slots_first), &wait);
    root_release(loop->gateway->board, loop->slots_first);
    if (!waits) {
        return false;
    }
    request->wait = wait;
    http_exchange_suspend(request->exchange);
    gateway_submit(call);
    if (wait.topic.kind != SM_TOPIC_NONE) {
        http_exchange_watch_hangup(request->exchange);
    }
    return true;
}
