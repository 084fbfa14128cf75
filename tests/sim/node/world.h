/* world.h -- state of the node simulator. Private to tests/sim/node. */
#ifndef RK_TESTS_SIM_NODE_WORLD_H
#define RK_TESTS_SIM_NODE_WORLD_H

#include <setjmp.h>

#include "base/frame.h"
#include "node/common/fatal.h"
#include "node/internal.h"
#include "server/gateway.h"
#include "sim/node/beaters.h"
#include "sim/node/hardware.h"
#include "sim/node/heap.h"
#include "sim/node/locks.h"
#include "sim/node/nodesim.h"
#include "sim/node/simfs.h"
#include "sim/tape.h"

enum {
    HOSTS_MAX = 7, /* five voters to begin with and two that may join */
    CLIENTS_MAX = 8,
    WATCHERS_MAX = 3,
    ANNOUNCERS_MAX = 3,
    ANNOUNCEMENTS_MAX = 4096,
    SESSIONS_MAX = 1024,
    KEYS_MAX = 5,
    OPS_MAX = 8192,
    OPS_OF_CLIENTS_MAX = 7168, /* the rest is for the operator and final checks */
    LOG_MAX = 16384,           /* entries a run may commit */
    TERMS_MAX = 4096,          /* terms a run may see */
    EVENTS_MAX_WAITING = 65536,
    PATH_SIZE = 160,
    RECORD_MS_MAX = 3000, /* upper bound of knobs.record_ms */
    MS = 1000,            /* virtual time is in microseconds */
};

struct world;
struct host;
struct rpc;
struct op;

/* -- event queue -- */

typedef void event_function(struct world *world, struct host *host, void *context, uint64_t number);

struct event {
    uint64_t at_us;
    uint64_t sequence; /* creation order; breaks ties in at_us */
    event_function *function;
    struct host *host; /* may be NULL */
    uint32_t life;     /* the event is dropped if host->life has changed */
    void *context;
    uint64_t number;
};

struct event_heap {
    struct event *events;
    uint32_t count;
    uint64_t sequence;
};

void events_open(struct event_heap *heap);
void events_close(struct event_heap *heap);
bool events_pop(struct event_heap *heap, struct event *ret);

/* -- the oracles' model of a disk's contents -- */

struct image_entry {
    raft_term term;
    uint64_t chain;
};

struct image {
    struct image_entry *entries; /* indexes 1 .. last; a snapshot covers up to base */
    raft_index base;
    raft_index last;
    struct raft_hard_state hard_state;
};

/* -- hosts -- */

struct http_loops {
    struct http_server *server;
};

struct host {
    struct world *world;
    uint32_t number; /* from 0; its name is n<number + 1> */
    struct options options;
    struct host_hardware hardware;
    uint64_t mark_synced_us; /* when the background sync of its high-water mark ends */
    uint64_t synced_us;      /* when its latest sync ends */

    /* Process state, lost in a crash. */
    bool is_running;
    uint32_t life; /* incremented by every start and crash */
    struct sim_heap heap;
    struct node *node;
    struct root_board *board;
    struct gateway *gateway;
    struct http_loops *loops;
    struct disk_thread *disk;
    struct snap_thread *snaps;
    struct link *link;
    struct http_server *peer_server;
    jmp_buf end; /* longjmp target of node_fatal() */
    bool has_end;
    enum rk_status end_status;
    const char *end_event;
    uint64_t turn_at_us; /* next node loop iteration; UINT64_MAX: none scheduled */
    uint64_t loop_at_us; /* likewise for the HTTP loop */
    uint64_t paused_until_us;

    /* State that survives a crash. */
    struct sim_heap disk_heap;
    struct log_store *store;
    struct log_snapshot kept[LOG_SNAPSHOTS_MAX]; /* saved by store_keep() */
    uint32_t kept_count;
    struct simfs *files; /* its snapshots */
    char cluster_exists_path[PATH_SIZE];
    uint64_t incarnation;
    struct image durable;
    struct raft_hard_state promised; /* durable before its latest start */
    struct image before_loss;        /* disk contents before a fault lost data */
    bool is_wiped;                   /* waits to be replaced */
    bool is_cut_short;               /* the log lost its end and has not recovered */
    bool was_cut_short;              /* not restarted since that loss */
    const struct host *refused_by;   /* refused its /raft/monitor in this turn; else NULL */
    bool had_hint;                   /* after its previous turn */
    bool is_frozen;                  /* stays down after the faults stop */
    uint32_t down_looks;             /* consecutive checks that found it down */
    bool is_disk_full;
    uint32_t store_fails_at;    /* number of the disk operation that fails; 0: none */
    bool stays_dead;            /* all later operations fail too */
    raft_index open_truncation; /* first index of a truncation in flight at the crash */
    bool has_heard;             /* has heard from a leader, or led, since it started */
    bool is_gone;               /* cannot restart: removed, or data directory rejected */

    /* Faults of the liveness phase. */
    bool drops_requests; /* of peers; its own requests still get responses */
    bool loses_large;    /* large requests from it and to it */
    bool is_disk_stuck;

    /* Its clock. */
    int64_t drift_ppm;
    uint64_t offset_us;

    /* Last values observed by the oracles. */
    struct op *waiting;
    raft_node_id raft_id;
    raft_index commit_seen;
    raft_index applied_seen;
    raft_index loaded_index; /* of the snapshot from which it last started, or 0 */
    raft_term term_seen;
    enum raft_role role_seen;
    raft_index config_seen;
    bool was_leader; /* before the latest event-loop iteration */
};

/* -- requests between hosts -- */

struct rpc {
    struct host *from;
    uint32_t from_life;
    struct host *to; /* NULL if no host has the address */
    char path[32];
    struct rk_buf body;
    uint64_t cookie;
    uint64_t connect_timeout_us;
    uint64_t posted_us;
    bool is_sent;    /* once sent, a missing response means an unknown outcome */
    bool is_refused; /* its connection was refused, if it fails with RK_NOT_FOUND */
    bool is_over;    /* the result is scheduled or no longer wanted */
    uint32_t references;
    enum link_class class;
    uint64_t timeout_us;
    uint64_t deadline_us;

    /* While it crosses a thin link. */
    struct rpc *next_in_transit;
    uint64_t measured_left_us; /* left_us at the latest progress; 0: not measured yet */
    bool has_progressed;       /* since the last link_run() */
    uint64_t left_us; /* the time that its remaining bytes need on an otherwise idle link */
};

/* One direction between two hosts. The requests in transit get equal shares of its bandwidth. */
struct thin_link {
    struct rpc *first;
    uint32_t count;
    uint64_t updated_us;
    uint64_t generation; /* only the newest event acts */
};

/* -- clients -- */

enum op_kind {
    OP_PUT,
    OP_CAS,
    OP_TXN, /* sets a key if another key is unchanged */
    OP_DELETE,
    OP_GET,
    OP_STALE,
    OP_WAIT,
    OP_SESSION,
    OP_RENEW,
    OP_DESTROY,
    OP_ACQUIRE,
    OP_QUEUE, /* an acquire with `queue` */
    OP_RELEASE,
    OP_ADMIN,
    OP_RESTORE,
    OP_REGISTER, /* registers or deregisters */
    OP_SERVICES,
    OP_HEARTBEAT,
    OP_HISTORY_CONFIG,
    OP_TENANT, /* a request of tenants.c */
    OP_LOAD,   /* a write of endurance.c */
    OP_APP
};
enum op_state { OP_OPEN, OP_DONE, OP_NOT_DONE, OP_UNKNOWN };

struct op {
    uint32_t number; /* unique ID (uid), from 1 */
    enum op_kind kind;
    uint32_t client;
    uint32_t key;
    uint32_t other_key; /* OP_TXN: the key whose modify index must equal `cas` */
    uint64_t cas;
    raft_index floor;        /* highest acknowledged index when the request was sent */
    raft_index commit_floor; /* highest committed index at that time */
    struct host *host;
    uint32_t host_life;
    enum op_state state;   /* as the client sees it */
    enum op_state claimed; /* as the node reported it */
    bool has_token;        /* has an Idempotency-Key, so it may be retried */
    uint32_t ttl_ms;       /* TTL of a put; 0: none */
    uint32_t first;        /* number of the first attempt; equals `number` unless this is a retry */
    bool is_retried;
    bool is_inside;       /* a node has received it and not yet responded */
    bool is_appended;     /* some node has put it into its log */
    raft_index log_index; /* index at which it committed, or 0 */
    bool accepted;        /* according to the response */
    uint32_t answers;
    raft_index witness;   /* read: applied index when served; write: index in the response */
    uint32_t value;       /* read: uid of the value found, or 0 */
    uint64_t asked_index; /* OP_WAIT: the ?index= parameter */
    uint64_t wait_us;     /* OP_WAIT: the ?wait= parameter */
    uint64_t read_index;  /* read: X-Consul-Index */
    uint64_t arrived_us;
    uint64_t due_us; /* when the awaited change became visible; 0: not yet */
    struct op *next_waiting;
    struct holder *holder;       /* set for lock operations only */
    struct announcer *announcer; /* set for service operations only */
    struct beater *beater;       /* set for TTL check operations only */
    char session[RK_UUID_TEXT_SIZE];
    bool is_session_gone; /* according to the response */
    bool is_withheld;     /* rightly refused without an entry, after a restore */
    bool is_hung_up;      /* the node has been told that the client closed the connection */
    uint64_t fence;
    uint64_t fence_floor; /* highest fencing token issued when the request was sent */
    struct http_exchange *exchange;
    uint64_t since_us;
    uint32_t http_status;
    struct http_request request;
    struct http_field token;
    char token_text[16];
    char target[160];
    char body[256];
};

struct client {
    struct op *op;            /* the operation that the client is waiting for */
    const struct op *repeats; /* the operation to retry next */
    uint32_t host;            /* preferred host */
    uint64_t timeout_us;
    uint64_t seen[KEYS_MAX];  /* index of its latest read of each key */
    uint64_t known[KEYS_MAX]; /* modify index of each key as last seen */
};

/* A client that registers an instance of the service. */
struct announcer {
    uint32_t number;
};

/* A committed registration or deregistration. */
struct announcement {
    raft_index index;
    uint32_t announcer;
    uint32_t port; /* 0 for a deregistration */
};

/* The state of ttl_key() according to the committed log. */
struct ttl_model {
    raft_index set_index; /* the write that set the TTL; 0: no TTL or no key */
    uint64_t ttl_ms;
    uint64_t set_ms;   /* in cluster time */
    uint64_t asked_us; /* send time of that write */
};

/* A backup, and the oracles' model of the state when it was taken. */
struct backup_model {
    uint8_t *bytes; /* NULL: none was taken yet */
    size_t size;
    raft_index index;
    uint64_t time_ms;
    uint32_t values[KEYS_MAX];
    bool lives[SESSIONS_MAX];
    uint32_t sessions_count;
    struct session_model *lock_holder;
    uint64_t lock_delay_ms;
    struct ttl_model ttl;
};

/* Progress of a restore according to the committed log. */
struct restore_parts {
    uint64_t id; /* 0: not begun, or aborted */
    raft_term term;
    raft_index next_index;
    uint64_t records_count;
    uint64_t records_seen;
    uint64_t sessions_ms; /* cluster time of the record that restored the sessions */
    uint64_t delays_ms;
    uint64_t ttls_ms;
};

/* A client that takes a backup and restores it. */
struct restorer {
    struct backup_model backup;
    struct restore_parts parts;
    const struct op *op;    /* the latest restore request, or NULL */
    const struct op *proof; /* the latest one sent for the liveness check */
    uint64_t retry_us;
    bool is_unsure; /* a restore has an unknown outcome and may still complete */
};

/* A completed restore: the index of each key's previous change, and its restored value. */
struct restored {
    raft_index previous[KEYS_MAX];
    uint32_t values[KEYS_MAX];
};

/* The settings of the key history, according to the committed log. An index is 0 until that entry is committed. */
struct history_model {
    raft_index enabled_index;
    raft_index floor_index;   /* enabled_index, if a key was written before it */
    raft_index lowered_index; /* of the first entry that lowered a retention limit */
    uint64_t max_versions;    /* from lowered_index on; 0: the limit is on size or age */
};

/* A client that follows an event stream. */
struct watcher {
    uint32_t number;
    uint32_t key; /* KEYS_MAX: all */
    bool is_slow;
    bool is_stale;
    struct host *host;
    struct http_exchange *exchange; /* NULL: not connected, or not answered yet */
    uint32_t connection;            /* incremented for each connection */
    char last_id[32];               /* ID of the last complete event that had one */
    char asked_id[32];
    char target[64];
    struct http_request request;
    struct http_field header;

    /* Parser state of the current event, and position in the stream. */
    char line[1024];
    size_t line_size;
    char id[32];
    bool has_id;
    char event[32];
    char data[1024];
    bool has_place;
    raft_index place; /* all events up to this index were received */
    bool is_listing;
    raft_index listed[KEYS_MAX];
};

/* -- the oracles' model of the committed log and the resulting state -- */

struct committed {
    uint64_t time_ms;
    raft_term term;
    uint64_t chain;
    enum raft_entry_type type;
    uint32_t uid;
    uint32_t key; /* KEYS_MAX: none */
    bool is_delete;
    bool accepted;                            /* according to the model */
    raft_index fence;                         /* fencing token if a lock was acquired, or 0 */
    raft_index previous;                      /* the key's previous change, or 0 */
    struct restored *restored;                /* NULL unless the entry completes a restore */
    const struct session_model *gone_session; /* the entry needed this session, which had ended */
    raft_term by_term;                        /* term in which it was first seen committed */
    struct hold_model hold;
    bool has_digest;
    uint64_t digest; /* state digest after applying the entry */
};

/* -- randomized parameters of a run -- */

struct knobs {
    uint32_t voters;
    uint32_t spares;
    uint32_t election_ms;
    uint32_t heartbeat_ms;
    uint32_t max_inflight;
    uint32_t max_pending;
    uint32_t clients;
    uint32_t keys;
    uint32_t duration_ms;
    uint32_t think_us;
    uint32_t read_percent;
    uint32_t token_percent; /* writes with an idempotency key */
    uint32_t cas_percent;
    uint32_t leader_percent; /* clients that ask the leader */
    uint32_t timeout_ms;     /* client request timeout */
    uint32_t delay_us;       /* mean, one way */
    uint32_t disk_us;        /* mean */
    uint32_t turn_us;        /* delay between waking a node and running it */
    bool is_ordered;         /* one connection per direction and message class */
    bool has_water;
    bool has_sqlite;
    bool has_members;
    bool has_leases;
    bool has_mixed_leases; /* only every other host serves lease reads */
    bool has_snapshots;
    uint32_t snapshot_entries;
    uint32_t trailing_entries;
    uint32_t holders;
    uint32_t watchers;
    uint32_t announcers;     /* 0 in runs with restores, which roll services back */
    uint32_t txn_percent;    /* share of puts that are transactions */
    uint32_t ttl_percent;    /* share of puts to ttl_key() that set a TTL */
    uint32_t wait_percent;   /* share of reads that are blocking queries */
    uint32_t piece_size;     /* maximum size of a snapshot chunk */
    uint32_t prefix_percent; /* share of deletes that are recursive */
    bool renews_at_once;     /* renew each session right after creating it */
    bool has_restores;
    uint32_t backup_delay_ms;
    uint32_t record_ms; /* maximum delay for reading one backup record */
    /* Fault rates per million requests or responses. */
    uint32_t loss;
    uint32_t late;
    uint32_t repeat;
    uint32_t reset;
    uint32_t disk_stall;
    /* Fault rates per million fault ticks (one every FAULT_US). */
    uint32_t crash;
    uint32_t crash_leader;
    uint32_t power; /* all hosts lose power at once */
    uint32_t stop;
    uint32_t pause;
    uint32_t partition;
    uint32_t disk_error;
    uint32_t disk_full;
    uint32_t wipe;
    uint32_t cut_short;
    uint32_t rot;        /* snapshot corruption */
    uint32_t snap_crash; /* per million snapshot jobs */
    uint32_t burst;
    uint32_t transfer;
    uint32_t change;
};

struct world {
    uint64_t seed;
    struct tape tape;
    struct nodesim_counts *counts;
    FILE *trace;
    bool is_hashed;
    bool has_messages; /* include messages in the trace */
    uint64_t story;    /* hash of the trace */
    struct knobs knobs;
    struct hardware hardware;
    struct event_heap events;
    struct sim_heap heap; /* for allocations that belong to no host */
    uint64_t now_us;
    uint64_t stall_until_us; /* completion time of the slowest disk job */
    uint64_t timeout_now_us; /* when the last request to take over the leadership arrives */
    bool is_healing;         /* fault injection has stopped */
    bool is_quiet;           /* the workload has stopped too */
    bool is_over;            /* hosts are no longer restarted */
    struct host *current;    /* the host whose code is running, or NULL */
    struct host hosts[HOSTS_MAX];
    uint32_t hosts_count;
    bool is_cut[HOSTS_MAX][HOSTS_MAX];        /* [from][to] */
    bool is_firewalled[HOSTS_MAX][HOSTS_MAX]; /* [from][to]: connections are reset and refused */
    bool is_client_cut[HOSTS_MAX];
    uint64_t partitions; /* generation; only the newest partition's heal event acts */
    uint64_t ordered_us[HOSTS_MAX][HOSTS_MAX][LINK_CLASSES];
    struct thin_link thin_links[HOSTS_MAX][HOSTS_MAX];

    struct client clients[CLIENTS_MAX];
    struct watcher watchers[WATCHERS_MAX];
    struct holder holders[HOLDERS_MAX + WAITERS];
    struct announcer announcers[ANNOUNCERS_MAX];
    struct announcement announcements[ANNOUNCEMENTS_MAX];
    uint32_t announcements_count;
    struct beater beaters[BEATERS_MAX]; /* used only in runs with announcers */
    struct op *ops;
    uint32_t ops_count;
    struct op *probes[HOSTS_MAX]; /* per host: a write that must succeed after healing */
    uint32_t ops_open;            /* accepted by a node and not answered */
    struct op *admin;             /* the operator's request in flight */
    uint32_t admin_type;
    uint32_t admin_host; /* the host that the request concerns */
    raft_index floor;    /* highest index acknowledged to any client */

    struct committed *committed; /* [index] */
    raft_index committed_last;
    uint32_t loads_committed;          /* writes of OP_LOAD */
    raft_index leader_commit;          /* highest commit index of any leader */
    raft_index key_changed[KEYS_MAX];  /* latest committed change */
    raft_index key_modified[KEYS_MAX]; /* its modify index; 0: there is no such key */
    uint32_t deletes_logged[KEYS_MAX];
    uint32_t deletes_asked[KEYS_MAX]; /* deletes that may have reached the log */
    uint64_t leaders[TERMS_MAX];      /* incarnation, by term */
    struct session_model sessions[SESSIONS_MAX];
    uint32_t sessions_count;
    uint32_t sessions_alive; /* as of the last check of a fully caught-up node */
    struct session_model *lock_holder;
    raft_index lock_fence;
    uint64_t lock_delay_ms; /* end of the lock delay, in cluster time */
    uint64_t lost_until_ms; /* end of the delay of a lock that restores removed */
    const struct session_model *lost_exempt;
    struct queue_model queue;
    uint64_t fence; /* highest fencing token issued */
    struct ttl_model ttl;
    struct history_model history;
    uint64_t time_ms; /* cluster time of the committed log */
    struct restorer restorer;
    struct sim_apps *apps; /* NULL unless the run has the app workload */
    char directory[64];    /* holds the hosts' real files */
};

extern struct world *sim_world; /* the running simulation */

void world_at(struct world *world, uint64_t at_us, event_function *function, struct host *host,
              void *context, uint64_t number);
void world_tell(struct world *world, const struct host *host, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
_Noreturn void world_fail(const char *oracle, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* host.c */
/* The context that host_enter() saves when it switches to a host's clock and heap. */
struct place {
    struct host *host;
    struct sim_heap *heap;
};
struct place host_enter(struct host *host);
void host_leave(struct place before);
void host_init(struct world *world, uint32_t number);
void host_done(struct host *host);
void host_start(struct host *host);
void host_crash(struct host *host, const char *why);
void host_stop(struct host *host); /* as SIGTERM does */
void host_wipe(struct host *host); /* empties the data directory of a stopped host */
void host_wake(struct host *host, uint64_t delay_us);
void host_wake_loop(struct host *host, uint64_t delay_us);
uint64_t host_clock_us(const struct host *host);
bool host_is_leader(const struct host *host);
struct host *host_leader(struct world *world); /* the one with the highest term, or NULL */
struct host *host_at_address(struct world *world, const char *address);

/* doors_http.c */
void sim_server_request(struct http_server *server, struct rpc *rpc, bool is_repeated);
void sim_server_operation(struct http_server *server, struct op *op);
void sim_server_watch(struct http_server *server, struct watcher *watcher);
void sim_server_hang_up(struct http_exchange *exchange);
void sim_server_close(struct op *op); /* its client hangs up; the response is still recorded */
void sim_server_crash(struct http_server *server);         /* its connections are reset */
bool sim_server_is_owed(const struct http_server *server); /* a response is outstanding */

/* doors_link.c */
void sim_link_crash(struct link *link);
void rpc_answer(struct rpc *rpc, uint32_t http_status, struct rk_bytes body);
void rpc_reset(struct rpc *rpc);
void rpc_release(struct rpc *rpc);
/* Draws a one-way network delay. */
uint64_t net_delay_us(struct world *world);

/* doors_disk.c */
void sim_disk_crash(struct disk_thread *disk);
void sim_disk_fail(struct host *host); /* makes an upcoming disk operation fail */
/* True if a queued job may delete log entries or snapshots. */
bool sim_disk_gives_up_log(const struct disk_thread *disk);
void image_free(struct image *image);
void image_take_snapshot(struct image *image, raft_index index); /* replaces all entries */
void image_append(struct image *image, const struct rk_frame *frame);

/* doors_snap.c */
void sim_snap_crash(struct snap_thread *snaps);

/* store.c: storage that survives a crash. */
void store_make(struct host *host); /* creates an empty store with a new incarnation */
void store_open(struct host *host, struct high_water **ret_water);
void store_close(struct host *host);
void store_keep(struct host *host);    /* saves the snapshot records before a start */
void store_restore(struct host *host); /* puts them back after a failed start */
struct snap_store *store_snapshots(struct host *host);
void store_power_lost(struct host *host);
void store_destroy(struct host *host);
/* Drops the log's end, as SQLite does at a corrupt frame. False if the node could not detect that. */
bool store_cut_short(struct host *host);

/* clients.c */
void clients_open(struct world *world);
void client_answered(struct op *op, const struct http_response *response);
void client_reset(struct op *op); /* called when its connection is lost */
event_function client_returned;
uint64_t header_number(const struct http_response *response, const char *name); /* 0: none */
const char *header_text(const struct http_response *response, const char *name);
bool op_is_read(const struct op *op);
struct op *op_new(struct world *world, enum op_kind kind);
void op_send(struct world *world, struct op *op, struct host *host);
void op_send_anywhere(struct world *world, struct op *op, uint32_t patience_us);
void op_give_up(struct world *world, struct op *op);
void client_probe(struct world *world, struct op *op, struct host *host);
void clients_burst(struct world *world, struct host *host);

/* announcers.c */
void announcers_open(struct world *world);
void announcer_returned(struct world *world, const struct op *op);

/* holders.c */
void holders_open(struct world *world);
void holder_returned(struct world *world, const struct op *op);

/* waiters.c */
/* Makes a holder that lacks the lock ask for it, repeat its request, hang up or keep waiting. */
void waiter_step(struct world *world, struct holder *holder);

/* restorer.c */
void restorer_open(struct world *world);
void restorer_close(struct world *world);
/* A NULL response means that the outcome is unknown. */
void restorer_answered(struct world *world, struct op *op, const struct http_response *response);
bool restorer_is_busy(const struct world *world); /* a restore is blocking writes */
bool restorer_may_prove(struct world *world);
/* True once the final restore has succeeded. Requests it if necessary. */
bool restorer_has_proved(struct world *world);

/* watchers.c */
void watchers_open(struct world *world);
void watcher_took(struct watcher *watcher, const uint8_t *bytes, size_t size);
void watcher_ended(struct watcher *watcher); /* called when its connection is lost */
bool watcher_hangs_up(struct world *world, const struct watcher *watcher);
uint64_t watcher_pace_us(struct world *world, const struct watcher *watcher);
bool watcher_is_behind(const struct world *world, const struct watcher *watcher);

/* operator.c */
void operator_open(struct world *world);
/* A NULL response means that the outcome is unknown. */
void operator_answered(struct world *world, struct op *op, const struct http_response *response);
void operator_transfer(struct world *world);

/* rebuild.c */
void rebuild_play(struct world *world); /* all hosts must have stopped */

/* faults.c */
void faults_open(struct world *world);
void faults_heal(struct world *world);
void faults_mend(struct world *world); /* after faults_heal(): restarts stopped hosts */
void fault_start_later(struct host *host, uint32_t max_ms);

/* oracles.c */
void oracle_turned(struct host *host);
void oracle_stepped(struct host *host);   /* checks Raft state that peers may observe */
void oracle_restarted(struct host *host); /* called before the node reads its disk */
void oracle_started(struct host *host);   /* called after the node has read its disk */
void oracle_appended(struct host *host, const struct disk_job *job);
void oracle_promised(struct host *host, const char *path, struct rk_bytes body);
void oracle_forward_answered(const struct host *host, struct rk_bytes asked, struct rk_bytes body);
void oracle_claimed(struct op *op, const char *outcome);
void oracle_returned(struct op *op);
void oracle_end(struct world *world);

/* run.c */
void run_until(struct world *world, uint64_t until_us);

#endif
