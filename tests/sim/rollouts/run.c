/* run.c -- one run: random events, and then the checks of progress, which need a calm world. */
#include "sim/rollouts/world.h"

enum {
    EVENT_TICKS_MAX = 500,
    WAIT_ROUNDS = 40, /* and two more for each instance */
    VERDICT_ROUNDS = 12,
    FIRST_INCIDENT_ENDING = 6,
    ENDINGS = 10,
};

static uint64_t fixed_ms; /* when the operator last wrote or retried a fix */
static bool is_fix_forced;

void run_tick(void)
{
    world.now_ms += TICK_MS - world.now_ms % TICK_MS;
    cluster_tick();
    supervisor_tick();
    database_tick();
    traffic_tick();
    oracles_tick();
}

static const struct document *stable_document(void)
{
    return &world.versions[world.status.stable];
}

static void calm_tick(void)
{
    if (world.status.is_stalled || world.status.reason == SM_ROLLOUT_PAUSE_STEP ||
        world.status.reason == SM_ROLLOUT_INCONCLUSIVE) {
        (void)cluster_control(SM_APP_PROMOTE, 0, false);
    }
    run_tick();
}

bool run_await(bool (*is_reached)(void), enum guarantee guarantee, const char *goal)
{
    const uint64_t deadline_ms =
        world.now_ms + (WAIT_ROUNDS + 2 * supervisor_fleet_count()) * round_ms();

    trace("-- waiting until %s", goal);
    while (!is_reached()) {
        if (world.now_ms >= deadline_ms) {
            violation(guarantee, "timed out waiting until %s", goal);
            return false;
        }
        calm_tick();
    }
    return true;
}

/* -- goals -- */

/* Counts the serving instances with a document, or with any if it is NULL. */
static uint32_t serving_count(const struct document *document)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance *instance = &world.instances[i];
        count +=
            instance_serves(instance) &&
            (document == NULL || documents_are_equal(&world.versions[instance->loaded], document));
    }
    return count;
}

static bool are_faults_over(void)
{
    for (uint32_t i = 0; i < world.instances_count; i++) {
        if (world.instances[i].sick_until_ms != 0) {
            return false;
        }
    }
    return !supervisor_is_deploying();
}

static bool is_merged(void)
{
    const struct sm_app app = cluster_app();

    return !sm_app_is_stale(cluster_root(), &app);
}

static bool is_settled(void)
{
    return world.status.candidate == 0 && is_merged() &&
           serving_count(stable_document()) == supervisor_fleet_count();
}

static bool is_settled_or_broken(void)
{
    return !document_works(stable_document()) || is_settled();
}

static bool is_change_in_effect(void)
{
    return document_has(stable_document(), world.keys.values[UNRELATED_SETTING]) &&
           is_settled_or_broken();
}

static bool are_keys_in_effect(void)
{
    const enum effect effect = document_effect(stable_document());

    if (!is_merged()) {
        return false;
    }
    if (world.status.state == SM_ROLLOUT_FAILED && world.killed_ms != 0 &&
        world.killed_ms + DETECTION_MS >= fixed_ms) {
        fixed_ms = world.now_ms;
        (void)cluster_control(SM_APP_RETRY, 0, false);
    }
    /* A stable version that keeps failing looks like harm that comes and goes. */
    if (!document_works(stable_document())) {
        is_fix_forced |=
            world.status.reason == SM_ROLLOUT_HARM
                ? cluster_control(SM_APP_RETRY, 0, false)
                : world.status.has_stepped_back && world.status.state == SM_ROLLOUT_PAUSED;
    }
    if (is_fix_forced || effect == EFFECT_LATE_KILL ||
        (effect == EFFECT_INVALID && world.status.state == SM_ROLLOUT_WAITING)) {
        (void)cluster_control(SM_APP_PROMOTE_ALL, 0, false);
    }
    return documents_are_equal(stable_document(), &world.keys) && is_settled();
}

static bool is_rollback_over(void)
{
    return is_settled() || (world.status.is_stalled && world.knobs.liveness_ms > 0 &&
                            world.knobs.policy.max_failures.value > 0);
}

/* -- checks -- */

static bool good_document_check(void)
{
    struct document keys;

    for (uint32_t i = 0; i < SETTINGS; i++) {
        keys.values[i] = value_new(EFFECT_NONE);
    }
    world.counts[COUNT_RESCUE] += world.status.stable != 0 && serving_count(NULL) == 0;
    fixed_ms = world.now_ms;
    is_fix_forced = false;
    cluster_write(keys);
    return run_await(are_keys_in_effect, PROGRESS, "all instances serve a good document");
}

static bool unrelated_change_check(void)
{
    if (!run_await(is_settled_or_broken, PROGRESS, "all instances serve the stable version")) {
        return false;
    }
    if (!document_works(stable_document())) {
        return good_document_check();
    }
    world.counts[COUNT_BYPASS] += !document_works(&world.keys);
    events_write(UNRELATED_SETTING, EFFECT_NONE);
    return run_await(is_change_in_effect, HOLDING_BACK, "all instances serve an unrelated change");
}

static void busy_key_check(void)
{
    const uint64_t deadline_ms = world.now_ms + VERDICT_ROUNDS * round_ms();
    const uint32_t period = 2 + draw(TAPE_CLIENT, 20);

    trace("-- a key keeps changing after a bad change");
    events_write(0, EFFECT_HANG);
    for (uint32_t i = 1; world.status.state != SM_ROLLOUT_FAILED; i++) {
        if (world.now_ms >= deadline_ms) {
            violation(EXPOSURE, "constant changes postpone the verdict on a hanging candidate");
            return;
        }
        if (i % period == 0) {
            events_write(UNRELATED_SETTING, EFFECT_NONE);
        }
        calm_tick();
    }
    world.counts[COUNT_BUSY_VERDICT]++;
}

static void bad_rollback_check(void)
{
    const uint32_t value = world.keys.values[0];

    if (good_document_check()) {
        trace("the old value %u stops working", value);
        world.values[value].effect =
            world.knobs.reloads || one_in(TAPE_FAULT, 2) ? EFFECT_HANG : EFFECT_EXIT;
        (void)cluster_control(SM_APP_ROLLBACK, 0, false);
        (void)run_await(is_rollback_over, AVAILABILITY, "a rollback that fails is undone");
    }
}

static void progress_check(uint32_t ending)
{
    const struct sm_app_policy *policy = &world.knobs.policy;

    cluster_freeze(false);
    world.is_database_small = false;
    if (!world.has_policy) {
        cluster_define(true);
    }
    (void)run_await(are_faults_over, PROGRESS, "the faults are over");
    for (uint32_t ms = 0; ms <= TTL_MS + COMMIT_MS_MAX; ms += TICK_MS) {
        run_tick();
    }
    if (ending < FIRST_INCIDENT_ENDING && ending % 2 == 1) {
        (void)unrelated_change_check();
    } else if (!good_document_check()) {
        return;
    } else if (ending >= FIRST_INCIDENT_ENDING) {
        incident_play();
    } else if (ending == 2 && policy->steps.items[0].unit != SM_APP_PAUSE) {
        busy_key_check();
    } else if (ending == 4 && (policy->max_failures.unit == SM_APP_PERCENT ||
                               policy->max_failures.value < supervisor_fleet_count())) {
        bad_rollback_check();
    }
}

void run(struct tape *tape, bool is_traced)
{
    world_begin(tape, is_traced);
    const uint32_t ticks_count = draw(TAPE_KNOB, EVENT_TICKS_MAX);
    const uint32_t ending = draw(TAPE_KNOB, ENDINGS);

    oracles_open();
    events_open();
    traffic_open();
    cluster_open();
    supervisor_open();
    cluster_define(true);
    if (good_document_check()) {
        cluster_back_up();
        for (uint32_t i = 0; i < ticks_count; i++) {
            events_tick();
            run_tick();
        }
        progress_check(ending);
    }
    cluster_close();
}
