/* harm_judge.h -- finds out whether a candidate causes the trouble of instances that do not run it.
 *
 * Comparing the two versions cannot show that, so the rollout experiments: it tries the candidate on instances that are down,
 * or steps back and watches whether the harm ends. docs/reference/rollouts.md has an example.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_HARM_JUDGE_H
#define RK_ROLLOUTS_HARM_JUDGE_H

#include "rollouts/survey.h"
#include "rollouts/wait.h"

struct harm_verdict {
    struct sm_harm harm;   /* replaces that of the rollout, unless its phase is SM_HARM_NONE */
    enum wait_cause cause; /* WAIT_NONE if the step may go on */
    /* So many instances of this group should try the candidate as a cure now. */
    uint32_t tries_count;
    enum survey_group group;
    bool has_failed;
};

/* Records the trouble that an app has before its first instance switches. */
struct sm_harm harm_baseline(const struct survey_tally *tally,
                             const struct survey_subject *subject);

/* Whether too many instances have fallen silent, or the rollout has stepped back for that reason alone. */
bool harm_is_silence(const struct survey_tally *tally, const struct survey_subject *subject);

/* For an active rollout, while the cluster can judge health. `traffic` is the current verdict on the candidate's requests. */
struct harm_verdict harm_judge(const struct survey_tally *tally,
                               const struct survey_subject *subject, enum sm_traffic_state traffic);

#endif
