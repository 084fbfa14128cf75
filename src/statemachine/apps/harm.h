/* harm.h -- the leader's findings on harm to the rest of an app during a rollout, as plans and rollouts store them.
 *
 * rollouts/harm_judge.h has the rules. All of it needs SM_EVIDENCE_LEVEL.
 *
 * Thread: any; no state. The values of the enum are stored on disk.
 */
#ifndef RK_STATEMACHINE_APPS_HARM_H
#define RK_STATEMACHINE_APPS_HARM_H

#include "base/codec.h"

enum sm_harm_phase {
    SM_HARM_NONE, /* no instance has been chosen yet */
    SM_HARM_WATCHING,
    SM_HARM_SUSPECTED, /* the step is halted, and instances that are down may try the candidate */
    /* The rollout has stepped back: no instance should run the candidate. */
    SM_HARM_RETURNING,
    SM_HARM_OBSERVING, /* all have returned, and the harm ends now if the candidate caused it */
    SM_HARM_OUTLASTED, /* it did not, so the rollout waits until the app is well, or for a person */
    /* The candidate's requests stopped or failed, for an unknown reason. Only a person ends this. Needs SM_INCONCLUSIVE_LEVEL. */
    SM_HARM_UNKNOWN,
};

struct sm_harm {
    enum sm_harm_phase phase;
    uint64_t since_ms; /* when the phase began */
    uint64_t calm_ms;  /* since when no harm has been seen; 0 while it goes on */
    /* The instances that should be well. It follows the fleet until harm is suspected. */
    uint32_t fleet_count;
    bool has_traffic;     /* requests fail or are slow, or did when there last were any */
    bool excuses_traffic; /* they did without the candidate too, and have not recovered since */
    /* So many starting processes get the candidate as their first version, to try it as a cure. */
    uint32_t offers_count;

    uint8_t returns_count; /* how often the rollout has stepped back */
    uint32_t chosen_count; /* before the last step back */

    /* Only leaders of release 0.5.0 use these. Every member must store the same rows when it applies their entries. */
    struct {
        uint32_t down_count;
        uint32_t excused_count;
        bool has_silence;
        bool has_failed_start;
        bool is_outage;
        bool is_doubtful;
    } legacy;
};

static inline bool sm_harm_has_stepped_back(const struct sm_harm *harm)
{
    return harm->phase >= SM_HARM_RETURNING;
}

/* Writes nothing for SM_HARM_NONE. */
void sm_harm_write(struct rk_buf *out, const struct sm_harm *harm);
void sm_harm_read(struct rk_reader *in, struct sm_harm *ret);

#endif
