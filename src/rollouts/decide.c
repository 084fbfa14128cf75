#include "rollouts/decide.h"

#include "base/min.h"
#include "rollouts/amount.h"
#include "rollouts/harm_judge.h"
#include "rollouts/traffic_judge.h"

struct decision {
    const struct survey *survey;
    const struct survey_subject *subject;
    uint32_t chosen_count;
    uint32_t eligible_count;
    uint32_t slots_count;
    uint32_t free_count; /* of the slots */
    struct rk_buf *moves;
    uint32_t moves_count;
    struct sm_plan *plan;
    bool awaits_traffic;
    bool has_chosen;
    bool lacks_slot;    /* a move was left out for want of one */
    bool lacks_process; /* the same, because of the rollout of another app */
    struct rollout_wait wait;
};

/* Limits in rounds. A round is the ready timeout plus the step's bake time, or plus the time of a comparison of traffic if the app
 * reports requests and that is longer. A comparison takes the warm-up, ten intervals and 10 seconds. */
enum {
    FILLING_ROUNDS = 2,   /* for taking new instances into a step */
    DEFERRING_ROUNDS = 2, /* for deferring changes until the first step has its verdict */
    DOUBTING_ROUNDS = 3,  /* for evidence, before the rollout asks a person */
    TRYING_ROUNDS = 16,   /* for trying one unhealthy instance after another */
};

static bool have_rounds_passed(const struct decision *it, uint64_t since_ms, uint32_t count)
{
    const struct sm_app_policy *policy = &it->subject->app.definition.policy;

    return since_ms > 0 &&
           survey_clock_has_run(&it->subject->clock, since_ms,
                                count * sm_rollout_round_ms(&it->subject->rollout, policy));
}

static enum sm_plan_verdict waits(struct decision *it, enum wait_cause cause,
                                  enum sm_plan_verdict verdict)
{
    it->wait.cause = cause;
    return verdict;
}

/* Each point at which a step cannot go on returns the cause through this function. wait.h explains how to add a cause. */
static enum sm_plan_verdict step_waits(struct decision *it, enum wait_cause cause)
{
    return waits(it, cause, SM_PLAN_RUN);
}

/* -- availability: every move passes through here -- */

static bool is_paced(enum survey_group group)
{
    return group == GROUP_HEALTHY_CANARY || group == GROUP_HEALTHY_OLD_CANARY ||
           group == GROUP_PREFERRED || group == GROUP_HEALTHY || group == GROUP_RECOVERED ||
           group == GROUP_LAST_RESORT || group == GROUP_UNRELIABLE || group == GROUP_OUTDATED;
}

/* Whether no slot is expected to become free. */
static bool is_blocked(const struct decision *it)
{
    return it->survey->tally.overdue_holders_count >= it->slots_count;
}

static bool expects_recovery(const struct decision *it)
{
    return it->survey->tally.holders_count > it->survey->tally.overdue_holders_count;
}

static void move_add(struct decision *it, struct sm_move move)
{
    sm_move_append(&move, it->moves);
    it->moves_count++;
    it->has_chosen |= move.kind == SM_MOVE_TO_CANDIDATE;
}

/* A holder needs no further slot, unless it is still serving and there are more holders than slots, as after `--now`. */
static bool exceeds_slots(const struct decision *it, const struct sm_move *move)
{
    return !it->subject->rollout.pace.is_hurried &&
           it->survey->tally.holders_count > it->slots_count && move->slot != 0 &&
           move->own_health <= SM_APP_WARNING && move->kind <= SM_MOVE_TO_CANDIDATE;
}

/* Adds the moves of up to `count` instances of a group to the plan, and returns their number. */
static uint32_t take(struct decision *it, enum survey_group group, uint32_t count)
{
    struct rk_bytes rest = rk_buf_bytes(&it->survey->moves[group]);
    struct sm_move move;
    uint32_t taken_count = 0;

    while (taken_count < count && it->moves_count < SM_PLAN_MOVES_MAX &&
           sm_move_next(&rest, &move)) {
        if (is_paced(group) && it->free_count == 0) {
            it->lacks_slot = true;
            it->plan->is_stalled = is_blocked(it);
            break;
        }
        if (exceeds_slots(it, &move)) {
            it->lacks_slot = true;
            continue;
        }
        if (is_paced(group)) {
            it->free_count--;
            move.slot = it->survey->tally.fleet_count;
        }
        move_add(it, move);
        taken_count++;
    }
    return taken_count;
}

/* A holder that is gone has been replaced if the fleet is as large without it as when it took its slot. This holds whether
 * the replacement came before or after the loss. A slot from before feature level 10 lacks that size, and ends with its holder. */
static void replaced_release(struct decision *it)
{
    struct rk_bytes rest = rk_buf_bytes(&it->survey->moves[GROUP_GONE]);
    struct sm_move move;

    while (sm_move_next(&rest, &move)) {
        if (it->survey->tally.fleet_count - it->moves_count > move.slot ||
            move.slot == sm_app_implied_slot(SM_APP_PASSING)) {
            move_add(it, move);
        }
    }
}

/* -- exposure: which instances get the candidate -- */

/* Whether a chosen instance is or may become ready. */
static bool has_hope(const struct decision *it)
{
    return it->survey->tally.ready_count + it->survey->tally.undecided_count > 0;
}

static bool can_choose_healthy(const struct decision *it)
{
    const uint32_t *groups = it->survey->tally.groups;

    return groups[GROUP_HEALTHY_CANARY] + groups[GROUP_HEALTHY_OLD_CANARY] +
               groups[GROUP_RESTARTING] + groups[GROUP_PREFERRED] + groups[GROUP_HEALTHY] +
               groups[GROUP_LAST_RESORT] + groups[GROUP_OCCUPIED] + groups[GROUP_UNRELIABLE] >
           0;
}

/* The instances of a group that the step can count on. It waits for a starting instance to show its health, but not for long,
 * because one that its supervisor keeps killing is always starting. */
static uint32_t eligible_in(const struct decision *it, enum survey_group group)
{
    const struct survey_subject *subject = it->subject;
    const bool is_ignored = group == GROUP_STARTING && has_hope(it) &&
                            survey_clock_has_run(&subject->clock, subject->rollout.step_ms,
                                                 subject->app.definition.policy.ready_timeout_ms);

    if (group == GROUP_UNRELIABLE && has_hope(it) &&
        survey_outliers_count(&it->survey->tally.fleet) > 0) {
        return 0;
    }
    return is_ignored ? 0 : it->survey->tally.groups[group];
}

/* The first step reuses canaries that still run an unproven change, beginning with the latest one, or each attempt would expose one
 * more instance. Otherwise it prefers the instances that can show a fault.
 *
 * A canary that has not reported its return, or has been deregistered, keeps its place for up to the ready timeout. One that was down
 * when it was chosen keeps its place only once it has reported the candidate. */
static const enum survey_group first_step_order[] = {
    GROUP_CANARY,     GROUP_HEALTHY_CANARY, GROUP_OLD_CANARY, GROUP_HEALTHY_OLD_CANARY,
    GROUP_RESTARTING, GROUP_PREFERRED,      GROUP_HEALTHY,    GROUP_LAST_RESORT,
    GROUP_OCCUPIED,   GROUP_UNRELIABLE,     GROUP_STARTING,   GROUP_UNHEALTHY,
};

/* Later steps begin with the unhealthy instances, so that a fix reaches them early. */
static const enum survey_group later_step_order[] = {
    GROUP_UNHEALTHY,          GROUP_CANARY,     GROUP_HEALTHY_CANARY, GROUP_OLD_CANARY,
    GROUP_HEALTHY_OLD_CANARY, GROUP_RESTARTING, GROUP_PREFERRED,      GROUP_HEALTHY,
    GROUP_LAST_RESORT,        GROUP_OCCUPIED,   GROUP_UNRELIABLE,     GROUP_STARTING,
};

_Static_assert(sizeof(first_step_order) == GROUPS_ELIGIBLE_COUNT * sizeof(enum survey_group) &&
                   sizeof(later_step_order) == sizeof(first_step_order),
               "each order must list every eligible group");

/* Chooses `count` instances. One that must wait for its turn keeps its place. Returns whether all of them are in the plan. */
static bool choose(struct decision *it, uint32_t count)
{
    const bool is_first = sm_rollout_is_in_first_step(&it->subject->rollout);
    const enum survey_group *order =
        is_first || !has_hope(it) ? first_step_order : later_step_order;
    const bool takes_starting = !has_hope(it) && (!can_choose_healthy(it) || is_blocked(it));
    uint32_t places_count = count;
    uint32_t taken_count = 0;

    if (it->subject->is_frozen || it->subject->is_occupancy_unknown) {
        return false;
    }
    for (uint32_t i = 0; i < GROUPS_ELIGIBLE_COUNT; i++) {
        const enum survey_group group = order[i];
        if (is_first && group == GROUP_OLD_CANARY) {
            places_count = excess(places_count, it->survey->tally.awaited_canaries_count);
        }
        if (is_first && group == GROUP_RESTARTING) {
            /* Every earlier canary occupies a place, chosen or not. */
            places_count = excess(count, it->survey->tally.canaries_count);
        }
        const uint32_t share = (uint32_t)rk_min_u64(places_count, eligible_in(it, group));
        it->lacks_process |= group == GROUP_OCCUPIED && share > 0;
        if (group != GROUP_OCCUPIED && (group != GROUP_STARTING || takes_starting)) {
            taken_count += take(it, group, share);
        }
        places_count -= is_paced(group) && is_blocked(it) ? 0 : share;
    }
    return taken_count == count;
}

/* The instances that the step still needs. Each newcomer starts the bake again, so a step in a fleet that keeps changing
 * would never end unless it stopped taking them. A pause keeps the size of the step before it. */
static uint32_t missing_count(const struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;
    uint32_t step = rollout->step;

    while (step > 0 && rollout->steps.items[step].unit == SM_APP_PAUSE) {
        step--;
    }
    if (it->survey->tally.ready_count > 0 &&
        have_rounds_passed(it, rollout->filled_ms, FILLING_ROUNDS)) {
        return 0;
    }
    const uint32_t wanted_count =
        amount_of(rollout->steps.items[step], it->chosen_count + it->eligible_count, ROUND_UP);
    return (uint32_t)rk_min_u64(excess(wanted_count, it->chosen_count), it->eligible_count);
}

/* -- verdicts -- */

/* An instance that was unhealthy and stays so proves nothing. Returns whether it makes room for another. */
static bool uncured_return(struct decision *it)
{
    const uint32_t *groups = it->survey->tally.groups;
    const bool is_needed = !has_hope(it) || (sm_rollout_is_in_first_step(&it->subject->rollout) &&
                                             can_choose_healthy(it));

    if (!is_needed || groups[GROUP_UNCURED] + groups[GROUP_RECOVERED] == 0) {
        return false;
    }
    (void)take(it, GROUP_UNCURED, UINT32_MAX);
    (void)take(it, GROUP_RECOVERED, UINT32_MAX);
    it->plan->is_filled = true;
    return true;
}

/* An unhealthy instance that is removed and registers again looks new, so a step may never run out of instances to try. */
static bool must_give_up(const struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;

    if (!has_hope(it) && tally->suspect_count == 0 && it->eligible_count == 0) {
        return tally->live_chosen_count + tally->tried_count > 0;
    }
    return tally->ready_count == 0 && !expects_recovery(it) && !can_choose_healthy(it) &&
           it->eligible_count > 0 &&
           have_rounds_passed(it, it->subject->rollout.filled_ms, TRYING_ROUNDS);
}

/* An overload delays evidence but loses none, and a fault shows within the ready timeout. If the whole bake started again,
 * occasional overloads would keep a long step from ever passing. */
static uint64_t bake_end_ms(const struct survey_subject *subject, uint64_t since_ms)
{
    const struct sm_app_policy *policy = &subject->app.definition.policy;
    const uint64_t bake_ms = sm_rollout_bake_ms(&subject->rollout, policy);
    const struct survey_clock *clock = &subject->clock;

    return rk_max_u64(rk_max_u64(since_ms, clock->baking_since_ms) + bake_ms,
                      rk_max_u64(since_ms, clock->judging_since_ms) +
                          rk_min_u64(bake_ms, policy->ready_timeout_ms));
}

/* Pauses the rollout. It is still judged, so evidence that arrives later can end the pause. */
static enum sm_plan_verdict person_ask(struct decision *it)
{
    it->wait.message = sm_rollout_doubt_message(&it->subject->rollout);
    return waits(it, WAIT_INCONCLUSIVE, SM_PLAN_ASK);
}

static enum sm_plan_verdict evidence_await(struct decision *it, enum wait_cause cause,
                                           bool is_overdue)
{
    return is_overdue || it->subject->rollout.reason == SM_ROLLOUT_INCONCLUSIVE
               ? person_ask(it)
               : step_waits(it, cause);
}

static uint64_t bake_start_ms(const struct decision *it)
{
    return rk_max_u64(it->survey->tally.last_ready_ms, it->subject->rollout.step_ms);
}

/* Judges a step whose instances are all ready. After the bake, the verdict on traffic is awaited for DOUBTING_ROUNDS times
 * traffic_patience_ms(), and then the step is inconclusive. */
static enum sm_plan_verdict evidence_judge(struct decision *it)
{
    const struct survey_subject *subject = it->subject;
    const uint64_t patience_ms = traffic_patience_ms(&subject->app.definition.policy);
    const uint64_t end_ms = bake_end_ms(subject, bake_start_ms(it));

    if (subject->clock.now_ms < end_ms) {
        it->wait.until_ms = end_ms;
        return evidence_await(it, WAIT_BAKE, false);
    }
    if (!it->awaits_traffic) {
        return SM_PLAN_PASS;
    }
    it->wait.message = "The bake goes on until the candidate's requests allow a verdict.";
    return evidence_await(it, WAIT_BAKE,
                          subject->clock.now_ms >= end_ms + DOUBTING_ROUNDS * patience_ms);
}

/* A liveness probe may have stopped a canary that held no slot. Its successor must get the same candidate, or constant changes
 * would postpone the verdict forever. must_yield() limits the wait. */
static bool awaits_successor(const struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    return rollout->defers_changes && rollout->filled_ms > 0;
}

/* Requests that hang are never counted, so they look like none. The candidate has traffic_patience_ms() to complete one. */
static bool may_hang(const struct decision *it)
{
    const struct survey_subject *subject = it->subject;

    return traffic_has_stopped(&it->plan->traffic) && it->survey->tally.ready_count > 0 &&
           survey_clock_has_run(&subject->clock,
                                rk_max_u64(bake_start_ms(it), subject->traffic->candidate_ms),
                                traffic_patience_ms(&subject->app.definition.policy));
}

static enum sm_plan_verdict step_judge(struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;
    const uint32_t missing = missing_count(it);

    /* A candidate whose requests may hang or do fail must not stay in service until a person comes. */
    if (may_hang(it) || (it->plan->traffic.state == SM_TRAFFIC_OUTAGE &&
                         it->subject->rollout.reason == SM_ROLLOUT_INCONCLUSIVE &&
                         it->subject->rollout.harm.excuses_traffic)) {
        it->plan->harm = it->subject->rollout.harm;
        it->plan->harm.phase = SM_HARM_UNKNOWN;
        return person_ask(it);
    }
    if (it->subject->is_frozen) {
        return step_waits(it, WAIT_FROZEN);
    }
    if (must_give_up(it)) {
        return SM_PLAN_GIVE_UP;
    }
    if (tally->suspect_count > 0) {
        const struct sm_rollout *rollout = &it->subject->rollout;
        const uint64_t since_ms = rk_max_u64(rollout->step_ms, rollout->filled_ms);
        return evidence_await(it, WAIT_READINESS,
                              missing == 0 && have_rounds_passed(it, since_ms, DOUBTING_ROUNDS));
    }
    /* Waiting stops deferring changes, so it must not begin while the only instance is expected back. */
    if (!has_hope(it) && it->eligible_count == 0) {
        return expects_recovery(it) || awaits_successor(it)
                   ? step_waits(it, WAIT_READINESS)
                   : waits(it, WAIT_NO_INSTANCES, SM_PLAN_WAIT);
    }
    if (uncured_return(it)) {
        return step_waits(it, it->lacks_slot ? WAIT_SLOT : WAIT_UNCHANGED);
    }
    if (missing > 0) {
        it->plan->is_filled = choose(it, missing);
        const enum wait_cause cause = it->lacks_process ? WAIT_OTHER_APP : WAIT_READINESS;
        return step_waits(it, it->lacks_slot ? WAIT_SLOT : cause);
    }
    if (!has_hope(it)) {
        return SM_PLAN_GIVE_UP; /* tolerated failures fill the step */
    }
    return tally->undecided_count > 0 ? evidence_await(it, WAIT_READINESS, false)
                                      : evidence_judge(it);
}

/* Adds the verdict on the candidate's traffic to the plan. */
static void traffic_consult(struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;
    const struct survey_subject *subject = it->subject;
    const bool is_baking = tally->ready_count > 0 && tally->undecided_count == 0;
    const bool is_pause = subject->rollout.reason == SM_ROLLOUT_PAUSE_STEP;
    const uint64_t began_ms =
        rk_max_u64(is_pause ? 0 : subject->rollout.step_ms, subject->clock.judging_since_ms);
    const struct traffic_step step = {.app = &subject->app,
                                      .rollout = &subject->rollout,
                                      .now_ms = subject->clock.now_ms,
                                      .baking_since_ms =
                                          is_baking ? rk_max_u64(began_ms, tally->last_ready_ms)
                                                    : subject->clock.now_ms,
                                      .has_live_stable = tally->live_stable_count > 0};

    if (tally->chosen_count > 0 && !sm_rollout_has_stepped_back(&subject->rollout)) {
        it->awaits_traffic = !traffic_judge(subject->traffic, &step, &it->plan->traffic);
    }
}

/* Returns the verdict that the harm to the rest of the app calls for, or SM_PLAN_KEEP if the step may go on. */
static enum sm_plan_verdict harm_consult(struct decision *it)
{
    const struct harm_verdict verdict = harm_judge(&it->survey->tally, it->subject);

    it->plan->harm = verdict.harm;
    (void)take(it, GROUP_DOWN, verdict.cures_count);
    if (verdict.has_failed) {
        return SM_PLAN_WITHDRAW;
    }
    if (verdict.cause == WAIT_INCONCLUSIVE) {
        return person_ask(it);
    }
    if (verdict.cause == WAIT_HARM &&
        (verdict.harm.has_traffic || it->subject->rollout.harm.has_traffic)) {
        it->wait.message = "Requests fail or are slow on much of the app, so the step is halted.";
    }
    return verdict.cause != WAIT_NONE ? step_waits(it, verdict.cause) : SM_PLAN_KEEP;
}

/* Stepping back takes longer than a step. */
static bool must_yield(const struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    return rollout->defers_changes &&
           have_rounds_passed(it, rollout->step_ms,
                              rollout->harm.phase > SM_HARM_WATCHING ? 2 * DEFERRING_ROUNDS
                                                                     : DEFERRING_ROUNDS);
}

/* Judges a rollout whose own instances have not failed it. A candidate that kills the other instances looks like a network fault,
 * so harm is judged during one too, unless the fault has also cut off all chosen instances. */
static enum sm_plan_verdict progress_judge(struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;
    const bool is_cut_off =
        tally->cut_off_count > 0 || is_much_of(tally->unreachable_count, tally->reporting_count);

    if (tally->cut_off_count > 0 && tally->ready_count == 0) {
        return waits(it, WAIT_LEADER, SM_PLAN_SUSPEND);
    }
    traffic_consult(it);
    if (sm_traffic_has_failed(&it->plan->traffic)) {
        return SM_PLAN_BLAME;
    }
    if (must_yield(it)) {
        return SM_PLAN_YIELD;
    }
    const enum sm_plan_verdict verdict = harm_consult(it);
    if (verdict != SM_PLAN_KEEP) {
        return verdict;
    }
    if (is_cut_off) {
        return waits(it, WAIT_LEADER, SM_PLAN_SUSPEND);
    }
    if (it->subject->rollout.reason == SM_ROLLOUT_PAUSE_STEP) {
        (void)choose(it, missing_count(it));
        return waits(it, WAIT_PROMOTION, SM_PLAN_KEEP);
    }
    return step_judge(it);
}

/* Whether the verdict would leave the state of the rollout as it is. */
static bool is_known(const struct sm_rollout *rollout, enum sm_plan_verdict verdict)
{
    return (verdict == SM_PLAN_RUN &&
            (rollout->state == SM_ROLLOUT_RUNNING || rollout->reason == SM_ROLLOUT_PAUSE_STEP)) ||
           (verdict == SM_PLAN_WAIT && rollout->state == SM_ROLLOUT_WAITING) ||
           (verdict == SM_PLAN_SUSPEND && rollout->state == SM_ROLLOUT_PAUSED) ||
           (verdict == SM_PLAN_ASK && sm_rollout_awaits_person(rollout));
}

static enum sm_plan_verdict rollout_judge(struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    if (!it->subject->clock.can_judge) {
        return waits(it, WAIT_LEADER, SM_PLAN_SUSPEND);
    }
    /* The failures that were tolerated before a step back still are. */
    const uint32_t chosen_count =
        (uint32_t)rk_max_u64(it->chosen_count, rollout->harm.chosen_count);
    it->plan->tolerated_count =
        sm_rollout_is_in_first_step(rollout)
            ? 0
            : tolerated_count(chosen_count, &it->subject->app.definition.policy);
    if (take(it, GROUP_FAILING, UINT32_MAX) > 0 ||
        rollout->failures_count > it->plan->tolerated_count) {
        return SM_PLAN_BLAME;
    }
    return progress_judge(it);
}

/* A rollback can be undone until one round after its last switch. */
static enum sm_plan_verdict rollback_judge(struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;
    const struct sm_app_policy *policy = &it->subject->app.definition.policy;

    if (it->subject->clock.can_judge &&
        tally->groups[GROUP_FAILING] > tolerated_count(tally->switched_count, policy)) {
        (void)take(it, GROUP_FAILING, UINT32_MAX);
        return SM_PLAN_UNDO;
    }
    const uint64_t last_ms =
        tally->switched_count > 0 ? tally->last_switched_ms : it->subject->rollout.step_ms;
    return tally->groups[GROUP_OUTDATED] == 0 && !expects_recovery(it) &&
                   have_rounds_passed(it, last_ms, 1)
               ? SM_PLAN_SETTLE
               : waits(it, WAIT_BAKE, SM_PLAN_KEEP);
}

static enum sm_plan_verdict judge(struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    if (rollout->pace.is_hurried) {
        it->free_count = UINT32_MAX;
        it->wait.cause = sm_rollout_is_active(rollout) ? WAIT_UNCHANGED : WAIT_NONE;
        return it->survey->tally.groups[GROUP_OUTDATED] == 0 ? SM_PLAN_SETTLE : SM_PLAN_KEEP;
    }
    if (sm_rollout_is_active(rollout)) {
        const enum sm_plan_verdict verdict = rollout_judge(it);
        /* At a pause step, `promote` is an approval, whatever else is in doubt. */
        if ((verdict == SM_PLAN_SUSPEND || it->wait.cause == WAIT_INCONCLUSIVE) &&
            rollout->reason == SM_ROLLOUT_PAUSE_STEP) {
            it->wait.cause = WAIT_PROMOTION;
            it->wait.message =
                sm_rollout_has_stepped_back(rollout)
                    ? "The rollout has stepped back at a pause, and the app has not recovered. To "
                      "make the candidate stable now, promote with --all."
                    : NULL;
        }
        return is_known(rollout, verdict) ? SM_PLAN_KEEP : verdict;
    }
    return rollout->pace.former_number != 0 ? rollback_judge(it)
                                            : waits(it, WAIT_NONE, SM_PLAN_KEEP);
}

/* Instances that wait for their turn with the stable version do not delay a step. A stall does delay a pause, because the
 * first `promote` only writes off the holders. */
static struct rollout_wait paced_wait(const struct decision *it)
{
    const enum wait_cause cause = it->wait.cause;
    const bool is_pacing =
        cause == WAIT_SLOT || (it->lacks_slot && !sm_rollout_is_active(&it->subject->rollout));

    if (it->plan->is_stalled && (is_pacing || cause == WAIT_PROMOTION ||
                                 cause == WAIT_INCONCLUSIVE || cause == WAIT_STEP_BACK)) {
        return (struct rollout_wait){.cause = WAIT_STALLED};
    }
    return is_pacing ? (struct rollout_wait){.cause = WAIT_SLOT} : it->wait;
}

/* A freeze halts the spread of a promoted version, but not the return from a withdrawn one. */
static void outdated_switch(struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    if (it->subject->is_frozen && rollout->state == SM_ROLLOUT_SUCCEEDED &&
        !rollout->pace.is_hurried && it->survey->tally.groups[GROUP_OUTDATED] > 0) {
        it->wait.cause = WAIT_FROZEN;
    } else {
        (void)take(it, GROUP_OUTDATED, UINT32_MAX);
    }
}

uint32_t decide_plan(const struct survey *survey, const struct survey_subject *subject,
                     struct rk_buf *moves, struct sm_plan *ret, struct rollout_wait *ret_wait)
{
    const struct survey_tally *tally = &survey->tally;
    /* Harm shrinks a percentage, so bygone holders could take all slots just when the canary must return. */
    const uint32_t allowed_count =
        amount_of(subject->app.definition.policy.max_unavailable, tally->fleet_count, ROUND_DOWN);
    struct decision it = {.survey = survey,
                          .subject = subject,
                          .chosen_count = tally->chosen_count + subject->rollout.lost_count,
                          .slots_count =
                              (uint32_t)rk_max_u64(allowed_count, tally->bygone_holders_count + 1),
                          .moves = moves,
                          .plan = ret,
                          .wait.cause = WAIT_UNCHANGED};

    it.free_count = excess(it.slots_count, tally->holders_count);
    for (enum survey_group group = 0; group < GROUPS_ELIGIBLE_COUNT; group++) {
        it.eligible_count += eligible_in(&it, group);
    }
    *ret = (struct sm_plan){.name = subject->app.definition.name,
                            .ready_count = tally->recorded_ready_count};
    replaced_release(&it);
    if (it.moves_count == 0) { /* otherwise the tally is outdated */
        ret->verdict = judge(&it);
        /* These two verdicts change the stable version. */
        if (ret->verdict != SM_PLAN_PASS && ret->verdict != SM_PLAN_UNDO) {
            (void)take(&it, GROUP_UNPACED, UINT32_MAX);
            outdated_switch(&it);
        }
        if (subject->rollout.harm.phase == SM_HARM_NONE &&
            (it.has_chosen || tally->chosen_count > 0)) {
            ret->harm = harm_baseline(tally, subject);
        }
    }
    ret->moves = rk_buf_bytes(moves);
    *ret_wait = paced_wait(&it);
    return it.moves_count;
}
