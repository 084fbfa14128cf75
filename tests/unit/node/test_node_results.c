/* Tests that the event loop delivers the results of the Raft core: all of them, in the right order, and
 * before it sleeps. The node starts as the leader of term 1. */
#include "unit/node/node_fixture.h"

#include "node/common/command_frame.h"
#include "support/run.h"

enum { BACKLOG = 1000, REQUESTS_MAX = BACKLOG + 2, BODY_SIZE_MAX = 1 << 16 };

static struct node *node;
static struct client_request requests[REQUESTS_MAX];
static struct http_exchange exchanges[REQUESTS_MAX];
static uint32_t requests_count;

/* A request from another node. Its body must stay valid while the node holds the request. */
struct peer_request {
    struct http_exchange exchange;
    struct rk_buf body;
};
static struct peer_request peer_requests[3];
static uint32_t peer_requests_count;

static void setup(void)
{
    fixture_open();
    fixture_lead();
    node = fixture.node;
    node->health.due_ms = UINT64_MAX;      /* its entries would shift the indexes */
    node->journal_feed.announced_term = 1; /* and so would this one */
    requests_count = peer_requests_count = 0;
}

static void teardown(void)
{
    fixture_close();
    for (uint32_t i = 0; i < requests_count; i++) {
        rk_buf_done(&requests[i].frame);
        sm_result_done(&requests[i].result);
    }
    for (uint32_t i = 0; i < peer_requests_count; i++) {
        fixture_exchange_done(&peer_requests[i].exchange);
        rk_buf_done(&peer_requests[i].body);
    }
}

/* -- clients -- */

static const struct sm_command put = {
    .type = SM_COMMAND_KV_PUT,
    .put = {.key = {.data = (const uint8_t *)"k", .size = 1}},
};

static const struct client_request *submit(enum client_kind kind)
{
    struct client_request *request = &requests[requests_count];

    exchanges[requests_count] = (struct http_exchange){.answers = 0};
    *request = (struct client_request){.kind = kind, .exchange = &exchanges[requests_count++]};
    if (kind == CLIENT_WRITE) {
        request->frame = command_frame(&put);
    }
    ck_assert_int_eq(node_submit(node, &request, 1), RK_OK);
    return request;
}

static void assert_completed(const struct client_request *request, enum rk_status status)
{
    ck_assert_uint_eq(request->exchange->answers, 1);
    ck_assert_int_eq(request->status, status);
}

/* Runs the event loop for as long as it would run without sleeping. */
static void run_until_asleep(void)
{
    uint32_t turns = 0;

    do {
        ck_assert_uint_lt(turns++, 100);
        fixture_turn();
    } while (node_deadline_ms(node) <= fixture.now_ms);
}

/* -- n2 as a follower -- */

static struct raft_message heartbeat_response(void)
{
    return (struct raft_message){
        .type = RAFT_HEARTBEAT_RESPONSE,
        .term = 1,
        .from = fixture_peer("n2")->id,
        .to = node->context.id,
        .heartbeat_response = {.round = fixture_heartbeat_round("n2"),
                               .last = 1,
                               .commit_index = 1},
    };
}

static void confirm_round(void)
{
    const struct raft_message response = heartbeat_response();

    fixture_reply("/raft/append", "n2", &response);
}

/* Unlike fixture_reply(), this leaves the results undelivered. */
static void step_received(const struct raft_message *message)
{
    const struct raft_event event = {.type = RAFT_EVENT_RECEIVED, .message = message};

    ck_assert_int_eq(consensus_step(&node->consensus, &event), RK_OK);
}

/* -- n2 as the leader of term 2 -- */

/* Encodes an append of one committed put. *chain is that of `previous`, and becomes that of the put. */
static struct peer_request *encode_append(struct raft_entry_id previous, uint64_t *chain)
{
    struct peer_request *request = &peer_requests[peer_requests_count++];
    const struct wire_envelope envelope = fixture_envelope(fixture_peer("n2"));
    const struct wire_append_extra extra = {.previous_chain = *chain};
    const struct rk_frame_place place = {
        .term = 2, .index = previous.index + 1, .chain_previous = *chain};
    const struct raft_message message = {
        .type = RAFT_APPEND_REQUEST,
        .term = 2,
        .from = envelope.from,
        .to = envelope.to,
        .append_request = {.previous = previous,
                           .entries_last = place.index,
                           .entries_count = 1,
                           .leader_commit = place.index,
                           .sequence = 1},
    };
    struct rk_buf frame = command_frame(&put);

    *chain = rk_frame_seal(frame.data, (uint32_t)frame.size, &place);
    rk_buf_init(&request->body, BODY_SIZE_MAX);
    wire_encode_message(&envelope, &message, &extra, rk_buf_bytes(&frame), &request->body);
    rk_buf_done(&frame);
    return request;
}

static void receive(struct peer_request *request)
{
    fixture_request(&request->exchange, "/raft/append", &request->body);
}

/* n2 takes over, and puts an entry of its own at index 2. Returns the chain of that entry. */
static uint64_t receive_entry_of_new_leader(void)
{
    uint64_t chain = tail_get(&node->log.tail, 1)->chain;

    receive(encode_append((struct raft_entry_id){.term = 1, .index = 1}, &chain));
    ck_assert_int_eq(node->context.view.role, RAFT_FOLLOWER);
    return chain;
}

/* -- reads -- */

/* While a heartbeat round is slow, each iteration adds a batch of reads. Once they are confirmed, every
 * step of the core reports some of them, and one iteration makes several steps in a row. */
START_TEST(backlog_of_confirmed_reads_is_delivered_from_many_steps)
{
    confirm_round();
    for (uint32_t i = 0; i < BACKLOG; i++) {
        (void)submit(CLIENT_READ);
        fixture_turn();
    }
    confirm_round();
    confirm_round();

    (void)submit(CLIENT_WRITE);
    (void)submit(CLIENT_READ);
    for (struct fixture_post *post = fixture_post_to("/raft/append", "n3"); post != NULL;
         post = fixture_post_to("/raft/append", "n3")) {
        fixture_lose(post, RK_IO);
    }
    run_until_asleep();
    confirm_round(); /* for the reads that had to wait for a batch */
    run_until_asleep();

    for (uint32_t i = 0; i < BACKLOG; i++) {
        assert_completed(&requests[i], RK_OK);
    }
}
END_TEST

START_TEST(read_that_was_confirmed_before_leadership_was_lost_is_served)
{
    confirm_round();
    const struct client_request *read = submit(CLIENT_READ);
    fixture_turn();

    struct raft_message response = heartbeat_response();
    step_received(&response);
    response.term = 2;
    step_received(&response);
    ck_assert_int_eq(node->context.view.role, RAFT_FOLLOWER);
    fixture_turn();
    assert_completed(read, RK_OK);
}
END_TEST

START_TEST(unconfirmed_read_is_retried_at_the_new_leader)
{
    const struct client_request *read = submit(CLIENT_READ);

    fixture_turn();
    (void)receive_entry_of_new_leader();
    fixture_turn();
    ck_assert_uint_eq(read->exchange->answers, 0);

    struct fixture_post *post = fixture_post_to("/raft/read-index", "n2");
    ck_assert_ptr_nonnull(post);
    fixture_lose(post, RK_IO);
}
END_TEST

/* -- writes -- */

/* The second write is beyond the new leader's log, so only the truncation can resolve it. */
START_TEST(pitfall_113_truncated_writes_are_resolved_before_their_replacement_is_applied)
{
    const struct client_request *replaced = submit(CLIENT_WRITE);
    const struct client_request *removed = submit(CLIENT_WRITE);

    fixture_turn();
    ck_assert_uint_eq(node->context.view.last.index, 3);
    (void)receive_entry_of_new_leader();
    fixture_turn();

    ck_assert_uint_eq(node->context.last_applied, 2);
    assert_completed(replaced, RK_UNKNOWN);
    assert_completed(removed, RK_UNKNOWN);
    ck_assert_uint_eq(replaced->result.index, 0);
}
END_TEST

/* The node sleeps from deadline to deadline, and no peer responds. */
START_TEST(pending_write_is_resolved_one_election_timeout_after_the_leader_steps_down)
{
    const struct client_request *write = submit(CLIENT_WRITE);
    uint64_t led_until_ms = 0;

    for (uint32_t i = 0; i < 100 && write->exchange->answers == 0; i++) {
        const bool was_leader = context_is_leader(&node->context);
        fixture.now_ms = i == 0 ? fixture.now_ms : node_deadline_ms(node);
        run_until_asleep();
        led_until_ms = was_leader ? fixture.now_ms : led_until_ms;
    }
    assert_completed(write, RK_UNKNOWN);
    ck_assert_uint_eq(fixture.now_ms, led_until_ms + fixture.options.election_timeout_ms);
}
END_TEST

START_TEST(write_is_completed_in_the_iteration_that_commits_it)
{
    const struct client_request *write = submit(CLIENT_WRITE);

    fixture_turn();
    fixture_accept("n2", 2, 2);
    ck_assert_uint_le(node_deadline_ms(node), fixture.now_ms);
    run_until_asleep();
    ck_assert_uint_eq(write->exchange->answers, 0);

    ck_assert_int_eq(rk_queue_push(fixture.disk_results, fixture.jobs, fixture.jobs_count), RK_OK);
    fixture.jobs_count = 0;
    fixture_turn();
    assert_completed(write, RK_OK);
}
END_TEST

START_TEST(reordered_appends_are_applied_in_the_iteration_that_releases_them)
{
    uint64_t chain = receive_entry_of_new_leader();
    struct peer_request *third = encode_append((struct raft_entry_id){2, 2}, &chain);
    struct peer_request *fourth = encode_append((struct raft_entry_id){2, 3}, &chain);

    receive(fourth);
    run_until_asleep();
    ck_assert_uint_eq(node->context.last_applied, 2);
    receive(third);
    ck_assert_uint_le(node_deadline_ms(node), fixture.now_ms);
    fixture_turn();
    ck_assert_uint_eq(node->context.last_applied, 4);
}
END_TEST

/* -- snapshots -- */

/* n3 needs an entry that was compacted. Returns the number of snapshot offers. */
static uint32_t compact_and_count_offers(void)
{
    struct raft_snapshot snapshot = {.id = {.term = 1, .index = 1}, .config_index = 1};
    const struct raft_event compacted = {
        .type = RAFT_EVENT_COMPACTED,
        .compacted = {.snapshot = &snapshot, .base_index = 1, .lag_max = 1000}};
    struct raft_message response = heartbeat_response();

    membership_to_raft(&node->context.membership, &snapshot.config);
    ck_assert_int_eq(consensus_step(&node->consensus, &compacted), RK_OK);
    response.from = fixture_peer("n3")->id;
    response.heartbeat_response.last = response.heartbeat_response.commit_index = 0;
    ck_assert_int_eq(consensus_step(&node->consensus,
                                    &(struct raft_event){
                                        .type = RAFT_EVENT_UNREACHABLE,
                                        .peer = response.from,
                                    }),
                     RK_OK);
    step_received(&response);
    return node->consensus.results.offers_count;
}

START_TEST(snapshot_offer_is_delivered)
{
    ck_assert_uint_eq(compact_and_count_offers(), 1);
    node_deliver_results(node);
    ck_assert_uint_eq(node->consensus.results.offers_count, 0);
    ck_assert_uint_le(snapshots_deadline_ms(&node->snaps), fixture.now_ms); /* there is no file */
}
END_TEST

START_TEST(pitfall_85_removed_node_offers_no_snapshot)
{
    node->context.standing = STANDING_REMOVED;
    ck_assert_uint_eq(compact_and_count_offers(), 0);
}
END_TEST

/* -- stopping -- */

START_TEST(stop_completes_every_request_when_its_time_is_up)
{
    const struct client_request *write = submit(CLIENT_WRITE);
    const struct client_request *read = submit(CLIENT_READ);

    fixture_turn();
    atomic_store(&node->stop_by_ms, fixture.now_ms + 1);
    ck_assert(!node_stop_turn(node));
    fixture.now_ms++;
    fixture_turn();
    ck_assert(node_stop_turn(node));
    assert_completed(write, RK_UNKNOWN);
    assert_completed(read, RK_NO_LEADER);
}
END_TEST

TEST_SUITE(node_results)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, backlog_of_confirmed_reads_is_delivered_from_many_steps);
    tcase_add_test(tcase, read_that_was_confirmed_before_leadership_was_lost_is_served);
    tcase_add_test(tcase, unconfirmed_read_is_retried_at_the_new_leader);
    tcase_add_test(tcase,
                   pitfall_113_truncated_writes_are_resolved_before_their_replacement_is_applied);
    tcase_add_test(tcase,
                   pending_write_is_resolved_one_election_timeout_after_the_leader_steps_down);
    tcase_add_test(tcase, write_is_completed_in_the_iteration_that_commits_it);
    tcase_add_test(tcase, reordered_appends_are_applied_in_the_iteration_that_releases_them);
    tcase_add_test(tcase, snapshot_offer_is_delivered);
    tcase_add_test(tcase, pitfall_85_removed_node_offers_no_snapshot);
    tcase_add_test(tcase, stop_completes_every_request_when_its_time_is_up);
}
