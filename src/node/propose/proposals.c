/* proposals.c -- see proposals.h. */
#include "node/propose/proposals.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/frame.h"
#include "node/common/client_request.h"
#include "node/consensus/step.h"
#include "node/request/forwarded.h"
#include "node/request/propose.h"
#include "node/requests.h"
#include "statemachine/feature.h"

void proposals_open(struct proposals *proposals)
{
    pending_init(&proposals->pending);
    proposals->expire_ms = UINT64_MAX;
}

void proposals_close(struct proposals *proposals)
{
    pending_done(&proposals->pending);
}

struct block *proposals_block(const struct proposals *proposals, uint32_t i)
{
    return proposals->blocks[i];
}

/* -- who waits -- */

void origin_done(struct origin origin, enum rk_status status, struct sm_result *result,
                 struct node *node)
{
    switch (origin.type) {
    case ORIGIN_CLIENT:
        if (result != NULL) {
            sm_result_move(&origin.client->result, result);
        }
        node_complete(node, origin.client, status);
        break;
    case ORIGIN_FORWARD:
        forwarded_done(origin.forward, origin.item, status, result);
        break;
    case ORIGIN_NOBODY:
        break;
    }
}

static void measure_committed(const struct node_context *context, const struct origin *origin,
                              uint64_t committed_us)
{
    rk_meter_since(context->meter, RK_MEASURE_COMMIT, origin->proposed_us, committed_us, 1);
    if (origin->type == ORIGIN_CLIENT && origin->client->passed_us != 0) {
        origin->client->passed_us = committed_us;
        origin->client->stage = RK_MEASURE_APPLY;
    }
}

/* It is answered if the entry is this node's and of this term (pitfall 114). */
void proposals_applied(struct proposals *proposals, const struct node_context *context,
                       struct raft_entry_id id, uint64_t committed_us, struct sm_result *result,
                       struct node *node)
{
    const struct pending_item *first = pending_first(&proposals->pending);

    if (first == NULL || first->id.index > id.index) {
        return;
    }
    RK_ASSERT(first->id.index == id.index); /* every one is answered on its way */
    const struct origin origin = first->origin;
    const bool is_own = first->id.term == id.term;
    pending_drop_first(&proposals->pending);
    proposals->growth -= origin.growth;
    measure_committed(context, &origin, committed_us);
    origin_done(origin, is_own ? RK_OK : RK_UNKNOWN, result, node);
}

/* What was appended and not yet applied: its fate is open (pitfalls 111, 113, 121). */
void proposals_fail(struct proposals *proposals, struct node *node)
{
    proposals->expire_ms = UINT64_MAX;
    for (const struct pending_item *item = pending_first(&proposals->pending); item != NULL;
         item = pending_first(&proposals->pending)) {
        const struct origin origin = item->origin;
        pending_drop_first(&proposals->pending);
        proposals->growth -= origin.growth;
        origin_done(origin, RK_UNKNOWN, NULL, node);
    }
}

/* Nothing is known for certain to have happened, for an older copy of the entry may have been seen
 * elsewhere (pitfall 113). */
void proposals_truncate(struct proposals *proposals, raft_index truncate_from, struct node *node)
{
    for (const struct pending_item *item = pending_last(&proposals->pending);
         item != NULL && item->id.index >= truncate_from;
         item = pending_last(&proposals->pending)) {
        const struct origin origin = item->origin;
        pending_drop_last(&proposals->pending);
        proposals->growth -= origin.growth;
        origin_done(origin, RK_UNKNOWN, NULL, node);
    }
}

/* Most of what is pending commits under the next leader within moments, above all after an orderly
 * hand-over, and is then recognised by index and term: it gets one election timeout. A client that waits for
 * longer would rather know that nobody knows. */
void proposals_await(struct proposals *proposals, const struct node_context *context)
{
    proposals->expire_ms = context->now_ms + context->options->election_timeout_ms;
}

void proposals_expire(struct proposals *proposals, const struct node_context *context,
                      struct node *node)
{
    if (context_is_leader(context)) {
        proposals->expire_ms = UINT64_MAX;
    } else if (context->now_ms >= proposals->expire_ms) {
        proposals_fail(proposals, node);
    }
}

/* -- a batch -- */

/* The client's request has its frame back, and waits for the next leader. */
static void return_write(struct client_request *request, struct block *block, struct node *node)
{
    request->frame.data = block->data;
    request->frame.size = block->size;
    request->frame.capacity = block->capacity;
    block->data = NULL;
    node_writes_add(node, request);
}

/* This node leads no more or is handing over. Who sent a write on does the same as this node here. */
static void return_batch(struct proposals *proposals, struct node *node)
{
    node_retry_later(node);
    for (uint32_t i = 0; i < proposals->count; i++) {
        const struct origin origin = proposals->origins[i];
        proposals->growth -= origin.growth;
        if (origin.type == ORIGIN_CLIENT) {
            return_write(origin.client, proposals->blocks[i], node);
        } else {
            origin_done(origin, RK_NOT_LEADER, NULL, node);
        }
        block_unref(proposals->blocks[i]);
    }
}

/* The batch is with the disk and the peers. */
static void measure_proposed(struct proposals *proposals, const struct node_context *context)
{
    const uint64_t now_us = rk_monotonic_us();

    rk_meter_add(context->meter, RK_MEASURE_BATCH_ENTRIES, proposals->count, 1);
    rk_meter_add(context->meter, RK_MEASURE_PENDING_WRITES,
                 pending_count(&proposals->pending) + proposals->count, 1);
    for (uint32_t i = 0; i < proposals->count; i++) {
        struct origin *origin = &proposals->origins[i];
        origin->proposed_us = now_us;
        if (origin->type == ORIGIN_CLIENT && origin->client->passed_us != 0) {
            rk_meter_since(context->meter, RK_MEASURE_PROPOSE, origin->client->passed_us, now_us,
                           1);
        }
    }
}

void proposals_flush(struct proposals *proposals, const struct node_context *context,
                     struct node *node)
{
    if (proposals->count == 0) {
        return;
    }
    const struct raft_event event = {
        .type = RAFT_EVENT_PROPOSED,
        .now_ms = context->now_ms,
        .proposed = {.entries = proposals->entries, .entries_count = proposals->count},
    };
    const enum rk_status status = node_step(node, &event);
    if (status != RK_OK) {
        RK_ASSERT(status == RK_NOT_LEADER || status == RK_BUSY);
        return_batch(proposals, node);
    } else {
        measure_proposed(proposals, context);
        for (uint32_t i = 0; i < proposals->count; i++) {
            pending_add(&proposals->pending, proposals->entries[i].id, proposals->origins[i]);
            block_unref(proposals->blocks[i]);
        }
    }
    proposals->count = 0;
}

enum rk_status proposals_add(struct proposals *proposals, const struct node_context *context,
                             struct rk_buf *frame, struct origin origin, struct node *node)
{
    if (origin.type != ORIGIN_NOBODY &&
        pending_count(&proposals->pending) >= context->options->max_pending_writes) {
        return RK_BUSY;
    }
    const enum rk_status status = node_admit(node, rk_frame_body(rk_buf_bytes(frame)));
    if (status != RK_OK) {
        return status;
    }
    if (proposals->count == RAFT_WRITE_ENTRIES_MAX) {
        proposals_flush(proposals, context, node);
    }
    proposals->entries[proposals->count] = (struct raft_entry){
        .type = RAFT_ENTRY_COMMAND,
        .frame = rk_buf_bytes(frame),
    };
    proposals->blocks[proposals->count] = block_take(frame);
    proposals->origins[proposals->count] = origin;
    proposals->growth += origin.growth;
    proposals->count++;
    return RK_OK;
}

/* -- the leader's own -- */

struct raft_entry_id proposals_own(struct proposals *proposals, const struct node_context *context,
                                   const struct sm_command *command, struct node *node)
{
    const struct raft_entry_id nothing = {.index = 0};
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(command, &frame);
    rk_frame_end(&frame, begin);
    RK_ASSERT(!frame.overflowed);
    proposals_flush(proposals, context, node);
    if (proposals_add(proposals, context, &frame, (struct origin){.type = ORIGIN_NOBODY}, node) !=
        RK_OK) {
        rk_buf_done(&frame);
        return nothing;
    }
    const raft_index before = context->view.last.index;
    proposals_flush(proposals, context, node);
    return context->view.last.index > before ? context->view.last : nothing;
}

enum rk_status proposals_membership(struct proposals *proposals, const struct node_context *context,
                                    const struct membership *membership, uint32_t feature_level,
                                    struct node *node)
{
    struct rk_buf frame;
    struct raft_entry entry = {.type = RAFT_ENTRY_CONFIG, .config = &proposals->configs[0]};

    proposals_flush(proposals, context, node);
    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_CONFIG);
    membership_encode(membership, &frame);
    rk_frame_end(&frame, begin);
    RK_ASSERT(!frame.overflowed);
    RK_ASSERT(feature_level_of_config(rk_frame_body(rk_buf_bytes(&frame))) <= feature_level);
    membership_to_raft(membership, &proposals->configs[0]);
    entry.frame = rk_buf_bytes(&frame);
    proposals->blocks[0] = block_take(&frame);
    const struct raft_event event = {
        .type = RAFT_EVENT_PROPOSED,
        .now_ms = context->now_ms,
        .proposed = {.entries = &entry, .entries_count = 1},
    };
    const enum rk_status status = node_step(node, &event);
    block_unref(proposals->blocks[0]);
    return status;
}
