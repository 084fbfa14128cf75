/* survey.h -- judges the instances of one app, one at a time, and sorts them by what the planner could do with them.
 *
 * A survey copies what it needs, so it can continue at a later root.
 */
#ifndef RK_ROLLOUTS_SURVEY_H
#define RK_ROLLOUTS_SURVEY_H

#include "rollouts/occupancy.h"
#include "rollouts/traffic_meter.h"
#include "statemachine/apps/plan.h"

struct survey_clock {
    uint64_t now_ms;
    bool can_judge;
    uint64_t judging_since_ms; /* no timer starts earlier, except that of a bake */
    uint64_t baking_since_ms;  /* the end of the last pause that was not caused by overload alone */
};

/* Whether the cluster has been able to judge health for the last `duration_ms`, all of which is after `since_ms`. */
bool survey_clock_has_run(const struct survey_clock *clock, uint64_t since_ms,
                          uint64_t duration_ms);

/* The app in the current root. */
struct survey_subject {
    struct sm_app app;
    struct sm_rollout rollout;
    struct survey_clock clock;
    const struct traffic_meter *meter;
    const struct traffic_series *traffic;
    bool is_frozen;
    /* Both are unset while no other app is unsettled. */
    const struct occupancy *occupancy;
    bool is_occupancy_unknown;
};

/* How long trouble, or its end, must last before the planner acts on it. Every check runs at least once in that time. */
uint64_t survey_lasting_ms(const struct survey_subject *subject);

/* Whether the catalog may still show the health and the versions that the instances had in a restored backup. */
bool survey_must_wait(const struct survey_subject *subject);

/* Each instance has the first of these that applies. */
enum condition {
    CONDITION_UNRELIABLE, /* it passes its checks, but was recently unwell, or serves no requests well */
    CONDITION_HEALTHY,
    CONDITION_RESTARTING, /* it holds a slot, and may still recover in time */
    CONDITION_UNKNOWN, /* it is in maintenance, has no check, or is silent together with its member */
    CONDITION_STARTING, /* it has never been healthy, but is still within its ready timeout */
    CONDITION_DOWN,     /* its checks fail, or it is silent */
    CONDITIONS_COUNT,
};

/* What harm_judge.h needs. */
struct survey_fleet {
    /* By condition: the instances that were healthy when they were chosen, and all others. */
    uint32_t exposed[CONDITIONS_COUNT];
    uint32_t peers[CONDITIONS_COUNT];
    uint32_t unreturned_count; /* they are served a candidate */
    /* Peers that were chosen while they were down, since harm was last suspected. */
    uint32_t cured_count;
    uint32_t uncured_count;
};

/* The unreliable instances that a rollout leaves out. If they are the majority, their trouble was that of the whole app. */
uint32_t survey_outliers_count(const struct survey_fleet *fleet);

/* An instance of a group that is marked as paced needs a free slot for its move. */
enum survey_group {
    /* Those that a step can choose. */
    GROUP_CANARY,
    GROUP_HEALTHY_CANARY,     /* paced */
    GROUP_OLD_CANARY,         /* another canary has a later candidate */
    GROUP_HEALTHY_OLD_CANARY, /* paced */
    GROUP_RESTARTING,
    GROUP_PREFERRED, /* paced; it has a replaced candidate, or is too new for a deployment to stop it next */
    GROUP_HEALTHY,     /* paced */
    GROUP_LAST_RESORT, /* paced; it runs another app's candidate */
    GROUP_OCCUPIED,    /* it must wait for the rollout of another app */
    GROUP_UNRELIABLE,  /* paced */
    GROUP_STARTING,
    GROUP_UNHEALTHY,
    GROUPS_ELIGIBLE_COUNT,

    /* With the candidate, or with the target of a rollback. */
    GROUP_FAILING = GROUPS_ELIGIBLE_COUNT,
    GROUP_UNCURED, /* chosen instances that were unhealthy, and have stayed so */
    GROUP_RECOVERED, /* paced; the same, but healthy again after a lapse, perhaps with another version */
    GROUP_DOWN,      /* eligible ones that can try the candidate as a cure */
    GROUP_GONE,      /* silent holders and vacancies, whose slots a replacement frees */
    GROUP_UNPACED,  /* moves that are always made */
    GROUP_OUTDATED, /* paced; it waits for its turn to switch to the stable version */
    GROUPS_COUNT,
};

struct survey_tally {
    uint32_t groups[GROUPS_COUNT];
    uint32_t reporting_count;
    uint32_t unreachable_count;
    /* Instances of the stable version that are, or may soon be, healthy. */
    uint32_t live_stable_count;
    uint64_t last_joined_ms; /* of an instance that has never been healthy */

    uint32_t fleet_count; /* healthy instances and holders of slots */
    uint32_t holders_count;
    uint32_t overdue_holders_count;
    uint32_t bygone_holders_count; /* after harm: those that the app no longer needs */
    /* Not chosen, but perhaps running a change that has not passed its first step. */
    uint32_t canaries_count;
    uint64_t canary_number; /* the latest candidate among the eligible and awaited canaries */
    uint32_t awaited_canaries_count; /* not eligible until they report their return */
    uint32_t tried_count;            /* uncured instances that this step has returned */

    /* Healthy instances that were told to switch to the target of a rollback. */
    uint32_t switched_count;
    uint64_t last_switched_ms;

    uint32_t chosen_count;
    uint32_t live_chosen_count;
    uint32_t ready_count;
    uint32_t recorded_ready_count; /* also those that are no longer healthy or in service */
    uint32_t undecided_count;      /* chosen instances that may still become ready */
    uint32_t suspect_count; /* chosen instances whose health is in doubt, as in a network fault */
    uint32_t cut_off_count;
    uint64_t last_ready_ms;

    struct survey_fleet fleet;
};

struct survey {
    struct survey_tally tally;
    struct rk_buf moves[GROUPS_COUNT]; /* a group stops growing at about SM_PLAN_MOVES_MAX */
};

void survey_init(struct survey *survey);
void survey_done(struct survey *survey);
void survey_reset(struct survey *survey);
/* `is_unreachable`: the instance does not respond, and a network fault is suspected. */
void survey_add(struct survey *survey, const struct survey_subject *subject,
                const struct sm_app_instance *instance, bool is_unreachable);
/* Call this after all instances have been added. */
void survey_add_vacancy(struct survey *survey, const struct survey_subject *subject,
                        const struct sm_app_vacancy *vacancy);

#endif
