#include "node/propose/outcomes.h"

#include "node/common/completions.h"
#include "node/propose/forward_response.h"

void outcomes_open(struct outcomes *outcomes, const struct node_context *context)
{
    *outcomes = (struct outcomes){.context = context, .expire_ms = UINT64_MAX};
    pending_init(&outcomes->pending);
}

void outcomes_close(struct outcomes *outcomes)
{
    pending_done(&outcomes->pending);
}

void origin_done(const struct node_context *context, struct origin origin, enum rk_status status,
                 struct sm_result *result)
{
    switch (origin.type) {
    case ORIGIN_CLIENT:
        if (result != NULL) {
            sm_result_move(&origin.client->result, result);
        }
        completions_add(context->completions, origin.client, status);
        break;
    case ORIGIN_FORWARD:
        forward_response_set(origin.forward, origin.item, status, result);
        break;
    case ORIGIN_NOBODY:
        break;
    }
}

void outcomes_add(struct outcomes *outcomes, struct raft_entry_id id, struct origin origin)
{
    pending_add(&outcomes->pending, id, origin);
    outcomes->growth += origin.growth;
}

static void resolve(struct outcomes *outcomes, struct origin origin, enum rk_status status,
                    struct sm_result *result)
{
    RK_ASSERT(outcomes->growth >= origin.growth);
    outcomes->growth -= origin.growth;
    origin_done(outcomes->context, origin, status, result);
}

void outcomes_applied(struct outcomes *outcomes, struct raft_entry_id id, uint64_t committed_us,
                      struct sm_result *result)
{
    const struct pending_item *first = pending_first(&outcomes->pending);

    if (first == NULL || first->id.index > id.index) {
        return;
    }
    RK_ASSERT(first->id.index == id.index);
    const struct origin origin = first->origin;
    /* Another leader's entry can have the same index. */
    const bool is_own = first->id.term == id.term;
    pending_drop_first(&outcomes->pending);
    rk_meter_since(outcomes->context->meter, RK_MEASURE_COMMIT, origin.proposed_us, committed_us,
                   1);
    if (origin.type == ORIGIN_CLIENT && origin.client->passed_us != 0) {
        origin.client->passed_us = committed_us;
        origin.client->stage = RK_MEASURE_APPLY;
    }
    resolve(outcomes, origin, is_own ? RK_OK : RK_UNKNOWN, result);
}

/* Another member may still hold a copy of a truncated entry, and commit it. */
void outcomes_truncate(struct outcomes *outcomes, raft_index from)
{
    for (const struct pending_item *item = pending_last(&outcomes->pending);
         item != NULL && item->id.index >= from; item = pending_last(&outcomes->pending)) {
        const struct origin origin = item->origin;
        pending_drop_last(&outcomes->pending);
        resolve(outcomes, origin, RK_UNKNOWN, NULL);
    }
}

/* Most pending entries commit under the next leader within moments, especially after a leadership
 * transfer. Beyond that, a prompt "unknown" is more useful to a client than a longer wait. */
void outcomes_await(struct outcomes *outcomes)
{
    outcomes->expire_ms = outcomes->context->now_ms + outcomes->context->view.sync_timeout_ms;
}

void outcomes_expire(struct outcomes *outcomes)
{
    if (context_is_leader(outcomes->context)) {
        outcomes->expire_ms = UINT64_MAX;
    } else if (outcomes->context->now_ms >= outcomes->expire_ms) {
        outcomes_fail(outcomes);
    }
}

/* An appended entry may commit at any later time. */
void outcomes_fail(struct outcomes *outcomes)
{
    outcomes->expire_ms = UINT64_MAX;
    for (const struct pending_item *item = pending_first(&outcomes->pending); item != NULL;
         item = pending_first(&outcomes->pending)) {
        const struct origin origin = item->origin;
        pending_drop_first(&outcomes->pending);
        resolve(outcomes, origin, RK_UNKNOWN, NULL);
    }
}
