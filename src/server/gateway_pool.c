/* gateway_pool.c -- creates and frees calls. Each loop keeps some for reuse. */
#include "base/heap.h"
#include "server/gateway_worker.h"

enum { POOL_MAX = 256 };

struct call *gateway_call_new(struct gateway_loop *loop)
{
    struct call *call = loop->pool;

    if (call == NULL) {
        call = rk_heap_alloc(sizeof(*call));
        call->access = NULL;
    } else {
        loop->pool = call->next;
        loop->pool_count--;
    }
    call->request = (struct client_request){0};
    sm_result_init(&call->request.result);
    call->read = (struct call_read){.ready_version = UINT64_MAX};
    call->give_up = NULL;
    call->completions_due = 0;
    call->events = NULL;
    call->monitor = NULL;
    call->waiter = NULL;
    call->has_waited = false;
    call->is_fresh = false;
    call->lacks_body = false;
    call->fetches = NULL;
    call->may_defer = loop->gateway->worker != NULL;
    call->job = NULL;
    call->revalidations_count = 0;
    call->races_count = 0;
    rk_buf_init(&call->subjects, 2 * RK_COMMAND_SIZE_MAX);
    rk_buf_init(&call->secrets, SIZE_MAX); /* bounded by the operations of a transaction */
    call->loop = loop;
    return call;
}

void gateway_call_free(struct call *call)
{
    struct gateway_loop *loop = call->loop;

    if (call->job != NULL) {
        gateway_job_end(call);
    }
    if (call->waiter != NULL) {
        gateway_queue_free(call);
    }
    gateway_read_end(call);
    api_end(&call->api);
    jwks_fetches_free(call->fetches);
    rk_heap_free(call->give_up);
    if (loop->gateway->is_audited) {
        rk_buf_done(&call->subjects);
        rk_buf_done(&call->secrets);
    }
    rk_buf_done(&call->request.frame);
    sm_result_done(&call->request.result);
    if (call->request.admin != NULL) {
        rk_buf_done(&call->request.admin->body);
        rk_heap_free(call->request.admin);
    }
    gateway_restore_free(call);
    if (loop->pool_count == POOL_MAX) {
        rk_heap_free(call->access);
        rk_heap_free(call);
        return;
    }
    call->next = loop->pool;
    loop->pool = call;
    loop->pool_count++;
}

void gateway_pool_free(struct gateway_loop *loop)
{
    while (loop->pool != NULL) {
        struct call *call = loop->pool;
        loop->pool = call->next;
        rk_heap_free(call->access);
        rk_heap_free(call);
    }
}
