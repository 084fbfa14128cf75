/* oracle_rollouts.c -- verifies how rollouts begin and end, and which version is served (O23). oracle_plans.c
 * verifies the leader's decisions in between. */
#include <inttypes.h>

#include "base/equal.h"
#include "registry/check.h"
#include "sim/node/apps/fleet.h"
#include "statemachine/apps/invariants.h"

enum { LONG_OUTAGE_MS = 60000 };

void rollout_require(bool condition, const struct app *app, const char *fault)
{
    if (!condition) {
        world_fail("O23", "%s at %" PRIu64 ": %s", app->name, sim_world->committed_last, fault);
    }
}

void oracle_rollout_open(struct world *world, struct app *app)
{
    app->states[0].fleet = sim_apps_allocate(world, sizeof(struct fleet));
}

/* -- the version that a reader gets -- */

static bool was_stable(const struct app *app, const struct known_version *version, raft_index index)
{
    while (index > 0 && app->states[index].stable != version) {
        index--;
    }
    return index > 0;
}

static void review_target(const struct app *app, const struct instance *instance,
                          const struct known_version *version, raft_index index)
{
    const struct app_state *state = &app->states[index];

    if (instance == NULL || state->fleet->policy.steps.count == 0) {
        rollout_require(version == state->stable, app, "a reader does not get the stable version");
        return;
    }
    const struct member_model *member = &state->fleet->members[instance->number];
    if (member->trial.version != NULL) {
        /* One that runs the stable version is not sent back to a former candidate. */
        const bool may_stay = member->applied == state->stable &&
                              member->trial.version != state->fleet->candidate &&
                              !was_stable(app, member->trial.version, index);
        rollout_require(version == member->trial.version || (may_stay && version == state->stable),
                        app, "an instance does not get the version that is assigned to it");
    } else if (member->has_run_stable && member->is_healthy && member->rejected != state->stable) {
        rollout_require(version == member->applied, app,
                        "a healthy instance gets another version before its turn");
    } else {
        rollout_require(version == state->stable ||
                            (version == member->applied && was_stable(app, version, index)),
                        app, "an unchosen instance gets a candidate");
    }
}

void oracle_rollout_served(struct world *world, const struct app_request *request)
{
    const struct app *app = request->app;
    const struct app_state *state = &app->states[request->op.witness];
    const struct known_version *version = request->version;

    review_target(app, request->instance, version, request->op.witness);
    if (state->fleet->candidate != NULL) {
        world->counts->candidates_served += version == state->fleet->candidate;
        world->counts->candidates_withheld += version != state->fleet->candidate;
    }
}

/* -- the committed log -- */

static uint64_t number_of(const struct known_version *version)
{
    return version != NULL ? version->number : 0;
}

static void trace(struct world *world, const struct app *app, const struct fleet *fleet)
{
    world_tell(world, NULL, "%s at %" PRIu64 ": rollout of %" PRIu64 ", step %u, %s %s", app->name,
               world->committed_last, fleet->rollout.number, fleet->rollout.step + 1,
               sm_rollout_state_text(fleet->rollout.state),
               sm_rollout_reason_text(fleet->rollout.reason));
    for (uint32_t i = 0; i < app->instances_count; i++) {
        const struct member_model *member = &fleet->members[i];
        if (member->is_reporting) {
            world_tell(world, NULL, "  %s runs %" PRIu64 ", is assigned %" PRIu64 "%s%s%s%s%s",
                       app->instances[i].name, number_of(member->applied),
                       number_of(member->trial.version), member->is_live ? ", live" : "",
                       member->is_healthy ? ", healthy" : "",
                       member->trial.was_healthy ? ", was healthy" : "",
                       member->trial.is_ready ? ", ready" : "",
                       member->trial.may_be_blamed ? ", in trouble" : "");
        }
    }
}

static void count_state(struct nodesim_counts *counts, const struct sm_rollout *rollout)
{
    counts->rollouts_succeeded += rollout->state == SM_ROLLOUT_SUCCEEDED;
    counts->rollouts_waiting += rollout->state == SM_ROLLOUT_WAITING;
    counts->rollouts_aborted += rollout->state == SM_ROLLOUT_ABORTED;
    counts->rollouts_rolled_back += rollout->state == SM_ROLLOUT_ROLLED_BACK;
    counts->rollouts_paused += rollout->reason == SM_ROLLOUT_PAUSE_STEP;
    counts->rollouts_suspended += rollout->reason == SM_ROLLOUT_HEALTH_UNKNOWN;
    counts->rollouts_reverted += rollout->reason == SM_ROLLOUT_REVERTED;
    counts->rollouts_restored += rollout->reason == SM_ROLLOUT_RESTORED;
    counts->failed_by_rejection += rollout->reason == SM_ROLLOUT_REJECTED;
    counts->failed_by_timeout += rollout->reason == SM_ROLLOUT_NOT_READY;
    counts->failed_by_check += rollout->reason == SM_ROLLOUT_UNHEALTHY;
    counts->failed_by_silence += rollout->reason == SM_ROLLOUT_SILENT;
}

static void review_change(struct world *world, const struct app *app,
                          const struct sm_command *command)
{
    const struct app_state *old = &app->states[world->committed_last - 1];
    const struct app_state *state = &app->states[world->committed_last];
    const struct fleet *before = old->fleet;
    const struct fleet *after = state->fleet;
    const bool is_requested = command_is(command, SM_COMMAND_APP_CONTROL) &&
                              rk_bytes_equal(command->app_control.name, bytes_of(app->name));
    const bool is_promoted = command_is(command, SM_COMMAND_APP_PLAN) &&
                             after->rollout.state == SM_ROLLOUT_SUCCEEDED &&
                             state->stable == before->candidate;
    const bool is_undone = command_is(command, SM_COMMAND_APP_PLAN) &&
                           before->rollout.pace.former_number != 0 &&
                           after->rollout.state == SM_ROLLOUT_FAILED;

    rollout_require(state->stable == old->stable || old->stable == NULL ||
                        after->policy.steps.count == 0 || is_requested || is_promoted || is_undone,
                    app, "a version becomes stable without a rollout");
    if (after->candidate != NULL && after->candidate != before->candidate) {
        rollout_require(after->rollout.step == 0, app,
                        "a rollout does not begin at its first step");
        world->counts->rollouts_replaced += before->candidate != NULL;
        world->counts->rollouts_retried += is_requested;
    }
}

void oracle_rollout_committed(struct world *world, const struct sm_root *root, struct app *app,
                              const struct sm_command *command)
{
    const raft_index index = root->last_applied;
    const struct fleet *fleet = fleet_advance(world, root, app, command);
    struct sm_app stored;
    struct sm_plan plan;

    const char *violation = sm_apps_violation(root);
    rollout_require(violation == NULL, app, violation);
    app->states[index].fleet = fleet;
    if (fleet->rollout.modify_index == index) {
        trace(world, app, fleet);
    }
    if (fleet->rollout.state != app->states[index - 1].fleet->rollout.state) {
        count_state(world->counts, &fleet->rollout);
    }
    if (world->committed[index].restored != NULL ||
        !sm_app_get(root, bytes_of(app->name), &stored)) {
        const bool was_active = app->states[index].exists &&
                                app->states[world->apps->backup_index].fleet->candidate != NULL;
        rollout_require(!was_active || fleet->rollout.state == SM_ROLLOUT_CANCELLED, app,
                        "a restore does not cancel the rollout");
        return;
    }
    /* A wrong answer may be possible too briefly for a request to get it. */
    for (uint32_t i = 0; i < app->instances_count; i++) {
        const struct rk_bytes name = bytes_of(app->instances[i].name);
        const uint64_t number = sm_app_target(root, &stored, name, name).number;
        review_target(app, &app->instances[i], version_by_number(world, root, app, number), index);
    }
    review_change(world, app, command);
    if (command_is(command, SM_COMMAND_APP_PLAN)) {
        for (struct rk_bytes rest = command->app_plan; sm_plan_next(&rest, &plan);) {
            if (rk_bytes_equal(plan.name, bytes_of(app->name))) {
                oracle_plan_committed(world, app, plan.seen_index);
            }
        }
    }
}

/* -- liveness -- */

bool rollout_needs_promotion(const struct app *app)
{
    const struct sm_rollout *rollout = &app->states[sim_world->committed_last].fleet->rollout;

    return sm_rollout_awaits_person(rollout) || rollout->pace.is_stalled;
}

/* Many silent instances look like a network fault, which pauses rollouts for longer than a run lasts. */
static bool is_in_long_outage(struct world *world, const struct sm_root *root)
{
    const struct host *leader = host_leader(world);
    struct registry_walk walk;
    struct registry_item check;
    uint32_t expired_count = 0;

    if (leader == NULL || !leader->node->rollouts.is_suspended ||
        world->now_us / MS < world->knobs.duration_ms + LONG_OUTAGE_MS) {
        return false;
    }
    registry_walk_all(&walk, &root->registry, REGISTRY_CHECK, bytes_of(""));
    while (registry_walk_next(&walk, &check)) {
        expired_count += rk_bytes_has_prefix(registry_text(&check.record, REGISTRY_CHECK_OUTPUT),
                                             bytes_of(REGISTRY_TTL_EXPIRED_TEXT));
    }
    return expired_count >= CHECK_CLOCK_MANY;
}

/* Pauses and stalls are no exceptions here, because the authors promote them. */
bool rollout_has_settled(struct world *world, const struct app *app)
{
    const struct app_state *state = &app->states[world->committed_last];
    const struct fleet *fleet = state->fleet;
    const struct sm_root root = sm_view(world->apps->replica);
    struct sm_app stored;

    if (!sm_app_get(&root, bytes_of(app->name), &stored)) {
        return true;
    }
    const struct known_version *current = app->pending != NULL ? app->pending : state->stable;
    bool has_ended = true;
    const bool is_merged =
        state->content == 0
            ? stored.fault != SM_APP_OK
            : current != NULL && (state->may_hold_back || current->content == state->content);

    for (uint32_t i = 0; i < app->instances_count && state->stable != NULL; i++) {
        const struct instance *instance = &app->instances[i];
        has_ended &= fleet->candidate != NULL ? !fleet->members[i].is_live
                                              : instance->up_us == UINT64_MAX ||
                                                    instance->process.applied == state->stable ||
                                                    instance->process.rejected == state->stable;
    }
    return is_merged && !sm_app_is_stale(&root, &stored) &&
           (has_ended || is_in_long_outage(world, &root));
}
