/* context.h -- the node state that all modules read. Each group of fields has one writer, named in
 * its comment. Thread: the node thread. */
#ifndef RK_NODE_COMMON_CONTEXT_H
#define RK_NODE_COMMON_CONTEXT_H

#include "api/node_port.h"
#include "base/meter.h"
#include "options/options.h"
#include "raft/raft.h"
#include "statemachine/membership.h"

struct completions;
struct data_dir;
struct sm;

/* The membership state of this node. */
enum standing {
    STANDING_MEMBER,   /* the configuration has this node's name and incarnation */
    STANDING_ASKING,   /* new data directory: finding out whether a cluster exists */
    STANDING_FORMING,  /* bootstrapping: electing the leader that writes the first entry */
    STANDING_CLAIMING, /* joining: waiting for the leader to record this node's incarnation */
    STANDING_REFUSED,  /* a cluster exists and does not accept this node; an operator must act */
    STANDING_REMOVED,  /* a leader has reported that this node is no longer a member */
};

#define NODE_TERM_MAX (UINT64_C(1) << 52) /* half of what the wire format can hold */

enum {
    CONTEXT_LEADER_WAIT_TIMEOUTS = 6, /* election timeouts for which a request waits for a leader */
    NODE_RETRY_MS = 5,                /* see context_retry_later() */
    NODE_FORWARD_TIMEOUT_MS = 5000, /* the shortest timeout of a request forwarded to the leader */
    NODE_DELAY_MS_MAX = 3000,       /* a longer delay counts as this, so that it fades soon */
};

struct node_context {
    /* Constant after startup. */
    const struct options *options;
    struct data_dir *dir; /* NULL with a memory store */
    struct rk_meter *meter;
    struct completions *completions;
    uint64_t incarnation; /* identifies the data directory */
    uint64_t process;     /* tells this process from one that has a copy of the directory */

    /* Written by the event loop. */
    uint64_t now_ms;      /* rk_monotonic_ms() */
    bool is_handing_over; /* the node is stopping and transfers its leadership */

    /* Written by delay.h. */
    uint64_t delay_ms;          /* how long requests wait in this node's queues */
    uint64_t delayed_at_ms;     /* when a delay was last measured; delay_ms has faded since */
    uint64_t unreachable_count; /* on the leader: see check_clock_unreachable_count() */
    uint64_t cluster_delay_ms;  /* on the leader: the longest delay of any member */

    /* Written by identity.h and bootstrap/. */
    enum standing standing;
    bool is_firm;       /* the cluster ID is committed and can no longer change */
    bool knows_cluster; /* it learned that its cluster exists while it had no log; see forming.h */
    bool lacks_key;     /* the leader last reported that this node cannot join without encrypting */
    raft_index disputed_commit; /* the commit index when a leader last contradicted it, or 0 */
    bool is_copy;           /* another process answers at this member's address; see copy_check.h */
    bool awaits_copy_check; /* this process does not know yet whether it is a copy */
    raft_node_id id;
    struct membership membership; /* the latest in the log; members_count 0: none yet */
    raft_index membership_index;

    /* Written by consensus.h. */
    const struct raft *raft;
    struct raft_view view;  /* after the latest step */
    uint64_t core_since_ms; /* when the Raft core was initialized */
    uint64_t led_since_ms;  /* when this node last became leader */

    /* Written by apply.h. A snapshot or a restore may replace `sm`. */
    struct sm *sm;
    raft_index last_applied;
    raft_term applied_term;
    uint64_t applied_chain;
    raft_index published_index; /* other threads see the state up to this entry */

    /* Written by reads.h. */
    /* The state has all writes that were acknowledged by then; 0: unknown. */
    uint64_t current_as_of_ms;

    /* Written by quota.h. */
    uint64_t state_size;  /* the size that counts against max-state-size */
    uint64_t data_size;   /* state_size without the key history, which shrinks to make room */
    uint64_t state_limit; /* the smallest max-state-size of all voters; 0: none */
    raft_node_id state_limit_member; /* the voter that has this limit */

    /* Any module may set or increase these. */
    uint64_t retry_at_ms;      /* see context_retry_later() */
    bool awaits_initial_token; /* acl-initial-token-file is set, and ACLs are not bootstrapped */
    bool awaits_history;  /* a new cluster is about to enable key history, and writes wait for it */
    bool is_status_stale; /* the event loop must publish the status again */
    bool is_turn_due;     /* the event loop must run again without waiting */
};

/* How long a request waits for a leader. */
uint64_t context_leader_wait_ms(const struct node_context *context);

bool context_is_leader(const struct node_context *context);
bool context_has_leader(const struct node_context *context); /* another node is the leader */
bool context_leads_with_cluster_id(const struct node_context *context); /* leader, and is_firm */
bool context_leads_in(const struct node_context *context, raft_term term);

/* Whether this node has not heard from a leader for longer than most elections take. */
bool context_is_leaderless(const struct node_context *context);

/* Whether this process must neither serve clients nor send Raft requests: it was removed, or it is a copy. */
bool context_is_excluded(const struct node_context *context);

/* False if winning an election could make a copy the leader, or found a second cluster. */
bool context_may_campaign(const struct node_context *context);

/* Whether this node was configured to join an existing cluster. */
bool context_is_joining(const struct node_context *context);

/* Whether an entry of the current term is applied, so that the state includes the writes of all earlier leaders. */
bool context_has_applied_earlier_terms(const struct node_context *context);

/* Whether the applied feature level is below RK_FEATURE_LEVEL_MIN. The node is then not ready, and holds its clients' writes except renewals. */
bool context_is_below_serving_level(const struct node_context *context);

/* The applied feature level, or RK_FEATURE_LEVEL_MIN if that is higher, because the first write waits for it. */
uint32_t context_serving_level(const struct node_context *context);

/* Whether `proposed` is of the current term and not applied yet. */
bool context_is_in_flight(const struct node_context *context, struct raft_entry_id proposed);

/* Whether this node is a leader that may propose an entry of its own after the entry `before`. */
bool context_may_propose(const struct node_context *context, struct raft_entry_id before);

/* Call this when a leader, local or remote, could not accept a request. Requests are then held back
 * for NODE_RETRY_MS, so that retries do not spin. */
void context_retry_later(struct node_context *context);
bool context_may_retry(const struct node_context *context);
uint64_t context_retry_deadline_ms(const struct node_context *context); /* UINT64_MAX: no delay */

#endif
