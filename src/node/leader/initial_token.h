/* initial_token.h -- the leader bootstraps ACLs with the token from acl-initial-token-file.
 *
 * This happens only if the cluster has never been bootstrapped, so a deleted initial token does not come back.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_INITIAL_TOKEN_H
#define RK_NODE_LEADER_INITIAL_TOKEN_H

#include "node/propose/proposals.h"

struct initial_token {
    struct proposals *proposals;
    struct rk_bytes command; /* a borrowed SM_COMMAND_ACL_BOOTSTRAP; empty: nothing to do */
    struct raft_entry_id proposed;
    uint64_t retry_ms;
};

/* Also maintains context->awaits_initial_token. */
void initial_token_turn(struct initial_token *initial);
uint64_t initial_token_deadline_ms(const struct initial_token *initial);

#endif
