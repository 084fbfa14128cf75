#include "unit/node/node_fixture.h"
#include "base/feature_levels.h"
#include "node/common/command_frame.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <check.h>

#include "base/clock.h"
#include "base/heap.h"
#include "snapshots/work.h"

enum { START_MS = 1000, POST_BODY_MAX = 16 << 20 };

struct fixture fixture;

/* -- what the node finds in the place of its surroundings -- */

uint64_t rk_monotonic_ms(void)
{
    return fixture.now_ms;
}

uint64_t rk_monotonic_us(void)
{
    fixture.looked_us += fixture.look_us;
    return fixture.now_ms * 1000 + fixture.looked_us;
}

uint64_t rk_boottime_ms(void)
{
    return fixture.now_ms;
}

uint64_t rk_wall_ms(void)
{
    return fixture.wall_ms > 0 ? fixture.wall_ms : 1;
}

uint64_t rk_random_u64(void)
{
    fixture.random_offset += fixture.random_step;
    return 0x5eed + fixture.random_offset;
}

void node_fatal(const struct node_context *context, enum rk_status status, const char *event,
                raft_index index)
{
    (void)context;
    if (fixture.is_end_expected && status == fixture.end_status) {
        _exit(FIXTURE_ENDED);
    }
    ck_abort_msg("the node ended: %s, %s, %llu", event, rk_status_text(status),
                 (unsigned long long)index);
}

const struct http_request *http_exchange_request(const struct http_exchange *exchange)
{
    return &exchange->request;
}

void http_exchange_hold(struct http_exchange *exchange)
{
    ck_assert_uint_eq(exchange->answers, 0);
    exchange->was_suspended = true;
}

void http_exchange_respond(struct http_exchange *exchange, struct http_response *response)
{
    exchange->answers++;
    exchange->status = response->status;
    rk_buf_done(&exchange->body);
    exchange->body = response->body;
    rk_buf_init(&response->body, 0);
    http_response_done(response);
}

void http_server_complete(struct http_server *server, struct http_exchange *exchange,
                          void *completion)
{
    (void)server;
    transport_complete(fixture.node, exchange, completion);
}

/* A client's exchange: its answer is in the request, which is the completion. */
void http_server_complete_many(struct http_server *server,
                               const struct http_completion *completions, uint32_t count)
{
    (void)server;
    for (uint32_t i = 0; i < count; i++) {
        completions[i].exchange->answers++;
    }
}

void http_server_run(struct http_server *server, uint64_t now_ms)
{
    (void)server;
    (void)now_ms;
}

enum rk_status link_post(struct link *link, enum link_class class, const char *address,
                         const char *path, struct rk_buf *body, uint32_t timeout_ms,
                         uint64_t cookie)
{
    struct fixture_post *post = &fixture.posts[fixture.posts_count];

    (void)link;
    (void)address;
    ck_assert_uint_lt(fixture.posts_count, FIXTURE_POSTS_MAX);
    fixture.posts_count++;
    (void)snprintf(post->path, sizeof(post->path), "%s", path);
    post->body = *body;
    post->class = class;
    post->timeout_ms = timeout_ms;
    post->cookie = cookie;
    post->is_answered = false;
    rk_buf_init(body, body->size_max);
    return RK_OK;
}

void link_expire(struct link *link, uint64_t cookie, uint64_t at_ms)
{
    (void)link;
    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        if (!fixture.posts[i].is_answered && fixture.posts[i].cookie == cookie) {
            fixture.posts[i].expires_ms = at_ms;
        }
    }
}

void disk_submit(struct disk_thread *disk, struct disk_job *job)
{
    (void)disk;
    ck_assert_uint_lt(fixture.jobs_count, FIXTURE_JOBS_MAX);
    fixture.jobs[fixture.jobs_count] = job;
    fixture.jobs_count++;
}

struct rk_queue *disk_results(struct disk_thread *disk)
{
    (void)disk;
    return fixture.disk_results;
}

void node_sockets_accept(struct node *node)
{
    (void)node;
}

void node_sockets_run(struct node *node)
{
    (void)node;
}

uint64_t node_sockets_deadline_ms(const struct node *node, uint64_t now_ms)
{
    (void)node;
    (void)now_ms;
    return UINT64_MAX;
}

void snap_submit(struct snap_thread *snaps, struct snap_job *job)
{
    (void)snaps;
    ck_assert_uint_lt(fixture.snap_jobs_count, FIXTURE_SNAP_JOBS_MAX);
    fixture.snap_jobs[fixture.snap_jobs_count] = job;
    fixture.snap_jobs_count++;
}

struct rk_queue *snap_results(struct snap_thread *snaps)
{
    (void)snaps;
    return fixture.snap_results;
}

uint64_t disk_busy_since_ms(const struct disk_thread *disk)
{
    (void)disk;
    return 0;
}

/* -- life -- */

static void set_options(struct options *options)
{
    *options = (struct options){
        .dev = true, /* only the tests of bootstrapping wait for an existing cluster */
        .initial_cluster_count = 3,
        .heartbeat_interval_ms = 50,
        .election_timeout_ms = 400,
        .max_inflight = 64,
        .max_pending_writes = 8192,
        .feature_level_max = RK_FEATURE_LEVEL_MAX,
        .max_connections = 64,
        .http_threads = 1,
        .snapshot_entries = 100000,
        .trailing_entries = 10000,
        .snapshot_rate = 1 << 30,
        .health_timeout_ms = 15000,
    };
    (void)snprintf(options->node_id, sizeof(options->node_id), "n1");
    (void)snprintf(options->peer_advertise, sizeof(options->peer_advertise), "127.0.0.1:8301");
    (void)snprintf(options->client_advertise, sizeof(options->client_advertise), "127.0.0.1:8501");
    for (unsigned i = 0; i < 3; i++) {
        struct options_peer *peer = &options->initial_cluster[i];
        (void)snprintf(peer->name, sizeof(peer->name), "n%u", i + 1);
        (void)snprintf(peer->address, sizeof(peer->address), "127.0.0.1:830%u", i + 1);
    }
}

void fixture_open(void)
{
    const char *reason = NULL;
    const struct raft_restored nothing = {.base = {0}};

    fixture = (struct fixture){.others_level = RK_FEATURE_LEVEL_MAX};
    set_options(&fixture.options);
    fixture.now_ms = START_MS;
    fixture.board = root_board_new(1);
    fixture.snap_results = rk_queue_new(FIXTURE_SNAP_JOBS_MAX, sizeof(struct snap_job *));
    fixture.disk_results = rk_queue_new(FIXTURE_JOBS_MAX, sizeof(struct disk_job *));
    struct node *node =
        node_new(&(struct node_start_options){.options = &fixture.options, .board = fixture.board});
    fixture.node = node;
    node->context.now_ms = START_MS;
    node->journal_feed.clock_due_ms = UINT64_MAX; /* the wall clock stands still */
    fixture_set_level(RK_FEATURE_LEVEL_MAX);
    node->context.sm->kv_index = 1; /* otherwise it would be a new cluster */
    node->context.incarnation = fixture_incarnation("n1");
    rk_prng_seed(&node->prng, 1);
    tail_init(&node->log.tail, (struct raft_entry_id){0}, 0);
    ck_assert_int_eq(bootstrap_start(&node->bootstrap, &reason), RK_OK);
    node->bootstrap.copy_check_due_ms = UINT64_MAX; /* only its own tests want these requests */
    node->reads.probed_ms = UINT64_MAX / 2;         /* likewise */
    consensus_start(&node->consensus, &nothing);
}

void fixture_set_level(uint32_t level)
{
    fixture.node->context.sm->feature_level = level;
}

void fixture_set_new_cluster(void)
{
    fixture_set_level(SM_FIRST_LEVEL);
    fixture.node->context.sm->kv_index = 0;
}

void fixture_turn(void)
{
    fixture.node->log.measure_due_ms = UINT64_MAX;
    node_turn(fixture.node);
}

void fixture_apply(void)
{
    node_deliver_results(fixture.node);
    node_apply(fixture.node);
}

void fixture_writes_turn(void)
{
    writes_turn(&fixture.node->writes);
}

void fixture_close(void)
{
    struct node *node = fixture.node;

    proposals_flush(&node->proposals);
    outcomes_fail(&node->proposals.outcomes);
    reads_stop(&node->reads);
    blocking_queries_stop(&node->blocking_queries);
    completions_flush(&node->completions);
    for (uint32_t i = 0; i < fixture.jobs_count; i++) {
        disk_job_free(fixture.jobs[i]);
    }
    for (uint32_t i = 0; i < fixture.snap_jobs_count; i++) {
        snap_job_free(fixture.snap_jobs[i]);
    }
    rk_queue_free(fixture.snap_results);
    rk_queue_free(fixture.disk_results);
    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        rk_buf_done(&fixture.posts[i].body);
    }
    node_delete(node);
    root_board_free(fixture.board);
}

/* -- time and disk -- */

void fixture_persist(void)
{
    while (fixture.jobs_count > 0) {
        struct disk_job *jobs[FIXTURE_JOBS_MAX];
        const uint32_t count = fixture.jobs_count;
        memcpy(jobs, fixture.jobs, count * sizeof(jobs[0]));
        fixture.jobs_count = 0;
        for (uint32_t i = 0; i < count; i++) {
            ck_assert_int_eq(jobs[i]->type, DISK_WRITE);
            consensus_persisted(&fixture.node->consensus, jobs[i]);
            node_deliver_results(fixture.node);
            disk_job_free(jobs[i]);
        }
    }
    fixture_apply();
    apply_report(&fixture.node->applier);
}

void fixture_wait(uint64_t ms)
{
    fixture_advance(ms);
    consensus_turn(&fixture.node->consensus);
    node_deliver_results(fixture.node);
}

/* -- the others -- */

uint64_t fixture_incarnation(const char *name)
{
    return 0xabc0 + (uint64_t)(name[1] - '0');
}

struct peer *fixture_peer(const char *name)
{
    for (uint32_t i = 0; i < fixture.node->peers.count; i++) {
        if (strcmp(fixture.node->peers.items[i].name, name) == 0) {
            return &fixture.node->peers.items[i];
        }
    }
    ck_abort_msg("no peer %s", name);
    return NULL;
}

struct wire_envelope fixture_envelope(const struct peer *peer)
{
    return (struct wire_envelope){
        .cluster_high = fixture.node->context.membership.cluster.high,
        .cluster_low = fixture.node->context.membership.cluster.low,
        .from = peer->id,
        .to = fixture.node->context.id,
        .from_incarnation = fixture_incarnation(peer->name),
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = fixture.options.election_timeout_ms,
        .feature_level = fixture.others_level,
        .check = fixture.others_check,
    };
}

struct fixture_post *fixture_post_to(const char *path, const char *name)
{
    const raft_node_id id = fixture_peer(name)->id;

    for (uint32_t i = fixture.posts_count; i > 0; i--) {
        struct fixture_post *post = &fixture.posts[i - 1];
        if (!post->is_answered && strcmp(post->path, path) == 0 &&
            ((struct outgoing *)(uintptr_t)post->cookie)->peer == id) {
            return post;
        }
    }
    return NULL;
}

static void give_back(struct fixture_post *post, const struct link_result *result)
{
    ck_assert(post != NULL && !post->is_answered);
    post->is_answered = true;
    node_link_result(fixture.node, result);
}

void fixture_answer(struct fixture_post *post, struct rk_buf *body)
{
    const struct link_result result = {
        .cookie = post->cookie,
        .status = RK_OK,
        .http_status = 200,
        .body = rk_buf_bytes(body),
    };

    give_back(post, &result);
    rk_buf_done(body);
}

void fixture_lose(struct fixture_post *post, enum rk_status status)
{
    const struct link_result result = {.cookie = post->cookie, .status = status};

    give_back(post, &result);
}

/* -- forming -- */

void fixture_lose_handshakes(void)
{
    for (uint32_t i = 0; i < fixture.posts_count; i++) {
        struct fixture_post *post = &fixture.posts[i];
        if (!post->is_answered && strcmp(post->path, "/raft/identity") == 0) {
            fixture_lose(post, RK_UNKNOWN);
        }
    }
}

struct wire_identity fixture_new_identity(const char *name)
{
    const struct peer *peer = fixture_peer(name);
    struct wire_identity identity = {
        .envelope = fixture_envelope(peer),
        .is_forming = true,
        .formation = fixture.node->bootstrap.formation,
    };

    (void)snprintf(identity.node_name, sizeof(identity.node_name), "%s", name);
    (void)snprintf(identity.peer_address, sizeof(identity.peer_address), "%s", peer->address);
    return identity;
}

void fixture_identify(struct fixture_post *post, const struct wire_identity *identity)
{
    struct rk_buf body;

    rk_buf_init(&body, POST_BODY_MAX);
    wire_encode_identity(identity, &body);
    fixture_answer(post, &body);
}

void fixture_form(void)
{
    handshake_turn(&fixture.node->bootstrap);
    fixture_answer_new("n2");
    fixture_answer_new("n3");
    handshake_turn(&fixture.node->bootstrap);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_FORMING);
}

void fixture_reply(const char *path, const char *name, const struct raft_message *message)
{
    const struct peer *peer = fixture_peer(name);
    struct wire_envelope envelope = fixture_envelope(peer);
    struct raft_message addressed = *message;
    struct rk_buf body;

    envelope.stall = fixture.others_stall;
    envelope.delay_ms = fixture.others_delay_ms;
    addressed.from = peer->id;
    addressed.to = fixture.node->context.id;
    rk_buf_init(&body, POST_BODY_MAX);
    wire_encode_message(&envelope, &addressed, NULL, (struct rk_bytes){0}, &body);
    fixture_answer(fixture_post_to(path, name), &body);
}

/* Grants what was asked. The campaign's number is in the question. */
static void grant(bool is_pre_vote)
{
    struct wire_message asked;
    const struct fixture_post *post = fixture_post_to("/raft/vote", "n2");

    fixture_decode(post, &asked);
    const struct raft_message answer = {
        .type = RAFT_VOTE_RESPONSE,
        .term = is_pre_vote ? 0 : asked.message.term,
        .vote_response = {.pre_vote = is_pre_vote,
                          .granted = true,
                          .request_term = asked.message.term,
                          .campaign = asked.message.vote_request.campaign},
    };
    fixture_reply("/raft/vote", "n2", &answer);
}

void fixture_lead(void)
{
    fixture_form();
    fixture_peer("n3")->feature_level = fixture.others_level;
    fixture_wait(2 * fixture.options.election_timeout_ms);
    fixture_wait(fixture.options.election_timeout_ms / 4);
    grant(true);
    fixture_persist();
    grant(false);
    ck_assert_int_eq(fixture.node->context.view.role, RAFT_LEADER);
    fixture_persist();
    fixture_accept("n2", 1, 1);
    fixture_persist();
    ck_assert(fixture.node->context.view.is_term_committed);
    ck_assert(fixture.node->context.is_firm);
}

void fixture_request(struct http_exchange *exchange, const char *path, struct rk_buf *body)
{
    *exchange = (struct http_exchange){
        .request = {.method = HTTP_POST, .target = path, .body = rk_buf_bytes(body)},
    };
    rk_buf_init(&exchange->body, 0);
    node_peer_request(fixture.node, exchange, &exchange->request);
}

void fixture_receive(struct http_exchange *exchange, const char *name,
                     const struct raft_message *message)
{
    const struct peer *peer = fixture_peer(name);
    const struct wire_envelope envelope = fixture_envelope(peer);
    struct raft_message addressed = *message;
    struct rk_buf body;

    addressed.from = peer->id;
    addressed.to = fixture.node->context.id;
    rk_buf_init(&body, POST_BODY_MAX);
    wire_encode_message(&envelope, &addressed, NULL, (struct rk_bytes){0}, &body);
    fixture_request(exchange, wire_path(message->type), &body);
    rk_buf_done(&body);
}

void fixture_exchange_done(struct http_exchange *exchange)
{
    rk_buf_done(&exchange->body);
}

void fixture_accept(const char *name, raft_index match, uint64_t sequence)
{
    const struct raft_message response = {
        .type = RAFT_APPEND_RESPONSE,
        .term = 1,
        .append_response = {.accepted = true, .match = match, .sequence = sequence}};

    fixture_reply("/raft/append", name, &response);
}

void fixture_follow(const char *name, raft_term term)
{
    struct http_exchange exchange;

    fixture_receive(&exchange, name,
                    &(struct raft_message){.type = RAFT_HEARTBEAT_REQUEST, .term = term});
    fixture_persist();
    fixture_exchange_done(&exchange);
}

void fixture_advance(uint64_t ms)
{
    fixture.now_ms += ms;
    fixture.node->context.now_ms = fixture.now_ms;
}

enum rk_status fixture_forward_status(const struct http_exchange *exchange)
{
    struct wire_forward_answer *answer = rk_heap_zalloc(1, sizeof(*answer));
    const char *reason = NULL;

    ck_assert_uint_eq(exchange->answers, 1);
    ck_assert_int_eq(wire_decode_forward_answer(rk_buf_bytes(&exchange->body), answer, &reason),
                     RK_OK);
    const enum rk_status status = answer->items[0].status;
    rk_heap_free(answer);
    return status;
}

void fixture_answer_new(const char *name)
{
    const struct wire_identity identity = fixture_new_identity(name);

    fixture_answer_as(name, &identity);
}

void fixture_decode(const struct fixture_post *post, struct wire_message *ret)
{
    const char *reason = NULL;

    ck_assert_ptr_nonnull(post);
    ck_assert_int_eq(wire_decode_message(rk_buf_bytes(&post->body), post->path, true, ret, &reason),
                     RK_OK);
}

void fixture_store_snapshot(struct snap_store *snaps, struct log_store *store,
                            const struct snap_info *info, uint64_t time_ms)
{
    const struct sm_place place = {.term = 1, .index = info->ref.id.index, .time_ms = time_ms};
    struct snap_work work = {.store = snaps};
    struct snap_job *job = snap_job_new(SNAP_TAKE);
    struct rk_buf config;

    job->sm = sm_new();
    sm_skip(job->sm, &place);
    job->root = sm_publish(job->sm);
    job->info = *info;
    ck_assert(!snap_work_run(&work, job));
    while (snap_work_slice(&work) == NULL) {
    }
    ck_assert_int_eq(job->status, RK_OK);
    rk_buf_init(&config, 4096);
    membership_encode(&info->membership, &config);
    const struct log_snapshot noted = {.id = job->info.ref.id,
                                       .chain = job->info.chain,
                                       .config_index = info->config_index,
                                       .config = rk_buf_bytes(&config),
                                       .size = job->info.ref.size,
                                       .digest = job->info.ref.digest};
    ck_assert_int_eq(log_store_add_snapshot(store, &noted), RK_OK);
    rk_buf_done(&config);
    snap_job_free(job);
}

void fixture_answer_as(const char *name, const struct wire_identity *identity)
{
    fixture_identify(fixture_post_to("/raft/identity", name), identity);
}

uint64_t fixture_heartbeat_round(const char *name)
{
    static struct wire_message sent;

    fixture_decode(fixture_post_to("/raft/append", name), &sent);
    ck_assert_int_eq(sent.message.type, RAFT_HEARTBEAT_REQUEST);
    return sent.message.heartbeat_request.round;
}

void fixture_forward(struct http_exchange *exchange, const struct rk_buf *frames, uint32_t count,
                     struct rk_buf *body)
{
    static struct wire_forward forward;

    forward.envelope = fixture_envelope(fixture_peer("n2"));
    forward.count = count;
    for (uint32_t i = 0; i < count; i++) {
        forward.payloads[i] = command_frame_payload(&frames[i]);
    }
    rk_buf_init(body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_forward(&forward, body);
    fixture_request(exchange, "/raft/forward", body);
}
