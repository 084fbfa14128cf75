/* A follower whose leader runs 0.9.0, in a cluster below the level at which this version serves. */

#include "base/feature_levels.h"
#include "registry/report.h"
#include "support/run.h"
#include "unit/node/request/write_fixture.h"

static void setup(void)
{
    write_fixture_open();
    lead();
    fixture_set_level(RK_FEATURE_LEVEL_MIN - 1);
    fixture.others_level = RK_FEATURE_LEVEL_MIN;
    depose();
    context->applied_term = context->view.hard_state.term;
}

static struct fixture_post *request_turn(void)
{
    level_request_turn(&fixture.node->level_request);
    return fixture_post_to("/raft/forward", "n2");
}

/* Returns the type of the only command in the batch. */
static uint8_t forwarded_type(const struct fixture_post *post)
{
    static struct wire_forward batch;
    const char *reason = NULL;
    struct rk_frame frame;

    ck_assert_ptr_nonnull(post);
    ck_assert_int_eq(wire_decode_forward(rk_buf_bytes(&post->body), &batch, &reason), RK_OK);
    ck_assert_uint_eq(batch.count, 1);
    ck_assert_int_eq(rk_frame_read_payload(batch.payloads[0], &frame), RK_OK);
    return *frame.body.data;
}

START_TEST(request_is_repeated_after_a_pause_until_the_level_has_risen)
{
    struct fixture_post *first = request_turn();

    ck_assert_uint_eq(forwarded_type(first), SM_COMMAND_QUEUE_LEAVE);
    fixture_lose(first, RK_UNKNOWN);
    ck_assert_ptr_null(request_turn());
    fixture_advance(1000);
    struct fixture_post *second = request_turn();
    fixture_advance(1000);
    ck_assert_ptr_eq(request_turn(), second);
    fixture_lose(second, RK_UNKNOWN);
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    ck_assert_ptr_null(request_turn());
}
END_TEST

START_TEST(refusal_is_kept_for_the_operator)
{
    static struct wire_forward_answer response = {.count = 1};
    struct sm_result result;
    struct rk_buf encoded;
    struct rk_buf body;

    sm_result_init(&result);
    rk_buf_append_text(&result.body, "member \"n3\" has not confirmed");
    rk_buf_init(&encoded, 4096);
    sm_result_encode(&result, &encoded);
    response.envelope = fixture_envelope(fixture_peer("n2"));
    response.items[0] =
        (struct wire_forward_item){.status = RK_BEHIND, .result = rk_buf_bytes(&encoded)};
    rk_buf_init(&body, 4096);
    wire_encode_forward_answer(&response, &body);
    fixture_answer(request_turn(), &body);
    ck_assert_str_eq(context->level_obstacle, "member \"n3\" has not confirmed");
    rk_buf_done(&encoded);
    sm_result_done(&result);
}
END_TEST

START_TEST(leader_of_this_version_is_not_asked)
{
    fixture_peer("n2")->feature_level = RK_FEATURE_LEVEL_MAX;
    ck_assert_ptr_null(request_turn());
}
END_TEST

START_TEST(renewal_overtakes_held_writes)
{
    (void)put(1, SMALL);
    (void)submit(command_frame(&(struct sm_command){.type = SM_COMMAND_SESSION_RENEW}));
    turn();
    ck_assert_uint_eq(forwarded_type(fixture_post_to("/raft/forward", "n2")),
                      SM_COMMAND_SESSION_RENEW);
}
END_TEST

START_TEST(write_is_held_until_the_level_has_risen)
{
    const struct client_request *request = put(1, _i == 0 ? SMALL : HALF_MIB);

    turn();
    ck_assert_ptr_null(fixture_post_to("/raft/forward", "n2"));
    ck_assert_int_eq(status_of(request), PENDING);
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    turn();
    ck_assert_uint_eq(forwarded_type(fixture_post_to("/raft/forward", "n2")), SM_COMMAND_KV_PUT);
}
END_TEST

START_TEST(check_results_overtake_held_writes)
{
    const struct client_request *first = put(2, SMALL);
    struct rk_buf items;

    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_TRUST,
                                                          .node = rk_bytes_of("n1")});
    (void)submit(command_frame(
        &(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)}));
    (void)put(1, SMALL);
    turn();
    ck_assert_uint_eq(forwarded_type(fixture_post_to("/raft/forward", "n2")),
                      SM_COMMAND_CHECK_REPORT);
    ck_assert_uint_eq(writes->waiting.count, 3);
    ck_assert_ptr_eq(writes->waiting.first, first);
    rk_buf_done(&items);
}
END_TEST

TEST_SUITE(level_request)
{
    tcase_add_checked_fixture(tcase, setup, write_fixture_close);
    tcase_add_test(tcase, request_is_repeated_after_a_pause_until_the_level_has_risen);
    tcase_add_test(tcase, refusal_is_kept_for_the_operator);
    tcase_add_loop_test(tcase, write_is_held_until_the_level_has_risen, 0, 2);
    tcase_add_test(tcase, leader_of_this_version_is_not_asked);
    tcase_add_test(tcase, renewal_overtakes_held_writes);
    tcase_add_test(tcase, check_results_overtake_held_writes);
}
