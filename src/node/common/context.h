/* context.h -- what every part of the node reads: the moment, the options, where this node stands, and
 * what core, log and state say. The parts get it const; the node's loop, identity, step and apply write it.
 * Thread: the node thread. */
#ifndef RK_NODE_COMMON_CONTEXT_H
#define RK_NODE_COMMON_CONTEXT_H

#include "base/meter.h"
#include "options/options.h"
#include "raft/raft.h"
#include "statemachine/membership.h"

/* Where this node stands towards the cluster (design: identity). */
enum standing {
    STANDING_MEMBER,   /* the configuration in the log has this name with this incarnation */
    STANDING_ASKING,   /* new directory: asking the others whether there is a cluster */
    STANDING_FORMING,  /* all that answer are as new: electing who makes the first entry */
    STANDING_CLAIMING, /* a cluster is there and waits for this name: asking to be written down */
    STANDING_REFUSED,  /* a cluster is there and this directory is not what it knows: waits */
    STANDING_REMOVED,  /* was a member, and a leader says that it is none any more */
};

#define NODE_TERM_MAX (UINT64_C(1) << 52) /* half of what the wire holds */

enum { CONTEXT_PATIENCE_TIMEOUTS = 6 }; /* election timeouts: context_patience_ms() */

struct node_context {
    const struct options *options;
    struct rk_meter *meter; /* the node thread's */
    uint64_t now_ms;        /* rk_monotonic_ms() */
    enum standing standing;
    bool is_firm;         /* the cluster id can no longer change: something of it is committed */
    raft_node_id id;      /* this node's */
    uint64_t incarnation; /* of its directory */
    struct membership membership; /* latest in the log; members_count 0: none yet */
    raft_index membership_index;
    struct raft_view view;  /* the core's, after its latest step */
    uint64_t core_since_ms; /* when the core was made */
    raft_index last_applied;
    uint64_t state_size;             /* as max-state-size counts it */
    uint64_t state_limit;            /* the smallest max-state-size of all voters; 0: none */
    raft_node_id state_limit_member; /* the voter that has this limit */
    uint64_t led_since_ms;           /* this node leads */
    bool is_handing_over;            /* it stops, and gives its leadership away */
};

static inline uint64_t sooner_ms(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* How long a request waits for a leader. */
uint64_t context_patience_ms(const struct node_context *context);

bool context_is_leader(const struct node_context *context);
bool context_has_leader(const struct node_context *context);   /* another node leads */
bool context_leads_firmly(const struct node_context *context); /* this one, of a certain cluster */
/* This node leads in that term still. */
bool context_leads_in(const struct node_context *context, raft_term term);
/* This node looks for a cluster that is there, and forms none. */
bool context_is_joining(const struct node_context *context);

/* `proposed`, of this leader's term, is not applied yet. */
bool context_is_under_way(const struct node_context *context, struct raft_entry_id proposed);
/* This node is a leader that may propose an entry of its own, the one before being applied. */
bool context_may_propose(const struct node_context *context, struct raft_entry_id before);

#endif
