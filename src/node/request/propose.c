/* propose.c -- see propose.h: each part that is asked is handed what it works with. */
#include "node/request/propose.h"

#include "base/assert.h"
#include "node/internal.h"
#include "registry/report.h"

enum rk_status node_admit(struct node *node, struct rk_bytes command)
{
    const enum rk_status status = node_feature_gate(node, command);

    if (status != RK_OK) {
        return status;
    }
    if (node_space_is_low(node)) {
        return RK_FULL;
    }
    if (node->disk_jobs >= NODE_DISK_JOBS_MAX) { /* it hangs: the core soon steps down */
        return RK_BUSY;
    }
    return restore_gate_admit(&node->restore.gate, &node->context, command);
}

/* Rewrites a member's report without the items that the leader knows to be wrong. Returns false if none is left. */
static bool filter_report(struct node *node, struct rk_buf *frame)
{
    struct sm_command command;
    struct rk_buf kept;
    const enum rk_status status = sm_command_decode(rk_frame_body(rk_buf_bytes(frame)), &command);

    RK_ASSERT(status == RK_OK); /* made here, or validated when it was forwarded */
    rk_buf_init(&kept, REGISTRY_REPORT_SIZE_MAX);
    check_expiry_filter(&node->duties.check_expiry, &node->context, node->sm, command.reports,
                        &kept);
    const bool has_items = kept.size > 0;
    if (has_items && kept.size < command.reports.size) {
        command.reports = rk_buf_bytes(&kept);
        rk_buf_reset(frame);
        const size_t begin = rk_frame_begin(frame, RAFT_ENTRY_COMMAND);
        sm_command_encode(&command, frame);
        rk_frame_end(frame, begin);
    }
    rk_buf_done(&kept);
    return has_items;
}

static void complete_without_entry(struct node *node, struct rk_buf *frame, struct origin origin)
{
    struct sm_result result;

    rk_buf_done(frame);
    sm_result_init(&result);
    result.accepted = true;
    result.index = node->context.last_applied;
    origin_done(origin, RK_OK, &result, node);
    sm_result_done(&result);
}

enum rk_status node_propose(struct node *node, struct rk_buf *frame, struct origin origin)
{
    if (renewal_is(frame)) {
        return renewals_add(&node->duties.renewals, &node->context, node->sm, frame, origin);
    }
    if (*rk_frame_body(rk_buf_bytes(frame)).data == SM_COMMAND_CHECK_REPORT &&
        !filter_report(node, frame)) {
        complete_without_entry(node, frame, origin);
        return RK_OK;
    }
    const enum rk_status status =
        node_quota_admit(node, rk_frame_body(rk_buf_bytes(frame)), &origin.growth);
    if (status != RK_OK) {
        return status;
    }
    node_feature_fall_back(node, frame);
    return proposals_add(&node->writes.proposals, &node->context, frame, origin, node);
}

struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command)
{
    return proposals_own(&node->writes.proposals, &node->context, command, node);
}

enum rk_status node_propose_membership(struct node *node, const struct membership *membership)
{
    if (node_restore_holds_log(node)) {
        return RK_RESTORING;
    }
    return proposals_membership(&node->writes.proposals, &node->context, membership,
                                sm_feature_level(node->sm), node);
}

void node_writes_add(struct node *node, struct client_request *request)
{
    writes_wait(&node->writes, request);
}
