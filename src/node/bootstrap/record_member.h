/* record_member.h -- the leader records the incarnations and addresses of members in the configuration.
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_RECORD_MEMBER_H
#define RK_NODE_BOOTSTRAP_RECORD_MEMBER_H

#include "network/wire.h"
#include "node/propose/proposals.h"

/* On the leader, records the sender's incarnation if it has none yet, and its client address. Nothing is
 * recorded while another change is in progress; the member repeats its handshake. */
void record_member_from_handshake(struct proposals *proposals, const struct wire_identity *sender);

/* Records the leader's own addresses and incarnation if they differ. Its term must be committed. */
void record_member_turn(const struct node_context *context, struct proposals *proposals);

#endif
