/* survey.h -- judges the instances of one app, one at a time, and sorts them by what the planner could do with them.
 *
 * A survey copies what it needs, so it can continue at a later root.
 */
#ifndef RK_ROLLOUTS_SURVEY_H
#define RK_ROLLOUTS_SURVEY_H

#include "rollouts/occupancy.h"
#include "rollouts/traffic_series.h"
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
    const struct traffic_series *traffic;
    bool has_guarantees; /* the cluster has SM_GUARANTEES_LEVEL */
    bool needs_evidence; /* it has SM_EVIDENCE_LEVEL */
    bool is_frozen;
    raft_index known_index; /* rollout.harm accounts for the TTLs that expired up to this index */
    /* Both are unset while no other app is unsettled. */
    const struct occupancy *occupancy;
    bool is_occupancy_unknown;
};

/* How long the planner waits before it believes that an instance is silent, gone or down. */
uint64_t survey_grace_ms(const struct survey_subject *subject);

/* Whether the catalog may still show the health and the versions that the instances had in a restored backup. */
bool survey_must_wait(const struct survey_subject *subject);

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
    GROUP_LAST_RESORT, /* paced; it got no requests as a canary, or runs another app's candidate */
    GROUP_OCCUPIED,    /* it must wait for the rollout of another app */
    GROUP_STARTING,
    GROUP_UNHEALTHY,
    GROUPS_ELIGIBLE_COUNT,

    GROUP_FAILING =
        GROUPS_ELIGIBLE_COUNT, /* with the candidate, or with the target of a rollback */
    GROUP_UNCURED,             /* chosen instances that were unhealthy, and have stayed so */
    GROUP_RECOVERED, /* paced; the same, but healthy again after a lapse, perhaps with another version */
    GROUP_DOWN,      /* eligible ones that can try the candidate as a cure */
    GROUP_NEVER_UP, /* the same, but still starting */
    GROUP_GONE,     /* silent holders and vacancies, whose slots a replacement frees */
    GROUP_UNPACED,  /* moves that are always made */
    GROUP_OUTDATED, /* paced; it waits for its turn to switch to the stable version */
    GROUPS_COUNT,
};

struct survey_tally {
    uint32_t groups[GROUPS_COUNT];
    uint32_t reporting_count;
    uint32_t unreachable_count;
    uint32_t stable_count;      /* instances that are served the stable version */
    uint32_t live_stable_count; /* those that are, or may soon be, healthy */
    uint64_t last_joined_ms;    /* of an instance that has never been healthy */

    uint32_t fleet_count; /* healthy instances and holders of slots */
    uint32_t holders_count;
    uint32_t overdue_holders_count;
    uint32_t bygone_holders_count; /* during a step back: those that the app no longer needs */
    uint32_t
        canaries_count; /* not chosen, but perhaps running a change that has not passed its first step */
    uint64_t canary_number; /* the latest candidate among the eligible and awaited canaries */
    uint32_t awaited_canaries_count; /* healthy, but not eligible until they report */
    uint32_t tried_count;            /* uncured instances that this step has returned */

    uint32_t
        switched_count; /* healthy instances that were told to switch to the target of a rollback */
    uint64_t last_switched_ms;

    uint32_t chosen_count;
    uint32_t live_chosen_count;
    uint32_t ready_count;
    uint32_t recorded_ready_count; /* also those that are no longer healthy or in service */
    uint32_t undecided_count;      /* chosen instances that may still become ready */
    uint32_t suspect_count; /* chosen instances whose health is in doubt, as in a network fault */
    uint32_t cut_off_count;
    uint64_t last_ready_ms;

    /* For harm_judge.h. Instances that fail with the candidate are neither silent nor down. */
    uint32_t
        present_count; /* instances that respond and are not starting, and those that are restarting */
    uint32_t silent_count;       /* also those that are unreachable, unless their member is too */
    uint32_t just_expired_count; /* of those, after the subject's known_index */
    uint32_t
        crashed_starts_count; /* silent instances that have never been healthy, or have no version */
    uint32_t versionless_count; /* those of down_count that have yet to apply their first version */
    uint32_t healthy_count;
    uint32_t healthy_stable_count; /* those that run the stable version */
    uint32_t starting_count;
    uint32_t early_starting_count; /* those that joined before the current phase of harm */
    uint32_t restarting_count;
    uint32_t down_count;          /* the other critical ones */
    uint32_t unreturned_count;    /* they have yet to follow a step back */
    uint32_t third_version_count; /* they have neither the candidate nor the stable version */
    /* Instances that were chosen while they were down, since harm was last suspected. */
    uint32_t trying_count;
    uint32_t cured_count;
    uint32_t uncured_count;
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
