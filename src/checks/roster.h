/* roster.h -- which member runs which check.
 *
 * Rendezvous hashing gives each check an order of the members that live, so a member that goes moves only its
 * own share. The first member in that order owns the check, and the second confirms that its target is
 * unreachable (confirm.h).
 *
 * Members of different releases must agree on the order: the hashes may never change.
 * Thread: any; no state.
 */
#ifndef RK_CHECKS_ROSTER_H
#define RK_CHECKS_ROSTER_H

#include "statemachine/query.h"

struct roster {
    uint64_t self;   /* hash of this member's name */
    uint64_t digest; /* of all below: equal digests, equal duties */
    uint32_t count;
    uint64_t members[RAFT_MEMBERS_MAX]; /* hashes of their names */
};

/* Hashes of members' names; 0: there is no such member. */
struct roster_pair {
    uint64_t owner;
    uint64_t confirmer;
};

enum roster_duty { ROSTER_NONE, ROSTER_CONFIRMS, ROSTER_OWNS };

/* Reads the members whose serfHealth passes and whose checks have not been handed over. */
void roster_read(struct roster *roster, const struct sm_root *root, struct rk_bytes self);
bool roster_has(const struct roster *roster, uint64_t member);
/* `check` is a roster_check_hash(). The duty is this member's. */
struct roster_pair roster_pair(const struct roster *roster, uint64_t check);
enum roster_duty roster_duty(const struct roster *roster, uint64_t check);

uint64_t roster_check_hash(struct rk_bytes node, struct rk_bytes id);
/* Adds bytes to a hash that began as any number. Not cryptographic. */
uint64_t roster_hash(uint64_t hash, struct rk_bytes bytes);

#endif
