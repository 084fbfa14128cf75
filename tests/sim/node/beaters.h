/* beaters.h -- instances that keep a TTL check alive with heartbeats, at any node, and now and then fall
 * silent. Oracle O19: none expires, or is removed, within its TTL of a heartbeat that was acknowledged; and
 * each is gone in bounded time after its last one. A term that acknowledges a heartbeat has an entry for its
 * check, which later leaders rely on (node/leader/check_silence.h). */
#ifndef RK_TESTS_SIM_NODE_BEATERS_H
#define RK_TESTS_SIM_NODE_BEATERS_H

#include "base/net/http.h"
#include "statemachine/command.h"

struct op;
struct world;

enum {
    BEATERS_MAX = 2, /* with three critical ones nothing would be removed */
    BEATER_CHANGES_MAX = 2048,
    BEATER_ENTRIES_MAX = 4096,
    BEATER_REAP_MS = 1000,
};

enum beater_state { BEATER_GONE, BEATER_PASSING, BEATER_EXPIRED };

/* What the committed log did to its check. */
struct beater_change {
    raft_index index;
    enum beater_state state;
    uint64_t committed_us;
    uint64_t asked_us; /* of the latest heartbeat that was acknowledged in this state */
};

struct beater {
    uint32_t number;
    uint32_t ttl_ms;
    bool is_registered; /* as far as it knows */
    uint32_t last;      /* of the changes; the one at 0 is that of the empty log */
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
