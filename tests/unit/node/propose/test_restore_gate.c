/* While a restore is in progress, the leader admits only its parts. */
#include "node/propose/restore_gate.h"

#include <check.h>

#include "statemachine/command.h"
#include "support/run.h"

enum { ID = 7, TERM = 3, IDLE_MS = 5000 };

static struct options options;
static struct node_context context;
static struct restore_gate gate;

static void setup(void)
{
    options.election_timeout_ms = 400;
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .membership = {.members_count = 3},
        .view = {.role = RAFT_LEADER, .hard_state = {.term = TERM}},
    };
    gate = (struct restore_gate){.id = 0};
}

static enum rk_status admit(const struct sm_command *command)
{
    struct rk_buf encoded;

    rk_buf_init(&encoded, 4096);
    sm_command_encode(command, &encoded);
    const enum rk_status status = restore_gate_admit(&gate, &context, rk_buf_bytes(&encoded));
    rk_buf_done(&encoded);
    return status;
}

static enum rk_status admit_part(enum sm_command_type type, uint64_t id)
{
    const bool is_record = type == SM_COMMAND_RESTORE_RECORD;

    return admit(&(struct sm_command){
        .type = type, .restore = {.id = id, .number = 1, .record_type = is_record ? 2 : 0}});
}

static enum rk_status admit_other(void)
{
    return admit(&(struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX});
}

START_TEST(other_writes_are_refused_from_the_begin_to_the_end)
{
    ck_assert_int_eq(admit_other(), RK_OK);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    ck_assert_int_eq(admit_other(), RK_RESTORING);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_RECORD, ID), RK_OK);
    ck_assert_int_eq(admit_other(), RK_RESTORING);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_END, ID), RK_OK);
    ck_assert_int_eq(admit_other(), RK_OK);
}
END_TEST

START_TEST(parts_of_another_restore_are_refused)
{
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID + 1), RK_RESTORING);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_RECORD, ID + 1), RK_RESTORING);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_END, ID + 1), RK_RESTORING);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_RECORD, ID), RK_OK);
}
END_TEST

START_TEST(record_without_a_begin_is_refused)
{
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_RECORD, ID), RK_CONFLICT);
}
END_TEST

/* The timeout runs from the latest part, not from the first. */
START_TEST(restore_goes_on_for_as_long_as_its_parts_come)
{
    ck_assert_uint_eq(restore_gate_deadline_ms(&gate, &context), UINT64_MAX);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    context.now_ms += IDLE_MS - 1;
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_RECORD, ID), RK_OK);
    ck_assert_uint_eq(restore_gate_deadline_ms(&gate, &context), context.now_ms + IDLE_MS);
    options.election_timeout_ms = 3000;
    ck_assert_uint_eq(restore_gate_deadline_ms(&gate, &context), context.now_ms + 18000);
}
END_TEST

START_TEST(gate_of_a_former_term_is_open)
{
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    ck_assert(restore_gate_is_closed(&gate, &context));
    context.view.hard_state.term++;
    ck_assert(!restore_gate_is_closed(&gate, &context));
}
END_TEST

TEST_SUITE(restore_gate)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, other_writes_are_refused_from_the_begin_to_the_end);
    tcase_add_test(tcase, parts_of_another_restore_are_refused);
    tcase_add_test(tcase, record_without_a_begin_is_refused);
    tcase_add_test(tcase, restore_goes_on_for_as_long_as_its_parts_come);
    tcase_add_test(tcase, gate_of_a_former_term_is_open);
}
