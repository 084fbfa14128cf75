/* counts.h -- how often each situation occurred. A large batch of runs fails if a counter is still 0. */
#ifndef RK_TESTS_SIM_ROLLOUTS_COUNTS_H
#define RK_TESTS_SIM_ROLLOUTS_COUNTS_H

#define COUNTS_TABLE(X)                                              \
    X(WRITE, "writes")                                               \
    X(PAIR, "settings that passed a step with their partner")        \
    X(REVERT, "keys reverted")                                       \
    X(REVOCATION, "old values that stopped working")                 \
    X(OUTAGE, "stable values that stopped working")                  \
    X(PROMOTE, "promote")                                            \
    X(WRITE_OFF, "promote during a stall")                           \
    X(PROMOTE_ALL, "promote --all")                                  \
    X(ABORT, "abort")                                                \
    X(RETRY, "retry")                                                \
    X(ROLLBACK, "rollback")                                          \
    X(HURRY, "actions with --now")                                   \
    X(FREEZE, "freezes")                                             \
    X(HOTFIX, "hotfixes")                                            \
    X(POLICY_REMOVAL, "policies removed")                            \
    X(LATE_ENTRY, "plans and merges delayed")                        \
    X(LOST_ENTRY, "plans and merges lost")                           \
    X(ELECTION, "new leaders")                                       \
    X(BLINDNESS, "periods of unknown health")                        \
    X(SNAPSHOT, "snapshots loaded")                                  \
    X(RESTORE, "backups restored")                                   \
    X(EXPIRY, "TTLs expired")                                        \
    X(REAP, "instances removed as failed")                           \
    X(SLOW_START, "slow starts")                                     \
    X(LATE_CRASH, "late crashes")                                    \
    X(RELOAD, "reloads")                                             \
    X(REFUSED_RELOAD, "reloads refused")                             \
    X(FALLBACK, "fallbacks to an earlier version")                   \
    X(STABLE_RETRY, "retries of the stable version")                 \
    X(TURN_DENIED, "turns not confirmed")                            \
    X(SELF_DEREGISTRATION, "programs that deregistered themselves")  \
    X(LIVENESS_KILL, "liveness kills")                               \
    X(EVICTION, "evictions")                                         \
    X(KILL, "instances killed without deregistration")               \
    X(SICKNESS, "instances unhealthy on every version")              \
    X(SCALE_OUT, "instances added")                                  \
    X(SCALE_IN, "instances removed")                                 \
    X(REDEPLOYMENT, "instances redeployed")                          \
    X(LAST_SLOT, "switches that reached MaxUnavailable")             \
    X(REPLACED, "candidates replaced")                               \
    X(HELD, "versions that hold a setting back")                     \
    X(PASSED, "steps passed")                                        \
    X(REJECTED, "rollouts failed: rejected")                         \
    X(EXITED, "rollouts failed: exited")                             \
    X(NOT_READY, "rollouts failed: not-ready")                       \
    X(UNHEALTHY, "rollouts failed: unhealthy")                       \
    X(SILENT, "rollouts failed: silent")                             \
    X(NONE_HEALTHY, "rollouts failed: no-healthy-instance")          \
    X(STOPPED, "rollouts failed: stopped")                           \
    X(TRAFFIC, "rollouts failed: traffic")                           \
    X(HARM, "rollouts failed: harm")                                 \
    X(STEP_BACK, "steps back")                                       \
    X(RESUMPTION, "rollouts resumed after a step back")              \
    X(INCONCLUSIVE, "rollouts paused as inconclusive")               \
    X(BLIP, "brief outages during a good change")                    \
    X(UNDONE, "rollbacks undone")                                    \
    X(RESCUE, "fixes written while every instance was down")         \
    X(BYPASS, "unrelated changes written beside a bad setting")      \
    X(STARVATION_ENDED, "changes withdrawn that starved the others") \
    X(KILLING_ENDED, "changes withdrawn that killed the others")     \
    X(HOST_FAILURE, "host failures during a good change")            \
    X(CURE, "revoked passwords replaced without an operator")        \
    X(UNRELATED_OUTAGE, "unrelated outages during a good change")    \
    X(DEAD_CANARY, "retries beside a dead canary")                   \
    X(LOST_QUORUM, "canaries that reverted without a leader")        \
    X(BUSY_VERDICT, "verdicts under constant changes")

#define COUNT_NAME(name, text) COUNT_##name,
enum count { COUNTS_TABLE(COUNT_NAME) COUNTS };
#undef COUNT_NAME

#endif
