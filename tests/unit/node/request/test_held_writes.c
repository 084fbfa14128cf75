/* A follower whose leader runs the previous release, in a cluster below the level at which this version serves. */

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

TEST_SUITE(held_writes)
{
    tcase_add_checked_fixture(tcase, setup, write_fixture_close);
    tcase_add_loop_test(tcase, write_is_held_until_the_level_has_risen, 0, 2);
    tcase_add_test(tcase, renewal_overtakes_held_writes);
    tcase_add_test(tcase, check_results_overtake_held_writes);
}
