/* gateway_monitor.c -- streams this node's log to a client of GET /v1/agent/monitor.
 *
 * A monitor waits on its log tap and not on the node thread, so it also works while that thread is stuck.
 * The main thread wakes all taps once a second, which lets an idle monitor notice that its token is gone. */
#include "base/heap.h"
#include "base/log_tap.h"
#include "server/gateway_internal.h"

struct monitor {
    struct http_stream stream; /* must be first */
    struct call *call;         /* valid until the last read */
    struct http_server *server;
    struct http_exchange *exchange;
    struct log_tap *tap;
    struct rk_buf chunk;
    size_t chunk_sent;
    bool is_over; /* the chunk is the last one */
};

static void wake(void *context)
{
    struct monitor *monitor = context;

    http_server_complete(monitor->server, monitor->exchange, monitor);
}

/* Returns NULL if the client may still read the log. */
static const char *refusal_at(struct call *call, const struct sm_root *root)
{
    struct gateway_loop *loop = call->loop;

    if (call->api.access == NULL) {
        return loop->guard != NULL && root->acl_index > 0 ? "ACLs are enforced from now on" : NULL;
    }
    node_view_refresh(loop->gateway->node, &loop->view, &loop->view_version);
    if (!access_renew(&call->api, root, &loop->view)) {
        return "the ACL token is no longer valid or has lost agent:read";
    }
    return access_is_out_of_date(call->api.access, &loop->view)
               ? "the ACL token could not be verified with a leader for 30 s"
               : NULL;
}

static const char *refusal(struct call *call)
{
    struct root_board *board = call->loop->gateway->board;
    const char *reason = http_exchange_refusal(call->request.exchange);

    if (reason == NULL) {
        reason = refusal_at(call, root_acquire(board, call->loop->slots_first));
        root_release(board, call->loop->slots_first);
    }
    return reason;
}

static void chunk_fill(struct monitor *monitor)
{
    const bool is_stopping = log_taps_are_stopped(); /* read first, so that no final line is lost */

    rk_buf_reset(&monitor->chunk);
    monitor->chunk_sent = 0;
    log_tap_read(monitor->tap, &monitor->chunk);
    /* Checked after the read, so that no line that was logged after a revocation is sent. */
    const char *reason = refusal(monitor->call);
    if (reason == NULL && is_stopping && monitor->chunk.size == 0) {
        reason = "the node is shutting down";
    }
    if (reason != NULL) {
        rk_buf_reset(&monitor->chunk);
        log_tap_end_line(monitor->tap, reason, &monitor->chunk);
        monitor->is_over = true;
    }
}

static size_t monitor_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct monitor *monitor = (struct monitor *)(void *)stream;

    if (monitor->chunk_sent == monitor->chunk.size && !monitor->is_over) {
        chunk_fill(monitor);
        if (monitor->chunk.size == 0) {
            monitor->call->completions_due++;
            http_exchange_pause(monitor->exchange);
            http_exchange_watch_hangup(monitor->exchange);
            log_tap_wait(monitor->tap);
            return HTTP_STREAM_WAIT;
        }
    }
    return rk_buf_read(&monitor->chunk, &monitor->chunk_sent, data, size);
}

static void monitor_close(struct http_stream *stream)
{
    struct monitor *monitor = (struct monitor *)(void *)stream;

    log_tap_close(monitor->tap);
    rk_buf_done(&monitor->chunk);
    rk_heap_free(monitor);
}

bool gateway_monitor_open(struct call *call, struct http_response *response)
{
    struct monitor *monitor = rk_heap_alloc(sizeof(*monitor));

    *monitor = (struct monitor){.stream = {.read = monitor_read, .close = monitor_close},
                                .call = call,
                                .server = call->request.server,
                                .exchange = call->request.exchange};
    monitor->tap =
        log_tap_open(call->api.monitor_level,
                     call->api.parameters.logjson ? RK_LOG_JSON : RK_LOG_LOGFMT, wake, monitor);
    if (monitor->tap == NULL) {
        rk_heap_free(monitor);
        return false;
    }
    rk_buf_init(&monitor->chunk, LOG_TAP_READ_SIZE_MAX);
    call->monitor = monitor;
    http_response_header_static(response, "X-Accel-Buffering", "no"); /* for nginx */
    response->stream = &monitor->stream;
    return true;
}

void gateway_monitor_hangup(struct monitor *monitor)
{
    monitor->is_over = true;
    log_tap_wake(monitor->tap);
}
