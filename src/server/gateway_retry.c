/* gateway_retry.c -- decides whether a completed request must be submitted again before it gets its response. */
#include "base/clock.h"
#include "base/min.h"
#include "server/gateway_internal.h"

enum {
    REVALIDATIONS_MAX = 3,
    RACE_MS_MAX = 10000, /* how long a write that keeps losing races is tried again */
};

static void begin_again(struct call *call, struct http_exchange *exchange)
{
    api_end(&call->api);
    call->request = (struct client_request){0};
    sm_result_init(&call->request.result);
    call->is_fresh = true;
    gateway_begin(call, exchange, http_exchange_request(exchange));
}

void gateway_request_reset(struct call *call, struct http_exchange *exchange)
{
    rk_buf_done(&call->request.frame);
    sm_result_done(&call->request.result);
    call->request =
        (struct client_request){.exchange = exchange, .server = http_exchange_server(exchange)};
    sm_result_init(&call->request.result);
}

/* A session cannot be tied to a check. */
static bool may_fall_back(const struct client_request *request)
{
    return request->kind == CLIENT_WRITE && request->status == RK_OK &&
           (request->result.reason == SM_CHECK_UNKNOWN ||
            request->result.reason == SM_TOO_MANY_SESSIONS);
}

static void submit_fallback(struct call *call, struct http_exchange *exchange)
{
    gateway_request_reset(call, exchange);
    gateway_warning_log(call);
    gateway_submit_as(call, CLIENT_WRITE);
}

/* A schema changed between the validation and the write, or this node had not applied the change yet. */
static bool must_validate_again(const struct call *call)
{
    return call->request.kind == CLIENT_WRITE && call->request.status == RK_OK &&
           call->request.result.reason == SM_VALIDATION_OUTDATED &&
           call->revalidations_count < REVALIDATIONS_MAX;
}

static void validate_again(struct call *call, struct http_exchange *exchange)
{
    gateway_request_reset(call, exchange);
    call->revalidations_count++;
    api_validate_again(&call->api);
    gateway_submit_as(call, CLIENT_READ);
}

static bool must_race_again(const struct call *call)
{
    return call->request.kind == CLIENT_WRITE && call->request.status == RK_OK &&
           api_write_lost_race(&call->api, &call->request.result) &&
           (call->races_count == 0 || rk_monotonic_ms() < call->until_ms);
}

/* Of the writes that read the same version of a key, one succeeds. The others pause for a random time that grows with
 * each attempt, or they would fill the log with conflicts. */
static void race_again(struct call *call, struct http_exchange *exchange)
{
    const uint64_t now_ms = rk_monotonic_ms();
    const uint64_t pause_max_ms = UINT64_C(1)
                                  << rk_min_u64(call->races_count, GATEWAY_RACE_PAUSE_SHIFT_MAX);

    if (call->races_count++ == 0) {
        call->until_ms = now_ms + RACE_MS_MAX;
    }
    gateway_request_reset(call, exchange);
    call->request.wait.until_ms = now_ms + rk_prng_below(&call->loop->prng, pause_max_ms);
    api_validate_again(&call->api);
    gateway_submit_as(call, CLIENT_READ);
}

/* A follower learns that its restore has succeeded before it applies it. A read waits for that. */
static void await_restored_state(struct call *call, struct http_exchange *exchange)
{
    struct client_restore *done = call->request.restore;

    gateway_request_reset(call, exchange);
    call->request.kind = CLIENT_READ;
    call->request.restore = done;
    http_exchange_suspend(exchange);
    gateway_submit(call);
}

bool gateway_retry(struct call *call)
{
    struct http_exchange *exchange = call->request.exchange;

    if (call->api.wants_refresh && http_exchange_is_orphan(exchange)) {
        call->request.status = RK_BUSY; /* it would run without its token and idempotency key */
    }
    if (call->api.wants_refresh && call->request.status == RK_OK) {
        begin_again(call, exchange);
    } else if (call->request.kind == CLIENT_RESTORE && call->request.status == RK_OK) {
        await_restored_state(call, exchange);
    } else if (must_validate_again(call)) {
        validate_again(call, exchange);
    } else if (must_race_again(call)) {
        race_again(call, exchange);
    } else if (may_fall_back(&call->request) && api_fall_back(&call->api)) {
        submit_fallback(call, exchange);
    } else {
        return false;
    }
    return true;
}
