/* identity.h -- forming a cluster, claiming a place in one, and who was a member and is none any more. A part
 * of internal.h, for this folder alone. Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_IDENTITY_H
#define RK_NODE_BOOTSTRAP_IDENTITY_H

#include "api/node_port.h"
#include "http/server.h"
#include "network/link.h"
#include "network/wire.h"
#include "node/bootstrap/asking.h"
#include "node/bootstrap/forming.h"
#include "node/common/context.h"

struct node;
struct outgoing;
struct peer;

struct node_identity {
    uint64_t formation;       /* fingerprint of initial-cluster */
    struct membership before; /* the one before the latest, for a truncation */
    raft_index before_index;
    struct cluster_id seen_cluster;  /* of the cluster that does not know this node (yet) */
    struct cluster_id drawn_cluster; /* while forming: what this node would call it */
    struct raft_restored *kept;      /* as restored, while the id is not certain; else NULL */
    char refused_reason[NODE_REASON_SIZE];
    uint64_t due_ms;
    struct forming_round round;
};

/* For those that know the node by its name only. configurations.h and identity_kept.h say more. */
void node_membership_forget_before(struct node *node);
const struct membership *node_membership_applied(const struct node *node, raft_index *ret_index);
struct cluster_id node_identity_cluster(const struct node *node);
const char *node_identity_refusal(const struct node *node); /* STANDING_REFUSED: why */

/* identity.c: where this node stands. */
/* Finds id and standing from what was restored. Errors: RK_CONFLICT, the directory is not this
 * node's or of another cluster: *reason (static text) says why. */
RK_MUST_USE enum rk_status node_identity_start(struct node *node, const char **reason);
void node_set_peers(struct node *node); /* whom it may speak to may have changed */
/* The log hears of it as `event`. */
void node_standing_set(struct node *node, enum standing standing, const char *event);
void node_standing_from_log(struct node *node); /* a member once the configuration has it */
/* It waits for an operator, for that reason; or because the cluster knows `self` at another address. */
void node_identity_refuse(struct node *node, const char *reason);
void node_identity_refuse_moved(struct node *node, const struct member *self);
/* The configuration entry at `index` is in the log now (or, by a truncation, gone again). */
void node_membership_entered(struct node *node, const struct membership *membership,
                             raft_index index);
void node_membership_truncated(struct node *node, raft_index truncate_from);
/* The frame of the first entry of a term: a no-op, or the cluster's first configuration. */
void node_first_entry(struct node *node, raft_index index, struct rk_buf *frame);

/* identity_ask.c: asking who is there, and being asked. */
void node_identity_turn(struct node *node);
uint64_t node_identity_deadline_ms(const struct node *node);
void node_identity_result(struct node *node, struct outgoing *outgoing,
                          const struct link_result *result);
void node_identity_received(struct node *node, struct http_exchange *exchange,
                            struct rk_bytes body);

/* identity_heard.c: what the others say. */
void node_identity_heard(struct node *node, struct peer *peer, const struct wire_identity *word);
/* A leader is said to be at that address: one that looks for its place asks there, too. */
void node_leader_seen(struct node *node, const char *address);

#endif
