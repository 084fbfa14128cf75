/* raft_solo.h -- a single Raft core that is cheap to create and copy, for exhaustive tests. Time advances
 * only for the election. */
#ifndef RK_TESTS_SUPPORT_RAFT_SOLO_H
#define RK_TESTS_SUPPORT_RAFT_SOLO_H

#include "raft/raft.h"

enum { SOLO_LOG_MAX = 8 };

struct solo_log {
    uint32_t count; /* entry i has index i + 1 */
    raft_term terms[SOLO_LOG_MAX];
};

struct solo {
    struct raft *raft;
    struct raft_outputs *out; /* of the latest step */
    uint64_t now_ms;
};

struct solo solo_new(void); /* memory only: solo_start() or solo_copy() comes next */
void solo_free(struct solo *solo);
void solo_copy(struct solo *to, const struct solo *from);

/* Begins with `log`, in `term`, as node `id` of `config`. */
void solo_start(struct solo *solo, raft_node_id id, const struct raft_config *config,
                const struct solo_log *log, raft_term term);
/* Starts the core from the given restored state. */
void solo_restore(struct solo *solo, raft_node_id id, const struct raft_restored *restored);

enum rk_status solo_step(struct solo *solo, struct raft_event event);
void solo_receive(struct solo *solo, const struct raft_message *message);
void solo_persist(struct solo *solo); /* all writes are durable */

/* Wins the next term with the votes of `voters`. The no-op is not yet durable, and the leader's first
 * messages are in solo->out. */
void solo_lead(struct solo *solo, const raft_node_id *voters, uint32_t voters_count);

/* Whether two logs may exist in one cluster: where they have the same entry, they are the same up to
 * it (Log Matching, 3.5). */
bool solo_logs_match(const struct solo_log *a, const struct solo_log *b);
/* Generates all logs of up to `length_max` entries with terms 1 .. `terms`. Returns their number (<=
 * logs_max). */
uint32_t solo_all_logs(struct solo_log *logs, uint32_t logs_max, uint32_t length_max,
                       raft_term terms);

#endif
