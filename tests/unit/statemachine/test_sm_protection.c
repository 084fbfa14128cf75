/* What keeps a holder's lock: the protection against deletes, and the pause of its session without a leader. */
#include <check.h>

#include "base/feature_levels.h"
#include "statemachine/queue.h"
#include "support/run.h"
#include "unit/statemachine/sm_fixture.h"

enum { DELAY_MS = 400, TTL_MS = 10000, SESSIONS = 3 };

static struct sm_result apply(struct sm_command command)
{
    return sm_do(sm, ++last_index, &command);
}

static void level_set(uint32_t level)
{
    (void)apply(
        (struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = level});
}

static void setup(void)
{
    state_open_timed();
    for (uint32_t session = 1; session <= SESSIONS; session++) {
        (void)apply(
            (struct sm_command){.type = SM_COMMAND_SESSION_CREATE,
                                .session.id = id_of((uint8_t)session),
                                .session.record = {.node = bytes_of("n1"),
                                                   .is_exact = true,
                                                   .ttl_ms = TTL_MS,
                                                   .lock_delay_ns = DELAY_MS * UINT64_C(1000000)}});
    }
}

static void join(uint8_t session)
{
    ck_assert(apply((struct sm_command){.type = SM_COMMAND_QUEUE_JOIN,
                                        .queue = {.key = bytes_of("a/k"),
                                                  .session = id_of(session),
                                                  .ticket = 1,
                                                  .owner = 1}})
                  .accepted);
}

static enum sm_reason acquire(uint8_t session)
{
    return lock_do(SM_KV_LOCK, "a/k", "", session).reason;
}

static raft_index modify_index(void)
{
    struct sm_kv_entry entry;

    ck_assert(get_key("a/k", &entry));
    return entry.modify_index;
}

/* Sends two operations on the key, as session 1 and with the current index. */
static bool txn(enum sm_kv_verb first, enum sm_kv_verb second)
{
    struct sm_kv_op op = {.verb = first,
                          .key = bytes_of("a/k"),
                          .index = modify_index(),
                          .has_session = true,
                          .session = id_of(1)};
    struct rk_buf ops;

    rk_buf_init(&ops, SM_TXN_SIZE_MAX);
    sm_kv_op_append(&op, &ops);
    op.verb = second;
    sm_kv_op_append(&op, &ops);
    const bool accepted = apply((struct sm_command){.type = SM_COMMAND_TXN,
                                                    .txn = {.count = 2, .ops = rk_buf_bytes(&ops)}})
                              .accepted;
    rk_buf_done(&ops);
    return accepted;
}

START_TEST(unconditional_delete_of_a_queued_lock_is_rejected)
{
    level_set(RK_FEATURE_LEVEL_MAX);
    if (_i > 0) { /* the queue hands the lock over, or finds it held */
        ck_assert_int_eq(acquire(_i == 1 ? 2 : 1), SM_DONE);
    }
    join(1);
    (void)lock_do(SM_KV_UNLOCK, "a/k", "", 2);
    ck_assert_int_eq(delete_key("a/k").reason, SM_LOCK_HELD);
    ck_assert(!txn(SM_KV_DELETE, SM_KV_SET));
    ck_assert(!txn(SM_KV_SET, SM_KV_DELETE));
    ck_assert(!txn(SM_KV_LOCK, SM_KV_DELETE));
    ck_assert_int_eq(acquire(3), SM_LOCK_HELD);
}

START_TEST(every_delete_of_a_queued_lock_starts_its_delay)
{
    static const enum sm_kv_verb verbs[][2] = {{SM_KV_GET, SM_KV_DELETE_CAS},
                                               {SM_KV_GET, SM_KV_DELETE_TREE},
                                               {SM_KV_CHECK_INDEX, SM_KV_DELETE},
                                               {SM_KV_CHECK_SESSION, SM_KV_DELETE}};

    level_set(RK_FEATURE_LEVEL_MAX);
    join(1);
    if (_i < 4) {
        ck_assert(txn(verbs[_i][0], verbs[_i][1]));
    } else if (_i == 4) {
        ck_assert(delete_prefix("a/").accepted);
    } else if (_i == 5) {
        (void)apply((struct sm_command){
            .type = SM_COMMAND_KV_DELETE,
            .delete = {.key = bytes_of("a/k"), .has_cas = true, .cas = modify_index()}});
    } else {
        (void)apply((struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                        .put = {.key = bytes_of("a/k"), .ttl_ms = 1}});
        sm_now_ms++;
        ck_assert_uint_eq(expire(), 1);
    }
    sm_now_ms += DELAY_MS - 1;
    ck_assert_int_eq(acquire(2), SM_LOCK_DELAYED);
    sm_now_ms++;
    ck_assert_int_eq(acquire(2), SM_DONE);
}

START_TEST(other_locks_are_deleted_as_in_consul)
{
    level_set(_i == 0 ? 14 : RK_FEATURE_LEVEL_MAX);
    join(1);
    if (_i == 1) { /* the protection ends with the lock */
        ck_assert(txn(SM_KV_UNLOCK, SM_KV_LOCK));
    }
    ck_assert(_i == 2 ? txn(SM_KV_UNLOCK, SM_KV_DELETE) : delete_key("a/k").accepted);
    ck_assert_int_eq(acquire(2), SM_DONE);
    ck_assert(delete_prefix("a/").accepted);
    ck_assert_int_eq(acquire(3), SM_DONE);
}

static uint64_t left_ms(uint8_t session)
{
    const struct sm_root root = sm_publish(sm);
    const struct rk_uuid id = id_of(session);
    struct sm_session found;

    ck_assert(sm_session_get(&root, &id, &found));
    return found.ends_ms - sm_now_ms;
}

START_TEST(pause_postpones_its_sessions_but_not_beyond_a_renewal)
{
    enum { AGE_MS = 3000, OUTAGE_MS = 5000 };

    sm_now_ms += AGE_MS + OUTAGE_MS;
    (void)apply((struct sm_command){.type = SM_COMMAND_SESSION_RENEW, .session.id = id_of(2)});
    (void)apply((struct sm_command){
        .type = SM_COMMAND_SESSION_PAUSE,
        .pause = {.duration_ms = OUTAGE_MS, .first = id_of(1), .last = id_of(2)}});
    ck_assert_uint_eq(left_ms(1), TTL_MS - AGE_MS);
    ck_assert_uint_eq(left_ms(2), TTL_MS);
    ck_assert_uint_eq(left_ms(3), TTL_MS - AGE_MS - OUTAGE_MS);
    sm_now_ms += TTL_MS - AGE_MS - 1;
    ck_assert_uint_eq(expire(), 1);
    sm_now_ms++;
    ck_assert_uint_eq(expire(), 1);
    ck_assert(session_exists(2));
}

/* As raftkv lock --try does. */
START_TEST(release_keeps_the_value_of_a_lock_that_was_protected_later)
{
    struct sm_kv_entry entry;

    level_set(RK_FEATURE_LEVEL_MAX);
    ck_assert(lock_do(SM_KV_LOCK, "a/k", "value", 1).accepted);
    join(1);
    ck_assert(lock_do(SM_KV_UNLOCK, "a/k", "", 1).accepted);
    ck_assert(get_key("a/k", &entry));
    ck_assert_uint_eq(entry.value.size, 5);
}
END_TEST

TEST_SUITE(sm_protection)
{
    tcase_add_checked_fixture(tcase, setup, state_close);
    tcase_add_loop_test(tcase, unconditional_delete_of_a_queued_lock_is_rejected, 0, 3);
    tcase_add_loop_test(tcase, every_delete_of_a_queued_lock_starts_its_delay, 0, 7);
    tcase_add_loop_test(tcase, other_locks_are_deleted_as_in_consul, 0, 3);
    tcase_add_test(tcase, pause_postpones_its_sessions_but_not_beyond_a_renewal);
    tcase_add_test(tcase, release_keeps_the_value_of_a_lock_that_was_protected_later);
}
