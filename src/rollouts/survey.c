#include "rollouts/survey.h"

#include "base/min.h"
#include "statemachine/apps/heartbeat.h"

/* A network fault silences instances before the cluster recognizes it, and for a while after it has ended. */
enum { SILENCE_GRACE_MS = 5000 };
/* The slot of an instance that may have held one before a restore. No fleet is large enough to show its replacement. */
enum { UNKNOWN_SLOT = INT32_MAX };
enum { UNRELIABLE_ROUNDS = 2 }; /* after an instance has recovered */

bool survey_clock_has_run(const struct survey_clock *clock, uint64_t since_ms, uint64_t duration_ms)
{
    return clock->can_judge && clock->now_ms >= since_ms + duration_ms &&
           clock->now_ms >= clock->judging_since_ms + duration_ms;
}

void survey_init(struct survey *survey)
{
    for (uint32_t i = 0; i < GROUPS_COUNT; i++) {
        rk_buf_init(&survey->moves[i], RK_COMMAND_SIZE_MAX);
    }
    survey_reset(survey);
}

void survey_done(struct survey *survey)
{
    for (uint32_t i = 0; i < GROUPS_COUNT; i++) {
        rk_buf_done(&survey->moves[i]);
    }
}

void survey_reset(struct survey *survey)
{
    survey->tally = (struct survey_tally){.fleet_count = 0};
    for (uint32_t i = 0; i < GROUPS_COUNT; i++) {
        rk_buf_reset(&survey->moves[i]);
    }
}

/* One instance or vacancy that is being judged. */
struct visit {
    struct survey *survey;
    const struct survey_subject *subject;
    const struct sm_app_instance *instance;
    enum condition condition;
    bool is_overdue;
    bool is_cut_off;
    bool may_return; /* it has only just been deregistered, perhaps by its own program */
    bool holds_slot;
    enum occupation occupation; /* of its process by other apps */
};

static bool is_healthy(const struct visit *it)
{
    return it->condition <= CONDITION_HEALTHY;
}

/* Unlike CONDITION_RESTARTING, this includes a holder that has yet to stop serving. */
static bool is_switching(const struct visit *it)
{
    return it->holds_slot && !it->is_overdue;
}

static void raise_to(uint64_t *latest_ms, uint64_t time_ms)
{
    *latest_ms = time_ms > *latest_ms ? time_ms : *latest_ms;
}

static bool has_timed_out(const struct survey_subject *subject, uint64_t since_ms)
{
    return survey_clock_has_run(&subject->clock, since_ms,
                                subject->app.definition.policy.ready_timeout_ms);
}

/* A holder keeps its slot through every move. */
static void group_add(const struct visit *it, enum survey_group group, struct sm_move move)
{
    move.node = it->instance->item.node;
    move.service_id = it->instance->item.id;
    move.own_health = it->instance->own_health;
    move.slot = it->holds_slot ? it->instance->assignment.slot : move.slot;
    if (it->survey->tally.groups[group]++ < SM_PLAN_MOVES_MAX) {
        sm_move_append(&move, &it->survey->moves[group]);
    }
}

static struct sm_move move_to_stable(const struct visit *it)
{
    return (struct sm_move){.kind = SM_MOVE_TO_STABLE, .health_before = it->instance->own_health};
}

static void holder_add(const struct visit *it)
{
    it->survey->tally.holders_count++;
    it->survey->tally.overdue_holders_count += it->is_overdue;
    if (it->instance->is_silent && !it->may_return) {
        group_add(it, GROUP_GONE, (struct sm_move){.kind = SM_MOVE_RELEASE});
    }
}

/* -- chosen instances -- */

/* Why an instance is not and will not be ready, or SM_ROLLOUT_NO_REASON. */
static enum sm_rollout_reason trouble_of(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;

    if (assignment->progress == SM_APP_SWITCHING && it->is_overdue) {
        return it->instance->is_silent ? SM_ROLLOUT_SILENT : SM_ROLLOUT_NOT_READY;
    }
    if (assignment->progress == SM_APP_READY &&
        !sm_app_health_suffices(assignment, it->instance->own_health)) {
        return SM_ROLLOUT_UNHEALTHY; /* by a registration, which the state machine does not follow */
    }
    return assignment->reason;
}

static uint64_t grace_ms(const struct survey_subject *subject)
{
    return rk_min_u64(SILENCE_GRACE_MS, subject->app.definition.policy.ready_timeout_ms);
}

uint64_t survey_lasting_ms(const struct survey_subject *subject)
{
    const struct sm_app_policy *policy = &subject->app.definition.policy;

    return rk_min_u64(rk_max_u64(policy->bake_ms, SILENCE_GRACE_MS), policy->ready_timeout_ms);
}

/* Only a restore sets a recent written_off_ms. `promote` sets one that is a ready timeout in the past. */
bool survey_must_wait(const struct survey_subject *subject)
{
    const struct sm_pace *pace = &subject->rollout.pace;

    return pace->written_off_ms > 0 && !pace->is_hurried &&
           subject->clock.now_ms < pace->written_off_ms + grace_ms(subject);
}

/* Whether the reason comes from a health check, as opposed to a report of the instance. */
static bool is_failed_check(enum sm_rollout_reason reason)
{
    return reason == SM_ROLLOUT_NOT_READY || reason == SM_ROLLOUT_UNHEALTHY ||
           reason == SM_ROLLOUT_SILENT;
}

/* Whether the chosen instance was down, and has tried the candidate since harm was last suspected. */
static bool is_trying_cure(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;

    return !sm_app_was_healthy(assignment) &&
           assignment->since_ms >= it->subject->rollout.harm.since_ms;
}

/* Whether a check has kept failing while the rest of the app was well. A timeout or an expired TTL has already taken its time. */
static bool keeps_failing(const struct visit *it, enum sm_rollout_reason trouble)
{
    const struct survey_subject *subject = it->subject;
    const struct sm_harm *harm = &subject->rollout.harm;

    return harm->phase <= SM_HARM_WATCHING &&
           survey_clock_has_run(
               &subject->clock, rk_max_u64(it->instance->assignment.since_ms, harm->since_ms),
               trouble == SM_ROLLOUT_UNHEALTHY ? survey_lasting_ms(subject) : grace_ms(subject));
}

/* Whether the instance must become ready again, because its check has recovered, or failed while the cluster could not judge it. */
static bool gets_another_chance(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;
    const uint64_t doubt_ms = assignment->reason == SM_ROLLOUT_SILENT ? grace_ms(it->subject) : 0;
    const bool has_recovered = sm_app_was_healthy(assignment) &&
                               it->instance->applied_number == assignment->number &&
                               sm_app_health_suffices(assignment, it->instance->own_health);

    return it->is_cut_off ||
           (assignment->progress == SM_APP_LAPSED &&
            (has_recovered ||
             assignment->since_ms < it->subject->clock.judging_since_ms + doubt_ms));
}

/* Whether the instance never got to the candidate, because it still hangs in applying an earlier one. It looked healthy when it
 * was chosen if that call had yet to time out. */
static bool hangs_on_earlier_version(const struct visit *it, enum sm_rollout_reason trouble)
{
    const struct sm_app_instance *instance = it->instance;

    return trouble == SM_ROLLOUT_NOT_READY && instance->own_health == SM_APP_CRITICAL &&
           instance->report.reason == SM_APP_REASON_ERROR &&
           instance->applied_number < instance->rejected_number &&
           instance->rejected_number < instance->assignment.number;
}

static void troubled_add(const struct visit *it, enum sm_rollout_reason trouble)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;

    if (is_failed_check(trouble) && gets_another_chance(it)) {
        it->survey->tally.suspect_count++;
        group_add(it, GROUP_UNPACED,
                  (struct sm_move){.kind = SM_MOVE_TO_CANDIDATE,
                                   .health_before = assignment->health_before,
                                   .slot = assignment->slot});
    } else if (hangs_on_earlier_version(it, trouble)) {
        /* As with any rejection, the slot is returned. Otherwise a small app would have none for the next canary. */
        struct visit released = *it;
        released.holds_slot = false;
        group_add(&released, GROUP_UNCURED, move_to_stable(it));
    } else if (!sm_app_was_healthy(assignment)) {
        it->survey->tally.fleet.uncured_count += is_trying_cure(it);
        group_add(it, is_healthy(it) && !it->holds_slot ? GROUP_RECOVERED : GROUP_UNCURED,
                  move_to_stable(it));
    } else if (is_failed_check(trouble) && !keeps_failing(it, trouble)) {
        it->survey->tally.suspect_count++;
    } else {
        group_add(it, GROUP_FAILING, (struct sm_move){.kind = SM_MOVE_FAIL, .reason = trouble});
    }
}

/* A program that registers itself may remove the instance's checks, or add some that are critical until their first result. */
static bool awaits_checks(const struct visit *it)
{
    const struct sm_app_instance *instance = it->instance;

    return !it->is_overdue && instance->assignment.progress < SM_APP_LAPSED &&
           (!instance->is_checked || (instance->assignment.progress == SM_APP_READY &&
                                      instance->own_health == SM_APP_CRITICAL));
}

static void chosen_add(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;
    const enum sm_rollout_reason trouble = trouble_of(it);
    struct survey_tally *tally = &it->survey->tally;

    tally->chosen_count++;
    tally->live_chosen_count += sm_app_instance_counts(it->instance);
    if (assignment->progress == SM_APP_FAILED || !it->subject->clock.can_judge) {
        return;
    }
    tally->cut_off_count += it->is_cut_off;
    if (awaits_checks(it)) {
        tally->suspect_count++;
    } else if (trouble != SM_ROLLOUT_NO_REASON) {
        troubled_add(it, trouble);
    } else if (assignment->progress == SM_APP_READY && !assignment->is_job) {
        tally->ready_count++;
        tally->fleet.cured_count += is_trying_cure(it);
        raise_to(&tally->last_ready_ms, assignment->since_ms);
    } else {
        tally->undecided_count++;
    }
}

/* Whether a chosen instance must go back to the stable version. An exit or a rejection is counted first. */
static bool must_return(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;

    return sm_rollout_has_stepped_back(&it->subject->rollout) &&
           (assignment->progress != SM_APP_LAPSED || !sm_app_was_healthy(assignment) ||
            is_failed_check(assignment->reason));
}

/* -- other instances -- */

static bool has_replaced_candidate(const struct visit *it)
{
    return sm_rollout_is_active(&it->subject->rollout) &&
           it->instance->assignment.number >= it->subject->rollout.first_number;
}

/* A canary that has died keeps its last health until its TTL expires, and one that hangs may keep it for ever. Either would
 * fail the next candidate too. One that works reports that it has left its version. */
static bool may_be_dead(const struct visit *it)
{
    const struct sm_app_instance *instance = it->instance;
    const uint64_t stable_number = it->subject->app.stable_number;

    if (!instance->is_canary) {
        return false;
    }
    return instance->assignment.number == stable_number
               ? instance->applied_number != stable_number &&
                     instance->rejected_number != stable_number
               : !is_healthy(it) && is_failed_check(instance->assignment.reason);
}

/* Whether the current step has returned the instance, because the candidate did not cure it. */
static bool was_tried(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;
    const uint64_t filled_ms = it->subject->rollout.filled_ms;

    return !is_healthy(it) && it->condition != CONDITION_STARTING &&
           !sm_app_was_healthy(assignment) && assignment->was_chosen && filled_ms > 0 &&
           assignment->since_ms > filled_ms;
}

static void group_merge(struct survey *survey, enum survey_group from, enum survey_group to)
{
    if (survey->tally.groups[to] < SM_PLAN_MOVES_MAX) {
        rk_buf_append(&survey->moves[to], survey->moves[from].data, survey->moves[from].size);
    }
    survey->tally.groups[to] += survey->tally.groups[from];
    survey->tally.groups[from] = 0;
    rk_buf_reset(&survey->moves[from]);
}

/* Whether the instance was assigned its version as a cure, and is still down. */
static bool awaits_cure(const struct visit *it)
{
    return !is_healthy(it) && !sm_app_was_healthy(&it->instance->assignment);
}

/* The latest version that a canary runs or is about to run. */
static uint64_t canary_number_of(const struct visit *it)
{
    const struct sm_app_instance *instance = it->instance;
    const bool has_rejected = instance->rejected_number == instance->assignment.number;

    return has_rejected || awaits_cure(it)
               ? instance->applied_number
               : rk_max_u64(instance->assignment.number, instance->applied_number);
}

/* After a scale-in, there may be more canaries than places. Those with the latest candidate come first, because choosing
 * another would expose one more instance to that candidate's changes. */
static enum survey_group canary_rank(const struct visit *it, bool is_paced)
{
    struct survey *survey = it->survey;
    const uint64_t number = canary_number_of(it);

    if (number < survey->tally.canary_number) {
        return is_paced ? GROUP_HEALTHY_OLD_CANARY : GROUP_OLD_CANARY;
    }
    if (number > survey->tally.canary_number) {
        group_merge(survey, GROUP_CANARY, GROUP_OLD_CANARY);
        group_merge(survey, GROUP_HEALTHY_CANARY, GROUP_HEALTHY_OLD_CANARY);
        survey->tally.canary_number = number;
    }
    return is_paced ? GROUP_HEALTHY_CANARY : GROUP_CANARY;
}

static enum survey_group eligible_group(const struct visit *it)
{
    const bool is_paced = is_healthy(it) && !it->holds_slot;

    /* One that was only about to try a cure must not take the place of the canary that runs it. */
    if (it->instance->is_canary &&
        !(awaits_cure(it) && it->instance->applied_number == it->subject->app.stable_number)) {
        return canary_rank(it, is_paced);
    }
    /* A step that has instances waits only for a time, so two rollouts cannot wait for each other. */
    if (it->occupation == OCCUPATION_TRYING ||
        (it->occupation == OCCUPATION_BAKED && it->subject->rollout.chosen_count == 0 &&
         sm_rollout_is_in_first_step(&it->subject->rollout))) {
        return GROUP_OCCUPIED;
    }
    if (is_paced && it->condition == CONDITION_UNRELIABLE) {
        return GROUP_UNRELIABLE;
    }
    if (is_paced && it->occupation == OCCUPATION_BAKED) {
        return GROUP_LAST_RESORT;
    }
    if (is_paced) {
        const raft_index cause_index = it->subject->rollout.cause_index;
        return has_replaced_candidate(it) || it->instance->item.create_index > cause_index
                   ? GROUP_PREFERRED
                   : GROUP_HEALTHY;
    }
    if (is_switching(it)) {
        return GROUP_RESTARTING;
    }
    return it->condition == CONDITION_STARTING ? GROUP_STARTING : GROUP_UNHEALTHY;
}

/* An instance that is only starting or restarting is expected to become healthy, so the candidate is blamed if it does not. */
static void eligible_add(const struct visit *it)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;
    struct sm_move move = {.kind = SM_MOVE_TO_CANDIDATE, .health_before = it->instance->own_health};

    if (is_switching(it) && sm_app_was_healthy(assignment)) {
        move.health_before = assignment->health_before;
    } else if (!is_healthy(it) && (is_switching(it) || it->condition == CONDITION_STARTING)) {
        move.health_before = SM_APP_WARNING;
    }
    group_add(it, eligible_group(it), move);
    /* A process that has applied no version may have died of its first one. Its successor gets an offer (harm_judge.c). */
    if (it->condition >= CONDITION_STARTING && !it->is_cut_off &&
        it->occupation != OCCUPATION_TRYING && sm_app_id_is_set(&it->instance->report.applied)) {
        move.health_before = SM_APP_CRITICAL;
        group_add(it, GROUP_DOWN, move);
    }
}

/* A restore into another cluster loses the slots. An instance with an unknown version may have held one, so it counts as a
 * holder unless it is healthy. */
static void unknown_add(const struct visit *it)
{
    struct sm_move move = move_to_stable(it);

    if (is_healthy(it)) {
        group_add(it, GROUP_OUTDATED, move);
        return;
    }
    it->survey->tally.holders_count++;
    /* One that is starting may be serving, with only its checks new. */
    if (it->condition != CONDITION_STARTING) {
        move.slot = UNKNOWN_SLOT;
        group_add(it, GROUP_UNPACED, move);
    }
}

/* Undoing a rollback brings back what an operator has withdrawn, so a brief lapse is not enough. */
static void rollback_judge(const struct visit *it, bool is_overdue)
{
    const struct sm_app_assignment *assignment = &it->instance->assignment;
    const struct sm_rollout *rollout = &it->subject->rollout;

    if (rollout->pace.former_number == 0 || sm_rollout_is_active(rollout) ||
        assignment->number != it->subject->app.stable_number || !sm_app_was_healthy(assignment)) {
        return;
    }
    it->survey->tally.switched_count++;
    raise_to(&it->survey->tally.last_switched_ms, assignment->since_ms);
    /* A write-off frees the slot, but the instance has still failed. */
    const bool is_down = it->holds_slot || (assignment->progress == SM_APP_SWITCHING &&
                                            it->instance->own_health == SM_APP_CRITICAL);
    if (assignment->progress >= SM_APP_LAPSED || (is_down && is_overdue && !it->is_cut_off)) {
        const enum sm_rollout_reason trouble = trouble_of(it);
        group_add(it, GROUP_FAILING,
                  (struct sm_move){
                      .kind = SM_MOVE_FAIL,
                      .reason = trouble != SM_ROLLOUT_NO_REASON ? trouble : SM_ROLLOUT_NOT_READY});
    }
}

static void other_add(const struct visit *it)
{
    const struct sm_app_instance *instance = it->instance;
    const bool counts = sm_app_instance_counts(instance);
    const bool is_eligible =
        counts && sm_rollout_is_active(&it->subject->rollout) && !was_tried(it) && !may_be_dead(it);
    const bool may_keep_candidate =
        has_replaced_candidate(it) && !sm_rollout_has_stepped_back(&it->subject->rollout);
    const bool is_underway =
        counts && is_switching(it) && instance->assignment.progress == SM_APP_SWITCHING;

    it->survey->tally.tried_count += counts && was_tried(it);
    it->survey->tally.canaries_count += instance->is_canary && (is_eligible || !it->is_overdue);
    if (is_eligible) {
        eligible_add(it);
    } else if (!it->is_overdue && may_be_dead(it)) {
        (void)canary_rank(it, false); /* it keeps its place ahead of older canaries */
        it->survey->tally.awaited_canaries_count++;
    }
    rollback_judge(it, it->is_overdue);
    if ((instance->target_number == it->subject->app.stable_number && !instance->must_wait) ||
        (may_keep_candidate && (is_underway || is_healthy(it)))) {
        return;
    }
    if (instance->must_wait && counts && !it->subject->rollout.pace.is_hurried) {
        unknown_add(it);
    } else if (!is_healthy(it) || it->holds_slot) {
        group_add(it, GROUP_UNPACED, move_to_stable(it));
    } else {
        group_add(it, GROUP_OUTDATED, move_to_stable(it));
    }
}

/* -- conditions -- */

static bool is_unreliable(const struct visit *it)
{
    const struct survey_subject *subject = it->subject;
    const uint64_t unwell_ms = it->instance->report.unwell_ms;
    const uint64_t memory_ms = UNRELIABLE_ROUNDS * sm_app_round_ms(&subject->app.definition.policy);

    return (unwell_ms > 0 && subject->clock.now_ms < unwell_ms + memory_ms) ||
           traffic_meter_is_outlier(subject->meter, &subject->app, &it->instance->item);
}

static enum condition condition_of(const struct visit *it)
{
    const struct sm_app_instance *instance = it->instance;
    const uint64_t joined_ms = instance->report.joined_ms;

    if (instance->is_checked && instance->own_health <= SM_APP_WARNING) {
        return is_unreliable(it) ? CONDITION_UNRELIABLE : CONDITION_HEALTHY;
    }
    if (is_switching(it) &&
        !(instance->is_chosen && instance->assignment.progress >= SM_APP_LAPSED)) {
        return CONDITION_RESTARTING;
    }
    if (instance->own_health != SM_APP_CRITICAL || instance->is_cut_off) {
        return CONDITION_UNKNOWN;
    }
    return joined_ms > 0 && it->subject->clock.now_ms <
                                joined_ms + it->subject->app.definition.policy.ready_timeout_ms
               ? CONDITION_STARTING
               : CONDITION_DOWN;
}

/* An instance whose process tries the candidate of another app says nothing about this one. */
static void fleet_add(const struct visit *it)
{
    const struct sm_app_instance *instance = it->instance;
    struct survey_fleet *fleet = &it->survey->tally.fleet;

    if (instance->is_chosen && sm_app_was_healthy(&instance->assignment)) {
        fleet->exposed[it->condition] += !instance->assignment.is_job;
    } else {
        fleet->peers[it->condition] += is_healthy(it) || it->occupation != OCCUPATION_TRYING;
    }
    fleet->unreturned_count += has_replaced_candidate(it);
}

uint32_t survey_outliers_count(const struct survey_fleet *fleet)
{
    const uint32_t count =
        fleet->peers[CONDITION_UNRELIABLE] + fleet->exposed[CONDITION_UNRELIABLE];
    const uint32_t others_count =
        fleet->peers[CONDITION_HEALTHY] + fleet->exposed[CONDITION_HEALTHY] +
        fleet->peers[CONDITION_RESTARTING] + fleet->exposed[CONDITION_RESTARTING];

    return count <= others_count ? fleet->peers[CONDITION_UNRELIABLE] : 0;
}

void survey_add(struct survey *survey, const struct survey_subject *subject,
                const struct sm_app_instance *instance, bool is_unreachable)
{
    if (!instance->is_reporting) {
        return;
    }
    const uint64_t joined_ms =
        instance->own_health == SM_APP_CRITICAL ? instance->report.joined_ms : 0;
    struct survey_tally *tally = &survey->tally;
    struct visit it = {.survey = survey,
                       .subject = subject,
                       .instance = instance,
                       .is_overdue = has_timed_out(subject, instance->assignment.since_ms),
                       .is_cut_off = instance->is_cut_off || is_unreachable};
    const bool has_withdrawn = instance->assignment.progress < SM_APP_LAPSED &&
                               (instance->own_health == SM_APP_MAINTENANCE ||
                                (!instance->is_checked && !awaits_checks(&it)));

    it.holds_slot = sm_app_holds_slot(&subject->rollout, instance, it.is_overdue);
    it.condition = condition_of(&it);
    if (subject->occupancy != NULL) {
        it.occupation =
            occupancy_find(subject->occupancy, subject->app.create_index, &instance->item);
    }
    fleet_add(&it);
    tally->reporting_count++;
    tally->unreachable_count += is_unreachable;
    tally->fleet_count += it.holds_slot || is_healthy(&it);
    tally->recorded_ready_count +=
        instance->is_chosen && instance->assignment.progress == SM_APP_READY;
    raise_to(&tally->last_joined_ms, joined_ms);
    tally->live_stable_count += instance->target_number == subject->app.stable_number &&
                                it.condition != CONDITION_UNKNOWN && it.condition != CONDITION_DOWN;
    if (it.holds_slot) {
        holder_add(&it);
    }
    if (instance->is_chosen && !has_withdrawn && !must_return(&it)) {
        chosen_add(&it);
    } else if (instance->assignment.is_job) {
        tally->canaries_count += instance->is_canary;
    } else {
        other_add(&it);
    }
}

/* -- vacancies -- */

/* Whether a rollback must wait for a starting instance, whose health shows if the holder was scaled in or replaced without success.
 * If a liveness probe stops that instance first, the state machine clears left_ms. */
static bool awaits_replacement(const struct survey *survey, const struct survey_subject *subject,
                               const struct sm_app_vacancy *vacancy)
{
    const uint64_t joined_ms = survey->tally.last_joined_ms;

    return subject->rollout.pace.former_number != 0 && !sm_rollout_is_active(&subject->rollout) &&
           vacancy->left_ms > 0 && vacancy->left_ms <= joined_ms &&
           !has_timed_out(subject, joined_ms);
}

void survey_add_vacancy(struct survey *survey, const struct survey_subject *subject,
                        const struct sm_app_vacancy *vacancy)
{
    const struct sm_app_assignment *assignment = &vacancy->assignment;
    const struct sm_rollout *rollout = &subject->rollout;
    const bool is_awaited = awaits_replacement(survey, subject, vacancy);
    const struct sm_app_instance absent = {
        .item = {.node = vacancy->node, .id = vacancy->service_id},
        .is_silent = true,
        .assignment = *assignment};
    const struct visit it = {
        .survey = survey,
        .subject = subject,
        .instance = &absent,
        .may_return =
            vacancy->left_ms > 0 && subject->clock.now_ms < vacancy->left_ms + grace_ms(subject),
        .holds_slot = sm_app_slot_is_open(rollout, assignment),
        .is_overdue =
            !is_awaited &&
            has_timed_out(subject, vacancy->left_ms > 0 ? vacancy->left_ms : assignment->since_ms)};
    struct survey_tally *tally = &survey->tally;
    /* If a newcomer does not become healthy, the instance was not scaled in, but replaced without success. */
    const bool is_scaled_in = vacancy->left_ms > tally->last_joined_ms && it.is_overdue;

    if (is_scaled_in || !(it.holds_slot || it.may_return)) {
        group_add(&it, GROUP_UNPACED, (struct sm_move){.kind = SM_MOVE_RELEASE});
        return;
    }
    if (it.holds_slot) {
        tally->fleet_count++;
        tally->fleet.exposed[CONDITION_RESTARTING] +=
            !it.is_overdue && sm_rollout_has_chosen(rollout, assignment);
        /* The app has managed without this holder if it has since made a later version stable. */
        tally->bygone_holders_count +=
            it.is_overdue &&
            (sm_rollout_has_stepped_back(rollout) || rollout->reason == SM_ROLLOUT_HARM) &&
            assignment->number < subject->app.stable_number;
        holder_add(&it);
    }
    rollback_judge(&it, !is_awaited && vacancy->left_ms <= tally->last_joined_ms &&
                            has_timed_out(subject, assignment->since_ms));
    if (assignment->progress == SM_APP_FAILED || it.is_overdue) {
        return;
    }
    /* A program that has deregistered itself still runs, and gets its assignment back. */
    if (sm_rollout_has_chosen(rollout, assignment) && sm_rollout_is_in_first_step(rollout)) {
        tally->chosen_count++;
        tally->undecided_count++;
    } else if (assignment->number == subject->app.stable_number
                   ? it.may_return
                   : assignment->number > rollout->pace.proven_number) {
        tally->canaries_count++; /* on its way to the stable version, it may return as a canary */
    }
}
