/* feature.h -- feature levels, which keep entries out of the log until every member can read them.
 *
 * A level is a set of encodings of commands, configurations and snapshot records. Each RaftKV version
 * reads all levels up to its own, which it announces in every message. The cluster's level is replicated
 * and never decreases (SM_COMMAND_FEATURE_LEVEL). It is raised only once all members support it, and
 * nothing that needs a higher level is written before that. This makes rolling upgrades safe.
 *
 * base/feature_levels.h lists the levels. Commands declare theirs in their struct sm_command_kind.
 *
 * Thread: any; no state. */
#ifndef RK_STATEMACHINE_FEATURE_H
#define RK_STATEMACHINE_FEATURE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"

/* Returns the level that an encoded command needs, including any wrapped command, or 0 for an unknown
 * command. It does not validate the rest, so sm_command_decode() may still fail. */
uint32_t feature_level_of_command(struct rk_bytes command);

/* If the valid command, or the one inside it, needs more than `level` and has a fallback type, changes it to that
 * type in place and returns true. */
bool feature_command_downgrade(uint8_t *command, uint32_t size, uint32_t level);

/* The level of an encoded configuration. */
uint32_t feature_level_of_config(struct rk_bytes config);

#endif
