/* The leader's handling of ACL bootstrap requests. */
#include "unit/node/request/write_fixture.h"

#include <stdio.h>

#include "support/run.h"
#include "support/test_dir.h"

static void setup(void)
{
    write_fixture_open();
    fixture.options.log_store_memory = true;
    lead();
}

/* Each request creates a different ACL token. */
static struct rk_buf bootstrap(void)
{
    static const uint8_t empty[2 * ACL_BASIC_FIELDS_COUNT];
    const uint8_t number = (uint8_t)(clients.count + 1);
    struct acl_item token = {.table = ACL_TOKENS};
    struct rk_buf record;

    token.fields[ACL_HANDLE] = (struct rk_bytes){&number, 1};
    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_record_write(&token, &record);
    const struct rk_buf frame =
        command_frame(&(struct sm_command){.type = SM_COMMAND_ACL_BOOTSTRAP,
                                           .acl = {.table = ACL_TOKENS,
                                                   .id = {.bytes = {number}},
                                                   .record = rk_buf_bytes(&record),
                                                   .management = {empty, sizeof(empty)}}});
    rk_buf_done(&record);
    return frame;
}

/* Returns the index of its entry. */
static raft_index expect_accepted(void)
{
    const struct client_request *request = execute(bootstrap());

    ck_assert_int_eq(request->status, RK_OK);
    ck_assert(request->result.accepted);
    ck_assert_uint_eq(request->result.index, last_index());
    return last_index();
}

static void expect_denied(raft_index previous)
{
    const struct client_request *request = execute(bootstrap());

    ck_assert_int_eq(request->status, RK_OK);
    ck_assert(!request->result.accepted);
    ck_assert_int_eq(request->result.reason, SM_STALE_INDEX);
    ck_assert_uint_eq(request->result.modify_index, previous);
    ck_assert_uint_eq(last_index(), previous);
}

START_TEST(denied_bootstrap_costs_no_entry)
{
    expect_denied(expect_accepted());
}
END_TEST

START_TEST(bootstrap_is_accepted_in_a_full_state)
{
    fill_state();
    (void)expect_accepted();
}
END_TEST

START_TEST(guarded_bootstrap_is_rejected)
{
    ck_assert_int_eq(batch_status(receive_one(guarded(bootstrap(), true))), RK_INVALID);
    ck_assert_int_eq(execute(guarded(bootstrap(), true))->status, RK_INVALID);
    ck_assert_uint_eq(last_index(), 1);
}
END_TEST

START_TEST(bootstrap_is_queued_like_any_write)
{
    fixture.options.max_pending_writes = 1;
    ck_assert_ptr_eq(submit(bootstrap()), writes->waiting.first);
    ck_assert_int_eq(status_of(submit(bootstrap())), RK_BUSY);
}
END_TEST

START_TEST(deposed_leader_answers_nothing)
{
    (void)expect_accepted();
    const struct client_request *local = submit(bootstrap());
    const struct batch *forwarded = receive_one(bootstrap());
    turn();
    ck_assert_int_eq(batch_status(forwarded), PENDING);
    ck_assert(!writes_are_idle(writes));
    depose();
    ck_assert_uint_eq(writes_deadline_ms(writes), context->now_ms);
    turn();
    ck_assert_int_eq(batch_status(forwarded), RK_NOT_LEADER);
    fixture_advance(NODE_RETRY_MS);
    turn();
    ck_assert_int_eq(status_of(local), PENDING);
    ck_assert_ptr_nonnull(fixture_post_to("/raft/forward", "n2"));
}
END_TEST

static void write_reset_file(raft_index index)
{
    FILE *file = fopen(test_dir_path(fixture.options.data_dir, "acl-bootstrap-reset"), "we");

    ck_assert_ptr_nonnull(file);
    ck_assert_int_gt(fprintf(file, "%llu\n", (unsigned long long)index), 0);
    ck_assert_int_eq(fclose(file), 0);
}

START_TEST(reset_file_with_the_previous_index_works_once)
{
    const raft_index previous = expect_accepted();
    char dir[TEST_DIR_SIZE];

    test_dir_make(dir);
    (void)snprintf(fixture.options.data_dir, sizeof(fixture.options.data_dir), "%s", dir);
    fixture.options.log_store_memory = false;
    expect_denied(previous);
    write_reset_file(previous + 1000);
    expect_denied(previous);
    write_reset_file(previous);
    expect_denied(expect_accepted());
    test_dir_remove(dir);
}
END_TEST

TEST_SUITE(acl_bootstrap)
{
    tcase_add_checked_fixture(tcase, setup, write_fixture_close);
    tcase_add_test(tcase, denied_bootstrap_costs_no_entry);
    tcase_add_test(tcase, bootstrap_is_accepted_in_a_full_state);
    tcase_add_test(tcase, guarded_bootstrap_is_rejected);
    tcase_add_test(tcase, bootstrap_is_queued_like_any_write);
    tcase_add_test(tcase, deposed_leader_answers_nothing);
    tcase_add_test(tcase, reset_file_with_the_previous_index_works_once);
}
