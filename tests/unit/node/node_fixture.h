/* node_fixture.h -- one node without threads, disk or sockets: "n1" of the initial cluster n1, n2, n3.
 * Tests feed it messages and responses. The fixture captures its disk jobs, peer requests and HTTP
 * responses. */
#ifndef RK_TESTS_UNIT_NODE_NODE_FIXTURE_H
#define RK_TESTS_UNIT_NODE_NODE_FIXTURE_H

#include "node/bootstrap/handshake.h"
#include "node/common/fatal.h"
#include "node/common/root.h"
#include "node/internal.h"
#include "node/peer/messages.h"
#include "node/snapshot/sending.h"

enum { FIXTURE_ENDED = 9 };
enum { FIXTURE_POSTS_MAX = 256, FIXTURE_JOBS_MAX = 4096, FIXTURE_SNAP_JOBS_MAX = 64 };

/* Fake of the HTTP server's struct, which is opaque to the node. */
struct http_exchange {
    struct http_request request;
    uint32_t answers; /* responses sent; must end up as 1 */
    bool was_suspended;
    uint32_t status;
    struct rk_buf body;
};

struct fixture_post {
    char path[32];
    struct rk_buf body;
    enum link_class class;
    uint32_t timeout_ms;
    uint64_t expires_ms; /* from link_expire(); 0: none */
    uint64_t cookie;
    bool is_answered;
};

struct fixture {
    struct node *node;
    struct options options;
    uint64_t now_ms;
    uint64_t wall_ms;     /* 0: the wall clock shows 1 */
    bool is_end_expected; /* the test's process then exits with FIXTURE_ENDED */
    enum rk_status end_status;
    struct wire_check others_check; /* state check in the peers' heartbeats */
    uint32_t others_level;          /* feature level that the peers advertise */
    uint64_t others_delay_ms;       /* delay that the peers report */
    uint8_t others_stall;           /* likewise, their enum wire_stall */
    struct root_board *board;
    struct fixture_post posts[FIXTURE_POSTS_MAX];
    uint32_t posts_count;
    struct disk_job *jobs[FIXTURE_JOBS_MAX];
    uint32_t jobs_count;
    uint64_t look_us; /* each read of the microsecond clock advances it by this much */
    uint64_t looked_us;
    uint64_t random_step; /* the difference between successive random numbers */
    uint64_t random_offset;
    struct snap_job *snap_jobs[FIXTURE_SNAP_JOBS_MAX];
    uint32_t snap_jobs_count;
    struct rk_queue *snap_results;
    struct rk_queue *disk_results; /* the next fixture_turn() takes the jobs in it */
};

extern struct fixture fixture;

void fixture_open(void);  /* starts with an empty directory, so the node begins handshakes */
void fixture_close(void); /* completes all waiting requests first */

/* The state begins at the highest feature level, without key history. These change that without an entry. */
void fixture_set_level(uint32_t level);
void fixture_set_new_cluster(void);

/* Makes all submitted disk writes durable. */
void fixture_persist(void);

/* Runs a whole iteration of the event loop, except that free space is not measured. */
void fixture_turn(void);

void fixture_writes_turn(void); /* runs only the write stage of an iteration */
void fixture_apply(void);       /* runs only the apply stage */

/* Advances the clock and fires the core's timer when it is due. */
void fixture_wait(uint64_t ms);

/* Builds the identity of a fresh node, and sends an identity as a handshake response. */
struct wire_identity fixture_new_identity(const char *name);
void fixture_identify(struct fixture_post *post, const struct wire_identity *identity);

/* Answers the handshakes of both peers as fresh nodes, so that the node bootstraps. */
void fixture_form(void);
/* Bootstraps and makes the node leader of term 1, with its configuration committed. */
void fixture_lead(void);

/* Returns the envelope of messages from `peer`. */
struct wire_envelope fixture_envelope(const struct peer *peer);
struct peer *fixture_peer(const char *name);
uint64_t fixture_incarnation(const char *name);

/* The newest unanswered post to that path and peer, NULL: none. */
struct fixture_post *fixture_post_to(const char *path, const char *name);
/* Completes `post` with status 200 and `body`, which is freed. */
void fixture_answer(struct fixture_post *post, struct rk_buf *body);
/* Delivers `message` as the response of peer `name` to the newest request at `path`. */
void fixture_reply(const char *path, const char *name, const struct raft_message *message);
/* Fails `post` with `status` and no response. */
void fixture_lose(struct fixture_post *post, enum rk_status status);
/* All handshakes in flight time out, which ends their round. */
void fixture_lose_handshakes(void);

/* Delivers `message` from peer `name`. Any response is stored in *exchange. */
void fixture_receive(struct http_exchange *exchange, const char *name,
                     const struct raft_message *message);
/* Delivers a request for `path` with the given body. */
void fixture_request(struct http_exchange *exchange, const char *path, struct rk_buf *body);
void fixture_exchange_done(struct http_exchange *exchange);

/* In term 1, `name` accepts the append with this sequence number, up to index `match`. */
void fixture_accept(const char *name, raft_index match, uint64_t sequence);

/* A heartbeat makes the node follow `name` as the leader of `term`. */
void fixture_follow(const char *name, raft_term term);

/* Advances the clock without running the Raft timers. */
void fixture_advance(uint64_t ms);

/* Returns the status of the first write in the response to a forwarded batch. */
enum rk_status fixture_forward_status(const struct http_exchange *exchange);

/* `name` responds to the handshake as a new node. */
void fixture_answer_new(const char *name);

/* Decodes the Raft message in `post`. Fails the test if `post` is NULL. */
void fixture_decode(const struct fixture_post *post, struct wire_message *ret);

/* Writes a snapshot of an empty state to `snaps`, and records it in `store`. */
void fixture_store_snapshot(struct snap_store *snaps, struct log_store *store,
                            const struct snap_info *info, uint64_t time_ms);

/* `name` responds to the handshake with `identity`. */
void fixture_answer_as(const char *name, const struct wire_identity *identity);

/* Returns the round of the heartbeat that is in flight to `name`. */
uint64_t fixture_heartbeat_round(const char *name);

/* n2 forwards these writes. Initializes `body`, which the exchange borrows and the caller frees. */
void fixture_forward(struct http_exchange *exchange, const struct rk_buf *frames, uint32_t count,
                     struct rk_buf *body);

#endif
