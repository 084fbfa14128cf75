/* survey.h -- judges the instances of one app, one at a time, and sorts them by what the planner could do with them.
 *
 * A survey copies what it needs, so it can continue at a later root.
 */
#ifndef RK_APPS_SURVEY_H
#define RK_APPS_SURVEY_H

#include "statemachine/apps/plan.h"

struct survey_clock {
    uint64_t now_ms;
    bool can_judge;
    uint64_t judging_since_ms; /* no timer starts earlier */
};

/* Whether the cluster has been able to judge health for the last `duration_ms`, all of which is after `since_ms`. */
bool survey_clock_has_run(const struct survey_clock *clock, uint64_t since_ms,
                          uint64_t duration_ms);

/* The app in the current root. */
struct survey_subject {
    struct sm_app app;
    struct sm_rollout rollout;
    struct survey_clock clock;
};

enum survey_group {
    /* Those that a step can choose, in the order of the first step. A "former" one had a replaced candidate. */
    GROUP_FORMER_RESTARTING,
    GROUP_FORMER_HEALTHY,
    GROUP_RESTARTING,
    GROUP_HEALTHY,
    GROUP_FORMER_UNHEALTHY,
    GROUP_UNHEALTHY,
    GROUPS_ELIGIBLE_COUNT,

    GROUP_FAILING = GROUPS_ELIGIBLE_COUNT,
    GROUP_UNPACED,  /* their moves make no healthy instance unavailable */
    GROUP_OUTDATED, /* healthy instances that wait for their turn to switch to the stable version */
    GROUPS_COUNT,
};

struct survey_tally {
    uint32_t groups[GROUPS_COUNT];
    uint32_t healthy_count; /* includes the restarting ones */
    uint32_t restarting_count;

    uint32_t chosen_count;
    uint32_t live_chosen_count;
    uint32_t ready_count;
    uint32_t recorded_ready_count; /* also those that are no longer healthy or in service */
    uint32_t undecided_count;      /* chosen instances that may still become ready */
    uint32_t suspect_count; /* chosen instances that have lapsed, perhaps by a network fault */
    uint32_t cut_off_count;
    uint64_t last_ready_ms;
};

struct survey {
    struct survey_tally tally;
    struct rk_buf moves[GROUPS_COUNT]; /* for the first SM_PLAN_MOVES_MAX instances of each group */
};

void survey_init(struct survey *survey);
void survey_done(struct survey *survey);
void survey_reset(struct survey *survey);
void survey_add(struct survey *survey, const struct survey_subject *subject,
                const struct sm_app_instance *instance);

#endif
