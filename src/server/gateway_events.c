/* gateway_events.c -- GET /v1/watch: one connection that goes on with what happens.
 *
 * Nothing is queued for a reader. It has a place in the history that the state machine keeps; when it
 * has taken what it was sent, the next slice is rendered from the root of that moment, and when there
 * is none its connection waits, like a blocking read, for the prefix to change. So a slow reader
 * costs nothing but the slice under way, until it falls behind the history and is cut off.
 *
 * A reader of a service has a map of its instances instead of a place; all these maps share one budget. */
#include "api/error.h"
#include "api/head.h"
#include "api/kv/api_watch.h"
#include "base/clock.h"
#include "base/heap.h"
#include "server/gateway_internal.h"

enum { KEEP_ALIVE_MS = 15000 };

struct event_stream {
    struct http_stream stream; /* first */
    struct call *call;         /* until the exchange ends: not after the last read */
    struct rk_buf chunk;       /* what is rendered */
    size_t chunk_sent;
    raft_index secrets_index; /* see gateway_audit_stream() */
    struct gateway *gateway;
    struct ledger_hold memory; /* its part of the gateway's streams_memory */
    bool is_over;              /* the chunk is the last */
};

static void finish(struct event_stream *events, const char *reason)
{
    api_events_end(reason, &events->chunk);
    events->is_over = true;
}

/* False: it has grown, and its client may not hold more. */
static bool memory_note(struct event_stream *events, size_t memory)
{
    struct ledger *ledger = events->gateway->streams_memory;

    if (memory <= events->memory.amount) {
        ledger_lower(ledger, &events->memory, memory);
        return true;
    }
    const struct ledger_client client = head_client(&events->call->api);
    if (ledger_raise(ledger, &events->memory, &client, memory)) {
        return true;
    }
    ledger_force(ledger, &events->memory, &client, memory); /* until the stream is closed */
    return false;
}

static const char *why_not_allowed(struct call *call, const struct sm_root *root)
{
    struct gateway_loop *loop = call->loop;

    node_view_refresh(loop->gateway->node, &loop->view, &loop->view_version);
    return access_stream_refusal(&call->api, root, &loop->view);
}

/* True: there is more at once. */
static bool render(struct event_stream *events)
{
    const struct gateway_loop *loop = events->call->loop;
    struct root_board *board = loop->gateway->board;
    const struct sm_root *root = root_acquire(board, loop->slots_first);

    const char *why = http_exchange_refusal(events->call->request.exchange);
    if (why == NULL && gateway_acl_adopt(events->call, root)) {
        why = "ACLs are enforced from now on";
    }
    if (why == NULL && events->call->api.access != NULL) {
        why = why_not_allowed(events->call, root);
    }
    if (why != NULL) {
        root_release(board, loop->slots_first);
        finish(events, why);
        return false;
    }
    if (loop->gateway->is_audited) {
        gateway_audit_stream(events->call, root, &events->secrets_index);
    }
    const enum api_events_status status =
        api_events_render(events->call->api.events, root, &events->chunk);
    root_release(board, loop->slots_first);
    events->is_over = status == API_EVENTS_CUT;
    if (!memory_note(events, api_events_memory(events->call->api.events)) && !events->is_over) {
        finish(events, "the node has reached its memory limit for watches of large services");
    }
    return status == API_EVENTS_MORE;
}

/* After a slice with nothing to send, the loop's other connections have their turn. */
static void yield(struct call *call)
{
    call->completions_due++;
    http_exchange_pause(call->request.exchange);
    http_server_complete(call->request.server, call->request.exchange, &call->request);
}

/* Until the prefix changes or a keep-alive is due. Without ?stale the wait also ends, as that of a blocking read
 * does, when the node has had no leader for too long: the reader would miss changes without knowing it. */
static void wait_for_more(struct event_stream *events)
{
    struct call *call = events->call;
    struct client_request *request = &call->request;
    struct http_exchange *exchange = request->exchange;
    struct http_server *server = request->server;

    *request = (struct client_request){.kind = CLIENT_READ, .exchange = exchange, .server = server};
    request->wait.is_stale = call->api.consistency == API_STALE;
    request->wait.is_confirmed = !request->wait.is_stale;
    request->wait.topic = api_events_topic(call->api.events, &request->wait.after);
    request->wait.token = call->api.access != NULL ? &call->access->token : NULL;
    request->wait.until_ms =
        rk_monotonic_ms() + access_time_left_ms(call->api.access, KEEP_ALIVE_MS);
    http_exchange_pause(exchange);
    http_exchange_watch_hangup(exchange);
    gateway_submit(call);
}

/* The chunk is empty, and the stream not over. */
static void go_on(struct event_stream *events)
{
    struct call *call = events->call;

    const bool has_more = render(events);
    if (events->chunk.size > 0) {
        call->has_waited = false;
    } else if (http_server_is_closed(call->request.server)) {
        finish(events, "the node is shutting down");
    } else if (has_more) {
        yield(call);
    } else if (call->has_waited && !node_has_caught_up(call->loop->gateway->node)) {
        finish(events, "the node was removed"); /* nothing would come any more (pitfall 86) */
    } else if (call->request.status == RK_BUSY) {
        finish(events, "the node has reached its limit of waiting requests");
    } else if (call->request.status != RK_OK) {
        finish(events, error_read_text(call->request.status));
    } else if (call->has_waited) {
        call->has_waited = false;
        api_events_keep_alive(call->api.events, &events->chunk);
    } else {
        wait_for_more(events);
    }
}

/* Once the chunk has been sent, renders the next one or pauses the stream. */
static void refill(struct event_stream *events)
{
    if (events->chunk_sent == events->chunk.size && !events->is_over &&
        events->call->give_up == NULL) {
        rk_buf_done(&events->chunk); /* who waits holds nothing */
        rk_buf_init(&events->chunk, API_EVENTS_SIZE_MAX);
        events->chunk_sent = 0;
        go_on(events);
    }
}

static size_t events_read(struct http_stream *stream, uint8_t *data, size_t size)
{
    struct event_stream *events = (struct event_stream *)(void *)stream;

    refill(events);
    if (events->call->completions_due > 0) {
        return HTTP_STREAM_WAIT;
    }
    const size_t filled = rk_buf_read(&events->chunk, &events->chunk_sent, data, size);
    gateway_charge(events->call->loop, gateway_client_of(events->call), filled, 0);
    return filled;
}

static void events_close(struct http_stream *stream)
{
    struct event_stream *events = (struct event_stream *)(void *)stream;

    (void)memory_note(events, 0);
    rk_buf_done(&events->chunk);
    rk_heap_free(events);
}

struct http_stream *gateway_events_new(struct call *call)
{
    struct event_stream *events = rk_heap_zalloc(1, sizeof(*events));

    events->stream =
        (struct http_stream){.read = events_read, .close = events_close, .is_mostly_idle = true};
    events->call = call;
    events->gateway = call->loop->gateway;
    rk_buf_init(&events->chunk, API_EVENTS_SIZE_MAX);
    call->events = events;
    return &events->stream;
}

void gateway_events_complete(struct call *call, struct http_exchange *exchange)
{
    call->has_waited = true;
    if (call->completions_due > 0) {
        http_exchange_pause(exchange); /* its client has gone, and the other word is on its way */
    } else {
        refill(call->events); /* here, the rendering counts toward the server's time budget */
    }
}
