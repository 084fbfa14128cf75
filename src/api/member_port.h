/* member_port.h -- administrative requests to the leader and their outcomes, as plain data that is passed
 * between the API (api_members.c) and the node (node/membership/members.c). */
#ifndef RK_API_MEMBER_PORT_H
#define RK_API_MEMBER_PORT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "raft/types.h"

enum admin_type {
    ADMIN_LOOK,     /* read-only; served from the leader's view */
    ADMIN_ADD,      /* add a learner; promoted automatically unless items[0].stays_learner */
    ADMIN_PROMOTE,  /* promote a learner that has caught up */
    ADMIN_REMOVE,   /* remove a learner, or a voter through a joint configuration */
    ADMIN_REPLACE,  /* replace each `who` with a new member, in one joint configuration */
    ADMIN_MOVE,     /* record the new address at which items[0].who is waiting */
    ADMIN_REPAIR,   /* make the diverged member items[0].who rebuild its state */
    ADMIN_TRANSFER, /* transfer leadership to items[0].who, or by default the best follower */
};

struct admin_item {
    char who[RK_ADDRESS_SIZE_MAX + 1]; /* name or decimal ID; "" for a new member */
    bool is_address;                   /* `who` is a peer address */
    bool stays_learner;
    char name[RK_NODE_NAME_SIZE_MAX + 1]; /* the new member's name, already validated */
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    raft_node_id id; /* set by the node: random for a new member, otherwise the ID of `who` */
};

struct admin_request {
    enum admin_type type;
    bool has_cas; /* only if the configuration has index `cas` */
    raft_index cas;
    uint32_t items_count; /* 0 .. RAFT_VOTERS_MAX */
    struct admin_item items[RAFT_VOTERS_MAX];
    /* With ADMIN_LOOK, the leader fills in its notes on `app`, unless `notes` is NULL. The call owns both. */
    struct rk_bytes app;
    struct leader_notes *notes;
};

/* Reasons for rejecting a request. The comments describe `who` and `numbers` of struct admin_outcome. */
enum admin_refusal {
    ADMIN_ALLOWED,
    ADMIN_IN_FLIGHT,         /* another change is in progress; `who` is catching up */
    ADMIN_INDEX_DIFFERS,     /* `cas` failed; numbers[0] is the configuration's index */
    ADMIN_UNKNOWN_NODE,      /* `who` is not a member */
    ADMIN_NAME_TAKEN,        /* `who` is the name */
    ADMIN_ADDRESS_TAKEN,     /* `who` is the address */
    ADMIN_ALREADY_VOTER,     /* `who` is the voter */
    ADMIN_STILL_ANSWERS,     /* `who` still responds at the address of its replacement */
    ADMIN_NOT_MOVED,         /* `who` still responds at its old address */
    ADMIN_NOT_CAUGHT_UP,     /* numbers: the match index of `who`, the leader's last index */
    ADMIN_LAST_VOTER,        /* no voter would remain */
    ADMIN_TOO_MANY_VOTERS,   /* would exceed RAFT_VOTERS_MAX */
    ADMIN_TOO_MANY_LEARNERS, /* would exceed RAFT_LEARNERS_MAX */
    ADMIN_QUORUM_LOST,       /* numbers: available voters, all voters, quorum size */
    ADMIN_NOT_TRANSFERABLE,  /* `who` cannot lead, or there is no eligible target */
    ADMIN_DOES_NOT_DIFFER,   /* `who` has not diverged, or is unreachable */
    ADMIN_TRANSFER_FAILED,   /* the target did not take over in time */
};

struct admin_outcome {
    enum rk_status status; /* RK_OK: see `refusal`; otherwise as for a write (api/error.h) */
    enum admin_refusal refusal;
    bool is_app_missing;
    char who[RK_ADDRESS_SIZE_MAX + 1];
    uint64_t numbers[3];
    raft_index index; /* on success, the configuration's index */
};

#endif
