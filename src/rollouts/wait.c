#include "rollouts/wait.h"

#include <string.h>

/* In the advice, APP stands for the name of the app. */
static const struct {
    const char *code;
    const char *message;
    const char *advice;
    bool needs_person;
} causes[WAIT_UNCHANGED] = {
    [WAIT_NONE] = {"", "", "", false},
    [WAIT_LEADER] = {"leader", "The leader has yet to learn the health of the instances.",
                     "Nothing. If this lasts, check the network and `raftkv member list`.", false},
    [WAIT_NO_INSTANCES] =
        {"no-instances",
         "No instance reports its version, has a health check and is out of maintenance.",
         "Start an instance or run the job, or skip the steps with `raftkv app promote APP --all`.",
         true},
    [WAIT_OTHER_APP] =
        {"other-app",
         "The processes that the step needs next are trying the candidate of another app.",
         "Nothing, unless that rollout is paused or stuck. `raftkv app list` shows it.", false},
    [WAIT_SLOT] = {"slot",
                   "As many instances are switching as MaxUnavailable allows, so the next one "
                   "waits for its turn.",
                   "Nothing. To switch more at a time, use `raftkv app set APP --max-unavailable`.",
                   false},
    [WAIT_STALLED] = {"stalled",
                      "Switched instances have not recovered, so no healthy one may switch.",
                      "Repair them, or write them off with `raftkv app promote APP`.", true},
    [WAIT_READINESS] =
        {"readiness",
         "Instances have yet to start, switch or pass their checks, or a job has yet to end.",
         "Look at their checks and logs if this lasts, or stop with `raftkv app abort APP`.",
         false},
    [WAIT_BAKE] = {"bake", "The switched instances must stay healthy for the bake time.",
                   "Nothing.", false},
    [WAIT_HARM] =
        {"harm", "Much of the app has been down, so the step is halted.",
         "Nothing. If you know that the change is the fix, use `raftkv app promote APP --all`.",
         false},
    [WAIT_STEP_BACK] =
        {"step-back", "The chosen instances return to the stable version until the app is well.",
         "Nothing. The rollout then tries once more, and fails if the trouble returns.", false},
    [WAIT_INCONCLUSIVE] =
        {"inconclusive", "The evidence allows no verdict.",
         "Continue with `raftkv app promote APP`, or stop with `raftkv app abort APP`.", true},
    [WAIT_FROZEN] =
        {"frozen", "The app is frozen, so no further instance gets the version and no step passes.",
         "Lift the freeze with `raftkv app unfreeze`, or let this change through with `raftkv app "
         "promote APP`.",
         true},
    [WAIT_PROMOTION] =
        {"promotion", "The rollout has reached a pause step.",
         "Continue with `raftkv app promote APP`, or stop with `raftkv app abort APP`.", true},
};

const char *wait_cause_text(enum wait_cause cause)
{
    return causes[cause].code;
}

const char *wait_message(const struct rollout_wait *wait)
{
    return wait->message != NULL ? wait->message : causes[wait->cause].message;
}

bool wait_needs_person(enum wait_cause cause)
{
    return causes[cause].needs_person;
}

void wait_advice_append(enum wait_cause cause, struct rk_bytes app, struct rk_buf *out)
{
    static const char placeholder[] = "APP";
    const char *rest = causes[cause].advice;

    for (const char *at = strstr(rest, placeholder); at != NULL; at = strstr(rest, placeholder)) {
        rk_buf_append(out, rest, (size_t)(at - rest));
        rk_buf_append(out, app.data, app.size);
        rest = at + strlen(placeholder);
    }
    rk_buf_append_text(out, rest);
}
