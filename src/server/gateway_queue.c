/* gateway_queue.c -- lets an acquire with ?queue wait for its turn. See docs/internals/lock-queues.md.
 *
 * The request joins the queue with one log entry, and then waits on this node like a blocking query. Whichever way it ends without the
 * lock, it first leaves the queue. The exception is a node that has no leader or is stopping: its client can ask another node, and
 * the place lapses otherwise. */
#include <string.h>

#include "api/kv/kv_queue.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/time_units.h"
#include "server/gateway_worker.h"
#include "statemachine/queue.h"

enum {
    RENEWAL_MS = SM_QUEUE_LEASE_MS * 3 / 10,
    LOOK_MS = 1000,   /* only the lock wakes a waiter, so it looks this often for anything else */
    PAUSE_MS = 100,   /* before a join that was put off is repeated */
    UNKNOWNS_MAX = 4, /* consecutive entries with an unknown outcome */
};

enum queue_step {
    STEP_JOIN,
    STEP_WAIT,
    STEP_WRITE, /* the session holds the lock, and an ordinary acquire stores the body */
    STEP_LEAVE,
};

struct call_waiter {
    enum queue_step step;
    struct sm_command_queue command; /* has the ticket; its key points into `topic` */
    uint64_t owner;                  /* of the last join */
    uint64_t rights_version;         /* of the token, at the last join */
    uint64_t until_ms;
    raft_index joined_index; /* of the last join that was applied, or 0 */
    uint32_t unknowns_count;
    bool may_have_place;           /* or the lock that was granted to it */
    struct http_response *refusal; /* owned, or NULL; it is sent after the leave */
    uint8_t topic[RK_UUID_SIZE + RK_KEY_SIZE_MAX];
};

static uint64_t rights_version_of(const struct call *call)
{
    return call->api.access != NULL ? call->api.access->token.rights.version : 0;
}

static bool has_hung_up(const struct call *call)
{
    return call->give_up != NULL;
}

static bool is_over(const struct call *call)
{
    return has_hung_up(call) || rk_monotonic_ms() >= call->waiter->until_ms;
}

/* Lets the place lapse although the loop's other waiters go on: they move their places to a new owner. */
static void abandon_owner(struct call *call)
{
    if (call->loop->queue_owner == call->waiter->owner) {
        call->loop->queue_owner = rk_prng_next(&call->loop->prng);
    }
}

/* -- the steps -- */

static void submit(struct call *call, enum queue_step step, enum client_kind kind)
{
    call->waiter->step = step;
    gateway_submit_as(call, kind);
    if (!has_hung_up(call)) {
        http_exchange_watch_hangup(call->request.exchange);
    }
}

static void join(struct call *call)
{
    struct call_waiter *waiter = call->waiter;
    struct sm_command command = {.type = SM_COMMAND_QUEUE_JOIN, .queue = waiter->command};

    command.queue.owner = waiter->owner = call->loop->queue_owner;
    command.queue.is_repeat = waiter->joined_index != 0;
    waiter->rights_version = rights_version_of(call);
    gateway_request_reset(call, call->request.exchange);
    kv_queue_propose(&call->api, &command);
    submit(call, STEP_JOIN, CLIENT_WRITE);
}

static void leave(struct call *call)
{
    struct call_waiter *waiter = call->waiter;
    struct sm_command command = {.type = SM_COMMAND_QUEUE_LEAVE, .queue = waiter->command};

    command.queue.gives_back = has_hung_up(call) || waiter->refusal != NULL;
    gateway_request_reset(call, call->request.exchange);
    kv_queue_propose(&call->api, &command);
    submit(call, STEP_LEAVE, CLIENT_WRITE);
}

static void await(struct call *call, raft_index after, uint64_t wait_ms)
{
    const uint32_t size = RK_UUID_SIZE + call->waiter->command.key.size;

    gateway_request_reset(call, call->request.exchange);
    call->request.wait = (struct client_wait){
        .topic = {.kind = SM_TOPIC_ACQUIRED, .key = {.data = call->waiter->topic, .size = size}},
        .after = after,
        .until_ms = rk_min_u64(rk_monotonic_ms() + wait_ms, call->waiter->until_ms),
        .is_confirmed = true};
    submit(call, STEP_WAIT, CLIENT_READ);
}

/* Responds as to a write that ended with `status` and call->request.result. */
static void finish(struct call *call, enum rk_status status)
{
    call->api.action = API_PROPOSE;
    call->request.kind = CLIENT_WRITE;
    call->request.status = status;
    call->request.result.accepted = call->request.result.fence != 0;
    gateway_answer(call);
}

static void finish_false(struct call *call, raft_index index)
{
    struct sm_result *result = &call->request.result;

    result->reason = SM_LOCK_HELD;
    result->fence = 0;
    result->index = rk_max_u64(index, 1);
    finish(call, RK_OK);
}

/* Responds with an error, and leaves the place to a repetition of the request. */
static void interrupt(struct call *call, enum rk_status status)
{
    struct call_waiter *waiter = call->waiter;

    if (waiter->may_have_place) {
        abandon_owner(call);
        waiter->may_have_place = false;
        status = RK_UNKNOWN;
    }
    finish(call, status);
}

/* Ends a request whose time is over or whose client has gone. */
static void give_up(struct call *call, raft_index index)
{
    if (call->waiter->may_have_place) {
        leave(call);
    } else {
        finish_false(call, index);
    }
}

/* The request begins again, so its body is checked against the present token, schemas and apps. */
static void write_body(struct call *call)
{
    call->may_defer = call->loop->gateway->worker != NULL;
    gateway_request_reset(call, call->request.exchange);
    api_validate_again(&call->api);
    submit(call, STEP_WRITE, CLIENT_READ);
}

/* call->request.result has the fence. */
static void acquired(struct call *call)
{
    if (has_hung_up(call)) {
        leave(call);
    } else if (call->api.request->body.size > 0) {
        write_body(call);
    } else {
        finish(call, RK_OK);
    }
}

/* -- what to do next -- */

/* For a waiter that has a place. One join renews the lease for all of the loop's waiters. If it fails, another waiter tries. */
static bool must_renew(const struct call *call)
{
    const struct call_waiter *waiter = call->waiter;
    struct gateway_loop *loop = call->loop;
    const uint64_t now_ms = rk_monotonic_ms();

    if (now_ms >= loop->queue_renewal_ms) {
        loop->queue_renewal_ms = now_ms + LOOK_MS;
        return true;
    }
    return waiter->owner != loop->queue_owner || waiter->rights_version != rights_version_of(call);
}

static void deny(struct call *call, const struct sm_root *root, struct http_response *response)
{
    bool streams = false;

    http_response_init(response, RK_REQUEST_SIZE_MAX);
    call->api.action = API_READ;
    api_finish_read(&call->api, root, &call->loop->view, response, &streams);
}

static void look(struct call *call)
{
    struct gateway_loop *loop = call->loop;
    struct sm_result *result = &call->request.result;
    const struct sm_command_queue command = call->waiter->command;
    const struct sm_root *root = root_acquire(loop->gateway->board, loop->slots_first);
    const raft_index index = root->last_applied;
    /* A follower gets the result of a join before it has applied the entry. */
    const bool is_current = index >= call->waiter->joined_index;
    const bool is_allowed = api_is_still_allowed(&call->api, root, &loop->view);
    const raft_index fence = sm_lock_fence(root, command.key, &command.session);
    /* If the grant is another request's, a join removes it before the lock is reported. The write of a body does that too. */
    const bool is_granted = fence != 0 && (sm_queue_grant(root, command.key) == command.ticket ||
                                           (is_current && call->api.request->body.size > 0));
    struct sm_waiter place;
    const bool has_place = sm_queue_find(root, command.key, &command.session, &place);
    struct http_response response;

    if (!is_allowed) {
        deny(call, root, &response);
    } else if (is_granted) {
        result->reason = SM_DONE;
        result->fence = fence;
        result->index = index;
        result->modify_index = sm_kv_index_of_key(root, command.key);
    }
    root_release(loop->gateway->board, loop->slots_first);
    if (!is_allowed) {
        gateway_respond(call, &response);
    } else if (is_granted && call->waiter->rights_version == rights_version_of(call)) {
        acquired(call);
    } else if (is_over(call)) {
        give_up(call, index);
    } else if (http_server_is_closed(call->request.server)) {
        interrupt(call, RK_NO_LEADER);
    } else if (is_current && (!has_place || must_renew(call))) {
        join(call);
    } else {
        await(call, index, is_current ? LOOK_MS : PAUSE_MS);
    }
}

/* -- completions -- */

/* Returns true if an entry with an unknown outcome may be proposed again. Each of a waiter's entries is idempotent. */
static bool may_repeat(struct call *call)
{
    struct call_waiter *waiter = call->waiter;

    if (call->request.status != RK_UNKNOWN) {
        waiter->unknowns_count = call->request.kind == CLIENT_WRITE ? 0 : waiter->unknowns_count;
        return false;
    }
    return ++waiter->unknowns_count < UNKNOWNS_MAX && !http_server_is_closed(call->request.server);
}

static bool is_taken(const struct client_request *request)
{
    return request->status == RK_OK &&
           (request->result.reason == SM_LOCK_HELD || request->result.reason == SM_LOCK_DELAYED);
}

static bool write_complete(struct call *call)
{
    struct client_request *request = &call->request;

    if (request->kind == CLIENT_READ && has_hung_up(call)) {
        leave(call);
    } else if (may_repeat(call)) {
        write_body(call);
    } else if (request->status == RK_UNKNOWN || request->status == RK_NO_LEADER) {
        interrupt(call, request->status);
    } else if (request->kind != CLIENT_WRITE || !is_taken(request)) {
        return false;
    } else if (is_over(call)) {
        give_up(call, request->result.index);
    } else {
        join(call);
    }
    return true;
}

static void join_complete(struct call *call)
{
    struct call_waiter *waiter = call->waiter;
    const struct sm_result *result = &call->request.result;
    const enum rk_status status = call->request.status;
    const bool is_done = status == RK_OK && result->reason == SM_DONE;

    waiter->may_have_place |= is_done || status == RK_UNKNOWN;
    waiter->joined_index = is_done ? result->index : waiter->joined_index;
    if (is_done && waiter->owner == call->loop->queue_owner) {
        call->loop->queue_renewal_ms = rk_monotonic_ms() + RENEWAL_MS;
    }
    if (status == RK_UNKNOWN) {
        abandon_owner(call); /* the entry may still arrive after this request has left */
    }
    if (may_repeat(call)) {
        (is_over(call) ? leave : join)(call);
    } else if (status == RK_UNKNOWN || status == RK_NO_LEADER) {
        interrupt(call, status);
    } else if (is_taken(&call->request) || status == RK_RESTORING ||
               (status == RK_BUSY && waiter->may_have_place)) {
        await(call, call->loop->view.last_applied, PAUSE_MS);
    } else if (!is_done) {
        finish(call, status);
    } else if (result->fence != 0) {
        acquired(call);
    } else {
        look(call);
    }
}

static void leave_complete(struct call *call)
{
    struct call_waiter *waiter = call->waiter;
    const enum rk_status status = call->request.status;

    if (may_repeat(call)) {
        leave(call);
    } else if (status != RK_OK) {
        interrupt(call, status); /* a refusal would claim that the request has had no effect */
    } else if (waiter->refusal != NULL) {
        struct http_response *refusal = waiter->refusal;
        waiter->refusal = NULL;
        waiter->may_have_place = false;
        gateway_respond(call, refusal);
        rk_heap_free(refusal);
    } else if (call->request.result.fence != 0) {
        acquired(call); /* its turn came before the leave */
    } else {
        waiter->may_have_place = false;
        finish_false(call, call->request.result.index);
    }
}

bool gateway_queue_complete(struct call *call)
{
    if (call->waiter->step == STEP_WRITE) {
        return write_complete(call);
    }
    if (call->waiter->step == STEP_JOIN) {
        join_complete(call);
    } else if (call->waiter->step == STEP_LEAVE) {
        leave_complete(call);
    } else if (call->request.status != RK_OK) {
        interrupt(call, call->request.status);
    } else {
        look(call);
    }
    return true;
}

/* -- the beginning and the end -- */

static void waiter_new(struct call *call)
{
    struct call_waiter *waiter = rk_heap_zalloc(1, sizeof(*waiter));
    const struct sm_command_queue command = kv_queue_command(&call->api);

    waiter->command = command;
    waiter->command.key.data = waiter->topic + RK_UUID_SIZE;
    waiter->command.ticket = rk_prng_next(&call->loop->prng) | 1;
    /* The millisecond under way counts as over, so the request never ends early. */
    waiter->until_ms = rk_monotonic_ms() + 1 +
                       (uint64_t)(call->api.parameters.queue_ns + NS_PER_MS - 1) / NS_PER_MS;
    memcpy(waiter->topic, command.session.bytes, RK_UUID_SIZE);
    rk_bytes_copy(waiter->topic + RK_UUID_SIZE, command.key);
    call->waiter = waiter;
}

bool gateway_queue_begin(struct call *call)
{
    if (call->job != NULL) { /* its deadline would pass during the wait */
        gateway_job_end(call);
    }
    if (call->waiter == NULL) {
        waiter_new(call);
    }
    /* A node that was stopped can find a request whose client left long ago. */
    if (has_hung_up(call)) {
        give_up(call, call->loop->view.last_applied);
        return true;
    }
    if (call->waiter->step == STEP_WRITE) {
        return false;
    }
    join(call);
    return true;
}

bool gateway_queue_delays(struct call *call, struct http_response *response)
{
    struct call_waiter *waiter = call->waiter;

    if (!waiter->may_have_place || response->status == HTTP_STATUS_OK) {
        return false;
    }
    waiter->refusal = rk_heap_alloc(sizeof(*waiter->refusal));
    http_response_init(waiter->refusal, RK_REQUEST_SIZE_MAX);
    waiter->refusal->status = response->status;
    waiter->refusal->code = response->code;
    for (uint32_t i = 0; i < response->headers_count; i++) {
        http_response_header_copy(waiter->refusal, response, i);
    }
    rk_buf_append(&waiter->refusal->body, response->body.data, response->body.size);
    http_response_done(response);
    leave(call);
    return true;
}

void gateway_queue_free(struct call *call)
{
    if (call->waiter->refusal != NULL) {
        http_response_done(call->waiter->refusal);
    }
    rk_heap_free(call->waiter->refusal);
    rk_heap_free(call->waiter);
}
