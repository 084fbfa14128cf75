/* What an administrator asks for, on its way between two nodes: each request is answered exactly
 * once, and what was not done is not called done. The sender's side is in membership/test_admin_forward.c. */
#include "support/bytes.h"
#include "unit/node/membership/admin_fixture.h"

static struct http_exchange exchange;

static void close_all(void)
{
    admin_teardown();
    fixture_exchange_done(&exchange);
}

static void open_all(void)
{
    admin_setup();
    fixture.node->status.api_options.key_size_max = RK_KEY_SIZE_MAX;
    exchange = (struct http_exchange){.answers = 0};
    rk_buf_init(&exchange.body, 0);
}

/* n2 passes on what an administrator asked it for. */
static void ask(const char *method, const char *target, const char *content)
{
    struct wire_admin admin = {
        .envelope = fixture_envelope(fixture_peer("n2")),
        .target = bytes_of(target),
        .body = bytes_of(content),
    };
    struct rk_buf body;

    memcpy(admin.method, method, strlen(method) + 1);
    rk_buf_init(&body, 1 << 16);
    wire_encode_admin(&admin, &body);
    fixture_request(&exchange, "/raft/admin", &body);
    exchange.request.body = (struct rk_bytes){0};
    rk_buf_done(&body);
}

static void read_answer(struct wire_admin_answer *answer)
{
    const char *reason = NULL;

    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_uint_eq(exchange.status, 200);
    ck_assert_int_eq(wire_decode_admin_answer(rk_buf_bytes(&exchange.body), answer, &reason),
                     RK_OK);
    ck_assert_uint_eq(answer->envelope.to, fixture_peer("n2")->id);
}

START_TEST(bytes_that_are_no_request_are_answered_with_400)
{
    static const char *const bodies[] = {"", "{}\n", "{\"type\":\"admin\"}\n",
                                         "/v1/cluster/members"};
    struct rk_buf body;

    fixture_lead();
    rk_buf_init(&body, 4096);
    rk_buf_append_text(&body, bodies[_i]);
    fixture_request(&exchange, "/raft/admin", &body);

    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_uint_eq(exchange.status, 400);
    rk_buf_done(&body);
}
END_TEST

/* An endpoint that is a read or a write is not served by this door: nothing of it was done, and the
 * empty 200 that was made of it said that it was. */
START_TEST(request_that_is_no_administrators_is_refused_and_not_done)
{
    static const char *const asked[][2] = {
        {"DELETE", "/v1/kv/k"}, {"GET", "/v1/kv/k"}, {"GET", "/v1/kv/?recurse"}};

    fixture_lead();
    const raft_index last = fixture.node->context.view.last.index;
    ask(asked[_i][0], asked[_i][1], "");

    ck_assert_uint_eq(exchange.answers, 1);
    ck_assert_uint_eq(exchange.status, 400);
    ck_assert_uint_eq(fixture.node->context.view.last.index, last);
}
END_TEST

START_TEST(hostile_target_or_body_is_answered_as_by_the_client_listener)
{
    static const struct {
        const char *method;
        const char *target;
        const char *body;
        uint32_t http_status;
    } asked[] = {
        {"GET", "", "", 400},
        {"GET", "?", "", 400},
        {"POST", "/v1/cluster/members", "", 400},
        {"POST", "/v1/cluster/members", "[[[[", 400},
        {"POST", "/v1/cluster/members?cas=-1", "{}", 400},
        {"PATCH", "/v1/cluster/members/%zz", "{}", 400},
        {"DELETE", "/v1/cluster/members/%00", "", 400},
        {"DELETE", "/v1/cluster/members/n9", "", 404},
        {"POST", "/v1/operator/raft/transfer-leader?id=n9", "", 500},
        {"DELETE", "/v1/nothing", "", 404},
        {"PUT", "/v1/cluster/members", "", 405},
        {"OPTIONS", "/v1/cluster/members", "", 405},
    };
    struct wire_admin_answer answer;

    fixture_lead();
    ask(asked[_i].method, asked[_i].target, asked[_i].body);
    read_answer(&answer);
    ck_assert_int_eq(answer.status, RK_OK);
    ck_assert_uint_eq(answer.http_status, asked[_i].http_status);
    ck_assert(!answer.is_unknown);
}
END_TEST

/* It does not ask a third: two that each take the other for the leader would ask in a circle. */
START_TEST(request_is_given_back_by_one_who_does_not_lead)
{
    struct wire_admin_answer answer;

    fixture_form();
    follow("n2", 3);
    ask("GET", "/v1/operator/raft/configuration", "");
    read_answer(&answer);
    ck_assert_int_eq(answer.status, RK_NOT_LEADER);
    ck_assert_uint_eq(answer.http_status, 0);
    ck_assert_ptr_null(fixture_post_to("/raft/admin", "n2"));
    ck_assert_ptr_null(fixture_post_to("/raft/admin", "n3"));
}
END_TEST

static void begin_change(void)
{
    fixture_lead();
    ask("POST", "/v1/cluster/members",
        "{\"name\":\"n4\",\"peer_address\":\"127.0.0.1:8304\",\"learner\":true}");
    ck_assert_uint_eq(exchange.answers, 0);
    ck_assert_ptr_nonnull(fixture.node->members.serve.change);
}

START_TEST(change_is_answered_once_when_it_is_committed)
{
    struct wire_admin_answer answer;

    begin_change();
    admin_turn();
    ck_assert_uint_eq(exchange.answers, 0);
    fixture.node->context.view.is_config_committed = true;
    admin_turn();
    admin_turn();
    read_answer(&answer);
    ck_assert_int_eq(answer.status, RK_OK);
    ck_assert_uint_eq(answer.http_status, 200);
    ck_assert(answer.is_json && !answer.is_unknown);
    ck_assert_uint_gt(answer.body.size, 0);
    ck_assert_uint_eq(fixture.node->status.view.members_count,
                      4); /* published before the response */
}
END_TEST

/* A waiter is matched by index and term (pitfall 113): in a later term, what is committed at the
 * index or past it may be another leader's configuration, without the change. */
START_TEST(change_that_is_overtaken_by_a_later_term_is_unknown)
{
    struct wire_admin_answer answer;

    begin_change();
    follow("n2", 3);
    fixture.node->context.view.is_config_committed = true;
    admin_turn();
    read_answer(&answer);
    ck_assert_uint_eq(answer.http_status, 500);
    ck_assert(answer.is_unknown);
}
END_TEST

START_TEST(change_that_waits_at_the_stop_is_answered_once)
{
    struct wire_admin_answer answer;

    begin_change();
    members_stop(&fixture.node->members);
    members_stop(&fixture.node->members);
    read_answer(&answer);
    ck_assert(answer.is_unknown);
}
END_TEST

/* n1 and n3 would be left, and n3 says that it recovers its log, or that its state differs, or it has taken no
 * entry so far: without its vote nobody could be elected any more. */
START_TEST(removal_that_leaves_too_few_who_vote_is_refused)
{
    struct wire_admin_answer answer;
    const bool is_recovering = _i == 0;
    const bool differs = _i == 1;
    const bool has_entries = _i != 2;
    const bool may_vote = _i == 3;

    fixture_lead();
    fixture.others_check.differs = differs ? 1 : 0;
    if (has_entries) {
        fixture_accept("n3", 1, 1);
    }
    fixture_reply("/raft/append", "n3",
                  &(struct raft_message){
                      .type = RAFT_HEARTBEAT_RESPONSE,
                      .term = 1,
                      .heartbeat_response = {.round = 1, .is_recovering = is_recovering},
                  });
    ask("DELETE", "/v1/cluster/members/n2", "");
    ck_assert_uint_eq(exchange.answers, may_vote ? 0 : 1);
    if (!may_vote) {
        read_answer(&answer);
        ck_assert_uint_eq(answer.http_status, 409);
    }
}
END_TEST

/* n2 has answered an append of this new leader, and no heartbeat: it may have lost the end of its log. */
START_TEST(voter_counts_once_it_has_said_that_its_log_is_whole)
{
    struct wire_admin_answer answer;

    fixture_lead();
    ask("DELETE", "/v1/cluster/members/n3", "");
    read_answer(&answer);
    ck_assert_uint_eq(answer.http_status, 409);
    ck_assert(!answer.is_unknown);
}
END_TEST

START_TEST(request_from_another_cluster_is_refused_with_403)
{
    struct wire_admin admin = {.method = "DELETE", .target = bytes_of("/v1/cluster/members/n3")};
    struct rk_buf body;

    lead_healthy_cluster();
    admin.envelope = fixture_envelope(fixture_peer("n2"));
    admin.envelope.cluster_low++;
    rk_buf_init(&body, 4096);
    wire_encode_admin(&admin, &body);
    fixture_request(&exchange, "/raft/admin", &body);
    ck_assert_uint_eq(exchange.status, 403);
    ck_assert(!fixture.node->context.membership.is_joint);
    rk_buf_done(&body);
}
END_TEST

START_TEST(forwarded_removal_removes_the_named_member)
{
    lead_healthy_cluster();
    ask("DELETE", "/v1/cluster/members/n3", "");
    ck_assert_uint_eq(exchange.answers, 0);
    ck_assert(!membership_by_name(&fixture.node->context.membership, "n3")->is_voter);
}
END_TEST

TEST_SUITE(node_members)
{
    tcase_add_checked_fixture(tcase, open_all, close_all);
    tcase_add_loop_test(tcase, bytes_that_are_no_request_are_answered_with_400, 0, 4);
    tcase_add_loop_test(tcase, request_that_is_no_administrators_is_refused_and_not_done, 0, 3);
    tcase_add_loop_test(tcase, hostile_target_or_body_is_answered_as_by_the_client_listener, 0, 12);
    tcase_add_test(tcase, request_is_given_back_by_one_who_does_not_lead);
    tcase_add_test(tcase, change_is_answered_once_when_it_is_committed);
    tcase_add_test(tcase, change_that_is_overtaken_by_a_later_term_is_unknown);
    tcase_add_test(tcase, change_that_waits_at_the_stop_is_answered_once);
    tcase_add_loop_test(tcase, removal_that_leaves_too_few_who_vote_is_refused, 0, 4);
    tcase_add_test(tcase, voter_counts_once_it_has_said_that_its_log_is_whole);
    tcase_add_test(tcase, request_from_another_cluster_is_refused_with_403);
    tcase_add_test(tcase, forwarded_removal_removes_the_named_member);
}
