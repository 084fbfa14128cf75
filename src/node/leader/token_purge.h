/* token_purge.h -- the leader removes ACL tokens that have expired or whose auth method was deleted.
 *
 * Such tokens are already invalid, so removing them is not urgent. The leader scans the tokens in slices, which needs
 * no index in the replicated state. It scans again only after an ACL change or after the next token has expired.
 * It does nothing while a quorum does not confirm its clock (member_clocks.h).
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_TOKEN_PURGE_H
#define RK_NODE_LEADER_TOKEN_PURGE_H

#include "node/propose/proposals.h"

/* Starts zeroed, except for `proposals`. */
struct token_purge {
    struct proposals *proposals;
    struct raft_entry_id proposed;
    uint64_t due_ms;
    bool is_scanning;
    struct rk_uuid cursor;        /* the last token that the current scan has seen */
    raft_index scanned_index;     /* the ACL index when the last scan began; 0: scan again */
    uint64_t next_expiry_wall_ms; /* earliest expiry among the tokens that this scan has seen */
};

void token_purge_turn(struct token_purge *purge);
uint64_t token_purge_deadline_ms(const struct token_purge *purge);

#endif
