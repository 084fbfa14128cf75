/* beaters.h -- clients that send TTL check updates ("heartbeats") to random nodes and sometimes stop.
 * Oracle O19: no instance expires or is removed within one TTL of an acknowledged update, and each is
 * removed within a bounded time of its last update. A term that acknowledges an update has a log entry for
 * that check, which later leaders rely on (node/leader/check_silence.h). */
#ifndef RK_TESTS_SIM_NODE_BEATERS_H
#define RK_TESTS_SIM_NODE_BEATERS_H

#include "base/net/http.h"
#include "statemachine/command.h"

struct op;
struct world;

enum {
    BEATERS_MAX = 2, /* three critical instances would suspend removal */
    BEATER_CHANGES_MAX = 2048,
    BEATER_ENTRIES_MAX = 4096,
    BEATER_REAP_MS = 1000,
};

enum beater_state { BEATER_GONE, BEATER_PASSING, BEATER_EXPIRED };

/* A committed state change of a beater's check. */
struct beater_change {
    raft_index index;
    enum beater_state state;
    uint64_t committed_us;
    uint64_t asked_us; /* send time of the last update acknowledged in this state */
};

struct beater {
    uint32_t number;
    uint32_t ttl_ms;
    bool is_registered; /* as far as the client knows */
    uint32_t last;      /* newest element of `changes`; element 0 is the initial state */
    struct beater_change changes[BEATER_CHANGES_MAX];
    uint32_t entries_count;
    raft_index entries[BEATER_ENTRIES_MAX]; /* its registrations and logged heartbeats */
};

void beaters_open(struct world *world);
void beater_returned(struct world *world, const struct op *op);
bool beaters_are_gone(const struct world *world);

void oracle_beater_committed(struct world *world, raft_index index,
                             const struct sm_command *command);
void oracle_beater_answered(struct op *op, const struct http_response *response);

#endif
