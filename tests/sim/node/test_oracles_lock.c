/* Tests how oracle O14 judges refusals, such as "the session is gone". Each test writes a committed log by hand,
 * because the simulator rarely delays a response across a restore. Loop tests run once for a renewal and once
 * for an acquisition of the lock. */
#include <setjmp.h>
#include <stdlib.h>

#include "sim/node/oracles.h"
#include "support/run.h"

enum { ENTRIES_MAX = 32 };

static const enum op_kind KINDS[] = {OP_RENEW, OP_ACQUIRE};
static const struct rk_uuid SESSION = {.bytes = {1}};
static const struct rk_uuid OTHER_SESSION = {.bytes = {2}};

static jmp_buf on_violation;
static bool is_judging;

/* -- the parts of the simulator that the oracles call -- */

struct world *sim_world;

_Noreturn void world_fail(const char *oracle, const char *format, ...)
{
    ck_assert_msg(is_judging, "%s: %s", oracle, format);
    longjmp(on_violation, 1);
}

uint32_t value_at(const struct world *world, uint32_t key, raft_index index)
{
    (void)world;
    (void)key;
    (void)index;
    return 0; /* these logs write no keys */
}

/* -- the log -- */

static raft_index commit(struct sm_command command)
{
    const struct rk_frame frame = {.index = ++sim_world->committed_last, .term = 1};

    ck_assert_uint_lt(frame.index, ENTRIES_MAX);
    oracle_lock_committed(sim_world, &frame, &command);
    oracle_restore_committed(sim_world, &frame, &command);
    return frame.index;
}

static void commit_destroy(const struct rk_uuid *id)
{
    commit((struct sm_command){.type = SM_COMMAND_SESSION_DESTROY, .session.id = *id});
}

static void commit_restore(void)
{
    commit((struct sm_command){.type = SM_COMMAND_RESTORE_BEGIN, .restore.id = 1});
    const raft_index end =
        commit((struct sm_command){.type = SM_COMMAND_RESTORE_END, .restore.id = 1});
    ck_assert_ptr_nonnull(sim_world->committed[end].restored);
}

/* Both sessions are alive, and the backup contains them. */
static void setup(void)
{
    static struct nodesim_counts counts;

    sim_world = calloc(1, sizeof(*sim_world));
    ck_assert_ptr_nonnull(sim_world);
    sim_world->committed = calloc(ENTRIES_MAX, sizeof(struct committed));
    ck_assert_ptr_nonnull(sim_world->committed);
    sim_world->counts = &counts;
    sim_world->restorer.is_unsure = true; /* permits a restore at any time */
    commit((struct sm_command){.type = SM_COMMAND_SESSION_CREATE, .session.id = SESSION});
    commit((struct sm_command){.type = SM_COMMAND_SESSION_CREATE, .session.id = OTHER_SESSION});
    oracle_backup_taken(sim_world);
}

static void teardown(void)
{
    for (raft_index index = 1; index <= sim_world->committed_last; index++) {
        free(sim_world->committed[index].restored);
    }
    free(sim_world->committed);
    free(sim_world);
}

/* -- a client -- */

static struct op request(enum op_kind kind, const struct rk_uuid *id)
{
    struct op op = {.kind = kind, .commit_floor = sim_world->committed_last};

    rk_uuid_format(id, op.session);
    return op;
}

static void commit_request(struct op *op)
{
    struct rk_uuid id;

    ck_assert_int_eq(rk_uuid_parse(op->session, &id), RK_OK);
    if (op->kind == OP_RENEW) {
        commit((struct sm_command){.type = SM_COMMAND_SESSION_RENEW, .session.id = id});
    } else {
        op->log_index = commit((struct sm_command){.type = SM_COMMAND_KV_OP,
                                                   .op = {.verb = SM_KV_LOCK, .session = id}});
    }
}

static bool may_be_refused(struct op *op)
{
    is_judging = true;
    if (setjmp(on_violation) != 0) {
        is_judging = false;
        return false;
    }
    oracle_lock_claimed(op);
    is_judging = false;
    return true;
}

static bool may_be_told_gone(struct op *op)
{
    op->is_session_gone = true;
    return may_be_refused(op);
}

/* -- tests -- */

START_TEST(refusal_needs_an_entry_except_during_the_delay_of_a_lost_lock)
{
    struct op holder = request(OP_ACQUIRE, &SESSION);
    struct op other = request(OP_ACQUIRE, &OTHER_SESSION);
    sim_world->sessions[0].delay_ms = 100;
    commit_request(&holder);
    ck_assert(!may_be_refused(&other));
    commit_restore();
    holder = request(OP_ACQUIRE, &SESSION);
    other = request(OP_ACQUIRE, &OTHER_SESSION);
    ck_assert(!may_be_refused(&holder));
    sim_world->committed[other.commit_floor].time_ms = 99;
    ck_assert(may_be_refused(&other));
    sim_world->committed[other.commit_floor].time_ms = 100;
    ck_assert(!may_be_refused(&other));
}
END_TEST

START_TEST(gone_is_right_although_a_restore_precedes_the_response)
{
    commit_destroy(&SESSION);
    struct op op = request(KINDS[_i], &SESSION);
    commit_request(&op);
    ck_assert(may_be_told_gone(&op));
    commit_restore();
    ck_assert(may_be_told_gone(&op));
}
END_TEST

START_TEST(gone_is_wrong_if_a_restore_precedes_the_entry)
{
    commit_destroy(&SESSION);
    struct op op = request(KINDS[_i], &SESSION);
    commit_restore();
    commit_request(&op);
    ck_assert(!may_be_told_gone(&op));
}
END_TEST

START_TEST(gone_is_wrong_if_the_session_ends_after_the_entry)
{
    struct op op = request(KINDS[_i], &SESSION);
    commit_request(&op);
    ck_assert(!may_be_told_gone(&op));
    commit_destroy(&SESSION);
    ck_assert(!may_be_told_gone(&op));
}
END_TEST

START_TEST(gone_is_wrong_if_only_an_earlier_request_was_refused)
{
    commit_destroy(&SESSION);
    struct op earlier = request(KINDS[_i], &SESSION);
    commit_request(&earlier);
    struct op op = request(KINDS[_i], &SESSION);
    ck_assert(!may_be_told_gone(&op));
    commit_restore();
    commit_request(&op);
    ck_assert(!may_be_told_gone(&op));
    ck_assert(may_be_told_gone(&earlier));
}
END_TEST

START_TEST(gone_is_wrong_if_only_another_session_has_ended)
{
    commit_destroy(&OTHER_SESSION);
    struct op op = request(KINDS[_i], &SESSION);
    struct op other = request(KINDS[_i], &OTHER_SESSION);
    commit_request(&other);
    commit_request(&op);
    ck_assert(!may_be_told_gone(&op));
    ck_assert(may_be_told_gone(&other));
}
END_TEST

START_TEST(gone_is_wrong_if_another_session_holds_the_lock)
{
    struct op holder = request(OP_ACQUIRE, &OTHER_SESSION);
    struct op op = request(OP_ACQUIRE, &SESSION);
    commit_request(&holder);
    commit_request(&op);
    ck_assert(!sim_world->committed[op.log_index].accepted);
    ck_assert(!may_be_told_gone(&op));
}
END_TEST

TEST_SUITE(oracles_lock)
{
    const int kinds = sizeof(KINDS) / sizeof(KINDS[0]);

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, gone_is_right_although_a_restore_precedes_the_response, 0, kinds);
    tcase_add_loop_test(tcase, gone_is_wrong_if_a_restore_precedes_the_entry, 0, kinds);
    tcase_add_loop_test(tcase, gone_is_wrong_if_the_session_ends_after_the_entry, 0, kinds);
    tcase_add_loop_test(tcase, gone_is_wrong_if_only_an_earlier_request_was_refused, 0, kinds);
    tcase_add_loop_test(tcase, gone_is_wrong_if_only_another_session_has_ended, 0, kinds);
    tcase_add_test(tcase, refusal_needs_an_entry_except_during_the_delay_of_a_lost_lock);
    tcase_add_test(tcase, gone_is_wrong_if_another_session_holds_the_lock);
}
