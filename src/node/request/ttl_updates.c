#include "node/request/ttl_updates.h"

#include "node/apps/rollouts.h"
#include "node/common/command_frame.h"
#include "node/common/context.h"
#include "node/propose/proposals.h"
#include "node/request/heartbeats.h"
#include "statemachine/apps/rollout.h"
#include "statemachine/apps/sequence.h"
#include "statemachine/command/command_guarded.h"

/* Whether a rollout needs this update as evidence that its instance is healthy. */
static bool is_awaited(const struct sm *sm, const struct sm_command_check *update)
{
    const struct sm_root root = sm_view(sm);
    struct registry_item check;

    return root.apps.rows != NULL && update->status != REGISTRY_CRITICAL &&
           registry_get(&root.registry, REGISTRY_CHECK, update->node, update->id, &check) &&
           sm_app_awaits_check(&root, &check);
}

static enum sm_sequence_order order_of(const struct sm *sm, const struct sm_command_check *update,
                                       struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    struct registry_item check;

    if (update->sequence == 0 ||
        !registry_get(&root.registry, REGISTRY_CHECK, update->node, update->id, &check)) {
        return SM_SEQUENCE_CURRENT;
    }
    return sm_sequence_compare(&root, update->node,
                               registry_text(&check.record, REGISTRY_CHECK_SERVICE_ID),
                               update->sequence, ret);
}

/* Restarts the TTL if the ACL token permits it. Returns true if the update needs a log entry; otherwise
 * *ret is its result. */
static bool restart_ttl(struct ttl_updates *updates, const struct rk_buf *frame,
                        struct sm_result *ret)
{
    const struct node_context *context = updates->queue.proposals->context;
    struct sm_command command;

    command_frame_decode(frame, &command);
    if (command.type == SM_COMMAND_GUARDED) {
        if (!sm_admits(context->sm, &command.guarded, ret)) {
            return false;
        }
        const enum rk_status status = sm_command_decode(command.guarded.command, &command);
        RK_ASSERT(status == RK_OK);
    }
    if (command.type == SM_COMMAND_APP_HEARTBEAT) {
        const bool needs_entry = heartbeat_renew(updates->expiry, &command.heartbeat, ret);
        if (ret->reason == SM_DONE && command.heartbeat.has_traffic) {
            app_rollouts_count(updates->rollouts, &command.heartbeat);
        }
        return needs_entry;
    }
    RK_ASSERT(command.type == SM_COMMAND_CHECK_SET);
    const enum sm_sequence_order order = order_of(context->sm, &command.check, ret);
    if (order == SM_SEQUENCE_LATE) {
        return false;
    }
    return check_expiry_renew(updates->expiry, &command.check, &ret->reason) ||
           (ret->reason == SM_DONE &&
            (order == SM_SEQUENCE_NEW || is_awaited(context->sm, &command.check)));
}

static void restart_early(struct ttl_updates *updates, const struct queued_write *update)
{
    struct sm_result unused;

    sm_result_init(&unused);
    (void)restart_ttl(updates, &update->frame, &unused);
    sm_result_done(&unused);
}

/* A TTL must not expire while its update waits for the round. Examining an update twice doubles its cost, so that is
 * deferred until some timer is due. */
enum rk_status ttl_updates_add(struct ttl_updates *updates, struct rk_buf *frame,
                               struct origin origin)
{
    const enum rk_status status = confirmed_writes_add(&updates->queue, frame, origin);

    if (status != RK_OK) {
        return status;
    }
    if (updates->queue.count > CONFIRMED_WRITES_TURN_MAX ||
        check_expiry_may_be_due(updates->expiry)) {
        restart_early(updates, updates->queue.last);
    } else {
        updates->has_deferred = true;
    }
    return RK_OK;
}

static void restart_deferred(struct ttl_updates *updates)
{
    const struct queued_write *update = updates->queue.first;

    if (update != NULL && (!updates->has_deferred || !check_expiry_may_be_due(updates->expiry))) {
        return;
    }
    for (uint32_t i = 0; update != NULL && i < CONFIRMED_WRITES_TURN_MAX; i++) {
        restart_early(updates, update);
        update = update->next;
    }
    updates->has_deferred = false;
}

void ttl_updates_turn(struct ttl_updates *updates)
{
    for (uint32_t i = 0; i < CONFIRMED_WRITES_TURN_MAX; i++) {
        struct queued_write *update = confirmed_writes_next(&updates->queue);
        struct sm_result result;
        if (update == NULL) {
            break;
        }
        sm_result_init(&result);
        if (restart_ttl(updates, &update->frame, &result)) {
            heartbeat_drop_traffic(&update->frame);
            confirmed_writes_propose(&updates->queue);
        } else {
            confirmed_writes_answer(&updates->queue, &result);
        }
        sm_result_done(&result);
    }
    restart_deferred(updates);
}
