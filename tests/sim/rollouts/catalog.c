/* catalog.c -- handles the requests of an instance as the API does, and expires its TTL check as the leader does.
 *
 * The node, the service and the check all have the name of the instance as their ID. */
#include "base/assert.h"
#include "registry/check.h"
#include "registry/report.h"
#include "sim/rollouts/world.h"
#include "statemachine/apps/revert.h"
#include "support/registrations.h"

enum { REAP_MS = 20000 };

static bool check_get(const struct instance *instance, struct registry_item *ret)
{
    const struct rk_bytes name = bytes_of(instance->name);

    return registry_get(&cluster_root()->registry, REGISTRY_CHECK, name, name, ret);
}

static bool has_expired(const struct registry_item *check)
{
    return registry_text(&check->record, REGISTRY_CHECK_OUTPUT).size > 0;
}

bool catalog_register(struct instance *instance)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER};
    struct registration_parts parts;
    struct registry_item check;
    struct rk_buf record;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};

    if (check_get(instance, &check)) {
        return false;
    }
    trace("%s: registers", instance->name);
    registration_parts_init(&parts);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    command.registration = registration_begin(&parts, instance->name, "192.0.2.1");
    registration_service(&parts, &command.registration, instance->name, "shop",
                         (uint16_t)(instance->index + 1));
    const bool is_written =
        registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_CRITICAL) &&
        registry_put_text(&writer, REGISTRY_CHECK_NOTES, bytes_of(instance->name)) &&
        registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of(instance->name)) &&
        registry_put_number(&writer, REGISTRY_CHECK_TTL, TTL_MS);
    registry_check_put(&parts.checks, bytes_of(instance->name), rk_buf_bytes(&record));
    command.registration.checks = rk_buf_bytes(&parts.checks);
    instance->may_be_listed = is_written && cluster_apply(command);
    RK_ASSERT(instance->may_be_listed);
    rk_buf_done(&record);
    registration_parts_done(&parts);
    return true;
}

void catalog_deregister(const struct instance *instance)
{
    (void)cluster_apply(deregister_command(instance->name, instance->name));
}

/* An update that changes nothing is logged only if a rollout waits for it. */
void catalog_update(struct instance *instance, bool is_passing)
{
    const struct sm_command_check update = {.status =
                                                is_passing ? REGISTRY_PASSING : REGISTRY_CRITICAL,
                                            .node = bytes_of(instance->name),
                                            .id = bytes_of(instance->name)};
    struct registry_item check;

    instance->heartbeat_ms = world.now_ms;
    if (check_get(instance, &check) &&
        (registry_check_status(&check) != update.status || has_expired(&check) ||
         (is_passing && sm_app_awaits_check(cluster_root(), &check)))) {
        (void)cluster_apply((struct sm_command){.type = SM_COMMAND_CHECK_SET, .check = update});
    }
}

static struct sm_app_report report_of(const struct instance *instance)
{
    const struct report *report = &instance->wrapper.report;

    return (struct sm_app_report){.app = bytes_of("shop"),
                                  .node = bytes_of(instance->name),
                                  .service_id = bytes_of(instance->name),
                                  .applied = cluster_version_id(report->applied),
                                  .rejected = cluster_version_id(report->rejected),
                                  .reason = report->reason};
}

void catalog_report(const struct instance *instance)
{
    const bool is_done = cluster_apply(
        (struct sm_command){.type = SM_COMMAND_APP_REPORT, .app_report = report_of(instance)});

    RK_ASSERT(is_done);
}

void catalog_revert(const struct instance *instance)
{
    const struct sm_command_heartbeat heartbeat = {
        .report = report_of(instance),
        .received = cluster_version_id(world.status.stable),
        .incarnation = 1,
        .sequence = world.now_ms,
        .status = instance_serves(instance) ? REGISTRY_PASSING : REGISTRY_CRITICAL,
        .check_id = bytes_of(instance->name),
        .notes = bytes_of(instance->name),
        .has_process = true,
        .process.reverted = cluster_version_id(instance->wrapper.reverted)};
    const bool is_done = cluster_apply(
        (struct sm_command){.type = SM_COMMAND_APP_HEARTBEAT, .heartbeat = heartbeat});

    RK_ASSERT(is_done);
}

uint64_t catalog_revert_after_ms(const struct instance *instance)
{
    const struct sm_app_report report = report_of(instance);
    const struct sm_app app = cluster_app();

    return sm_app_revert_after_ms(cluster_root(), &app, &report);
}

struct offer catalog_offer(const struct instance *instance)
{
    const struct rk_bytes name = bytes_of(instance->name);
    const struct sm_app app = cluster_app();
    const struct sm_app_target target = sm_app_target(cluster_root(), &app, name, name);
    const uint64_t number = target.number;
    const bool has_turn = world.has_policy;

    return (struct offer){
        .version = cluster_version(number),
        .is_stable = number == app.stable_number,
        .is_candidate = strcmp(sm_app_stage_text(cluster_root(), &app, number), "candidate") == 0,
        .has_turn = has_turn,
        .must_wait = has_turn && target.must_wait};
}

void catalog_expire(struct instance *instance)
{
    struct registry_item check;
    struct rk_buf items;

    if (world.is_leaderless || !instance->may_be_listed ||
        world.now_ms < instance->heartbeat_ms + TTL_MS) {
        return;
    }
    instance->may_be_listed = check_get(instance, &check);
    const bool is_reaped = world.now_ms >= instance->heartbeat_ms + REAP_MS;
    if (!instance->may_be_listed || (has_expired(&check) && !is_reaped)) {
        return;
    }
    trace("leader: %s %s", is_reaped ? "removes" : "expires the TTL of", instance->name);
    world.counts[is_reaped ? COUNT_REAP : COUNT_EXPIRY]++;
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(
        &items,
        &(struct registry_report){.verb = is_reaped ? REGISTRY_REPORT_REAP : REGISTRY_REPORT_STATUS,
                                  .node = check.node,
                                  .id = check.id,
                                  .modify_index = check.modify_index,
                                  .status = REGISTRY_CRITICAL,
                                  .output = bytes_of(REGISTRY_TTL_EXPIRED_TEXT)});
    (void)cluster_apply(
        (struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    rk_buf_done(&items);
}
