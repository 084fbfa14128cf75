/* oracles.h -- declarations shared by the node simulator's invariant checks (oracles). */
#ifndef RK_TESTS_SIM_NODE_ORACLES_H
#define RK_TESTS_SIM_NODE_ORACLES_H

#include "sim/node/world.h"
#include "statemachine/command.h"

enum { OUTBOX_MAX = 65536, HEAP_BYTES_MAX = 256 << 20 };

bool image_get(const struct image *image, raft_index index, struct image_entry *ret);
bool host_entry(const struct host *host, raft_index index, struct image_entry *ret);

/* Returns the index of the key's change that precedes the one at `index`, or 0. */
raft_index change_before(const struct world *world, uint32_t key, raft_index index);
/* Returns the uid of the value that the change at `index` gave the key, or 0 for a deletion. */
uint32_t made_by(const struct world *world, uint32_t key, raft_index index);
/* Returns the uid of the key's value as of `index`, or 0 if the key did not exist. */
uint32_t value_at(const struct world *world, uint32_t key, raft_index index);

/* announcers.c */
void oracle_announced(struct world *world, raft_index index, const struct sm_command *command);
void oracle_announcer_answered(struct op *op, const struct http_response *response);

/* oracles_history.c */
void oracle_history_open(struct world *world);
void oracle_history_committed(struct world *world, raft_index index,
                              const struct sm_command *command);
/* True once history is enabled, and also while an absent member prevents that. */
bool history_has_settled(struct world *world);
void oracle_history_read(const struct op *op); /* its host has just answered it */

/* oracles_log.c */
bool log_has_settled(struct world *world);
void oracle_log_check(struct world *world);

/* oracles_lock.c */
bool op_is_lock(const struct op *op);
void oracle_lock_committed(struct world *world, const struct rk_frame *frame,
                           const struct sm_command *command);
void oracle_lock_applied(struct host *host, const struct sm_root *root);
void oracle_lock_claimed(struct op *op);

/* Returns NULL if the session was never created. */
struct session_model *oracle_session(struct world *world, const struct rk_uuid *id);

/* oracles_queue.c */
/* Called after the other oracles, for each committed command. */
void oracle_queue_committed(struct world *world, const struct rk_frame *frame,
                            const struct sm_command *command);
/* Called after world->lock_holder has changed. */
void oracle_queue_holder_changed(struct world *world, const struct rk_frame *frame);
/* Called after a plain acquire by a live session. */
void oracle_queue_acquired(struct world *world, const struct session_model *session);
void oracle_queue_session_ended(struct world *world, const struct session_model *session);
void oracle_queue_restored(struct world *world, const struct rk_frame *frame);
void oracle_queue_applied(const struct host *host, const struct sm_root *root);
void oracle_queue_asked(struct world *world, const struct op *op);
void oracle_queue_claimed(struct world *world, const struct op *op);

/* oracles_restore.c */
void oracle_backup_taken(struct world *world); /* records the current committed state */
void oracle_restore_committed(struct world *world, const struct rk_frame *frame,
                              const struct sm_command *command);

/* oracles_ttl.c */
uint32_t ttl_key(const struct world *world); /* the only key that may have a TTL */
bool ttl_is_running(const struct world *world);
void oracle_ttl_written(struct world *world, const struct rk_frame *frame, uint64_t ttl_ms);
/* Returns true if the entry deletes ttl_key(). */
bool oracle_ttl_expires(struct world *world, const struct rk_frame *frame,
                        const struct sm_command_expire *command);

/* oracles_watch.c */
bool is_event(const struct world *world, raft_index index);
void oracle_waits(struct op *op);     /* called when a blocking query reaches its host */
void oracle_woken(struct host *host); /* called after each event-loop iteration */
void oracle_wait_answered(const struct op *op);

/* oracles_raft.c */
void oracle_hint(struct host *host);
void oracle_elected(struct host *host);
void oracle_leader_commit(struct host *host);

#endif
