#include "rollouts/wait.h"

#include <string.h>

/* In the advice, APP stands for the name of the app. */
static const struct {
    const char *code;
    const char *message;
    const char *advice;
    bool needs_person;
} causes[WAIT_CAUSES_COUNT] = {
    [WAIT_NONE] = {"", "", "", false},
    [WAIT_LEADER] = {"leader", "The leader has yet to examine the instances.",
                     "Nothing. If this lasts, check the cluster with `raftkv member list`.", false},
    [WAIT_CLUSTER] = {"cluster", "The cluster cannot judge the health of instances.",
                      "Check the members with `raftkv member list`. The leader logs the cause as "
                      "rollouts_paused.",
                      false},
    [WAIT_NETWORK] =
        {"network", "A chosen instance, or more than a third of all instances, cannot be reached.",
         "Repair the network or the unreachable member. The rollout resumes by itself.", false},
    [WAIT_RESTORE] = {"restore",
                      "A backup was just restored, and the instances have yet to report again.",
                      "Nothing. This takes up to 5 seconds.", false},
    [WAIT_NO_INSTANCES] =
        {"no-instances",
         "No instance reports its version, has a health check and is out of maintenance.",
         "Start an instance or run the job, or skip the steps with `raftkv app "
         "promote APP --all`.",
         true},
    [WAIT_RETURNING_INSTANCE] =
        {"returning-instance",
         "The only instances that could be chosen are restarting or have just left.",
         "Nothing, unless they do not come back within the ready timeout. Then start an instance.",
         false},
    [WAIT_STARTING_INSTANCES] =
        {"starting-instances",
         "The step needs more instances, and the next ones are still starting.",
         "Nothing. They have until the ready timeout to become healthy.", false},
    [WAIT_EARLIER_CANARY] =
        {"earlier-canary",
         "An instance that may still run an untested change takes up a place in the first step.",
         "Bring that instance back, or wait until it has been away for the ready timeout.", false},
    [WAIT_SLOT] =
        {"slot",
         "As many instances are switching as MaxUnavailable allows, so the next one waits for its "
         "turn.",
         "Nothing. To switch more at a time, use `raftkv app set APP --max-unavailable`.", false},
    [WAIT_STALLED] = {"stalled",
                      "Switched instances have not recovered, so no healthy one may switch.",
                      "Repair them, or write them off with `raftkv app promote APP`.", true},
    [WAIT_READINESS] =
        {"readiness",
         "Chosen instances have yet to apply the candidate and pass their checks, or a job has yet "
         "to end.",
         "Look at their checks and logs if this lasts, or stop with `raftkv app abort APP`.",
         false},
    [WAIT_HEALTH_IN_DOUBT] =
        {"health-in-doubt",
         "A chosen instance has no usable check result, and it is not yet clear why.",
         "Check that the instance runs, has a health check and can reach the cluster.", false},
    [WAIT_BAKE] = {"bake",
                   "The chosen instances are ready, and must stay healthy for the bake time.",
                   "Nothing. To skip the remaining steps, use `raftkv app promote APP --all`.",
                   false},
    [WAIT_MIN_REQUESTS] =
        {"min-requests", "The candidate has served fewer requests than MinRequests.",
         "Send requests to the chosen instances, or lower `raftkv app set APP --min-requests`.",
         false},
    [WAIT_MISSING_TRAFFIC] =
        {"missing-traffic",
         "The chosen instances send no request counts, or have stopped serving requests.",
         "Check their metrics and the load balancer. If their requests hang, use `raftkv app abort "
         "APP`.",
         true},
    [WAIT_OUTAGE] =
        {"outage", "Requests fail or are slow with both versions, so they cannot be compared.",
         "End the outage. If the change may have caused it, use `raftkv app abort APP`.", false},
    [WAIT_COMPARISON] = {"comparison",
                         "The comparison of the candidate's requests with the stable version's is "
                         "not conclusive yet.",
                         "Nothing. More requests make it faster.", false},
    [WAIT_UNVISITED] = {"unvisited",
                        "The canary gets no requests, although the other instances do.",
                        "Check that the load balancer sends requests to the canary, or stop with "
                        "`raftkv app abort APP`.",
                        true},
    [WAIT_UNREADABLE] =
        {"unreadable-metrics",
         "The metrics of the canary cannot be read, so its requests cannot be judged.",
         "Correct the problem that `raftkv app status APP` shows, or skip the steps with `raftkv "
         "app promote APP --all`.",
         true},
    [WAIT_OPEN_EVIDENCE] =
        {"open-evidence",
         "The last requests suggest that the candidate does harm, and too few have followed for a "
         "verdict.",
         "Send requests to the chosen instances, or stop with `raftkv app abort APP`.", true},
    [WAIT_HARM] =
        {"harm",
         "Other instances have gone down or requests have failed or stopped since the first "
         "switch, so the step is halted.",
         "Nothing. If this goes on, the rollout finds out whether the change is the cause.", false},
    [WAIT_CURE] =
        {"cure", "Instances that are down with the stable version are trying the candidate.",
         "Nothing. If you know that the change is their fix, use `raftkv app promote APP --all`.",
         false},
    [WAIT_STEP_BACK] =
        {"step-back",
         "The chosen instances return to the stable version, to see whether that ends the app's "
         "trouble.",
         "Nothing. The rollout fails if the trouble ends, and resumes later if it does not.",
         false},
    [WAIT_RECOVERY] =
        {"recovery",
         "The app's trouble has gone on without the candidate, so the change is not the cause.",
         "End the outage. The rollout resumes by itself when the app is well.", true},
    [WAIT_OTHER_APP] =
        {"other-app",
         "The processes that the step needs next are trying the candidate of another app.",
         "Nothing, unless that rollout is paused or stuck. `raftkv app list` shows it.", false},
    [WAIT_FROZEN] =
        {"frozen", "The app is frozen, so no further instance gets the version and no step passes.",
         "Lift the freeze with `raftkv app unfreeze`, or let this change through with `raftkv app "
         "promote APP`.",
         true},
    [WAIT_PROMOTION] =
        {"promotion", "The rollout has reached a pause step.",
         "Continue with `raftkv app promote APP`, or stop with `raftkv app abort APP`.", true},
    [WAIT_ROLLBACK_TRIAL] =
        {"rollback-trial",
         "The rollback is on trial, and is undone if healthy instances fail with its target.",
         "Nothing. The target is already the stable version.", false},
};

const char *wait_cause_text(enum wait_cause cause)
{
    return causes[cause].code;
}

const char *wait_message(enum wait_cause cause)
{
    return causes[cause].message;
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
