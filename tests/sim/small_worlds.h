/* small_worlds.h -- bounded model checking of the production Raft core.
 *
 * A "world" is one state of a few cores, their disks and the messages in flight. The search tries every
 * possible action in each world and visits each new world once. Unlike random runs, it covers every order
 * of delivery, loss, crash, fsync and timeout within the bounds.
 *
 * These reductions keep the state space small without losing behaviors:
 *   - Messages are lost only at the moment of sending: every subset of an action's messages is tried.
 *     The cap on messages in flight therefore counts only those that will arrive.
 *   - Each node has its own clock. A timeout advances it to the node's deadline, and a heartbeat advances
 *     it until unanswered messages count as lost. No other time passes, so the core's timestamps reduce
 *     to a few ranks (small_worlds_hash.c).
 *   - Only the order of write, round, append and campaign numbers matters, so they become ranks too.
 *   - Nodes with the same initial state are interchangeable.
 *
 * Worlds are stored exactly; the hash only decides whether one was visited. A world is plain data and is
 * copied by assignment. Single-threaded. */
#ifndef RK_TESTS_SIM_SMALL_WORLDS_H
#define RK_TESTS_SIM_SMALL_WORLDS_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"

enum {
    SMALL_NODES_MAX = 5,
    SMALL_TERMS_MAX = 7,
    SMALL_LOG_MAX = 12, /* one no-op per term, plus proposals and configurations */
    SMALL_BATCH_MAX = 3,
    SMALL_WRITES_MAX = 4,
    SMALL_HELD_MAX = 6,
    SMALL_MESSAGES_MAX = 8,
    SMALL_SENT_MAX = 10, /* by one action */

    SMALL_ELECTION_MS = 1000,
    SMALL_HEARTBEAT_MS = 499, /* 1 ms less than the core waits for a response */
};

/* Bounds of the search. A budget of 0 disables that kind of action. */
struct small_bounds {
    uint8_t nodes;
    uint8_t spares;  /* nodes that start outside the configuration */
    uint8_t terms;   /* nobody campaigns past this term */
    uint8_t entries; /* proposals, not counting no-ops */
    uint8_t crashes;
    uint8_t configs; /* changes; leaving a joint configuration is part of one */
    uint8_t transfers;
    uint8_t duplicates; /* messages delivered twice */
    uint8_t heartbeats; /* heartbeat rounds; 0: all heartbeats are lost */
    uint8_t messages;   /* in flight at a time, not counting what will never arrive */
    uint8_t batch;      /* entries in one append */
    bool is_disk_slow;  /* persisting is a separate action, not immediate */
    bool has_pre_vote;
};

struct small_entry { /* node sets are bit masks: bit i is node i + 1 */
    uint8_t term;
    uint8_t type;
    uint8_t voters;
    uint8_t old_voters;
    uint8_t learners;
};

struct small_log {
    uint8_t count;
    struct small_entry entries[SMALL_LOG_MAX]; /* entry i has index i + 1 */
};

struct small_write {
    uint64_t number;
    bool has_hard_state;
    uint8_t term;
    uint8_t vote;
    uint8_t truncate_from;
    uint8_t entries_count;
    struct small_entry entries[SMALL_BATCH_MAX];
};

struct small_message {
    struct raft_message raft; /* without pointers */
    uint8_t entries_count;
    struct small_entry entries[SMALL_BATCH_MAX];
};

struct small_node {
    bool is_up;
    uint8_t disk_term;
    uint8_t disk_vote;
    uint8_t commit_index; /* reset by a restart */
    uint8_t writes_count;
    uint8_t held_count;
    uint8_t lives;
    struct small_log disk;
    struct small_log log; /* as the core sees it: disk and writes */
    uint64_t persisted;   /* last durable write since the node started */
    uint64_t now_ms;
    uint64_t deadline_ms;
    struct small_write writes[SMALL_WRITES_MAX];
    struct small_message held[SMALL_HELD_MAX]; /* held until a write is durable */
};

struct small_world {
    struct small_node nodes[SMALL_NODES_MAX];
    uint8_t messages_count;
    struct small_message messages[SMALL_MESSAGES_MAX];

    /* Oracle state. */
    uint8_t leaders[SMALL_TERMS_MAX + 1]; /* by term */
    struct small_log committed;           /* by any leader */
    uint8_t commit_terms[SMALL_LOG_MAX];  /* of the leader that committed it first */

    struct small_bounds left; /* remaining budgets */
};

/* An unpacked world with its Raft cores. */
struct small_place {
    struct small_world world;
    struct raft *cores[SMALL_NODES_MAX]; /* never NULL; stale while the node is down */
    uint32_t sent_count;
    struct small_message sent[SMALL_SENT_MAX]; /* by the latest action; not yet in flight */
    bool is_outside; /* the latest action exceeded a bound, so this world is skipped */
};

enum small_action_kind {
    SMALL_DELIVER = 1, /* a: position of the message */
    SMALL_REPEAT,      /* like SMALL_DELIVER, but the message stays in flight */
    SMALL_TIMEOUT,     /* a: node */
    SMALL_BEAT,        /* a: leader */
    SMALL_PERSIST,     /* a: node; its oldest write */
    SMALL_PROPOSE,     /* a: leader */
    SMALL_CONFIG,      /* a: leader, b: voters after it; 0: leave the joint one */
    SMALL_TRANSFER,    /* a: leader, b: to node */
    SMALL_CRASH,       /* a: node, b: writes that still became durable */
    SMALL_START,       /* a: node */
};

struct small_action {
    uint8_t kind;
    uint8_t a;
    uint8_t b;
    uint16_t arrives; /* bit i: sent[i] will arrive */
};

enum { SMALL_ACTIONS_MAX = 128 };

extern struct small_bounds small_bounds;

/* small_worlds_core.c: copies and serializes the used parts of a core. */
void small_core_copy(struct raft *to, const struct raft *from);
/* Buffer size for small_pack(), which serializes a world, omitting zeros, and returns its size. */
enum { SMALL_PACKED_MAX = 65536 };
uint32_t small_pack(const struct small_place *place, uint8_t *bytes);
void small_unpack(struct small_place *place, const uint8_t *bytes);
void small_place_init(struct small_place *place);

/* small_worlds_cluster.c: nodes, disks and network of the world. */
void small_begin(struct small_place *place);
struct small_entry small_entry_of(const struct raft_entry *entry);
struct raft_config small_config(uint8_t voters, uint8_t old_voters, uint8_t learners);
struct small_entry small_config_in_force(const struct small_log *log, uint8_t id,
                                         uint8_t *ret_index);
enum rk_status small_step(struct small_place *place, uint8_t id, struct raft_event event);
void small_receive(struct small_place *place, const struct small_message *message);
void small_persist(struct small_place *place, uint8_t id);
void small_crash(struct small_place *place, uint8_t id, uint8_t writes_kept);
void small_start(struct small_place *place, uint8_t id);

/* small_worlds_actions.c */
uint32_t small_actions(const struct small_place *place, struct small_action *actions);
/* Performs `action`, leaving its messages in place->sent. Returns the affected node. */
uint8_t small_act(struct small_place *place, const struct small_action *action);
/* Puts the messages of place->sent that `arrives` selects in flight. False if there are too many. */
bool small_send(struct small_place *place, uint16_t arrives);

/* small_worlds_oracles.c: simple, independent checks of Raft's rules. */
void small_check_leaving(struct small_place *place, const struct small_message *message);
void small_check_vote(const struct small_node *before, const struct raft_view *view_before,
                      const struct small_message *request, const struct raft_outputs *out);
void small_check_truncation(struct small_place *place, uint8_t id, const struct raft_write *write);
void small_check_disk(struct small_place *place, uint8_t id, const struct small_write *write);
void small_check_config_taken(struct small_place *place, uint8_t id);
void small_check_step(struct small_place *place, uint8_t id);
bool small_entries_are_equal(const struct small_entry *a, const struct small_entry *b);

/* small_worlds_hash.c */
uint64_t small_hash(const struct small_place *place);
uint64_t small_message_hash(const struct small_place *place, const struct small_message *message);

/* small_worlds_search.c */
struct small_result {
    uint64_t states;
    uint64_t transitions;
    uint32_t depth;
    bool is_exhausted;
};
/* Breadth-first search finds the shortest counterexample. Depth-first search needs less memory. */
struct small_result small_search(uint64_t states_max, bool is_breadth_first);
/* Prints the failed oracle and the actions that led to the failure, then exits. */
_Noreturn void small_fail(const char *oracle, uint8_t id);

#endif
