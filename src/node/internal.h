/* internal.h -- struct node, which owns the state of all modules. Only the files in this folder may see
 * it: a module in a subfolder gets pointers to the modules below it, and returns results to the event loop.
 * Thread: the node thread, unless a field says otherwise. */
#ifndef RK_NODE_INTERNAL_H
#define RK_NODE_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/prng.h"
#include "node/apps/census.h"
#include "node/apps/merges.h"
#include "node/apps/rollouts.h"
#include "node/apps/service_census.h"
#include "node/bootstrap/bootstrap.h"
#include "node/common/completions.h"
#include "node/common/context.h"
#include "node/common/identity.h"
#include "node/consensus/apply.h"
#include "node/consensus/consensus.h"
#include "node/consensus/give_way.h"
#include "node/consensus/monitor.h"
#include "node/consensus/receiver.h"
#include "node/delay.h"
#include "node/leader/announce.h"
#include "node/leader/check_expiry.h"
#include "node/leader/expire.h"
#include "node/leader/health.h"
#include "node/leader/history_upkeep.h"
#include "node/leader/initial_token.h"
#include "node/leader/level_raise.h"
#include "node/leader/token_purge.h"
#include "node/log/disk_job.h"
#include "node/log/log.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/peer/transport.h"
#include "node/propose/journal_feed.h"
#include "node/propose/proposals.h"
#include "node/request/blocking_queries.h"
#include "node/request/reads.h"
#include "node/request/writes.h"
#include "node/snapshot/snapshots.h"
#include "node/sockets.h"
#include "node/status/outages.h"
#include "node/status/status.h"

/* What the main thread knows about the clients of a stopping node. */
enum stop_clients { STOP_CLIENTS_GONE, STOP_CLIENTS_LEAVING, STOP_CLIENTS_ARRIVING };

/* From the lowest layer to the highest. */
struct node {
    struct node_context context;
    struct node_identity identity;
    struct completions completions;
    struct rk_prng prng;

    struct node_log log;

    struct node_peers peers;
    struct node_check check;
    struct transport transport;

    struct consensus consensus;
    struct receiver receiver;
    struct leader_monitor monitor;
    struct give_way give_way;
    struct node_applier applier;

    struct node_status status; /* read by other threads */
    struct outages outages;
    struct proposals proposals;
    struct journal_feed journal_feed;

    struct node_expiry expiry;
    struct announcement_state announced;
    struct check_expiry check_expiry;
    struct node_health health;
    struct initial_token initial_token;
    struct token_purge token_purge;
    struct level_raise level_raise;
    struct history_upkeep history_upkeep;

    struct app_merges merges;
    struct app_rollouts rollouts;
    struct app_census census;
    struct service_census service_census;

    struct node_writes writes;
    struct node_reads reads;
    struct blocking_queries blocking_queries;

    struct node_snapshots snaps;
    struct bootstrap bootstrap;
    struct node_members members;

    /* The event loop. */
    struct rk_queue *mailbox; /* struct client_request * items from other threads */
    struct node_sockets sockets;
    struct node_delay delay;
    int epoll;
    pthread_t thread;
    uint64_t turned_us;          /* when this iteration began; 0: none has run */
    uint64_t acl_warning_ms;     /* when the next warning about unenforced ACLs is due */
    _Atomic uint64_t stop_by_ms; /* 0: running */
    _Atomic enum stop_clients stop_clients;
    uint64_t hand_over_ms; /* the earliest time of the next attempt */
    uint64_t linger_until_ms;
    _Atomic bool is_closed; /* requests of clients and peers are refused */

#ifdef RK_TEST_HOOKS
    _Atomic int hook_signal;
    struct rk_buf hook_command;
#endif
};

/* wiring.c: a node without sockets, threads or a log. */
struct node *node_new(const struct node_start_options *start);
void node_delete(struct node *node); /* no request may be waiting */

/* open.c: node_start() without the node thread. */
RK_MUST_USE enum rk_status node_open(const struct node_start_options *start, struct node **ret,
                                     char *message, size_t message_size);

/* turn.c: one iteration of the event loop, and the latest time at which the next must run. */
void node_turn(struct node *node);
uint64_t node_deadline_ms(struct node *node);

/* stop.c: call it after each iteration. Returns true when the event loop should exit. */
bool node_stop_turn(struct node *node);

/* results.c: passes the results of the Raft core, and of applied entries, up to the modules that wait for
 * them. node_apply_read() takes the result of a DISK_READ for apply.h. */
void node_deliver_results(struct node *node);
void node_apply(struct node *node);
void node_apply_read(struct node *node, const struct disk_job *job);

/* clients.c: dispatches the requests in the mailbox, or refuses them after the event loop has exited. */
void node_requests_turn(struct node *node, uint64_t now_us);
void node_refuse_mailbox(struct node *node);

/* inbound.c: callbacks for requests and responses from peers. `context` is the node. */
void node_peer_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request);
void node_peer_end(void *context, struct http_exchange *exchange);
void node_link_progress(void *context, uint64_t cookie);
void node_link_result(void *context, const struct link_result *result);

/* startup.c: loads the snapshot and verifies the log. */
RK_MUST_USE enum rk_status node_startup(struct node *node, const struct node_start_options *start,
                                        char *message, size_t message_size);

/* heal.c: corruption found at startup. */

/* Must precede the removal of any data: records in the high-water mark how far the log had reached.
 * Errors: RK_CORRUPT (no other voter could refill the log), and those of high_water_raise(). */
RK_MUST_USE enum rk_status node_heal_begin(const struct node *node,
                                           const struct node_start_options *start, const char *what,
                                           raft_index index);
/* Truncates the log before `bad_index`. Errors: those of a write. */
RK_MUST_USE enum rk_status node_heal_cut(const struct node_start_options *start,
                                         raft_index bad_index);
/* Recovers the configuration when no snapshot is readable. */
void node_heal_membership(struct node *node, const struct log_store *store);
/* Discards the log and the list of snapshots. Errors: those of a write. */
RK_MUST_USE enum rk_status node_heal_forget(struct node *node,
                                            const struct node_start_options *start);
/* For `raftkv member repair`: discards an intact log and all snapshots, so that the node recovers as it does
 * from corruption. Errors: RK_CORRUPT (no other voter; nothing was changed), RK_IO, RK_FULL. */
RK_MUST_USE enum rk_status node_heal_anew(struct node *node,
                                          const struct node_start_options *start);

#ifdef RK_TEST_HOOKS
/* hooks.c: injects faults after each iteration, and by replacing a command before it is applied. */
void node_hook_turn(struct node *node);
struct rk_bytes node_hook_command(struct node *node, struct rk_bytes command);
#endif

#endif
