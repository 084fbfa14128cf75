/* roster.h -- assigns health checks to cluster members.
 *
 * Rendezvous hashing ranks the live members for each check, so the loss of a member moves only that
 * member's checks. The first member owns the check, and the second confirms that its target is unreachable
 * (confirm.h).
 *
 * Members of different releases must agree on the ranking, so the hash functions must never change.
 * Thread: any; no state. */
#ifndef RK_CHECKS_ROSTER_H
#define RK_CHECKS_ROSTER_H

#include "statemachine/query.h"

struct roster {
    uint64_t self;   /* hash of this member's name */
    uint64_t digest; /* hash of the fields below; equal digests mean equal assignments */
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
/* Mixes `bytes` into `hash`, which may start from any seed. Not cryptographic. */
uint64_t roster_hash(uint64_t hash, struct rk_bytes bytes);

#endif
