/* membership.h -- the cluster configuration, and its encoding as the body of a RAFT_ENTRY_CONFIG frame.
 *
 * The first such entry creates the cluster: it sets the cluster ID and each member's name, ID and
 * incarnation. A member with incarnation 0 has not been seen yet. It counts towards the quorum size, but
 * its messages do not count until a configuration entry records its incarnation. A node with a wiped disk
 * can therefore never be mistaken for the original. */
#ifndef RK_STATEMACHINE_MEMBERSHIP_H
#define RK_STATEMACHINE_MEMBERSHIP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "raft/types.h"

/* A random non-zero value. All zeros means that there is no cluster yet. */
struct cluster_id {
    uint64_t high;
    uint64_t low;
};

bool cluster_id_is_set(struct cluster_id id);
bool cluster_id_equal(struct cluster_id a, struct cluster_id b);
enum { CLUSTER_ID_TEXT_SIZE = 33 };
/* 32 lower-case hexadecimal digits and a NUL. */
void cluster_id_format(struct cluster_id id, char text[CLUSTER_ID_TEXT_SIZE]);
/* Errors: RK_INVALID. */
RK_MUST_USE enum rk_status cluster_id_parse(const char *text, struct cluster_id *ret);

enum member_role { MEMBER_VOTER = 1, MEMBER_LEARNER = 2, MEMBER_LEAVING = 3 /* only in C_old */ };

struct member {
    raft_node_id id;
    uint64_t incarnation; /* 0: not seen yet */
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char client_address[RK_ADDRESS_SIZE_MAX + 1]; /* "": not known yet */
    bool is_voter;                                /* in C_new, or in a non-joint configuration */
    bool is_old_voter;                            /* in C_old of a joint configuration */
    bool is_learner;
    bool wants_vote; /* a learner that becomes a voter once it has caught up */
    /* The member to remove when this one is promoted, or 0. The two may share a name and peer address, as
     * when a lost disk is replaced. */
    raft_node_id replaces;
};

struct membership {
    struct cluster_id cluster;
    uint32_t election_timeout_ms; /* cluster-wide; fixed at bootstrap */
    bool is_joint;
    uint32_t members_count;
    struct member members[RAFT_MEMBERS_MAX]; /* ascending by id */
};

/* Appends the encoding, without a frame. Uses the oldest format that suffices. */
void membership_encode(const struct membership *membership, struct rk_buf *buf);
/* Errors: RK_CORRUPT; *ret is then untouched. Checks order, uniqueness of id, name and peer
 * address (but see `replaces`), and that there is a voter in each half. */
RK_MUST_USE enum rk_status membership_decode(struct rk_bytes bytes, struct membership *ret);

/* Converts it to the Raft core's configuration. */
void membership_to_raft(const struct membership *membership, struct raft_config *ret);

/* Return NULL if there is no such member. The pointer is valid until `membership` changes. If two members
 * share a name, the replacement is returned. */
const struct member *membership_by_id(const struct membership *membership, raft_node_id id);
const struct member *membership_by_name(const struct membership *membership, const char *name);

/* Validates the name and addresses, which membership_add() does not do. */
bool member_texts_are_legal(const struct member *member);

/* Keeps members in order. Errors: RK_CONFLICT (id, name or peer address taken), RK_TOO_LARGE. */
RK_MUST_USE enum rk_status membership_add(struct membership *membership,
                                          const struct member *member);

#endif
