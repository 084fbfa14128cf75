/* gateway_internal.h -- per-request and per-loop state, private to gateway*.c. Thread: the loop's. */
#ifndef RK_SERVER_GATEWAY_INTERNAL_H
#define RK_SERVER_GATEWAY_INTERNAL_H

#include "api/access.h"
#include "api/cluster/client_load.h"
#include "auth/jwks_cache.h"
#include "base/prng.h"
#include "http/sharing.h"
#include "node/common/client_request.h"
#include "server/gateway.h"
#include "server/response_cache.h"

enum { GATEWAY_SUBMITTED_MAX = 64, GATEWAY_ANSWERED_MAX = 256, GATEWAY_BODY_ROOM_SIZE = 2048 };
enum { GATEWAY_WARNING_SLOTS = 32 };
enum { GATEWAY_RACE_PAUSE_SHIFT_MAX = 6 }; /* see race_again() */

struct call_waiter;
struct gateway_loop;
struct event_stream;
struct held_stream;
struct gzip_packer;
struct monitor;

/* A FIFO semaphore that limits concurrent renderings or streams. A "turn" is one of its permits. */
struct gateway_turns {
    uint32_t free_count;
    bool is_paused; /* grant no turns until this loop iteration ends */
    struct call_queue waiters;
};

/* The state of a read after its consistency requirement has been met. */
struct call_read {
    uint64_t ready_version;   /* version of the root at the first attempt; UINT64_MAX before that */
    bool must_stream;         /* the response does not fit in the cache */
    bool is_waiting;          /* the next completion is for gateway_read_continue() */
    struct call_queue *queue; /* the queue in which the read waits, or NULL */
    TAILQ_ENTRY(call) in_queue;
    struct gateway_turns *turn;    /* the pool from which the read holds a turn, or NULL */
    struct cached_response *entry; /* a reference to its response, or NULL */
    struct http_stream *source;    /* owned; not NULL while this call renders `entry` */
    uint32_t slot;                 /* holds the root of `source`, or of the response's stream */
    struct gzip_packer *gzip;      /* owned; not NULL while this call compresses `entry` */
    uint32_t gzip_offset;          /* bytes of the body that were compressed */
};

/* One request in flight. */
struct call {
    struct client_request request; /* must be first: completions are cast to the call */
    struct api_call api;
    struct call_read read;
    struct api_access *access;      /* owned, reused with the call; active if api.access is set */
    struct rk_buf subjects;         /* for its audit lines: statemachine/access/subjects.h */
    struct rk_buf secrets;          /* the same for the secrets in its response */
    uint32_t received_bytes;        /* of the body, which may be dropped before the response */
    bool is_fresh;                  /* restarted after api.wants_refresh */
    bool lacks_body;                /* see gateway_body_deny() */
    bool may_defer;                 /* its handler may move to the worker */
    struct gateway_job *job;        /* owned, or NULL; see gateway_worker.h */
    uint32_t revalidations_count;   /* see validate_again() */
    uint32_t races_count;           /* see race_again() */
    struct jwks_fetches *fetches;   /* owned, or NULL; see gateway_jwks_fetch() */
    struct client_request *give_up; /* cancellation submitted when the client disconnected */
    uint32_t completions_due;       /* outstanding, for `request` and `give_up` */
    struct event_stream *events;    /* the stream, if it is a watch; owned by the response */
    struct monitor *monitor;        /* the stream, if it is the log; owned by the response */
    struct call_waiter *waiter;     /* owned, or NULL; see gateway_queue.c */
    bool has_waited;                /* a wait has ended since the stream last sent data */
    uint64_t until_ms;              /* the end of the races, or of the wait after a heartbeat */
    raft_index written_index;       /* the index at which the leader accepted the heartbeat */
    struct gateway_loop *loop;
    struct call *next; /* in the pool */
};

/* Timing of a response sent in this iteration: when the request arrived, and when the node completed it. */
struct answered {
    enum rk_measure_id total; /* RK_MEASURE_WRITE or RK_MEASURE_READ */
    uint64_t began_us;
    uint64_t passed_us;
};

struct gzip_budget {
    uint64_t paid_us; /* when it is full again */
    uint32_t count;   /* compressions in progress */
};

struct gateway_loop {
    struct gateway *gateway;
    uint32_t number; /* its place in gateway->loops */
    uint32_t slots_first;
    uint64_t slots_used;   /* bitmap; slot 0 is used only within one handler call */
    struct node_view view; /* for the hot path */
    uint64_t view_version;
    struct node_view judged; /* for the status and health endpoints */
    struct api_guard *guard; /* owned; NULL with acl = off */
    bool denies_by_default;
    struct rk_prng prng;
    uint64_t queue_owner;      /* of the places of this loop's waiters: statemachine/queue.h */
    uint64_t queue_renewal_ms; /* when a waiter should renew its lease */
    struct response_cache cache;
    uint64_t cache_hits; /* hits and misses not yet added to the metrics */
    uint64_t cache_misses;
    size_t cache_size_published;
    struct history_lookaheads *lookaheads; /* owned */
    struct gateway_turns renderings;
    struct gateway_turns streams;
    const struct api_route
        *queued_route; /* route of the last read that was rendered but had to queue */
    parameter_set queued_parameters;
    uint64_t render_us; /* spent on new renderings in this iteration */
    /* Separate, because a stream can overdraw its budget for long, and a slow reader keeps its place. */
    struct gzip_budget cached_gzips;
    struct gzip_budget stream_gzips;
    struct rk_buf identity;                           /* scratch for a request's cache key */
    uint8_t body_room[GATEWAY_BODY_ROOM_SIZE];        /* scratch for a response body */
    struct held_stream *held[GATEWAY_SLOTS_PER_LOOP]; /* by slot; NULL if it is not in use */
    struct call *pool;
    uint32_t pool_count;
    struct client_request *submitted[GATEWAY_SUBMITTED_MAX]; /* not yet passed to the node */
    uint32_t submitted_count;
    struct rk_meter *meter;
    struct answered answered[GATEWAY_ANSWERED_MAX]; /* latency not yet recorded */
    uint32_t answered_count;
    uint32_t local_count; /* reads served without the node thread in this iteration */
};

enum { REFUSAL_TALLIES_COUNT = 4096 };

struct gateway {
    const struct options *options;
    struct node *node;
    struct root_board *board;
    struct api_options api_options; /* owns client_loads */
    _Atomic uint32_t uploads_count; /* backup uploads; each also needs a file */
    struct http_sharing sharing;
    uint32_t logged_limit;           /* of connections; 0 until memory has lowered it */
    struct http_budget *budget;      /* owned */
    struct ledger *streams_memory;   /* owned; bytes that event streams hold between slices */
    _Atomic uint64_t backup_sent_ms; /* see gateway_backup_sent_ms() */
    uint64_t memory_share;           /* bytes; see gateway_held_memory_share() */
    struct jwks_cache *jwks;         /* owned */
    struct gateway_worker *worker;   /* owned, or NULL */

    struct api_options deferring_options; /* api_options with defers_parsing */
    bool is_audited;
    struct read_summaries *secret_reads; /* owned; NULL unless is_audited */
    struct rk_log_file *audit_file;      /* owned; NULL: use the main log */
    _Atomic uint64_t refusals_count;     /* these two are reset by gateway_audit_tick() */
    _Atomic uint64_t refusals_left_out;
    uint64_t refusals_due_ms; /* when refusals_left_out may be logged again; monotonic */
    _Atomic uint64_t refusal_tallies[REFUSAL_TALLIES_COUNT]; /* a hash above a 32-bit count */
    struct restore_undo undo;
    _Atomic uint64_t warning_due_ms[GATEWAY_WARNING_SLOTS]; /* when each may be logged again */
    uint32_t loops_count;
    struct gateway_loop *loops;
};

/* gateway.c: counts, audits and sends the response. */
void gateway_respond(struct call *call, struct http_response *response);
/* Performs the action of a call that has begun, and takes over `response`. */
void gateway_proceed(struct call *call, struct http_response *response);
/* Passes call->request to the node in this iteration's batch. A completion follows, even on failure. */
void gateway_submit(struct call *call);
/* Also suspends the exchange, and takes the frame of a write from call->api. */
void gateway_submit_as(struct call *call, enum client_kind kind);
/* Lets the API begin the request, and performs its action. */
void gateway_begin(struct call *call, struct http_exchange *exchange,
                   const struct http_request *request);
/* Responds to a completed call->request. */
void gateway_answer(struct call *call);

/* gateway_retry.c */
/* Returns false if the completed request needs no further submission. */
bool gateway_retry(struct call *call);
/* Prepares a completed call->request for another submission. */
void gateway_request_reset(struct call *call, struct http_exchange *exchange);

/* gateway_pool.c */
struct call *gateway_call_new(struct gateway_loop *loop);
void gateway_call_free(struct call *call);
void gateway_pool_free(struct gateway_loop *loop);

/* gateway_body.c */
/* Overrides the action and the response of a call that has begun without its body, which was discarded because ACLs denied
 * its head. The call is refreshed and then rejected; it never has an effect. */
enum api_action gateway_body_deny(struct call *call, struct http_response *response);
/* The server's body_limit callback. `context` is the loop. */
size_t gateway_body_limit(void *context, const struct http_request *request);
/* Call it before a request first waits. Drops a body that is no longer needed, and charges the budget for the log entry
 * of a write. Returns false if the budget has no room. A write keeps its body, because it may begin again. */
bool gateway_body_keep(struct call *call);
/* Drops the body of a write whose log entry has been freed, and returns its charge. */
void gateway_body_release(struct call *call);
/* For client_request.sender. */
uint64_t gateway_body_sender(const struct call *call);

/* gateway_shares.c */
void gateway_shares_init(struct gateway *gateway);
void gateway_shares_done(struct gateway *gateway);

/* gateway_heartbeat.c, for calls with api.waits_after_write */
/* Call it before the write. Returns false if it has told a newcomer to come back later. */
bool gateway_heartbeat_admit(struct call *call);
/* Handles each completion. Returns false if it is time to respond. */
bool gateway_heartbeat_wait(struct call *call);

/* gateway_queue.c, for calls with api.is_queued or a waiter. The first three return true if they have taken over. */
/* Call it before the frame is proposed. */
bool gateway_queue_begin(struct call *call);
bool gateway_queue_complete(struct call *call);
/* For a call with a waiter. It takes an error response, and sends it once the request has left the queue. */
bool gateway_queue_delays(struct call *call, struct http_response *response);
void gateway_queue_free(struct call *call);

/* gateway_read.c */
void gateway_reads_init(struct gateway_loop *loop);
void gateway_reads_done(struct gateway_loop *loop);
void gateway_reads_run_end(struct gateway_loop *loop);
/* Answers a read for which the current root is recent enough, or suspends it until it can be answered. */
void gateway_read(struct call *call);
/* Returns the app that must be merged before the read is served, or no bytes. */
struct rk_bytes gateway_read_app(const struct call *call);
/* The same for a stale read or a read under a lease. Returns false if the read needs the node thread. */
bool gateway_read_at_once(struct call *call);
void gateway_read_continue(struct call *call);
void gateway_read_end(struct call *call);

/* gateway_render.c. The first three send call->read.entry, or suspend the call. */
/* Fills the new entry from `response`, whose stream reads the root in `slot`. Takes over both. */
void gateway_render_begin(struct call *call, uint32_t slot, struct http_response *response);
/* Fills the new entry from a response whose body is already fully rendered. */
void gateway_render_keep(struct call *call, struct http_response *response);
void gateway_render_continue(struct call *call);
void gateway_render_end(struct call *call);

/* gateway_gzip.c */
bool gateway_gzip_is_wanted(const struct call *call, uint32_t status);
/* Returns NULL if the budget is used up. */
struct gzip_packer *gateway_gzip_begin(struct gzip_budget *budget);
void gateway_gzip_end(struct gzip_budget *budget, struct gzip_packer *packer);
/* Counts the time since `began_us` as spent on compression. */
void gateway_gzip_charge(struct gzip_budget *budget, uint64_t began_us);
/* Sets the headers of a compressed response. */
void gateway_gzip_mark(struct http_response *response);
/* Compresses the stream of a listing, if that is wanted and affordable. */
void gateway_gzip_stream(const struct call *call, struct http_response *response);

/* gateway_turns.c */
/* Suspends the read until it is woken from `queue`, or with NULL until the next iteration of the loop. */
void gateway_wait(struct call *call, struct call_queue *queue);
void gateway_wait_cancel(struct call *call);
void gateway_wake_all(struct call_queue *queue);
void gateway_turns_init(struct gateway_turns *turns, uint32_t count);
/* Acquires a turn. Returns false if the read was suspended instead; it holds the turn when it resumes. */
bool gateway_turn_take(struct call *call, struct gateway_turns *turns);
void gateway_turn_end(struct call *call);
/* Gives the free turns to waiting reads, at the end of an iteration. */
void gateway_turns_grant(struct gateway_turns *turns);

/* gateway_measure.c: records latencies when requests go to the node and when responses have been sent. */
void gateway_measure_submitted(struct gateway_loop *loop, uint64_t now_us);
void gateway_measure_sent(struct gateway_loop *loop, uint64_t now_us);
void gateway_note_answered(struct gateway_loop *loop, const struct client_request *request);

/* Counts a response in the metrics and in the load of its client. */
void gateway_measure_response(const struct call *call, const struct http_response *response);
/* Returns the call's client and route, without any usage. */
struct client_load gateway_client_of(const struct call *call);
/* Adds work apart from the response itself to the load of a client. */
void gateway_charge(const struct gateway_loop *loop, struct client_load client, size_t sent_bytes,
                    uint64_t render_us);

/* gateway_audit.c. Errors: RK_IO, described in `error` as for gateway_open(). */
RK_MUST_USE enum rk_status gateway_audit_open(struct gateway *gateway, char *error);
/* If is_audited, call these while a new call still has its frame, and when it gets its response. */
void gateway_audit_begin(struct call *call);
void gateway_audit_end(struct call *call, const struct http_response *response);
/* If is_audited, these note the secrets that the response will contain, for gateway_audit_end(). */
void gateway_audit_read(struct call *call, const struct sm_root *root);
void gateway_audit_result(struct call *call);
/* Audits an open event stream again if the secret prefixes have changed since *secrets_index, and updates that. */
void gateway_audit_stream(struct call *call, const struct sm_root *root, raft_index *secrets_index);

/* gateway_warning.c. The call must have warnings. */
void gateway_warning_log(const struct call *call);

/* gateway_jwks.c */
/* Suspends a login until the document in access->jwks_source has been fetched. The call then begins again. */
void gateway_jwks_fetch(struct call *call);

/* gateway_acl.c */
/* api_begin_as() at the current root, or api_begin() if ACLs are not enforced. */
enum api_action gateway_acl_begin(struct call *call, const struct http_request *request,
                                  const struct node_view *view, struct http_response *response);
/* The server's identify callback. `context` is the loop. It uses root slot 0. */
void gateway_acl_identify(void *context, const struct http_request *request,
                          struct http_sender *sender);
/* With acl = auto, authorizes a read that began before this node knew of tokens, if `root` has some. Returns
 * whether it did. */
bool gateway_acl_adopt(struct call *call, const struct sm_root *root);
/* Sets X-Consul-Default-Acl-Policy in a finished response. */
void gateway_acl_say_default(const struct gateway_loop *loop, struct http_response *response);
/* Returns why ACLs at the current root deny a request, based on its headers alone, or ERROR_NONE. */
enum error_code gateway_acl_refusal(struct gateway_loop *loop, const struct http_request *request);

/* gateway_held.c */
/* Returns a free root slot. A read with a turn never gets slot 0, which is only for temporary use. */
uint32_t gateway_slot_choose(const struct gateway_loop *loop);
/* Keeps the root in `slot` beyond the current handler. */
void gateway_slot_hold(struct gateway_loop *loop, uint32_t slot);
void gateway_slot_release(struct gateway_loop *loop, uint32_t slot);
/* Makes the stream of `response` release the root in `slot`, and the call's turn, when it is closed. */
void gateway_held_begin(struct call *call, uint32_t slot, struct http_response *response);
/* Detaches the call's stream, if it has one, from the exchange. */
void gateway_held_end(const struct call *call);
/* Aborts a stream whose client has stopped reading, if another request is waiting for its turn. */
void gateway_held_make_room(struct gateway_loop *loop);
/* Returns the size of the largest state that this node is expected to hold: about a third of its memory. */
uint64_t gateway_held_memory_share(const struct options *options);
/* Aborts the streams whose roots keep too much memory from being freed. */
void gateway_held_limit_memory(struct gateway_loop *loop);

/* gateway_events.c: creates the response body for an event stream. */
struct http_stream *gateway_events_new(struct call *call);

/* gateway_monitor.c: makes the log the body of `response`. Returns false if there are too many monitors. */
bool gateway_monitor_open(struct call *call, struct http_response *response);
void gateway_monitor_hangup(struct monitor *monitor);

/* gateway_restore.c: receives an uploaded backup. */
/* Returns the sink for the body, or NULL if the request is not a restore. `context` is the loop. */
struct http_sink *gateway_restore_sink(void *context, const struct http_request *request);
/* Moves the upload to the call's request. Returns false if it was discarded because ACLs denied it. */
bool gateway_restore_begin(struct call *call, struct http_sink *sink);
void gateway_restore_answer(struct call *call, struct http_response *response);
void gateway_restore_free(struct call *call);

/* gateway_backup.c: streams a backup of `root`, which stays held until the stream is closed. */
struct http_stream *gateway_backup_new(const struct call *call, const struct sm_root *root);

/* gateway_events.c: resumes an event stream whose wait has completed. */
void gateway_events_complete(struct call *call, struct http_exchange *exchange);

#endif
