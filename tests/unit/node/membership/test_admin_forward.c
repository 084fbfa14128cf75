/* A follower's forwarding of administrative requests. Each request is completed once, and one that may have
 * taken effect is never sent again. */
#include "unit/node/membership/admin_fixture.h"

static struct admin_forward *forward;

static void setup(void)
{
    admin_setup();
    fixture_form();
    follow("n2", 3);
    forward = &fixture.node->members.forward;
}

/* The newest request in flight. */
static struct fixture_post *sent(void)
{
    return fixture_post_to("/raft/admin", "n2");
}

static void leader_responds(enum rk_status status)
{
    const struct wire_admin_answer answer = {
        .envelope = fixture_envelope(fixture_peer("n2")),
        .status = status,
        .http_status = status == RK_OK ? 409 : 0,
        .is_json = status == RK_OK,
        .body = {.data = (const uint8_t *)"no", .size = status == RK_OK ? 2 : 0},
    };
    struct rk_buf body;

    rk_buf_init(&body, 4096);
    wire_encode_admin_answer(&answer, &body);
    ck_assert_int_eq(sent()->class, LINK_BULK);
    ck_assert_uint_eq(sent()->timeout_ms, NODE_FORWARD_TIMEOUT_MS);
    fixture_answer(sent(), &body);
}

static void leader_responds_without_body(uint32_t http_status)
{
    struct fixture_post *post = sent();
    const struct link_result result = {.cookie = post->cookie, .http_status = http_status};

    post->is_answered = true;
    node_link_result(fixture.node, &result);
}

/* Three failures after which the request certainly had no effect. */
static void fail_without_effect(int how)
{
    if (how == 0) {
        fixture_lose(sent(), RK_NOT_FOUND); /* no connection */
    } else if (how == 1) {
        leader_responds_without_body(503);
    } else {
        leader_responds(RK_NOT_LEADER);
    }
}

/* Five failures after which it may have had one. */
static void fail_with_unknown_outcome(int how)
{
    static const enum rk_status statuses[] = {RK_UNKNOWN, RK_IO, RK_BUSY};

    if (how == 0) {
        fixture_lose(sent(), RK_UNKNOWN);
    } else if (how == 1) {
        leader_responds_without_body(200);
    } else {
        leader_responds(statuses[how - 2]);
    }
}

static void turn_after(uint64_t ms)
{
    fixture_advance(ms);
    admin_turn();
}

START_TEST(whole_request_is_sent_to_the_leader)
{
    struct wire_admin admin;
    const char *reason = NULL;

    client_begin(0, ADMIN_REMOVE, "n3");
    ck_assert(!members_are_idle(&fixture.node->members));
    ck_assert_int_eq(wire_decode_admin(rk_buf_bytes(&sent()->body), &admin, &reason), RK_OK);
    ck_assert_str_eq(admin.method, "DELETE");
    ck_assert_uint_eq(admin.target.size, strlen(clients[0].http.target));
    ck_assert_mem_eq(admin.target.data, clients[0].http.target, admin.target.size);
    ck_assert_uint_eq(admin.body.size, 2);
}
END_TEST

START_TEST(response_of_the_leader_is_relayed)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    leader_responds(RK_OK);
    admin_turn();
    ck_assert_int_eq(client_status(0), RK_OK);
    ck_assert(clients[0].admin.is_relayed);
    ck_assert(clients[0].admin.is_json);
    ck_assert_uint_eq(clients[0].admin.http_status, 409);
    ck_assert_mem_eq(clients[0].admin.body.data, "no", 2);
    ck_assert_uint_eq(forward->in_flight, 0);
}
END_TEST

START_TEST(request_times_out_without_a_leader)
{
    fixture.node->context.view.leader = 0;
    client_begin(0, ADMIN_REMOVE, "n3");
    ck_assert_ptr_null(sent());
    ck_assert_uint_eq(members_deadline_ms(&fixture.node->members),
                      fixture.now_ms + CLIENT_TIMEOUT_MS);
    turn_after(CLIENT_TIMEOUT_MS - 1);
    ck_assert(client_waits(0));
    turn_after(1);
    ck_assert_int_eq(client_status(0), RK_NO_LEADER);
    ck_assert_uint_eq(members_deadline_ms(&fixture.node->members), UINT64_MAX);
}
END_TEST

START_TEST(requests_in_flight_are_limited)
{
    const uint32_t before = fixture.posts_count;

    for (uint32_t i = 0; i <= ADMINS_IN_FLIGHT_MAX; i++) {
        client_begin(i, ADMIN_REMOVE, "n3");
    }
    ck_assert_uint_eq(fixture.posts_count - before, ADMINS_IN_FLIGHT_MAX);
    leader_responds(RK_OK);
    admin_turn();
    ck_assert_uint_eq(fixture.posts_count - before, ADMINS_IN_FLIGHT_MAX + 1);
}
END_TEST

START_TEST(request_without_effect_is_retried_after_a_pause)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    client_submit(1, ADMIN_REMOVE, "n3");
    fail_without_effect(_i);
    admin_turn();
    ck_assert_ptr_null(sent());
    ck_assert_uint_eq(admin_forward_deadline_ms(forward), fixture.now_ms + NODE_RETRY_MS);
    turn_after(NODE_RETRY_MS);
    ck_assert_uint_eq(forward->in_flight, 2);
}
END_TEST

/* If a retried request went to the end of the queue, it would time out only with the later requests. */
START_TEST(retried_request_keeps_its_own_deadline)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    turn_after(100);
    client_submit(1, ADMIN_REMOVE, "n3");
    fail_without_effect(_i);
    turn_after(CLIENT_TIMEOUT_MS - 100);
    ck_assert_int_eq(client_status(0), RK_NO_LEADER);
    ck_assert(client_waits(1));
}
END_TEST

START_TEST(request_that_cannot_be_sent_stays_queued)
{
    fixture.node->context.view.leader = 99; /* not a known peer */
    client_submit(0, ADMIN_REMOVE, "n3");
    client_begin(1, ADMIN_REMOVE, "n3");
    ck_assert_uint_eq(forward->queue.count, 2);
    ck_assert_uint_eq(forward->in_flight, 0);
    ck_assert(client_waits(0));
}
END_TEST

START_TEST(change_with_an_unknown_outcome_is_not_retried)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    fail_with_unknown_outcome(_i);
    admin_turn();
    ck_assert_int_eq(client_status(0), RK_UNKNOWN);
    ck_assert_int_eq(clients[0].admin.outcome.status, RK_UNKNOWN);
}
END_TEST

START_TEST(read_only_request_is_always_retried)
{
    client_begin(0, ADMIN_LOOK, "");
    fail_with_unknown_outcome(_i);
    turn_after(NODE_RETRY_MS);
    ck_assert(client_waits(0));
    ck_assert_ptr_nonnull(sent());
}
END_TEST

START_TEST(response_after_a_stop_is_ignored)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    admin_stop();
    leader_responds(RK_OK);
    admin_turn();
    ck_assert_int_eq(client_status(0), RK_UNKNOWN);
}
END_TEST

START_TEST(timeout_grows_with_the_election_timeout)
{
    fixture.options.election_timeout_ms = 3000;
    client_begin(0, ADMIN_REMOVE, "n3");
    ck_assert_uint_eq(sent()->timeout_ms, 12000);
}
END_TEST

TEST_SUITE(admin_forward)
{
    tcase_add_checked_fixture(tcase, setup, admin_teardown);
    tcase_add_test(tcase, whole_request_is_sent_to_the_leader);
    tcase_add_test(tcase, response_of_the_leader_is_relayed);
    tcase_add_test(tcase, request_times_out_without_a_leader);
    tcase_add_test(tcase, requests_in_flight_are_limited);
    tcase_add_loop_test(tcase, request_without_effect_is_retried_after_a_pause, 0, 3);
    tcase_add_loop_test(tcase, retried_request_keeps_its_own_deadline, 0, 3);
    tcase_add_test(tcase, request_that_cannot_be_sent_stays_queued);
    tcase_add_loop_test(tcase, change_with_an_unknown_outcome_is_not_retried, 0, 5);
    tcase_add_loop_test(tcase, read_only_request_is_always_retried, 0, 5);
    tcase_add_test(tcase, response_after_a_stop_is_ignored);
    tcase_add_test(tcase, timeout_grows_with_the_election_timeout);
}
