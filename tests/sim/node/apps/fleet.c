/* fleet.c -- see fleet.h. */
#include "sim/node/apps/fleet.h"

#include "base/equal.h"
#include "registry/check.h"

bool fleet_has_waited(const struct fleet *fleet, uint64_t since_ms, uint64_t duration_ms)
{
    return sim_world->time_ms >= since_ms + duration_ms &&
           sim_world->time_ms >= fleet->timers_ms + duration_ms;
}

static void read_health(const struct sm_root *root, const struct instance *instance,
                        struct member_model *member)
{
    struct registry_walk walk;
    struct registry_item check;

    member->is_healthy = instance->checks_count > 0;
    member->is_live = instance->checks_count > 0;
    registry_walk_checks(&walk, &root->registry, bytes_of(instance->name),
                         bytes_of(instance->name));
    while (registry_walk_next(&walk, &check)) {
        const struct rk_bytes output = registry_text(&check.record, REGISTRY_CHECK_OUTPUT);
        member->is_healthy &= registry_check_status(&check) == REGISTRY_PASSING;
        member->is_in_maintenance |= registry_check_is_maintenance(&check);
        member->is_live &= !member->is_in_maintenance &&
                           !rk_bytes_has_prefix(output, bytes_of(REGISTRY_TTL_EXPIRED_TEXT));
    }
}

static void follow_assignment(struct world *world, const struct sm_root *root,
                              const struct app *app, const struct sm_app_assignment *assignment,
                              bool is_plan, struct trial *trial)
{
    const bool is_restored = world->committed[root->last_applied].restored != NULL;
    const bool is_planned = is_plan && assignment->modify_index == root->last_applied &&
                            assignment->progress == SM_APP_SWITCHING;

    if (assignment->number == 0) {
        *trial = (struct trial){.version = NULL};
    } else if (is_restored || trial->version == NULL ||
               (is_planned && assignment->since_ms == world->time_ms)) {
        *trial = (struct trial){
            .version = version_by_number(world, root, app, assignment->number),
            .assigned_ms = world->time_ms,
            .was_healthy = sm_app_was_healthy(assignment),
            .may_be_blamed = is_restored, /* its history is unknown */
        };
    } else if (is_planned) {
        trial->passed_checks = 0; /* its slot was released */
    }
}

static void follow_evidence(const struct instance *instance, const struct sm_command *command,
                            struct member_model *member)
{
    struct trial *trial = &member->trial;

    if (member->applied != trial->version) {
        trial->passed_checks = 0;
    } else if (!trial->is_ready && command_is(command, SM_COMMAND_CHECK_SET) &&
               command->check.status == REGISTRY_PASSING &&
               rk_bytes_equal(command->check.node, bytes_of(instance->name))) {
        trial->passed_checks |= 1U << (command->check.id.data[1] - '0');
        trial->is_ready =
            member->is_healthy && trial->passed_checks + 1 == 1U << instance->checks_count;
        trial->ready_ms = sim_world->time_ms;
    }
}

static void follow_trouble(const struct fleet *fleet, const struct member_model *before,
                           struct member_model *member)
{
    struct trial *trial = &member->trial;
    const bool is_baking = trial->is_ready && trial->version == fleet->candidate;
    const bool is_critical = !member->is_healthy && !member->is_in_maintenance;
    const bool rejects = member->rejected == trial->version;

    trial->has_lapsed |= rejects && before->rejected != member->rejected;
    trial->has_lapsed |= is_baking && is_critical && before->is_healthy;
    trial->has_lapsed |= is_baking && member->applied != trial->version;
    trial->may_be_blamed |= trial->has_lapsed || rejects || (is_baking && is_critical);
    trial->may_be_blamed |= trial_is_overdue(fleet, trial);
}

static void follow_restart(const struct fleet *fleet, const struct member_model *before,
                           bool is_plan, struct member_model *member)
{
    const struct trial *trial = &member->trial;
    const bool is_late = sim_world->time_ms >= trial->assigned_ms + fleet->policy.ready_timeout_ms;

    member->stopped_index = before->stopped_index;
    if (is_plan && member->is_healthy && !before->has_slot &&
        trial->version != before->trial.version && trial->version != member->applied) {
        member->stopped_index = sim_world->committed_last;
    } else if (trial->is_ready || !member->is_live ||
               ((member->is_healthy || before->is_healthy) && (is_late || trial->may_be_blamed)) ||
               trial->assigned_ms <= fleet->rollout.pace.written_off_ms ||
               sim_world->committed[sim_world->committed_last].restored != NULL) {
        member->stopped_index = 0;
    }
}

static void follow_departures(const struct fleet *before, bool is_automatic, struct fleet *fleet)
{
    fleet->has_lost_instance = before->has_lost_instance;
    fleet->stops_count = before->stops_count;
    for (uint32_t i = 0; i < INSTANCES_MAX; i++) {
        if (fleet_has_chosen(before, i) && !fleet->members[i].is_reporting) {
            fleet->has_lost_instance |= is_automatic || before->members[i].trial.may_be_blamed;
            fleet->stops_count++;
            sim_world->counts->chosen_shut_down += !is_automatic;
        }
    }
}

const struct fleet *fleet_advance(struct world *world, const struct sm_root *root,
                                  const struct app *app, const struct sm_command *command)
{
    const raft_index index = root->last_applied;
    const struct fleet *before = app->states[index - 1].fleet;
    struct fleet *fleet = sim_apps_allocate(world, sizeof(*fleet));
    struct sm_app stored;

    fleet->timers_ms = world->committed[index].term == world->committed[index - 1].term
                           ? before->timers_ms
                           : world->time_ms;
    if (!sm_app_get(root, bytes_of(app->name), &stored)) {
        return fleet;
    }
    fleet->policy = stored.definition.policy;
    fleet->rollout = sm_rollout_get(root, bytes_of(app->name));
    if (sm_rollout_is_active(&fleet->rollout)) {
        fleet->candidate = version_by_id(world, &fleet->rollout.id);
    }
    for (uint32_t i = 0; i < app->instances_count; i++) {
        const struct rk_bytes name = bytes_of(app->instances[i].name);
        const struct member_model *old = &before->members[i];
        struct member_model *member = &fleet->members[i];
        struct sm_app_instance instance = {.is_reporting = false};
        struct registry_item item;
        if (registry_get(&root->registry, REGISTRY_SERVICE, name, name, &item)) {
            sm_app_instance_read(root, &stored, &fleet->rollout, &item, &instance);
        }
        if (!instance.is_reporting) {
            continue;
        }
        member->is_reporting = true;
        member->applied = version_by_id(world, &instance.report.applied);
        member->rejected = version_by_id(world, &instance.report.rejected);
        member->has_run_stable =
            (member->applied != NULL && member->applied == app->states[index].stable) ||
            (old->has_run_stable && member->applied == old->applied &&
             world->committed[index].restored == NULL);
        read_health(root, &app->instances[i], member);
        member->trial = old->trial;
        member->has_slot = sm_app_slot_is_open(&fleet->rollout, &instance.assignment);
        follow_assignment(world, root, app, &instance.assignment,
                          command_is(command, SM_COMMAND_APP_PLAN), &member->trial);
        if (member->trial.version != NULL) {
            follow_evidence(&app->instances[i], command, member);
            follow_trouble(fleet, old, member);
            follow_restart(fleet, old, command_is(command, SM_COMMAND_APP_PLAN), member);
        }
    }
    if (fleet->candidate == before->candidate) {
        follow_departures(before, command_is(command, SM_COMMAND_CHECK_REPORT), fleet);
    }
    return fleet;
}
