#include "node/request/write_router.h"

#include "node/common/command_frame.h"
#include "node/common/context.h"
#include "node/propose/outcomes.h"
#include "node/request/confirmed_writes.h"
#include "registry/report.h"

void write_router_open(struct write_router *router, struct proposals *proposals,
                       struct node_reads *reads, struct check_expiry *expiry)
{
    const struct confirmed_writes empty = {.proposals = proposals, .reads = reads};

    *router = (struct write_router){
        .proposals = proposals,
        .ttl_updates = {.expiry = expiry, .queue = empty},
        .acl_bootstrap = {.queue = empty},
    };
}

/* Proposes a member's check results, except those that a recent TTL update contradicts (host_liveness.h). */
static enum rk_status submit_report(struct write_router *router, struct rk_buf *frame,
                                    struct origin origin)
{
    const struct node_context *context = router->proposals->context;
    enum rk_status status = RK_OK;
    struct sm_command command;
    struct sm_result result;
    struct rk_buf kept;

    command_frame_decode(frame, &command);
    rk_buf_init(&kept, REGISTRY_REPORT_SIZE_MAX);
    check_expiry_filter(router->ttl_updates.expiry, command.reports, &kept);
    if (kept.size == 0) {
        sm_result_init(&result);
        result.accepted = true;
        result.index = context->last_applied;
        origin_done(context, origin, RK_OK, &result);
        sm_result_done(&result);
    } else {
        if (kept.size < command.reports.size) {
            command.reports = rk_buf_bytes(&kept);
            command_frame_replace(frame, &command);
        }
        status = proposals_add(router->proposals, frame, origin);
    }
    rk_buf_done(&kept);
    return status;
}

void write_router_submit(struct write_router *router, struct rk_buf *frame, struct origin origin)
{
    const uint8_t type = command_frame_type(frame);
    enum rk_status status = RK_OK;

    if (command_frame_renews_ttl(frame)) {
        status = ttl_updates_add(&router->ttl_updates, frame, origin);
    } else if (type == SM_COMMAND_ACL_BOOTSTRAP) {
        status = acl_bootstrap_add(&router->acl_bootstrap, frame, origin);
    } else if (command_frame_is_member_report(frame)) {
        status = submit_report(router, frame, origin);
    } else {
        status = proposals_add(router->proposals, frame, origin);
    }
    if (status != RK_OK) {
        proposals_reject(router->proposals, origin, status);
    }
}

void write_router_turn(struct write_router *router)
{
    ttl_updates_turn(&router->ttl_updates);
    acl_bootstrap_turn(&router->acl_bootstrap);
    proposals_flush(router->proposals);
}

bool write_router_is_due(const struct write_router *router)
{
    return confirmed_writes_are_due(&router->ttl_updates.queue) ||
           confirmed_writes_are_due(&router->acl_bootstrap.queue);
}

bool write_router_is_idle(const struct write_router *router)
{
    return router->ttl_updates.queue.count == 0 && router->acl_bootstrap.queue.count == 0;
}

void write_router_stop(struct write_router *router)
{
    confirmed_writes_stop(&router->ttl_updates.queue);
    confirmed_writes_stop(&router->acl_bootstrap.queue);
}
