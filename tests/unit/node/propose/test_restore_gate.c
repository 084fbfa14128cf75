/* The leader's gate: from the beginning of a restore to its end nothing else is proposed. */
#include "node/propose/restore_gate.h"

#include <check.h>

#include "statemachine/command.h"
#include "support/run.h"

enum { ID = 7, TERM = 3, IDLE_MS = 5000 };

static struct node_context context;
static struct restore_gate gate;
static uint32_t ends; /* proposed */
static bool is_refusing;

struct raft_entry_id node_propose_own(struct node *node, const struct sm_command *command)
{
    ck_assert_ptr_null(node);
    ck_assert_int_eq(command->type, SM_COMMAND_RESTORE_END);
    ck_assert(!restore_gate_is_closed(&gate, &context)); /* else it would be refused there */
    ends++;
    return (struct raft_entry_id){.term = TERM, .index = is_refusing ? 0 : 1};
}

static void setup(void)
{
    context = (struct node_context){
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

/* The time that is waited counts from its last part, not from its begin. */
START_TEST(restore_goes_on_for_as_long_as_its_parts_come)
{
    ck_assert_uint_eq(restore_gate_deadline_ms(&gate, &context), UINT64_MAX);
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    context.now_ms += IDLE_MS - 1;
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_RECORD, ID), RK_OK);
    ck_assert_uint_eq(restore_gate_deadline_ms(&gate, &context), context.now_ms + IDLE_MS);
}
END_TEST

START_TEST(restore_that_nobody_goes_on_with_is_given_up)
{
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    context.now_ms += IDLE_MS - 1;
    restore_gate_turn(&gate, &context, NULL);
    ck_assert_uint_eq(ends, 0);
    context.now_ms += 1;
    restore_gate_turn(&gate, &context, NULL);
    ck_assert_uint_eq(ends, 1);
    ck_assert_int_eq(admit_other(), RK_OK);
}
END_TEST

START_TEST(end_that_was_not_taken_is_proposed_again_after_a_while)
{
    is_refusing = true;
    ck_assert_int_eq(admit_part(SM_COMMAND_RESTORE_BEGIN, ID), RK_OK);
    context.now_ms += IDLE_MS;
    restore_gate_turn(&gate, &context, NULL);
    restore_gate_turn(&gate, &context, NULL);
    ck_assert_uint_eq(ends, 1);
    ck_assert_int_eq(admit_other(), RK_RESTORING);
    context.now_ms += IDLE_MS;
    restore_gate_turn(&gate, &context, NULL);
    ck_assert_uint_eq(ends, 2);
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
    tcase_add_test(tcase, restore_that_nobody_goes_on_with_is_given_up);
    tcase_add_test(tcase, end_that_was_not_taken_is_proposed_again_after_a_while);
    tcase_add_test(tcase, gate_of_a_former_term_is_open);
}
