/* identity.h -- which cluster this node belongs to, and its membership state there.
 *
 * A configuration takes effect as soon as it is in the log (dissertation 4.1). The latest is in the
 * context; the previous one is kept here, because a truncation can remove the latest.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_COMMON_IDENTITY_H
#define RK_NODE_COMMON_IDENTITY_H

#include "api/node_port.h"
#include "node/common/context.h"

struct node_identity {
    struct membership before; /* the previous configuration */
    raft_index before_index;
    struct cluster_id seen_cluster;        /* ID of the cluster that this node is joining */
    struct cluster_id drawn_cluster;       /* used if this node writes the first entry */
    char refused_reason[NODE_REASON_SIZE]; /* for STANDING_REFUSED */
};

/* The cluster ID for this node's messages. It is unset while it may still change. */
struct cluster_id identity_cluster(const struct node_identity *identity,
                                   const struct node_context *context);

/* The member with this node's name and incarnation, or NULL. A member and its replacement have the
 * same name. */
const struct member *identity_find_self(const struct membership *membership,
                                        const struct node_context *context);

/* Changes the membership state and logs `event`. */
void identity_set_state(const struct node_identity *identity, struct node_context *context,
                        enum standing standing, const char *event);

/* Enters STANDING_REFUSED. Each new reason is logged once. */
void identity_refuse(struct node_identity *identity, struct node_context *context,
                     const char *reason);

/* Enters STANDING_MEMBER if the latest configuration has this node. */
void identity_follow_configuration(struct node_context *context);

/* Makes the configuration at `index` the latest. */
void identity_add_configuration(struct node_identity *identity, struct node_context *context,
                                const struct membership *membership, raft_index index);

/* Discards the previous configuration. Call it when the log has been replaced. */
void identity_forget_previous(struct node_identity *identity);

/* The entries from index `from` on were removed. Returns true if the latest configuration was among
 * them; the previous one, if it remains, is then in force again. */
RK_MUST_USE bool identity_truncate(struct node_identity *identity, struct node_context *context,
                                   raft_index from);

/* The configuration in force at the last applied entry, and its index. Returns NULL if the log has
 * two later ones. */
const struct membership *identity_applied_configuration(const struct node_identity *identity,
                                                        const struct node_context *context,
                                                        raft_index *ret_index);

#endif
