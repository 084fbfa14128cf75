/* Linearizable reads (dissertation 6.4). test_node_reads.c covers leases and most timeouts. */
#include "unit/node/request/reads_fixture.h"

#include "support/run.h"

enum { TIMEOUT_MS = 300, BACKLOG = 1100, PENDING = -1 };

static struct node_reads *reads;
static struct client_request requests[BACKLOG];
static int outcomes[BACKLOG];       /* PENDING, or the status of the only completion */
static struct http_exchange remote; /* a follower's read-index request */

static void completed(struct client_request *request)
{
    ck_assert_int_eq(outcomes[request - requests], PENDING);
    outcomes[request - requests] = (int)request->status;
}

static void add_read(uint32_t i)
{
    outcomes[i] = PENDING;
    requests[i] = (struct client_request){
        .kind = CLIENT_READ, .completed = completed, .give_up_ms = fixture.now_ms + TIMEOUT_MS};
    reads_ask(reads, &requests[i]);
}

static void add_remote(void)
{
    receive_read_index(&remote, encode_read_index(read_index_from("n2", 0)));
}

static void turn(void)
{
    reads_turn(reads);
    fixture_apply();
    reads_applied(reads);
    completions_flush(&fixture.node->completions);
}

/* n2 acknowledges the latest heartbeat, which completes a quorum. */
static void confirm_round(void)
{
    fixture_reply("/raft/append", "n2",
                  &(struct raft_message){
                      .type = RAFT_HEARTBEAT_RESPONSE,
                      .term = 1,
                      .heartbeat_response = {.round = fixture_heartbeat_round("n2"), .last = 1},
                  });
}

static struct fixture_post *request_to_leader(void)
{
    return fixture_post_to("/raft/read-index", "n3");
}

static void leader_responds(raft_index read_index)
{
    struct rk_buf body = encode_read_index(read_index_from("n3", read_index));

    ck_assert_ptr_nonnull(request_to_leader());
    fixture_answer(request_to_leader(), &body);
}

/* Serves the reads that are due as if entries were applied only up to `index`. */
static void serve_at(raft_index index)
{
    const raft_index last_applied = fixture.node->context.last_applied;

    fixture.node->context.last_applied = index;
    reads_applied(reads);
    fixture.node->context.last_applied = last_applied;
    completions_flush(&fixture.node->completions);
}

/* A leader that has applied entry 1 and has no heartbeat in flight to n2. */
static void setup(void)
{
    fixture_open();
    fixture_lead();
    confirm_round();
    reads = &fixture.node->reads;
    remote = (struct http_exchange){.answers = 0};
}

static void teardown(void)
{
    fixture_close();
    fixture_exchange_done(&remote);
}

START_TEST(read_is_served_when_its_index_is_confirmed_and_applied)
{
    add_read(0);
    turn();
    confirm_round();
    serve_at(0);
    ck_assert_int_eq(outcomes[0], PENDING);
    serve_at(1);
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert(reads_are_idle(reads));
}
END_TEST

/* Heartbeats that were sent before a read arrived cannot confirm that read. */
START_TEST(waiting_reads_share_a_round_and_later_reads_need_another)
{
    add_read(0);
    add_read(1);
    turn();
    add_read(2);
    turn();
    confirm_round();
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], RK_OK);
    ck_assert_int_eq(outcomes[2], PENDING);
}
END_TEST

START_TEST(requested_round_is_over_once_confirmed)
{
    const uint64_t round = reads_want_round(reads);

    turn();
    ck_assert(!reads_round_is_over(reads, round));
    confirm_round();
    turn();
    ck_assert(reads_round_is_over(reads, round));
}
END_TEST

/* Each step of the core reports only some of the confirmed batches, and one iteration of the event loop
 * may step it many times before it delivers the results. */
START_TEST(backlog_of_confirmations_fits_into_the_results)
{
    for (uint32_t i = 0; i < BACKLOG; i++) {
        add_read(i);
        reads_turn(reads);
    }
    add_remote();
    turn();
    confirm_round();
    confirm_round();
    for (uint32_t i = 0; i < BACKLOG / RAFT_OUT_READS_MAX; i++) {
        consensus_turn(&fixture.node->consensus);
    }
    turn();
    confirm_round();
    turn();
    for (uint32_t i = 0; i < BACKLOG; i++) {
        ck_assert_int_eq(outcomes[i], RK_OK);
    }
    ck_assert_int_eq(decode_read_index(&remote.body).status, RK_OK);
}
END_TEST

/* The context is made to claim a leadership that the core does not have. */
START_TEST(reads_that_the_core_rejects_keep_waiting)
{
    follow_n3();
    add_read(0);
    add_remote();
    fixture.node->context.view.role = RAFT_LEADER;
    reads_turn(reads);
    ck_assert_ptr_eq(reads->waiting.first, &requests[0]);
    ck_assert_ptr_nonnull(reads->remotes);
    ck_assert_ptr_null(reads->batches.first);
}
END_TEST

START_TEST(follower_gets_its_read_index_when_the_round_is_confirmed)
{
    add_remote();
    turn();
    ck_assert_uint_eq(remote.answers, 0);
    confirm_round();
    const struct wire_read_index response = decode_read_index(&remote.body);
    ck_assert_uint_eq(remote.answers, 1);
    ck_assert_uint_eq(response.envelope.to, fixture_peer("n2")->id);
    ck_assert_uint_eq(response.term, 1);
    ck_assert_int_eq(response.status, RK_OK);
    ck_assert_uint_eq(response.read_index, 1);
}
END_TEST

START_TEST(follower_gives_out_no_read_index)
{
    follow_n3();
    add_remote();
    turn();
    ck_assert_int_eq(decode_read_index(&remote.body).status, RK_NOT_LEADER);
}
END_TEST

START_TEST(follower_sends_one_request_for_all_waiting_reads)
{
    follow_n3();
    add_read(0);
    add_read(1);
    turn();
    const uint64_t asked_ms = fixture.now_ms;
    fixture_advance(30);
    leader_responds(6);
    ck_assert_ptr_null(request_to_leader());
    serve_at(5);
    ck_assert_int_eq(outcomes[0], PENDING);
    ck_assert_uint_eq(fixture.node->context.current_as_of_ms, 0);
    serve_at(6);
    ck_assert_uint_eq(fixture.node->context.current_as_of_ms, asked_ms);
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], RK_OK);
}
END_TEST

START_TEST(requests_in_flight_are_bounded)
{
    follow_n3();
    const uint32_t before = fixture.posts_count;
    for (uint32_t i = 0; i <= NODE_READ_INDEX_MAX; i++) {
        add_read(i);
        turn();
    }
    ck_assert_uint_eq(fixture.posts_count - before, NODE_READ_INDEX_MAX);
    leader_responds(1);
    turn();
    ck_assert_uint_eq(fixture.posts_count - before, NODE_READ_INDEX_MAX + 1);
}
END_TEST

/* The read keeps its place in the queue, which is ordered by timeout. */
START_TEST(lost_request_is_repeated_after_a_pause)
{
    follow_n3();
    add_read(0);
    turn();
    add_read(1);
    fixture_lose(request_to_leader(), RK_UNKNOWN);
    ck_assert_ptr_eq(reads->waiting.first, &requests[0]);
    turn();
    ck_assert_ptr_null(request_to_leader());
    ck_assert_uint_eq(reads_deadline_ms(reads), fixture.now_ms + NODE_RETRY_MS);
    fixture_wait(NODE_RETRY_MS);
    turn();
    leader_responds(1);
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
}
END_TEST

START_TEST(request_that_cannot_be_sent_leaves_the_reads_waiting)
{
    follow_n3();
    fixture.node->peers.count = 0;
    add_read(0);
    turn();
    fixture.node->peers.count = 2;
    ck_assert_int_eq(outcomes[0], PENDING);
    ck_assert_uint_eq(reads->in_flight, 0);
    ck_assert_uint_eq(reads->waiting.count, 1);
}
END_TEST

START_TEST(read_without_a_leader_fails_at_its_timeout)
{
    struct node_context *context = &fixture.node->context;

    follow_n3();
    context->view.leader = 0;
    add_read(0);
    ck_assert_uint_eq(reads_deadline_ms(reads), context->now_ms + TIMEOUT_MS);
    context->now_ms += TIMEOUT_MS - 1;
    turn();
    ck_assert_int_eq(outcomes[0], PENDING);
    context->now_ms++;
    turn();
    ck_assert_int_eq(outcomes[0], RK_NO_LEADER);
}
END_TEST

START_TEST(pending_batch_sets_a_deadline)
{
    add_read(0);
    turn();
    ck_assert_uint_le(reads_deadline_ms(reads), fixture.now_ms + NODE_EXPIRE_MS);
}
END_TEST

START_TEST(expired_lease_serves_no_read)
{
    fixture.options.lease_reads = true;
    lease_publish(&fixture.node->consensus.lease, fixture.now_ms, 1);
    add_read(0);
    turn();
    ck_assert_int_eq(outcomes[0], PENDING);
}
END_TEST

/* Read 0 is confirmed, read 1 and the follower's request are unconfirmed, read 2 is in no batch. */
static void add_reads_at_every_stage(void)
{
    add_read(0);
    turn();
    confirm_round();
    add_read(1);
    add_remote();
    reads_turn(reads);
    add_read(2);
}

START_TEST(lost_leadership_keeps_confirmed_reads_and_retries_the_rest)
{
    add_reads_at_every_stage();
    follow_n3();
    ck_assert_int_eq(decode_read_index(&remote.body).status, RK_NOT_LEADER);
    ck_assert_ptr_eq(reads->waiting.first, &requests[1]);
    ck_assert_ptr_eq(reads->waiting.last, &requests[2]);
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], PENDING);
}
END_TEST

START_TEST(confirmation_and_loss_of_leadership_may_be_delivered_together)
{
    const struct raft_message acknowledgement = {.type = RAFT_HEARTBEAT_RESPONSE,
                                                 .from = fixture_peer("n2")->id,
                                                 .to = fixture.node->context.id,
                                                 .term = 1,
                                                 .heartbeat_response = {.round = 2, .last = 1}};
    const struct raft_event event = {.type = RAFT_EVENT_RECEIVED, .message = &acknowledgement};

    add_read(0);
    turn();
    add_read(1);
    turn();
    ck_assert_int_eq(consensus_step(&fixture.node->consensus, &event), RK_OK);
    ck_assert_uint_eq(fixture.node->consensus.results.reads_count, 1);
    follow_n3();
    turn();
    ck_assert_int_eq(outcomes[0], RK_OK);
    ck_assert_int_eq(outcomes[1], PENDING);
    ck_assert_ptr_nonnull(request_to_leader());
}
END_TEST

START_TEST(stop_fails_every_read)
{
    add_reads_at_every_stage();
    reads_stop(reads);
    completions_flush(&fixture.node->completions);
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert_int_eq(outcomes[i], RK_NO_LEADER);
    }
    ck_assert_int_eq(decode_read_index(&remote.body).status, RK_NOT_LEADER);
    ck_assert(reads_are_idle(reads));
}
END_TEST

TEST_SUITE(reads)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, read_is_served_when_its_index_is_confirmed_and_applied);
    tcase_add_test(tcase, waiting_reads_share_a_round_and_later_reads_need_another);
    tcase_add_test(tcase, requested_round_is_over_once_confirmed);
    tcase_add_test(tcase, backlog_of_confirmations_fits_into_the_results);
    tcase_add_test(tcase, reads_that_the_core_rejects_keep_waiting);
    tcase_add_test(tcase, follower_gets_its_read_index_when_the_round_is_confirmed);
    tcase_add_test(tcase, follower_gives_out_no_read_index);
    tcase_add_test(tcase, follower_sends_one_request_for_all_waiting_reads);
    tcase_add_test(tcase, requests_in_flight_are_bounded);
    tcase_add_test(tcase, lost_request_is_repeated_after_a_pause);
    tcase_add_test(tcase, request_that_cannot_be_sent_leaves_the_reads_waiting);
    tcase_add_test(tcase, read_without_a_leader_fails_at_its_timeout);
    tcase_add_test(tcase, pending_batch_sets_a_deadline);
    tcase_add_test(tcase, expired_lease_serves_no_read);
    tcase_add_test(tcase, lost_leadership_keeps_confirmed_reads_and_retries_the_rest);
    tcase_add_test(tcase, confirmation_and_loss_of_leadership_may_be_delivered_together);
    tcase_add_test(tcase, stop_fails_every_read);
}
