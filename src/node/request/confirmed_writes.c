#include "node/request/confirmed_writes.h"

#include "base/heap.h"
#include "node/common/context.h"
#include "node/propose/outcomes.h"

enum rk_status confirmed_writes_add(struct confirmed_writes *queue, struct rk_buf *frame,
                                    struct origin origin)
{
    if (queue->count == CONFIRMED_WRITES_MAX) {
        return RK_BUSY;
    }
    struct queued_write *write = rk_heap_alloc(sizeof(*write));
    *write = (struct queued_write){
        .origin = origin,
        .frame = *frame,
        .term = queue->proposals->context->view.hard_state.term,
        .round = reads_want_round(queue->reads),
    };
    rk_buf_init(frame, RK_FRAME_SIZE_MAX);
    *(queue->first == NULL ? &queue->first : &queue->last->next) = write;
    queue->last = write;
    queue->count++;
    return RK_OK;
}

static void drop_first(struct confirmed_writes *queue)
{
    struct queued_write *first = queue->first;

    queue->first = first->next;
    queue->count--;
    rk_buf_done(&first->frame);
    rk_heap_free(first);
}

static void reject_first(struct confirmed_writes *queue, enum rk_status status)
{
    struct queued_write *first = queue->first;

    if (first->origin.type == ORIGIN_CLIENT) { /* it needs its frame for a retry */
        first->origin.client->frame = first->frame;
        rk_buf_init(&first->frame, 0);
    }
    proposals_reject(queue->proposals, first->origin, status);
    drop_first(queue);
}

static bool is_first_deposed(const struct confirmed_writes *queue)
{
    return queue->first != NULL && !context_leads_in(queue->proposals->context, queue->first->term);
}

bool confirmed_writes_are_due(const struct confirmed_writes *queue)
{
    return is_first_deposed(queue) ||
           (queue->first != NULL && reads_round_is_over(queue->reads, queue->first->round));
}

struct queued_write *confirmed_writes_next(struct confirmed_writes *queue)
{
    while (is_first_deposed(queue)) {
        reject_first(queue, RK_NOT_LEADER);
    }
    return confirmed_writes_are_due(queue) ? queue->first : NULL;
}

void confirmed_writes_propose(struct confirmed_writes *queue)
{
    const enum rk_status status =
        proposals_add(queue->proposals, &queue->first->frame, queue->first->origin);

    if (status == RK_OK) {
        drop_first(queue);
    } else {
        reject_first(queue, status);
    }
}

void confirmed_writes_answer(struct confirmed_writes *queue, struct sm_result *result)
{
    const struct node_context *context = queue->proposals->context;

    RK_ASSERT(context_leads_in(context, queue->first->term));
    result->accepted = result->reason == SM_DONE;
    result->index = context->last_applied;
    origin_done(context, queue->first->origin, RK_OK, result);
    drop_first(queue);
}

void confirmed_writes_stop(struct confirmed_writes *queue)
{
    while (queue->first != NULL) {
        reject_first(queue, RK_NOT_LEADER);
    }
}
