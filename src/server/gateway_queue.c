/* gateway_queue.c -- lets an acquire with ?queue wait for its turn. See docs/internals/lock-queues.md.
 *
 * The request joins the queue with one log entry, and then waits on this node like a blocking query. Whichever way it ends without the
 * lock, it first leaves the queue. The exception is a node that has no leader or is stopping: its client can ask another node, and
 * the place lapses otherwise. queue_step.c makes the decisions. */
#include <string.h>

#include "api/kv/kv_queue.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/time_units.h"
#include "server/gateway_worker.h"
#include "server/queue_step.h"
#include "statemachine/queue.h"

enum {
    RENEWAL_MS = SM_QUEUE_LEASE_MS * 3 / 10,
    LOOK_MS = 1000,   /* only the lock wakes a waiter, so it looks this often for anything else */
    PAUSE_MS = 100,   /* before a join that was put off is repeated */
    UNKNOWNS_MAX = 4, /* consecutive entries with an unknown outcome */
};

struct call_waiter {
    enum queue_step step;
    struct sm_command_queue command; /* has the ticket; its key points into `topic` */
    uint64_t owner;                  /* of the last join */
    uint64_t rights_version;         /* of the token, at the last join */
    uint64_t until_ms;
    raft_index joined_index; /* of the last join that was applied, or 0 */
    raft_index fence;        /* of the lock that this request may report, or 0 */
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

/* Lets the place lapse although the loop's other waiters go on: they move their places to a new owner. */
static void abandon_owner(struct call *call)
{
    if (call->loop->queue_owner == call->waiter->owner) {
        call->loop->queue_owner = rk_prng_next(&call->loop->prng);
    }
}

/* -- the steps -- */

static void submit(struct call *call, enum client_kind kind)
{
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
    submit(call, CLIENT_WRITE);
}

static void leave(struct call *call)
{
    struct call_waiter *waiter = call->waiter;
    struct sm_command command = {.type = SM_COMMAND_QUEUE_LEAVE, .queue = waiter->command};

    waiter->step = STEP_LEAVE;
    command.queue.gives_back = has_hung_up(call) || waiter->refusal != NULL;
    gateway_request_reset(call, call->request.exchange);
    kv_queue_propose(&call->api, &command);
    submit(call, CLIENT_WRITE);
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
    submit(call, CLIENT_READ);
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

    call->waiter->may_have_place = false;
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

/* The request begins again, so its body is checked against the present token, schemas and apps. */
static void validate(struct call *call)
{
    call->may_defer = call->loop->gateway->worker != NULL;
    gateway_request_reset(call, call->request.exchange);
    api_validate_again(&call->api);
    submit(call, CLIENT_READ);
}

static void return_to_proxy(struct call *call)
{
    struct http_response response;

    call->waiter->may_have_place = false;
    http_response_init(&response, RK_REQUEST_SIZE_MAX);
    http_response_text(&response, HTTP_STATUS_CONFLICT, "This may be a late copy of the request");
    http_response_header_u64(&response, PROXY_QUEUE_HEADER, call->request.result.index);
    api_seal_refusal(call->api.request->method, &response);
    gateway_respond(call, &response);
}

static void refuse(struct call *call)
{
    struct http_response *refusal = call->waiter->refusal;

    call->waiter->refusal = NULL;
    call->waiter->may_have_place = false;
    gateway_respond(call, refusal);
    rk_heap_free(refusal);
}

/* -- what to do next -- */

/* What the last step has shown. */
struct finding {
    enum queue_outcome outcome;
    struct queue_facts facts;
    enum rk_status status;
    raft_index index;
    struct http_response denial; /* for STEP_DENY */
};

static struct queue_facts facts_of(const struct call *call)
{
    const struct call_waiter *waiter = call->waiter;
    const bool is_stopping = http_server_is_closed(call->request.server);

    return (struct queue_facts){.has_body = call->api.request->body.size > 0,
                                .has_hung_up = has_hung_up(call),
                                .is_time_over = rk_monotonic_ms() >= waiter->until_ms,
                                .is_stopping = is_stopping,
                                .may_repeat = waiter->unknowns_count < UNKNOWNS_MAX && !is_stopping,
                                .may_have_place = waiter->may_have_place,
                                .has_refusal = waiter->refusal != NULL};
}

static void look(struct call *call, struct finding *ret)
{
    struct gateway_loop *loop = call->loop;
    struct sm_result *result = &call->request.result;
    struct call_waiter *waiter = call->waiter;
    const struct sm_command_queue *command = &waiter->command;
    const struct sm_root *root = root_acquire(loop->gateway->board, loop->slots_first);
    const bool is_allowed = api_is_still_allowed(&call->api, root, &loop->view);
    const bool has_same_rights = waiter->rights_version == rights_version_of(call);
    const raft_index fence = sm_lock_fence(root, command->key, &command->session);
    struct sm_waiter place;
    bool streams = false;

    ret->outcome = OUTCOME_DONE;
    ret->index = root->last_applied;
    /* A follower gets the result of a join before it has applied the entry. */
    ret->facts.is_current = ret->index >= waiter->joined_index;
    ret->facts.has_place = sm_queue_find(root, command->key, &command->session, &place);
    ret->facts.must_renew = rk_monotonic_ms() >= loop->queue_renewal_ms ||
                            waiter->owner != loop->queue_owner || !has_same_rights;
    /* If the grant is another request's, a join removes it before the lock is reported. A body is validated first, so that
     * the other request can still give the lock back if both are refused. */
    waiter->fence = sm_queue_grant(root, command->key) == command->ticket ? fence : 0;
    const bool is_granted =
        waiter->fence != 0 || (fence != 0 && ret->facts.is_current && ret->facts.has_body);
    if (!is_allowed) {
        ret->outcome = OUTCOME_REJECTED;
        http_response_init(&ret->denial, RK_REQUEST_SIZE_MAX);
        call->api.action = API_READ;
        api_finish_read(&call->api, root, &loop->view, &ret->denial, &streams);
    } else if (is_granted && has_same_rights) {
        ret->outcome = OUTCOME_HELD;
        result->reason = SM_DONE;
        result->fence = fence;
        result->index = ret->index;
        result->modify_index = sm_kv_index_of_key(root, command->key);
    }
    root_release(loop->gateway->board, loop->slots_first);
}

/* One join renews the lease for all of the loop's waiters. If it fails, another waiter tries. */
static void renewal_claim(struct gateway_loop *loop)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (now_ms >= loop->queue_renewal_ms) {
        loop->queue_renewal_ms = now_ms + LOOK_MS;
    }
}

/* Takes the next step. Returns false if that is left to the caller. */
static bool advance(struct call *call, struct finding *found)
{
    enum queue_step next = queue_step_next(call->waiter->step, found->outcome, &found->facts);

    if (next == STEP_LOOK) {
        look(call, found);
        next = queue_step_next(STEP_LOOK, found->outcome, &found->facts);
        found->status = next == STEP_INTERRUPT ? RK_NO_LEADER : RK_OK;
    }
    if (next == STEP_JOIN && found->facts.has_place) {
        renewal_claim(call->loop);
    }
    call->waiter->step = next < STEP_PASS ? next : call->waiter->step;
    switch ((int)next) {
    case STEP_JOIN:
        join(call);
        break;
    case STEP_WAIT:
    case STEP_PAUSE:
        await(call, found->index, next == STEP_WAIT ? LOOK_MS : PAUSE_MS);
        break;
    case STEP_VALIDATE:
        validate(call);
        break;
    case STEP_WRITE:
        submit(call, CLIENT_WRITE);
        break;
    case STEP_LEAVE:
        leave(call);
        break;
    case STEP_REPORT:
        finish(call, found->status);
        break;
    case STEP_FALSE:
        finish_false(call, found->index);
        break;
    case STEP_DENY:
        gateway_respond(call, &found->denial);
        break;
    case STEP_REFUSE:
        refuse(call);
        break;
    case STEP_RETURN:
        return_to_proxy(call);
        break;
    case STEP_INTERRUPT:
        interrupt(call, found->status);
        break;
    default:
        return false;
    }
    return true;
}

/* -- completions -- */

static enum queue_outcome outcome_of(const struct client_request *request)
{
    const enum sm_reason reason = request->result.reason;

    switch ((int)request->status) {
    case RK_OK:
        if (reason == SM_DONE) {
            return request->result.fence != 0 ? OUTCOME_HELD : OUTCOME_DONE;
        }
        if (reason == SM_STALE_INDEX) {
            return OUTCOME_LATE;
        }
        return reason == SM_LOCK_HELD || reason == SM_LOCK_DELAYED ? OUTCOME_TAKEN
                                                                   : OUTCOME_REJECTED;
    case RK_UNKNOWN:
        return OUTCOME_UNKNOWN;
    case RK_NO_LEADER:
        return OUTCOME_NO_LEADER;
    case RK_RESTORING:
        return OUTCOME_RESTORING;
    case RK_BUSY:
        return OUTCOME_BUSY;
    default:
        return OUTCOME_FAILED;
    }
}

static void join_record(struct call *call, enum queue_outcome outcome)
{
    struct call_waiter *waiter = call->waiter;
    const bool is_done = outcome == OUTCOME_DONE || outcome == OUTCOME_HELD;

    if (is_done && waiter->joined_index == 0 && waiter->command.after != 0) {
        waiter->command.after = call->request.result.index; /* its own mark */
    }
    waiter->may_have_place |= is_done || outcome == OUTCOME_UNKNOWN;
    waiter->joined_index = is_done ? call->request.result.index : waiter->joined_index;
    if (is_done && waiter->owner == call->loop->queue_owner) {
        call->loop->queue_renewal_ms = rk_monotonic_ms() + RENEWAL_MS;
    }
    if (outcome == OUTCOME_UNKNOWN) {
        abandon_owner(call); /* the entry may still arrive after this request has left */
    }
}

bool gateway_queue_complete(struct call *call)
{
    struct call_waiter *waiter = call->waiter;
    const struct client_request *request = &call->request;
    struct finding found = {
        .outcome = outcome_of(request), .status = request->status, .index = request->result.index};

    if (request->kind == CLIENT_WRITE) {
        waiter->unknowns_count = found.outcome == OUTCOME_UNKNOWN ? waiter->unknowns_count + 1 : 0;
    } else if (waiter->step == STEP_WRITE) {
        waiter->step = STEP_VALIDATE; /* gateway_retry() has begun the request again */
    }
    waiter->fence = found.outcome == OUTCOME_HELD ? request->result.fence : waiter->fence;
    if (waiter->step == STEP_JOIN) {
        join_record(call, found.outcome);
        found.index = call->loop->view.last_applied;
    }
    found.facts = facts_of(call);
    return advance(call, &found);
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
    const struct call_waiter *waiter = call->waiter;
    const bool must_join = waiter->step != STEP_BEGIN &&
                           (waiter->fence == 0 || waiter->fence != call->api.queue_fence);
    struct finding found = {.outcome = must_join ? OUTCOME_TAKEN : OUTCOME_READY,
                            .facts = facts_of(call),
                            .index = call->loop->view.last_applied};

    return advance(call, &found);
}

bool gateway_queue_delays(struct call *call, struct http_response *response)
{
    struct call_waiter *waiter = call->waiter;

    if (waiter->command.after != 0 && response->status == HTTP_STATUS_OK) {
        http_response_header_u64(response, PROXY_QUEUE_HEADER, call->request.result.index);
    }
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
