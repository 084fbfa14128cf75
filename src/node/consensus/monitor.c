#include "node/consensus/monitor.h"

#include "base/min.h"
#include "node/peer/peers.h"

enum {
    BODY_SIZE_MAX = 4096,
    ESTABLISHED_MS = 1000, /* a request that was open for this long has reached the leader */
    RETRY_DOUBLINGS_MAX = 10,
};

/* -- on the leader -- */

static void release(struct leader_monitor *monitor, uint32_t i)
{
    struct rk_buf empty;

    rk_buf_init(&empty, 0);
    transport_respond(monitor->consensus->transport, monitor->holds[i].exchange, &empty);
    monitor->holds_count--;
    monitor->holds[i] = monitor->holds[monitor->holds_count];
}

/* Responds to the requests that are due at `now_ms`, and to the one from `from`, which may be 0. */
static void release_matching(struct leader_monitor *monitor, uint64_t now_ms, raft_node_id from)
{
    for (uint32_t i = monitor->holds_count; i > 0; i--) {
        if (monitor->holds[i - 1].until_ms <= now_ms || monitor->holds[i - 1].from == from) {
            release(monitor, i - 1);
        }
    }
}

void monitor_request(struct leader_monitor *monitor, struct http_exchange *exchange)
{
    struct transport *transport = monitor->consensus->transport;
    const uint64_t now_ms = transport->context->now_ms;
    struct wire_envelope envelope;
    const char *reason = NULL;

    if (wire_decode_monitor(http_exchange_request(exchange)->body, &envelope, &reason) != RK_OK) {
        transport_refuse(transport, exchange, 400, reason);
        return;
    }
    reason = transport_refusal(transport, &envelope);
    if (reason != NULL) {
        transport_refuse(transport, exchange, 403, reason);
        return;
    }
    release_matching(monitor, now_ms, envelope.from);
    if (monitor->holds_count == RAFT_MEMBERS_MAX) {
        transport_refuse(transport, exchange, 503, "too many nodes monitor this one");
        return;
    }
    monitor->holds[monitor->holds_count++] = (struct monitor_hold){
        .exchange = exchange, .from = envelope.from, .until_ms = now_ms + MONITOR_HOLD_MS};
}

void monitor_stop(struct leader_monitor *monitor)
{
    release_matching(monitor, UINT64_MAX, 0);
}

/* -- on a follower -- */

static bool has_leader_to_monitor(const struct node_context *context)
{
    return context->view.is_leader_leaseless && context->standing == STANDING_MEMBER;
}

/* The first retry is immediate, and the next ones follow quickly: an exiting process may still accept a
 * connection and reset it, and its last messages may arrive late and cancel RAFT_EVENT_LEADER_LOST. */
static void retry_later(struct leader_monitor *monitor)
{
    const uint64_t doublings = rk_min_u64(monitor->failures, RETRY_DOUBLINGS_MAX);

    monitor->retry_ms = monitor->consensus->context->now_ms + (UINT64_C(1) << doublings) - 1;
    monitor->failures += monitor->failures < UINT32_MAX;
}

static void send_request(struct leader_monitor *monitor)
{
    struct transport *transport = monitor->consensus->transport;
    const raft_node_id leader = transport->context->view.leader;
    const struct wire_envelope envelope = transport_envelope(transport, leader);
    struct outgoing request = {.type = OUTGOING_MONITOR, .peer = leader, .term = monitor->term};
    struct rk_buf body;

    rk_buf_init(&body, BODY_SIZE_MAX);
    wire_encode_monitor(&envelope, &body);
    const uint32_t timeout_ms =
        MONITOR_HOLD_MS + transport_timeout_ms(transport->context, 0, MONITOR_HOLD_MS);
    /* Not LINK_CONTROL, whose few connections must stay free for votes. */
    monitor->is_in_flight =
        transport_post(transport, &request, LINK_BULK, "/raft/monitor", &body, timeout_ms) == RK_OK;
    if (!monitor->is_in_flight) {
        retry_later(monitor);
    }
}

static void report_loss(struct leader_monitor *monitor, raft_node_id leader)
{
    const struct node_context *context = monitor->consensus->context;
    const bool was_lost = context->view.is_leader_lost;
    const struct raft_event event = {.type = RAFT_EVENT_LEADER_LOST, .peer = leader};
    const enum rk_status status = consensus_step(monitor->consensus, &event);
    const struct member *member = membership_by_id(&context->membership, leader);

    RK_ASSERT(status == RK_OK);
    if (context->view.is_leader_lost && !was_lost) {
        rk_log(RK_LOG_WARN, "raft", "leader_connection_refused",
               RK_TEXT("leader", member != NULL ? member->name : ""), RK_U64("term", monitor->term),
               RK_END);
    }
}

void monitor_response(struct leader_monitor *monitor, const struct outgoing *outgoing,
                      const struct link_result *result)
{
    if (outgoing->term != monitor->term) {
        return;
    }
    monitor->is_in_flight = false;
    if (result->status != RK_NOT_FOUND && result->round_trip_us / 1000 >= ESTABLISHED_MS) {
        monitor->failures = 0;
    }
    /* An early response counts as a failure too, so that requests never spin. */
    retry_later(monitor);
    if (result->is_refused && monitor->failures <= MONITOR_HINTS_MAX &&
        monitor->term == monitor->consensus->context->view.hard_state.term) {
        report_loss(monitor, outgoing->peer);
    }
}

/* -- the event loop -- */

static uint64_t request_due_ms(const struct leader_monitor *monitor)
{
    const struct node_context *context = monitor->consensus->context;

    if (!has_leader_to_monitor(context)) {
        return UINT64_MAX;
    }
    if (monitor->term != context->view.hard_state.term) {
        return context->now_ms;
    }
    return monitor->is_in_flight ? UINT64_MAX : monitor->retry_ms;
}

void monitor_turn(struct leader_monitor *monitor)
{
    const struct node_context *context = monitor->consensus->context;

    release_matching(monitor, context->now_ms, 0);
    if (context->now_ms < request_due_ms(monitor)) {
        return;
    }
    if (monitor->term != context->view.hard_state.term) {
        monitor->term = context->view.hard_state.term;
        monitor->failures = 0;
    }
    send_request(monitor);
}

uint64_t monitor_deadline_ms(const struct leader_monitor *monitor)
{
    uint64_t deadline_ms = request_due_ms(monitor);

    for (uint32_t i = 0; i < monitor->holds_count; i++) {
        deadline_ms = rk_min_u64(deadline_ms, monitor->holds[i].until_ms);
    }
    return deadline_ms;
}
