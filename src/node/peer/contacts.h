/* contacts.h -- whom this node may speak to: the members that its log names, before that those
 * of initial-cluster, or the addresses where it hopes to join. Thread: the node thread. */
#ifndef RK_NODE_PEER_CONTACTS_H
#define RK_NODE_PEER_CONTACTS_H

#include "network/wire.h"
#include "node/common/context.h"
#include "node/peer/peers.h"

/* Ids of no member: the address to join at, and the leader's as told there. */
enum { NODE_CONTACT_GIVEN = 1, NODE_CONTACT_LEADER = 2 };

/* NULL: unknown. Lent until the next contacts_set(). */
struct peer *contacts_find(struct node_peers *peers, raft_node_id id);

/* After each change of the configuration. Of a peer that stays all is kept that is known of it. */
void contacts_set(struct node_peers *peers, const struct node_context *context);

/* A leader is said to be at that address, "": nowhere. Unless it is known already, this node asks there too,
 * in the place of the one that it was told of before. */
void contacts_add_leader(struct node_peers *peers, const struct node_context *context,
                         const char *address);

/* Whoever says that is the leader, as far as it knows. */
bool contacts_is_leader(const struct wire_identity *identity);

/* Whether the word of `peer` on who leads is worth more than what is known. */
bool contacts_is_news(struct node_peers *peers, const struct peer *peer,
                      const struct wire_identity *identity);

/* Where others find the leader, as far as this node knows; unchanged when it does not. */
void contacts_tell(struct node_peers *peers, const struct node_context *context,
                   char ret[RK_ADDRESS_SIZE_MAX + 1]);

#endif
