/* incidents.c -- plays incidents in a calm world, and checks that they end well without an operator.
 *
 * Each begins when all instances serve a good document. Nobody answers a pause or a stall while an incident lasts. */
#include "sim/rollouts/world.h"

enum { ENDING_ROUNDS = 8, OUTAGE_ROUNDS = 5 };

static uint32_t changed_value;

static uint32_t serving_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < world.instances_count; i++) {
        count += instance_serves(&world.instances[i]);
    }
    return count;
}

static bool has_change(const struct instance *instance)
{
    return document_has(&world.versions[instance->loaded], changed_value);
}

static struct instance *canary_find(void)
{
    for (uint32_t i = 0; i < world.instances_count; i++) {
        if (instance_serves(&world.instances[i]) && has_change(&world.instances[i])) {
            return &world.instances[i];
        }
    }
    return NULL;
}

static uint32_t tolerated_count(void)
{
    const struct sm_app_amount amount = world.knobs.policy.max_failures;

    return amount.unit == SM_APP_PERCENT ? supervisor_fleet_count() * amount.value / 100
                                         : amount.value;
}

/* -- goals -- */

static bool has_canary(void)
{
    return canary_find() != NULL;
}

static bool has_failed(void)
{
    return world.status.state == SM_ROLLOUT_FAILED;
}

static bool is_retried(void)
{
    return !has_failed();
}

static bool has_ended(void)
{
    return world.status.candidate == 0;
}

static bool is_serving(void)
{
    return serving_count() + tolerated_count() >= supervisor_fleet_count();
}

static bool is_withdrawn(void)
{
    return has_failed() && !has_canary() && serving_count() == supervisor_fleet_count();
}

static bool happens_unattended(bool (*is_reached)(void), const char *goal)
{
    const uint64_t deadline_ms = world.now_ms + ENDING_ROUNDS * round_ms();

    trace("-- waiting without an operator until %s", goal);
    while (!is_reached() && world.now_ms < deadline_ms) {
        run_tick();
    }
    if (!is_reached()) {
        violation(PROGRESS, "it takes an operator until %s", goal);
    }
    return is_reached();
}

static void time_pass(uint64_t duration_ms)
{
    for (const uint64_t end_ms = world.now_ms + duration_ms; world.now_ms < end_ms;) {
        run_tick();
    }
}

/* An instance that has fallen back to a bad version may be killed just as it is chosen. That counts against the candidate
 * (Detection in oracles.c). */
static bool has_failed_by_kill(uint64_t since_ms)
{
    return world.killed_ms > since_ms && world.chose_dead_ms > since_ms &&
           (world.status.reason == SM_ROLLOUT_EXITED || world.status.reason == SM_ROLLOUT_SILENT);
}

static void success_expect(const char *change)
{
    const uint64_t began_ms = world.now_ms;

    if (run_await(has_ended, PROGRESS, "the rollout has ended") && !has_failed_by_kill(began_ms) &&
        !document_has(&world.versions[world.status.stable], changed_value)) {
        violation(EVIDENCE, "%s fails as %s", change, sm_rollout_reason_text(world.status.reason));
    }
}

/* -- incidents -- */

static bool change_begin(enum sharing sharing)
{
    struct document keys = world.keys;

    keys.values[0] = changed_value = value_new(EFFECT_NONE);
    world.values[changed_value].sharing = sharing;
    cluster_write(keys);
    return run_await(has_canary, PROGRESS, "a canary serves the change");
}

static void canary_starves_the_others(void)
{
    const bool overloads = traffic_is_sent() && !one_in(TAPE_FAULT, 3);

    trace("-- the canary %s the database", overloads ? "overloads" : "takes all connections of");
    world.is_database_small = true;
    if (change_begin(overloads ? SHARING_OVERLOADS : SHARING_TAKES_CONNECTIONS) &&
        happens_unattended(is_withdrawn, "a change that starves the others is withdrawn")) {
        world.counts[COUNT_STARVATION_ENDED]++;
    }
}

static void canary_kills_the_others(void)
{
    trace("-- the canary takes all connections of the database, and the others die");
    world.is_database_small = world.is_starvation_fatal = true;
    if (change_begin(SHARING_TAKES_CONNECTIONS) &&
        happens_unattended(is_withdrawn, "a change that kills the others is withdrawn")) {
        world.counts[COUNT_KILLING_ENDED]++;
    }
}

/* The instances return or are replaced at any moment of the step back, later, or never. */
static void other_hosts_fail(void)
{
    const uint32_t outage_ms = draw(TAPE_FAULT, (uint32_t)(2 * round_ms()));
    const bool is_final = one_in(TAPE_FAULT, 4);
    uint32_t count = 1 + draw(TAPE_FAULT, supervisor_fleet_count());

    trace("-- hosts fail during a good change");
    if (!change_begin(SHARING_FAIR)) {
        return;
    }
    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance *instance = &world.instances[i];
        if (count > 0 && instance_serves(instance) && !has_change(instance)) {
            supervisor_stop(instance, false);
            count--;
        }
        if (instance->phase == PHASE_ABSENT) {
            instance->due_ms = is_final ? UINT64_MAX : instance->due_ms + outage_ms;
        }
    }
    world.counts[COUNT_HOST_FAILURE]++;
    success_expect("a good change during a failure of hosts");
}

static void old_password_is_revoked(void)
{
    const uint32_t old = world.keys.values[0];

    trace("-- the old password is revoked during its rotation");
    if (!change_begin(SHARING_FAIR)) {
        return;
    }
    const uint64_t fallbacks_count = world.counts[COUNT_FALLBACK];
    events_revoke(old, one_in(TAPE_FAULT, 2) ? EFFECT_EXIT : EFFECT_HANG);
    if (world.counts[COUNT_FALLBACK] > fallbacks_count) {
        /* Instances that fall back to an older password are not down, so a cure may not be permitted. */
        (void)run_await(has_ended, PROGRESS, "the rollout has ended");
    } else if (has_pause_from(world.status.step)) {
        success_expect("a new password that needs approval");
    } else if (happens_unattended(is_serving,
                                  "the instances that are down have the new password")) {
        world.counts[COUNT_CURE]++;
        success_expect("the new password");
    }
}

static void other_instances_fall_sick(void)
{
    const uint64_t end_ms = world.now_ms + (OUTAGE_ROUNDS + 1) * round_ms();
    const bool is_single = one_in(TAPE_FAULT, 2);

    trace("-- an outage that has nothing to do with the change");
    if (!change_begin(SHARING_FAIR)) {
        return;
    }
    for (uint32_t i = 0, count = 0; i < world.instances_count && !(is_single && count > 0); i++) {
        struct instance *instance = &world.instances[i];
        if (instance_serves(instance) && !has_change(instance)) {
            oracles_on_trouble(instance);
            instance->sick_until_ms =
                is_single ? world.now_ms + draw(TAPE_FAULT, 90000) + 1 : end_ms;
            count++;
        }
    }
    world.counts[COUNT_UNRELATED_OUTAGE]++;
    success_expect("a good change during an unrelated outage");
}

/* The checks of any instances fail for half of the time that counts as lasting. */
static void checks_fail_briefly(void)
{
    const uint32_t rarity = 1 + draw(TAPE_FAULT, 2);
    const uint64_t detours_count = world.counts[COUNT_STEP_BACK] + world.counts[COUNT_INCONCLUSIVE];

    trace("-- checks fail briefly during a good change");
    if (!change_begin(SHARING_FAIR)) {
        return;
    }
    time_pass(draw(TAPE_FAULT, (uint32_t)round_ms()));
    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance *instance = &world.instances[i];
        if (instance_serves(instance) && one_in(TAPE_FAULT, rarity)) {
            oracles_on_trouble(instance);
            instance->sick_until_ms = world.now_ms + world.knobs.policy.bake_ms / 2;
        }
    }
    world.counts[COUNT_BLIP]++;
    success_expect("a good change during a brief outage");
    if (world.counts[COUNT_STEP_BACK] + world.counts[COUNT_INCONCLUSIVE] > detours_count) {
        violation(PROGRESS, "a brief outage makes a good change step back or ask for a person");
    }
}

/* The canary's check fails just before its host dies. */
static void dead_canary_is_retried(void)
{
    trace("-- the host of the canary dies, and the change is retried at once");
    if (!change_begin(SHARING_FAIR)) {
        return;
    }
    struct instance *canary = canary_find();
    program_hang(canary);
    run_tick();
    supervisor_stop(canary, false);
    supervisor_scale(supervisor_fleet_count());
    if (run_await(has_failed, PROGRESS, "the rollout has failed") &&
        cluster_control(SM_APP_RETRY, 0, false)) {
        world.counts[COUNT_DEAD_CANARY]++;
        (void)run_await(is_retried, PROGRESS, "the retry has begun");
        success_expect("the retry");
    }
}

/* The leader may come back while the canary is still restarting with the stable version. */
static void quorum_is_lost(void)
{
    trace("-- the cluster loses its quorum while the canary bakes");
    if (!change_begin(SHARING_FAIR)) {
        return;
    }
    struct instance *canary = canary_find();
    const uint64_t delay_ms = catalog_revert_after_ms(canary);
    if (delay_ms != world.knobs.policy.ready_timeout_ms) {
        violation(EXPOSURE, "the canary may keep its candidate for %u ms without a leader",
                  (unsigned)delay_ms);
    }
    world.is_leaderless = true;
    time_pass(delay_ms);
    program_revert(canary);
    time_pass(TICK_MS + draw(TAPE_FAULT, 2 * (STOP_MS_MAX + START_MS_MAX)));
    world.is_leaderless = false;
    world.counts[COUNT_LOST_QUORUM]++;
    cluster_elect();
    success_expect("a change whose canary has lost the leader");
}

void incident_play(void)
{
    const struct sm_app_steps *steps = &world.knobs.policy.steps;
    const struct sm_app_amount first = steps->items[steps->items[0].unit == SM_APP_PAUSE];
    const uint32_t kind = draw(TAPE_FAULT, 8);

    /* These incidents need one canary, and more other instances than MaxFailures tolerates. */
    if (first.unit == SM_APP_PERCENT || first.value != 1 ||
        supervisor_fleet_count() <= 1 + tolerated_count()) {
        return;
    }
    if (kind <= 1 || kind == 5) {
        /* Instances that were unwell more recently are no evidence of harm. */
        time_pass(2 * round_ms());
    }
    if (kind == 0) {
        canary_starves_the_others();
    } else if (kind == 1) {
        old_password_is_revoked();
    } else if (kind == 2 && world.knobs.liveness_ms == 0) { /* a probe would end the outage */
        other_instances_fall_sick();
    } else if (kind == 3 && !world.knobs.keeps_names) {
        dead_canary_is_retried();
    } else if (kind == 4) {
        quorum_is_lost();
    } else if (kind == 5) {
        canary_kills_the_others();
    } else if (kind == 6) {
        other_hosts_fail();
    } else if (kind == 7) {
        checks_fail_briefly();
    }
}
