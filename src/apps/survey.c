#include "apps/survey.h"

#include "base/min.h"

/* A network fault silences instances before the cluster recognizes it, and for a while after it has ended. */
enum { SILENCE_GRACE_MS = 5000 };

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
    survey->tally = (struct survey_tally){.healthy_count = 0};
    for (uint32_t i = 0; i < GROUPS_COUNT; i++) {
        rk_buf_reset(&survey->moves[i]);
    }
}

static void group_add(struct survey *survey, enum survey_group group,
                      const struct sm_app_instance *instance, struct sm_move move)
{
    move.node = instance->item.node;
    move.service_id = instance->item.id;
    move.own_health = instance->own_health;
    if (survey->tally.groups[group]++ < SM_PLAN_MOVES_MAX) {
        sm_move_append(&move, &survey->moves[group]);
    }
}

static bool is_healthy(const struct sm_app_instance *instance)
{
    return instance->is_checked && instance->own_health <= SM_APP_WARNING;
}

static bool is_overdue(const struct survey_subject *subject, const struct sm_app_instance *instance)
{
    return survey_clock_has_run(&subject->clock, instance->assignment.since_ms,
                                subject->app.definition.policy.ready_timeout_ms);
}

/* Whether the instance counts towards max_unavailable. One that has lapsed may be restarting with its last good version. */
static bool is_restarting(const struct survey_subject *subject,
                          const struct sm_app_instance *instance)
{
    const enum sm_app_progress progress = instance->assignment.progress;

    return instance->is_checked && instance->own_health != SM_APP_MAINTENANCE &&
           sm_app_was_healthy(&instance->assignment) &&
           (progress == SM_APP_SWITCHING || (progress == SM_APP_LAPSED && !is_healthy(instance))) &&
           !is_overdue(subject, instance);
}

/* -- chosen instances -- */

/* Why a chosen instance is not and will not be ready, or SM_ROLLOUT_NO_REASON. */
static enum sm_rollout_reason trouble_of(const struct survey_subject *subject,
                                         const struct sm_app_instance *instance)
{
    const struct sm_app_assignment *assignment = &instance->assignment;

    if (assignment->progress == SM_APP_SWITCHING && is_overdue(subject, instance)) {
        return instance->is_silent ? SM_ROLLOUT_SILENT : SM_ROLLOUT_NOT_READY;
    }
    if (assignment->progress == SM_APP_READY &&
        !sm_app_health_suffices(assignment, instance->own_health)) {
        return SM_ROLLOUT_UNHEALTHY; /* by a registration, which the state machine does not follow */
    }
    return assignment->reason;
}

static uint64_t grace_ms(const struct survey_subject *subject,
                         const struct sm_app_assignment *assignment)
{
    return assignment->reason == SM_ROLLOUT_SILENT
               ? rk_min_u64(SILENCE_GRACE_MS, subject->app.definition.policy.ready_timeout_ms)
               : 0;
}

/* A check that failed while the cluster could not judge health says nothing about the candidate. A rejection does. */
static bool is_forgiven(const struct survey_subject *subject,
                        const struct sm_app_assignment *assignment)
{
    return (assignment->reason == SM_ROLLOUT_UNHEALTHY ||
            assignment->reason == SM_ROLLOUT_SILENT) &&
           assignment->since_ms < subject->clock.judging_since_ms + grace_ms(subject, assignment);
}

static void chosen_add(struct survey *survey, const struct survey_subject *subject,
                       const struct sm_app_instance *instance)
{
    const struct sm_app_assignment *assignment = &instance->assignment;
    const enum sm_rollout_reason trouble = trouble_of(subject, instance);
    struct survey_tally *tally = &survey->tally;

    tally->chosen_count++;
    tally->live_chosen_count += sm_app_instance_counts(instance);
    if (assignment->progress == SM_APP_FAILED || !subject->clock.can_judge) {
        return;
    }
    tally->cut_off_count += instance->is_cut_off;
    if (trouble == SM_ROLLOUT_NO_REASON && assignment->progress == SM_APP_READY) {
        tally->ready_count++;
        if (assignment->since_ms > tally->last_ready_ms) {
            tally->last_ready_ms = assignment->since_ms;
        }
    } else if (trouble == SM_ROLLOUT_NO_REASON) {
        tally->undecided_count++;
    } else if (is_forgiven(subject, assignment) ||
               (trouble == SM_ROLLOUT_SILENT && instance->is_cut_off)) {
        tally->suspect_count++;
        group_add(survey, GROUP_UNPACED, instance,
                  (struct sm_move){.kind = SM_MOVE_TO_CANDIDATE,
                                   .health_before = assignment->health_before});
    } else if (!survey_clock_has_run(&subject->clock, assignment->since_ms,
                                     grace_ms(subject, assignment))) {
        tally->suspect_count++;
    } else if (sm_app_was_healthy(assignment)) {
        group_add(survey, GROUP_FAILING, instance,
                  (struct sm_move){.kind = SM_MOVE_FAIL, .reason = trouble});
    }
}

/* -- other instances -- */

static enum survey_group eligible_group(bool is_former, bool is_underway, bool is_well)
{
    if (is_underway) {
        return is_former ? GROUP_FORMER_RESTARTING : GROUP_RESTARTING;
    }
    if (is_well) {
        return is_former ? GROUP_FORMER_HEALTHY : GROUP_HEALTHY;
    }
    return is_former ? GROUP_FORMER_UNHEALTHY : GROUP_UNHEALTHY;
}

static void other_add(struct survey *survey, const struct survey_subject *subject,
                      const struct sm_app_instance *instance)
{
    const bool is_active = sm_rollout_is_active(&subject->rollout);
    const bool is_former =
        is_active && instance->assignment.number >= subject->rollout.first_number;
    /* An instance in the middle of a switch is redirected at no cost, and keeps the health that it had before. */
    const bool is_underway = instance->assignment.progress == SM_APP_SWITCHING &&
                             !instance->is_silent && is_restarting(subject, instance);
    struct sm_move move = {.kind = SM_MOVE_TO_CANDIDATE,
                           .health_before = is_underway ? instance->assignment.health_before
                                                        : instance->own_health};

    if (is_active && sm_app_instance_counts(instance)) {
        group_add(survey, eligible_group(is_former, is_underway, is_healthy(instance)), instance,
                  move);
    }
    if (instance->target_number == subject->app.served_number ||
        (is_former && (is_underway || is_healthy(instance)))) {
        return;
    }
    move.kind = SM_MOVE_TO_STABLE;
    group_add(survey, is_healthy(instance) && !is_underway ? GROUP_OUTDATED : GROUP_UNPACED,
              instance, move);
}

void survey_add(struct survey *survey, const struct survey_subject *subject,
                const struct sm_app_instance *instance)
{
    if (!instance->is_reporting) {
        return;
    }
    const bool has_withdrawn =
        instance->assignment.progress < SM_APP_LAPSED &&
        (instance->own_health == SM_APP_MAINTENANCE || !instance->is_checked);

    survey->tally.restarting_count += is_restarting(subject, instance);
    survey->tally.healthy_count += is_restarting(subject, instance) || is_healthy(instance);
    survey->tally.recorded_ready_count +=
        instance->is_chosen && instance->assignment.progress == SM_APP_READY;
    if (instance->is_chosen && !has_withdrawn) {
        chosen_add(survey, subject, instance);
    } else {
        other_add(survey, subject, instance);
    }
}
