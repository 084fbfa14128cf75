/* Linearizable reads of a node: nobody waits for ever, nobody is answered twice (diss. 6.4). */
#include "unit/node/node_fixture.h"

#include "support/run.h"

enum { READS_MAX = 1100 };

static struct client_request requests[READS_MAX];
static struct http_exchange exchanges[READS_MAX];

/* The part's own turn, in which it asks for read indexes. */
static void ask_on(void)
{
    reads_turn(&fixture.node->reads);
}

/* A client's read that comes in now and may wait for `ms`. */
static struct client_request *read_begin(uint32_t i, uint64_t ms)
{
    exchanges[i] = (struct http_exchange){.answers = 0};
    requests[i] = (struct client_request){
        .kind = CLIENT_READ,
        .exchange = &exchanges[i],
        .give_up_ms = fixture.now_ms + ms,
    };
    reads_ask(&fixture.node->reads, &requests[i]);
    ask_on();
    return &requests[i];
}

static void turn(void)
{
    ask_on();
    fixture_apply();
    reads_applied(&fixture.node->reads);
    completions_flush(&fixture.node->completions);
}

static void confirm_round(uint64_t round)
{
    fixture_reply("/raft/append", "n2",
                  &(struct raft_message){
                      .type = RAFT_HEARTBEAT_RESPONSE,
                      .term = 1,
                      .heartbeat_response = {.round = round, .last = 1, .commit_index = 1},
                  });
}

/* A whole snapshot may be far behind what this node had applied, and answered, before. */
START_TEST(stale_reads_of_a_node_just_started_wait_for_what_its_log_held)
{
    struct node *node = fixture.node;

    fixture_lead();
    fixture_apply();
    node->status.numbers.has_caught_up = false;
    node->status.log_end_at_start = 5;
    node->context.view.last.index = 7;
    status_turn(&node->status);
    ck_assert(!node_has_caught_up(node));

    node->context.view.last.index =
        node->context.view.commit_index; /* no leader has the end of it */
    status_turn(&node->status);
    ck_assert(node_has_caught_up(node));
}
END_TEST

START_TEST(read_is_answered_when_its_round_is_confirmed)
{
    fixture_lead();
    confirm_round(fixture_heartbeat_round("n2"));
    const struct client_request *request = read_begin(0, 1000);
    turn();
    ck_assert_uint_eq(exchanges[0].answers, 0);

    confirm_round(fixture_heartbeat_round("n2"));
    turn();
    ck_assert_uint_eq(exchanges[0].answers, 1);
    ck_assert_int_eq(request->status, RK_OK);
}
END_TEST

/* 98: a read joins the next round, never the one under way. */
START_TEST(read_is_not_confirmed_by_the_round_under_way_when_it_came)
{
    fixture_lead();
    const uint64_t before = fixture_heartbeat_round("n2");
    (void)read_begin(0, 1000);
    confirm_round(before);
    turn();

    ck_assert_uint_eq(exchanges[0].answers, 0);
}
END_TEST

/* The core holds a bounded number of reads; those it took it will name again. */
START_TEST(reads_beyond_what_the_core_takes_wait_and_all_are_answered)
{
    fixture_lead();
    confirm_round(fixture_heartbeat_round("n2"));
    for (uint32_t i = 0; i < READS_MAX; i++) {
        (void)read_begin(i, 10000);
    }
    ck_assert_uint_gt(fixture.node->reads.waiting.count, 0);
    for (uint32_t i = 0; i < 40; i++) {
        if (fixture_post_to("/raft/append", "n2") != NULL) {
            confirm_round(fixture_heartbeat_round("n2"));
        }
        fixture_wait(fixture.options.heartbeat_interval_ms);
        turn();
    }

    for (uint32_t i = 0; i < READS_MAX; i++) {
        ck_assert_uint_eq(exchanges[i].answers, 1);
        ck_assert_int_eq(requests[i].status, RK_OK);
    }
}
END_TEST

START_TEST(read_whose_round_is_never_confirmed_ends_without_a_leader)
{
    fixture_lead();
    const struct client_request *request = read_begin(0, 300);
    fixture_wait(299);
    turn();
    ck_assert_uint_eq(exchanges[0].answers, 0);
    fixture_wait(NODE_EXPIRE_MS);
    turn();

    ck_assert_uint_eq(exchanges[0].answers, 1);
    ck_assert_int_eq(request->status, RK_NO_LEADER);
}
END_TEST

/* The leader gave an index and fell silent before this node learned that it is committed. */
START_TEST(confirmed_read_whose_index_is_never_reached_ends_without_a_leader)
{
    fixture_form();
    const struct client_request *request = read_begin(0, 300);
    struct read_batch *batch = read_batches_add(&fixture.node->reads.batches);
    batch->is_confirmed = true;
    batch->read_index = 9;
    client_list_move(&batch->clients, &fixture.node->reads.waiting);
    fixture_wait(300);
    turn();

    ck_assert_uint_eq(exchanges[0].answers, 1);
    ck_assert_int_eq(request->status, RK_NO_LEADER);
}
END_TEST

/* There is a leader, and it answers: this node is what the client waits for. */
START_TEST(read_that_waits_in_vain_for_this_node_says_so)
{
    fixture_lead();
    const struct client_request *request = read_begin(0, 300);
    struct read_batch *batch = read_batches_add(&fixture.node->reads.batches);
    client_list_move(&batch->clients, &fixture.node->reads.batches.first->clients);
    batch->is_confirmed = true;
    batch->read_index = fixture.node->context.last_applied + 1;
    fixture_wait(300);
    turn();

    ck_assert_uint_eq(exchanges[0].answers, 1);
    ck_assert_int_eq(request->status, RK_LAGGING);
}
END_TEST

START_TEST(unconfirmed_read_is_asked_again_when_leadership_is_lost)
{
    struct http_exchange exchange;

    fixture_lead();
    (void)read_begin(0, 1000);
    fixture_receive(&exchange, "n3",
                    &(struct raft_message){.type = RAFT_HEARTBEAT_REQUEST, .term = 2});

    ck_assert_uint_eq(fixture.node->reads.waiting.count, 1);
    ck_assert(fixture.node->reads.batches.first == NULL);
    ask_on();
    ck_assert(fixture_post_to("/raft/read-index", "n3") != NULL);
    fixture_persist();
    fixture_exchange_done(&exchange);
}
END_TEST

/* A question that the leader did not answer waits in its old place. */
START_TEST(lost_question_to_the_leader_is_asked_again)
{
    fixture_form();
    fixture_follow("n3", 2);
    (void)read_begin(0, 1000);
    fixture_lose(fixture_post_to("/raft/read-index", "n3"), RK_UNKNOWN);
    ck_assert_uint_eq(fixture.node->reads.waiting.count, 1);
    ck_assert_uint_eq(fixture.node->reads.in_flight, 0);

    fixture_wait(NODE_RETRY_MS);
    ask_on();
    ck_assert(fixture_post_to("/raft/read-index", "n3") != NULL);
    ck_assert_uint_eq(exchanges[0].answers, 0);
}
END_TEST

START_TEST(stop_ends_every_read)
{
    fixture_lead();
    (void)read_begin(0, 1000);
    reads_stop(&fixture.node->reads);

    completions_flush(&fixture.node->completions);
    ck_assert(reads_are_idle(&fixture.node->reads));
    ck_assert_uint_eq(exchanges[0].answers, 1);
}
END_TEST

/* 6.4.1: no lease unless asked for; then from the first confirmed round on, as far as the clock of
 * boot goes and as this node has applied. */
START_TEST(lease_is_published_when_it_is_asked_for)
{
    fixture_lead();
    confirm_round(fixture_heartbeat_round("n2"));
    ck_assert(!node_lease_holds(fixture.node, UINT64_MAX));

    fixture_close();
    fixture_open();
    fixture.options.lease_reads = true;
    fixture.options.lease_drift_percent = 1;
    fixture_lead();
    confirm_round(fixture_heartbeat_round("n2"));
    ck_assert(node_lease_holds(fixture.node, fixture.node->context.view.commit_index));
    ck_assert(!node_lease_holds(fixture.node, fixture.node->context.view.commit_index - 1));
    fixture.now_ms += fixture.options.election_timeout_ms;
    ck_assert(!node_lease_holds(fixture.node, UINT64_MAX));
}
END_TEST

/* A loop that saw the root a moment before the commit was applied: no round is needed here either,
 * but for a read that asks for one. */
START_TEST(lease_serves_reads_but_strict_ones)
{
    fixture.options.lease_reads = true;
    consensus_start(&fixture.node->consensus, &(struct raft_restored){.base = {0}});
    fixture_lead();
    confirm_round(fixture_heartbeat_round("n2"));
    turn();
    const struct client_request *request = read_begin(0, 1000);
    turn();
    ck_assert_uint_eq(exchanges[0].answers, 1);
    ck_assert_int_eq(request->status, RK_OK);

    exchanges[1] = (struct http_exchange){.answers = 0};
    requests[1] = (struct client_request){.kind = CLIENT_READ,
                                          .exchange = &exchanges[1],
                                          .is_strict = true,
                                          .give_up_ms = fixture.now_ms + 1000};
    reads_ask(&fixture.node->reads, &requests[1]);
    turn();
    ck_assert_uint_eq(exchanges[1].answers, 0);
    confirm_round(fixture_heartbeat_round("n2"));
    turn();
    ck_assert_uint_eq(exchanges[1].answers, 1);
}
END_TEST

/* The original commits writes in the same term, which the clone of a leader never sees. */
START_TEST(clone_serves_no_read_under_its_lease)
{
    struct node_context *context = &fixture.node->context;

    fixture.options.lease_reads = true;
    consensus_start(&fixture.node->consensus, &(struct raft_restored){.base = {0}});
    fixture_lead();
    confirm_round(fixture_heartbeat_round("n2"));
    turn();
    ck_assert(node_lease_holds(fixture.node, context->view.commit_index));

    context->is_copy = true;
    fixture.now_ms += fixture.options.heartbeat_interval_ms;
    node_turn(fixture.node);
    ck_assert_uint_gt(context->view.lease_end_ms, fixture.now_ms);
    ck_assert(!node_lease_holds(fixture.node, context->view.commit_index));
    const struct client_request *request = read_begin(0, 1000);
    turn();
    ck_assert(exchanges[0].answers == 0 || request->status != RK_OK);
}
END_TEST

/* -- a whole turn, in which nothing comes of the disk or the sockets -- */

START_TEST(round_reaches_a_follower_that_stands_by_after_its_pause)
{
    fixture_lead();
    struct standby *standby = &fixture_peer("n2")->standby;

    (void)read_begin(0, 1000);
    const uint64_t round = fixture_heartbeat_round("n2");
    confirm_round(round);
    standby->is_on[STANDBY_HEARTBEATS] = true;
    standby->due_ms[STANDBY_HEARTBEATS] = fixture.now_ms + STANDBY_PAUSE_MS;
    (void)read_begin(1, 1000);
    node_turn(fixture.node);
    const uint32_t posts_count = fixture.posts_count;
    ck_assert_uint_eq(node_deadline_ms(fixture.node), fixture.now_ms + STANDBY_PAUSE_MS);
    fixture_wait(STANDBY_PAUSE_MS);
    node_turn(fixture.node);
    ck_assert_uint_eq(fixture.posts_count, posts_count + 1);
    ck_assert_uint_eq(fixture_heartbeat_round("n2"), round + 1);
}
END_TEST

TEST_SUITE(node_reads)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_test(tcase, stale_reads_of_a_node_just_started_wait_for_what_its_log_held);
    tcase_add_test(tcase, read_is_answered_when_its_round_is_confirmed);
    tcase_add_test(tcase, read_is_not_confirmed_by_the_round_under_way_when_it_came);
    tcase_add_test(tcase, reads_beyond_what_the_core_takes_wait_and_all_are_answered);
    tcase_add_test(tcase, read_whose_round_is_never_confirmed_ends_without_a_leader);
    tcase_add_test(tcase, confirmed_read_whose_index_is_never_reached_ends_without_a_leader);
    tcase_add_test(tcase, read_that_waits_in_vain_for_this_node_says_so);
    tcase_add_test(tcase, unconfirmed_read_is_asked_again_when_leadership_is_lost);
    tcase_add_test(tcase, lost_question_to_the_leader_is_asked_again);
    tcase_add_test(tcase, stop_ends_every_read);
    tcase_add_test(tcase, lease_is_published_when_it_is_asked_for);
    tcase_add_test(tcase, lease_serves_reads_but_strict_ones);
    tcase_add_test(tcase, clone_serves_no_read_under_its_lease);
    tcase_add_test(tcase, round_reaches_a_follower_that_stands_by_after_its_pause);
}
