/* sequence.h -- sequence numbers, which order the reports and TTL updates of an instance.
 *
 * A client that times out repeats its request on another node, and the first node may still propose it much later. The
 * client therefore numbers its changes. The highest number is stored with the instance's report, and a command with a
 * lower one is rejected. The number 0 stands for a command without a sequence number, which is always accepted.
 *
 * Thread: the node thread. The encoding functions may be called from any thread. */
#ifndef RK_STATEMACHINE_APPS_SEQUENCE_H
#define RK_STATEMACHINE_APPS_SEQUENCE_H

#include "statemachine/apps/apps.h"
#include "statemachine/result.h"

struct sm_apps;

/* A command with this option ends with a u64 sequence number. */
enum { SM_OPTION_HAS_SEQUENCE = 1 };

void sm_sequence_append(struct rk_buf *command, uint64_t sequence);
/* Removes the number from the end of an encoded command. Returns false if the command is malformed. */
bool sm_sequence_take(struct rk_bytes *command, uint64_t *ret);

/* Returns the number that is stored with the instance's report, or 0. */
uint64_t sm_sequence_get(const struct sm_root *root, struct rk_bytes node,
                         struct rk_bytes service_id);

enum sm_sequence_order { SM_SEQUENCE_LATE, SM_SEQUENCE_CURRENT, SM_SEQUENCE_NEW };

/* Compares `sequence` with the instance's number, and writes the higher one to ret->body as a u64. A late one also sets
 * ret->reason to SM_STALE_INDEX. Without a number or a report, returns SM_SEQUENCE_CURRENT and leaves *ret alone. */
enum sm_sequence_order sm_sequence_compare(const struct sm_root *root, struct rk_bytes node,
                                           struct rk_bytes service_id, uint64_t sequence,
                                           struct sm_result *ret);
/* Changes no index, so it wakes no blocking query. */
void sm_sequence_store(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes service_id,
                       uint64_t sequence);

#endif
