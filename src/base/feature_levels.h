/* feature_levels.h -- the feature levels at which this version serves.
 *
 * A level is a set of formats and of rules of the state machine. The cluster's level is replicated and never decreases, and nothing
 * that needs a level is written before the cluster has it (node/leader/level_raise.h). A release serves at the highest level of the
 * previous release, which makes a rolling upgrade and the way back possible, and at its own.
 *
 * A new feature needs one comparison with RK_FEATURE_LEVEL_MAX in the API, which the next release deletes. A changed rule of the
 * state machine goes into statemachine/levels.h, and stays there for the replay of stored logs. */
#ifndef RK_BASE_FEATURE_LEVELS_H
#define RK_BASE_FEATURE_LEVELS_H

enum {
    RK_FEATURE_LEVEL_MIN = 15,
    RK_FEATURE_LEVEL_MAX = 16,
};

#endif
