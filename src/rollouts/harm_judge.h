/* harm_judge.h -- decides what a rollout does while much of its app is down, or fails its requests.
 *
 * Comparing the two versions cannot show whether the candidate is the cause. The rollout therefore steps back, tries once more
 * when the app is well, and fails if the harm returns. docs/reference/rollouts.md has an example.
 *
 * The phase (statemachine/apps/harm.h) changes as follows. decide.c makes the changes from None and to Unknown, and the state
 * machine applies `promote`.
 *
 *   Phase      Event                                                     Next phase
 *   None       The first instance is chosen. The plan records how many   Watching
 *              instances are well.
 *   Watching   Much of the app is down, or fails its requests.           Suspected
 *   Watching   The candidate has completed no request by the deadline,   Unknown
 *              or still shares an outage from before the rollout.
 *   Suspected  The app has been well for a while, perhaps after a cure.  Watching
 *   Suspected  Most cures have worked, but harm remains at the deadline. Watching, with a new baseline
 *   Suspected  The harm is lasting.                                      Returning, or the second time a failure
 *   Returning  No instance is served a candidate any more.               Observing
 *   Observing  The app has been well for a while.                        Watching
 *   Observing  The harm goes on.                                         Outlasted
 *   Outlasted  The app has been well for a while.                        Watching
 *   Outlasted  `promote`                                                 Watching, with a new baseline
 *   Unknown    `promote`                                                 None, and the step passes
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
    uint32_t cures_count;  /* so many instances of GROUP_DOWN should try the candidate now */
    bool has_failed;
};

/* Records the app's present state as the normal one. */
struct sm_harm harm_baseline(const struct survey_tally *tally,
                             const struct survey_subject *subject);

/* For an active rollout, while the cluster can judge health. */
struct harm_verdict harm_judge(const struct survey_tally *tally,
                               const struct survey_subject *subject);

#endif
