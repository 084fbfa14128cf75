/* When a node sends handshakes, and to which peers. */
#include "node/bootstrap/handshake.h"

#include "base/frame.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

/* Runs the handshake timer and fails the requests. Checks their recipients, and the time until the next round
 * (0: none is scheduled). */
static void assert_round(bool to_n2, bool to_n3, uint64_t interval_ms)
{
    struct bootstrap *bootstrap = &fixture.node->bootstrap;

    handshake_turn(bootstrap);
    for (uint32_t i = 0; i < 2; i++) {
        struct fixture_post *post = fixture_post_to("/raft/identity", i == 0 ? "n2" : "n3");
        ck_assert((post != NULL) == (i == 0 ? to_n2 : to_n3));
        if (post != NULL) {
            fixture_lose(post, RK_IO);
        }
    }
    ck_assert_uint_eq(bootstrap->due_ms,
                      interval_ms == 0 ? UINT64_MAX : bootstrap->context->now_ms + interval_ms);
}

static void lead(void)
{
    fixture_lead();
    fixture_lose(fixture_post_to("/raft/identity", "n2"), RK_IO);
    fixture_lose(fixture_post_to("/raft/identity", "n3"), RK_IO);
    assert_round(false, false, 0);
}

static void follow(void)
{
    lead();
    fixture_follow("n2", 5);
    assert_round(false, false, 0);
}

START_TEST(new_node_contacts_all_peers_every_200_ms)
{
    assert_round(true, true, 200);
    fixture_wait(199);
    assert_round(false, false, 1);
    fixture_wait(1);
    assert_round(true, true, 200);
}
END_TEST

START_TEST(member_contacts_all_peers_every_second_while_it_has_no_leader)
{
    follow();
    fixture_wait(3 * (uint64_t)fixture.options.election_timeout_ms);
    assert_round(true, true, 1000);
}
END_TEST

START_TEST(leader_contacts_only_the_members_it_waits_for)
{
    struct node *node = fixture.node;
    struct membership *membership = &node->context.membership;

    lead();
    /* As if n2 had not started yet. */
    membership->members[membership_by_name(membership, "n2") - membership->members].incarnation = 0;
    peers_update(&node->peers, &node->context);
    assert_round(true, false, 1000);
    fixture_peer("n3")->refusals_reported = 1;
    fixture_advance(1000);
    assert_round(true, true, 1000);
}
END_TEST

START_TEST(member_announces_its_new_client_address)
{
    follow();
    fixture.options.client_advertise[0] = '2';
    assert_round(true, true, 1000);
}
END_TEST

/* n2, the leader of term 2, sends a no-op for index 2. */
static void overwrite_second_entry(void)
{
    const struct wire_envelope envelope = fixture_envelope(fixture_peer("n2"));
    const struct raft_message message = {
        .type = RAFT_APPEND_REQUEST,
        .term = 2,
        .from = envelope.from,
        .to = envelope.to,
        .append_request = {.previous = {.term = 1, .index = 1},
                           .entries_last = 2,
                           .entries_count = 1},
    };
    struct rk_frame_place place = {.term = 2, .index = 2, .time_ms = fixture.now_ms};
    struct http_exchange exchange;
    struct rk_buf frame;
    struct rk_buf body;

    ck_assert(tail_chain(&fixture.node->log.tail, 1, &place.chain_previous));
    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    rk_frame_end(&frame, rk_frame_begin(&frame, RAFT_ENTRY_NOOP));
    (void)rk_frame_seal(frame.data, (uint32_t)frame.size, &place);
    rk_buf_init(&body, RK_FRAME_SIZE_MAX);
    wire_encode_message(&envelope, &message, &(struct wire_append_extra){place.chain_previous},
                        rk_buf_bytes(&frame), &body);
    fixture_request(&exchange, "/raft/append", &body);
    fixture_persist();
    ck_assert_uint_eq(exchange.status, 200);
    fixture_exchange_done(&exchange);
    rk_buf_done(&body);
    rk_buf_done(&frame);
}

/* The truncated entry may have been the one that recorded this node. */
START_TEST(truncated_configuration_restores_the_peers_and_starts_a_round)
{
    lead();
    struct membership next = fixture.node->context.membership;
    next.members[membership_by_name(&next, "n3") - next.members].peer_address[0] = '2';
    ck_assert_int_eq(proposals_add_membership(&fixture.node->proposals, &next), RK_OK);
    fixture_persist();
    ck_assert_str_eq(fixture_peer("n3")->address, "227.0.0.1:8303");

    overwrite_second_entry();
    ck_assert_str_eq(fixture_peer("n3")->address, "127.0.0.1:8303");
    assert_round(true, true, 0);
}
END_TEST

static void wait_and_turn(uint64_t ms)
{
    fixture_wait(ms);
    handshake_turn(&fixture.node->bootstrap);
}

START_TEST(round_waits_for_a_distant_peer)
{
    fixture.options.election_timeout_ms = 1500;
    wait_and_turn(0);
    ck_assert_uint_eq(fixture_post_to("/raft/identity", "n2")->timeout_ms, 1500);
    fixture_answer_new(_i == 0 ? "n2" : "n3");
    wait_and_turn(600);
    ck_assert_uint_eq(fixture.posts_count, 2);
    ck_assert_uint_eq(handshake_deadline_ms(&fixture.node->bootstrap), UINT64_MAX);
    fixture_answer_new(_i == 0 ? "n3" : "n2");
    wait_and_turn(0);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_FORMING);
}
END_TEST

/* Each round lasts until the request to the absent node times out. */
START_TEST(grace_period_does_not_grow_with_the_rounds)
{
    wait_and_turn(0);
    for (uint32_t round = 0; round < 3; round++) {
        ck_assert_int_eq(fixture.node->context.standing, STANDING_ASKING);
        fixture_answer_new("n2");
        wait_and_turn(FORMING_GRACE_MS / 2);
        fixture_lose(fixture_post_to("/raft/identity", "n3"), RK_NOT_FOUND);
        wait_and_turn(0);
    }
    ck_assert_int_eq(fixture.node->context.standing, STANDING_FORMING);
}
END_TEST

/* Such as the heartbeat of a leader that initial-cluster does not name, and that knows this node by another ID. */
START_TEST(any_request_of_a_cluster_prevents_bootstrap)
{
    const struct wire_envelope envelope = {
        .cluster_low = (uint64_t)_i, .from = 7, .to = 8, .from_incarnation = 9};
    const struct raft_message message = {
        .type = RAFT_HEARTBEAT_REQUEST, .term = 3, .from = 7, .to = 8};
    struct http_exchange exchange;
    struct rk_buf body;

    fixture.options.dev = false;
    wait_and_turn(0);
    fixture_answer_new("n2");
    fixture_answer_new("n3");
    wait_and_turn(799);
    ck_assert_int_eq(fixture.node->context.standing, STANDING_ASKING);
    rk_buf_init(&body, RK_FRAME_SIZE_MAX);
    wire_encode_message(&envelope, &message, NULL, (struct rk_bytes){0}, &body);
    fixture_request(&exchange, "/raft/append", &body);
    ck_assert_uint_eq(exchange.status, 403);
    fixture_exchange_done(&exchange);
    rk_buf_done(&body);
    fixture_answer_new("n2");
    fixture_answer_new("n3");
    wait_and_turn(200);
    ck_assert_int_eq(fixture.node->context.standing, _i == 0 ? STANDING_FORMING : STANDING_ASKING);
}
END_TEST

TEST_SUITE(handshake)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_test(tcase, new_node_contacts_all_peers_every_200_ms);
    tcase_add_test(tcase, member_contacts_all_peers_every_second_while_it_has_no_leader);
    tcase_add_test(tcase, leader_contacts_only_the_members_it_waits_for);
    tcase_add_test(tcase, member_announces_its_new_client_address);
    tcase_add_test(tcase, truncated_configuration_restores_the_peers_and_starts_a_round);
    tcase_add_loop_test(tcase, round_waits_for_a_distant_peer, 0, 2);
    tcase_add_loop_test(tcase, any_request_of_a_cluster_prevents_bootstrap, 0, 2);
    tcase_add_test(tcase, grace_period_does_not_grow_with_the_rounds);
}
