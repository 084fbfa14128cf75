/* oracles.c -- checks the guarantees against what the programs do, without reading slots, assignments or held settings.
 *
 * These are all the conditions under which the guarantees are checked:
 *
 * - Policy. The app has a policy. Holding back does not need one. `--now` exempts
 *   the version that it makes stable from pacing.
 * - Detection. The cluster may act on facts that are DETECTION_MS old. An instance that died so recently counts towards
 *   percentages, and its death counts against the version that it is then assigned.
 * - Timeouts. A working program restarts within ReadyTimeout, and before its liveness probe gives up. An instance that is
 *   down for longer counts as already unhealthy.
 * - Replacement. Any instance that becomes healthy can replace a switched one whose `app run` has ended, or that a
 *   restore has removed from the catalog.
 * - Legacy. After a restore or a new policy, the cluster does not know which changes have passed a first step.
 *   Exposure is checked for the changes that follow once each instance runs the stable version or has switched.
 * - Cures. An instance that does not serve is not exposed by trying a candidate that has served, if no pause is ahead, and
 *   most of the instances without that candidate are down or gone.
 * - Rejections. A canary that was already down, and has rejected the stable version for ReadyTimeout, is no longer counted.
 * - Surplus. A canary with an earlier candidate serves on while no slot is free. Until then, the first step has the largest
 *   size that it had since that canary loaded its version.
 * - Reloads. A program that silently refuses a reload counts as having switched, because nothing shows the refusal.
 *   Its failing requests can thus become its baseline (traffic.c).
 * - Order. A write that has not been merged at the time of an abort or a rollback counts as a later change.
 * - Repeats. The search for settings that need each other may try a failed document a second time, but not a third.
 * - Operator (run.c). Progress needs an operator who answers a pause or a reported stall with `promote`, retries a fix that
 *   failed while instances were being killed, and uses `promote --all` if `app run` itself cannot live with the stable version,
 *   or if the failures of that version were taken for harm and have paused or failed the fix.
 * - Rollbacks (run.c). Under a liveness probe, a failing rollback may end in a reported stall if MaxFailures is not 0.
 */
#include <string.h>

#include "sim/rollouts/world.h"

struct instance_facts {
    uint64_t switched_ms; /* when it stopped serving for a version; 0 once it has recovered */
    uint64_t deregistered_ms;
    uint64_t arrived_ms;    /* when it added to the serving fleet; 0 once it has replaced another */
    uint64_t lent_until_ms; /* it replaces one that counts as scaled in from then on */
    uint64_t replaced_ms;   /* when a newcomer took its place */
    uint64_t absent_ms;     /* when its `app run` was last not running */
    uint64_t served_ms;
    uint64_t alive_ms;
    bool has_legacy;      /* it loaded its version before a restore, or without the guarantees */
    bool is_forgotten;    /* a restore has removed it since its switch */
    uint64_t down_ms;     /* when it was last down, other than for a switch */
    bool has_trouble;     /* since it last served */
    bool tries_cure;      /* until it serves the stable version again */
    bool was_down;        /* when it loaded its version */
    uint64_t stuck_ms;    /* when it first rejected the stable version since then */
    uint32_t fleet_count; /* the largest fleet since then */
    uint32_t serving_version;
    uint64_t serving_since_ms;
};

struct version_facts {
    uint64_t baked_ms;  /* when an instance had last served with it for the bake time */
    uint64_t harmed_ms; /* when an instance that had served until its switch first exited with it */
    uint32_t stops_count;
    bool has_served;
    bool has_bystander; /* an instance without it was in trouble while it was the candidate */
    bool has_failed;
    bool has_trouble; /* an instance was in trouble with it, for whatever cause */
};

struct value_facts {
    bool is_proven;       /* it was in a version that passed its first step or was stable */
    uint32_t fleet_count; /* the largest fleet while it was in a candidate */
};

static struct {
    struct instance_facts instances[INSTANCES_MAX];
    struct version_facts versions[VERSIONS_MAX];
    struct value_facts values[VALUES_MAX];
    struct document withdrawn; /* 0 for the other settings */
    struct document saved_withdrawn;
    raft_index written_indexes[SETTINGS];
    uint32_t requested_version; /* the newest one at the last write or action */
    uint32_t unpaced_version;
    bool must_keep_still; /* the app is frozen, and nobody has let a change through since */
    uint64_t exempt_ms;   /* when the app last had no policy, or the cluster no guarantees */
    uint64_t idle_ms;     /* when the app last had no rollout */
    uint64_t curable_ms;  /* when a cure was last permitted */
    uint64_t slotless_ms; /* when no slot was last free */
} facts;

void oracles_open(void)
{
    memset(&facts, 0, sizeof(facts));
}

static bool is_recent(uint64_t time_ms)
{
    return time_ms != 0 && world.now_ms <= time_ms + DETECTION_MS;
}

static bool is_guaranteed(void)
{
    return world.has_policy && !is_recent(facts.exempt_ms);
}

static bool has_timed_out(uint64_t time_ms)
{
    return time_ms != 0 && world.now_ms >= time_ms + world.knobs.policy.ready_timeout_ms;
}

static uint32_t amount_of(struct sm_app_amount amount, uint32_t total, bool rounds_up)
{
    const uint32_t count = amount.unit == SM_APP_PERCENT
                               ? (total * amount.value + (rounds_up ? 99 : 0)) / 100
                               : amount.value;

    return count > 0 ? count : 1;
}

static uint32_t first_step(void)
{
    return world.knobs.policy.steps.items[0].unit == SM_APP_PAUSE;
}

/* -- availability -- */

/* Nothing shows which instance a newcomer replaces. One that turns out to be scaled in needs no replacement. One that
 * returns passes its replacement on to another that was absent too. */
static bool replacement_take(const struct instance *absent)
{
    const struct instance_facts *old = &facts.instances[absent->index];

    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance_facts *it = &facts.instances[i];
        const bool is_absent =
            !instance_is_alive(absent) || old->is_forgotten ||
            (it->replaced_ms >= old->switched_ms && it->replaced_ms <= old->absent_ms);
        if (!is_absent || it->arrived_ms == 0 ||
            it->arrived_ms + COMMIT_MS_MAX < old->switched_ms || world.now_ms < it->lent_until_ms) {
            continue;
        }
        if (absent->phase == PHASE_RETIRED && old->deregistered_ms != 0) {
            it->lent_until_ms = old->deregistered_ms + world.knobs.policy.ready_timeout_ms;
        } else {
            it->arrived_ms = 0;
        }
        return true;
    }
    return false;
}

static bool is_unavailable(const struct instance *instance)
{
    const struct instance_facts *it = &facts.instances[instance->index];

    return it->switched_ms != 0 && !instance_serves(instance) &&
           (instance_is_alive(instance) || !has_timed_out(it->deregistered_ms));
}

static void recovery_follow(const struct instance *instance)
{
    struct instance_facts *it = &facts.instances[instance->index];

    if (instance_serves(instance)) {
        if (it->serving_version == 0 && it->switched_ms == 0) {
            it->arrived_ms = world.now_ms;
            it->lent_until_ms = 0;
        }
        it->served_ms = world.now_ms;
        it->switched_ms = 0;
    }
}

static void absence_follow(const struct instance *instance)
{
    struct instance_facts *it = &facts.instances[instance->index];

    it->absent_ms = instance_is_alive(instance) ? it->absent_ms : world.now_ms;
    if (!is_guaranteed() || !is_unavailable(instance)) {
        it->switched_ms = 0;
    } else if (replacement_take(instance)) {
        it->switched_ms = 0;
        it->replaced_ms = world.now_ms;
    }
}

struct pace {
    uint32_t fleet_count;
    uint32_t unavailable_count;
    uint32_t limit;
};

static struct pace pace_count(void)
{
    struct pace pace = {.fleet_count = 0};

    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance_facts *it = &facts.instances[i];
        pace.unavailable_count += is_unavailable(&world.instances[i]);
        pace.fleet_count += it->switched_ms != 0 || is_recent(it->served_ms);
    }
    pace.limit = amount_of(world.knobs.policy.max_unavailable, pace.fleet_count, false);
    return pace;
}

void oracles_on_switch(const struct instance *instance, uint32_t version)
{
    if (!is_guaranteed() || version == facts.unpaced_version) {
        return;
    }
    const struct pace pace = pace_count();
    if (pace.unavailable_count >= pace.limit) {
        violation(AVAILABILITY, "%s switches to v%u while %u of %u instances have not recovered",
                  instance->name, version, pace.unavailable_count, pace.fleet_count);
    }
    world.counts[COUNT_LAST_SLOT] += pace.unavailable_count + 1 == pace.limit;
    facts.instances[instance->index].switched_ms = world.now_ms;
    facts.instances[instance->index].is_forgotten = false;
}

static void overdue_write_off(void)
{
    world.counts[COUNT_WRITE_OFF]++;
    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance_facts *it = &facts.instances[i];
        if (it->switched_ms != 0 && has_timed_out(it->switched_ms - TICK_MS)) {
            it->switched_ms = 0;
        }
    }
}

/* -- exposure -- */

static void version_prove(uint32_t version)
{
    for (uint32_t i = 0; i < SETTINGS; i++) {
        facts.values[world.versions[version].values[i]].is_proven = true;
    }
}

static void exposure_follow(void)
{
    bool is_exempt = !is_guaranteed();
    uint32_t fleet_count = 0;

    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance *instance = &world.instances[i];
        is_exempt |= facts.instances[i].has_legacy && instance_is_alive(instance) &&
                     instance->loaded != world.status.stable;
        fleet_count +=
            is_recent(facts.instances[i].alive_ms) || facts.instances[i].switched_ms != 0;
    }
    for (uint32_t i = 0; i < SETTINGS; i++) {
        struct value_facts *it = &facts.values[world.versions[world.status.candidate].values[i]];
        it->fleet_count = fleet_count > it->fleet_count ? fleet_count : it->fleet_count;
    }
    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance_facts *it = &facts.instances[i];
        it->fleet_count = fleet_count > it->fleet_count ? fleet_count : it->fleet_count;
        if (it->stuck_ms == 0 &&
            world.instances[i].wrapper.report.rejected == world.status.stable) {
            it->stuck_ms = world.now_ms;
        }
    }
    version_prove(world.status.stable);
    if (is_exempt) {
        version_prove(world.status.candidate);
    }
}

/* Any instance that has served since the rollout began may be missed, but not one that has the candidate. */
static void outage_follow(void)
{
    uint32_t serving_count = 0;
    uint32_t down_count = 0;

    if (world.status.candidate == 0) {
        facts.idle_ms = world.now_ms;
        return;
    }
    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance *instance = &world.instances[i];
        serving_count += instance_serves(instance) && instance->loaded == world.status.stable;
        down_count += !instance_serves(instance) &&
                      (instance->phase != PHASE_RETIRED ||
                       facts.instances[i].alive_ms + round_ms() >= facts.idle_ms);
    }
    if (down_count > serving_count && !has_pause_from(world.status.step)) {
        facts.curable_ms = world.now_ms;
    }
}

static void cure_follow(const struct instance *instance, uint32_t version)
{
    struct instance_facts *it = &facts.instances[instance->index];

    it->tries_cure |= is_recent(it->down_ms) && is_recent(facts.curable_ms) &&
                      facts.versions[version].has_served && version != world.status.stable;
}

/* The candidate may be replaced while the program stops for it. */
void oracles_on_accept(const struct instance *instance, uint32_t version)
{
    cure_follow(instance, version);
}

/* The cluster's timer starts when it assigns the stable version, which the instance reads up to a tick later. */
static bool cannot_return(const struct instance *instance)
{
    const struct instance_facts *it = &facts.instances[instance->index];

    return it->was_down && instance->wrapper.report.rejected == world.status.stable &&
           it->stuck_ms != 0 && has_timed_out(it->stuck_ms - TICK_MS);
}

static bool awaits_slot(const struct instance *instance)
{
    return instance_serves(instance) && instance->loaded != world.status.candidate &&
           is_recent(facts.slotless_ms);
}

static void exposure_check(uint32_t value)
{
    uint32_t fleet_count = facts.values[value].fleet_count;
    uint32_t count = 0;

    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance *instance = &world.instances[i];
        const struct instance_facts *it = &facts.instances[i];
        if (instance->phase < PHASE_STARTING || it->tries_cure || cannot_return(instance) ||
            !document_has(&world.versions[instance->loaded], value) ||
            !document_has(&world.versions[instance->wrapper.report.applied], value)) {
            continue;
        }
        count++;
        if (awaits_slot(instance) && it->fleet_count > fleet_count) {
            fleet_count = it->fleet_count;
        }
    }
    if (count > amount_of(world.knobs.policy.steps.items[first_step()], fleet_count, true)) {
        violation(EXPOSURE, "%u instances run the value %u, which has not passed a first step",
                  count, value);
    }
}

void oracles_on_load(const struct instance *instance)
{
    struct instance_facts *it = &facts.instances[instance->index];

    exposure_follow();
    it->has_legacy = !is_guaranteed();
    it->was_down = is_recent(it->down_ms);
    it->stuck_ms = 0;
    it->fleet_count = 0;
    cure_follow(instance, instance->loaded);
    for (uint32_t setting = 0; setting < SETTINGS; setting++) {
        const uint32_t value = world.versions[instance->loaded].values[setting];
        if (!facts.values[value].is_proven) {
            exposure_check(value);
        }
    }
}

/* -- holding back -- */

/* Withdraws the values of a version that the keys still have and the stable version lacks. */
static void withdraw(uint32_t version)
{
    for (uint32_t i = 0; i < SETTINGS; i++) {
        uint32_t *withdrawn = &facts.withdrawn.values[i];
        if (world.versions[version].values[i] == world.keys.values[i] &&
            facts.written_indexes[i] <= cluster_app().merged_index) {
            *withdrawn = world.keys.values[i];
        }
        if (*withdrawn == world.versions[world.status.stable].values[i]) {
            *withdrawn = 0;
        }
    }
}

void oracles_on_write(const struct document *before)
{
    for (uint32_t i = 0; i < SETTINGS; i++) {
        if (world.keys.values[i] != before->values[i]) {
            facts.withdrawn.values[i] = 0;
            facts.written_indexes[i] = cluster_root()->last_applied;
            facts.requested_version = world.versions_count;
        }
    }
}

void oracles_on_merge(const struct status *before, const struct document *keys)
{
    const uint32_t version =
        world.status.candidate != 0 ? world.status.candidate : world.status.stable;

    if (version == before->candidate || version == before->stable) {
        return;
    }
    if (facts.must_keep_still) {
        violation(EXPOSURE, "a frozen app gets the version v%u", version);
    }
    world.counts[COUNT_REPLACED] += before->candidate != 0;
    world.counts[COUNT_HELD] += !documents_are_equal(&world.versions[version], keys);
    for (uint32_t i = 0; i < SETTINGS; i++) {
        const uint32_t value = world.versions[version].values[i];
        if (value == facts.withdrawn.values[i]) {
            violation(HOLDING_BACK, "v%u brings back the withdrawn value %u", version, value);
        }
    }
    for (uint32_t old = facts.requested_version + 1, count = 0; old < version; old++) {
        count += facts.versions[old].has_failed &&
                 documents_are_equal(&world.versions[old], &world.versions[version]);
        if (count == 2) {
            violation(HOLDING_BACK, "the document of v%u has failed twice since the last request",
                      version);
        }
    }
}

void oracles_on_backup(void)
{
    facts.saved_withdrawn = facts.withdrawn;
}

void oracles_on_restore(void)
{
    for (uint32_t i = 0; i < world.instances_count; i++) {
        const char *text = world.instances[i].name;
        const struct rk_bytes name = {(const uint8_t *)text, (uint32_t)strlen(text)};
        struct sm_app_report report;
        facts.instances[i].has_legacy = true;
        facts.instances[i].is_forgotten |= !sm_app_report_get(cluster_root(), name, name, &report);
    }
    facts.withdrawn = facts.saved_withdrawn;
    facts.must_keep_still = false;
    facts.requested_version = world.versions_count;
}

/* -- evidence -- */

static void trouble_record(const struct instance *instance)
{
    facts.versions[catalog_offer(instance).version].has_trouble = true;
    facts.instances[instance->index].has_trouble = true;
}

void oracles_on_trouble(const struct instance *instance)
{
    struct version_facts *version = &facts.versions[instance->loaded];
    const uint64_t switched_ms = facts.instances[instance->index].switched_ms;

    trouble_record(instance);
    /* After the ready timeout, it counts as having been unhealthy before. */
    if (switched_ms != 0 && !has_timed_out(switched_ms) && instance->effect == EFFECT_EXIT &&
        version->harmed_ms == 0) {
        version->harmed_ms = world.now_ms;
    }
}

void oracles_on_stop(const struct instance *instance, bool is_orderly)
{
    facts.instances[instance->index].deregistered_ms = is_orderly ? world.now_ms : 0;
    if (is_orderly) {
        facts.versions[instance->wrapper.report.applied].stops_count++;
    } else {
        trouble_record(instance);
    }
}

static void evidence_follow(const struct instance *instance)
{
    struct instance_facts *it = &facts.instances[instance->index];
    const uint32_t version = instance_serves(instance) ? instance->wrapper.report.applied : 0;

    if (version != it->serving_version) {
        it->serving_version = version;
        it->serving_since_ms = world.now_ms;
    }
    if (world.now_ms + DETECTION_MS >= it->serving_since_ms + world.knobs.policy.bake_ms) {
        facts.versions[version].baked_ms = world.now_ms;
    }
    if (instance_is_alive(instance)) {
        it->alive_ms = world.now_ms;
    }
    facts.versions[version].has_served = true;
    it->tries_cure &= version != world.status.stable;
    if (instance_is_alive(instance) && version == 0 &&
        (it->has_trouble || document_effect(&world.versions[world.status.stable]) >= EFFECT_HANG)) {
        facts.versions[world.status.candidate].has_bystander = true;
    }
    if (version == 0 &&
        (it->has_trouble || it->switched_ms == 0 || has_timed_out(it->switched_ms))) {
        it->down_ms = world.now_ms;
    }
    it->has_trouble &= version == 0;
}

static void pass_check(const struct status *before)
{
    const struct document *document = &world.versions[before->candidate];

    world.counts[COUNT_PASSED]++;
    if (facts.must_keep_still) {
        violation(EXPOSURE, "v%u passes a step during a freeze", before->candidate);
    }
    if (before->reason == SM_ROLLOUT_PAUSE_STEP) {
        violation(EXPOSURE, "v%u passes a pause without a person", before->candidate);
    }
    traffic_on_pass(before);
    for (uint32_t i = 0; i < SETTINGS; i++) {
        world.counts[COUNT_PAIR] +=
            document_has(document, world.values[document->values[i]].partner);
    }
    if (!is_recent(facts.versions[before->candidate].baked_ms)) {
        violation(EVIDENCE,
                  "v%u passes a step, but no instance has served with it for the bake time",
                  before->candidate);
    }
    if (is_guaranteed() && before->step == first_step() &&
        facts.versions[before->candidate].harmed_ms != 0) {
        violation(EVIDENCE, "v%u passes its first step, although it has stopped a healthy instance",
                  before->candidate);
    }
    version_prove(before->candidate);
}

static void failure_check(uint32_t version)
{
    const struct version_facts *it = &facts.versions[version];
    const enum sm_rollout_reason reason = world.status.reason;

    if (reason == SM_ROLLOUT_TRAFFIC) {
        traffic_on_failure(version);
        return;
    }
    if (reason == SM_ROLLOUT_HARM) {
        world.counts[COUNT_HARM]++;
        if (!it->has_bystander && document_sharing(&world.versions[version]) == SHARING_FAIR &&
            document_works(&world.versions[version]) &&
            document_works(&world.versions[world.status.stable])) {
            violation(EVIDENCE, "v%u fails as harm, but no other instance was in trouble", version);
        }
        return;
    }
    world.counts[reason <= SM_ROLLOUT_NONE_HEALTHY ? COUNT_REJECTED + (reason - SM_ROLLOUT_REJECTED)
                                                   : COUNT_STOPPED]++;
    if (is_guaranteed() && !it->has_trouble && it->stops_count < 2 &&
        document_works(&world.versions[version])) {
        violation(EVIDENCE, "v%u fails as %s, but none of its instances was in trouble", version,
                  sm_rollout_reason_text(reason));
    }
}

/* -- events that concern several guarantees -- */

void oracles_on_plan(const struct status *before)
{
    const struct status *after = &world.status;

    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance *instance = &world.instances[i];
        const bool has_just_died = !instance_is_alive(instance) && instance->may_be_listed &&
                                   is_recent(instance->heartbeat_ms);
        if (instance->sick_until_ms != 0 || has_just_died) {
            trouble_record(instance);
        }
        if (has_just_died && after->candidate != 0 && instance->loaded != after->candidate &&
            catalog_offer(instance).version == after->candidate) {
            world.chose_dead_ms = world.now_ms;
        }
    }
    if (facts.must_keep_still && after->candidate != 0 &&
        after->chosen_count > before->chosen_count) {
        violation(EXPOSURE, "v%u gets another instance during a freeze", after->candidate);
    }
    world.counts[COUNT_INCONCLUSIVE] +=
        after->reason == SM_ROLLOUT_INCONCLUSIVE && before->reason != after->reason;
    if (before->candidate != 0 && after->state == SM_ROLLOUT_FAILED) {
        facts.versions[before->candidate].has_failed = true;
        failure_check(before->candidate);
    } else if (before->candidate != 0 && (after->step != before->step || after->candidate == 0)) {
        pass_check(before);
    } else if (after->stable != before->stable) {
        world.counts[COUNT_UNDONE]++;
        failure_check(before->stable);
        withdraw(0);
    }
}

void oracles_on_control(const struct status *before, enum sm_app_action action, bool is_hurried)
{
    facts.requested_version = world.versions_count;
    version_prove(world.status.stable);
    facts.must_keep_still &= action > SM_APP_PROMOTE_ALL;
    if (is_hurried) {
        facts.unpaced_version = world.status.stable;
    }
    if (action == SM_APP_RETRY) {
        facts.withdrawn = (struct document){.values = {0}};
    } else if (action == SM_APP_ABORT || action == SM_APP_ROLLBACK) {
        withdraw(before->candidate);
        withdraw(before->stable);
    } else if (before->is_stalled) {
        overdue_write_off();
    } else if (before->reason == SM_ROLLOUT_INCONCLUSIVE && world.status.step > before->step) {
        version_prove(before->candidate);
    }
}

void oracles_on_freeze(void)
{
    facts.must_keep_still = world.is_frozen;
}

void oracles_on_hotfix(const struct status *before, uint32_t setting, uint32_t value)
{
    struct document expected = world.versions[before->stable];

    expected.values[setting] = value;
    if (!documents_are_equal(&world.versions[world.status.stable], &expected)) {
        violation(EXPOSURE, "the hotfix v%u differs from v%u in more or less than the value %u",
                  world.status.stable, before->stable, value);
    }
    facts.requested_version = world.versions_count;
    facts.unpaced_version = world.status.stable;
    version_prove(world.status.stable);
}

void oracles_tick(void)
{
    if (!world.has_policy) {
        facts.exempt_ms = world.now_ms;
    }
    if (facts.unpaced_version != world.status.stable) {
        facts.unpaced_version = 0;
    }
    for (uint32_t i = 0; i < world.instances_count; i++) {
        recovery_follow(&world.instances[i]);
        evidence_follow(&world.instances[i]);
    }
    for (uint32_t i = 0; i < world.instances_count; i++) {
        absence_follow(&world.instances[i]);
    }
    const struct pace pace = pace_count();
    if (pace.unavailable_count >= pace.limit || world.status.is_stalled) {
        facts.slotless_ms = world.now_ms;
    }
    exposure_follow();
    outage_follow();
}
