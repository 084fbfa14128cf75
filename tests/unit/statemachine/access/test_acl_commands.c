/* ACL commands: their encoding, and authorization of a write at its position in the log. */
#include "base/le.h"
#include "statemachine/sm.h"
#include "support/run.h"

/* clang-format off */
#define BYTES(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}
#define ACCESSOR   "0123456789abcdef"
#define MANAGEMENT "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1"
#define NONE       "\0\0\0\0"
#define TOKEN      "\35\0\0\0" "\1\0s" "\0\0" "\20\0" MANAGEMENT "\0\0" NONE
/* key_prefix "k" at this level */
#define POLICY(level) "\25\0\0\0" "\1\0p" NONE "\10\0" "\4\0\10\0\0\1" level "k" NONE
#define DELETE_ALL_K "\3\1\0\0\1\0\0\0k"
/* clang-format on */

enum { BOOTSTRAP, LOWER, DELETE, WRITE, NOBODY_WRITES, GOLDEN_COUNT };
static const struct rk_bytes golden[] = {
    [BOOTSTRAP] = BYTES("\46\1\0\0t" ACCESSOR NONE NONE TOKEN POLICY("\3")),
    [LOWER] = BYTES("\47\1\0\0p" MANAGEMENT "\1\0\0\0" NONE POLICY("\1") NONE),
    [DELETE] = BYTES("\50\1\0\0t" ACCESSOR NONE NONE NONE NONE),
    [WRITE] = BYTES("\45\1\0\0" ACCESSOR DELETE_ALL_K),
    [NOBODY_WRITES] = BYTES("\45\1\1\0" MANAGEMENT DELETE_ALL_K),
};

static struct sm *sm;

static enum sm_reason apply(struct rk_bytes command)
{
    const struct sm_place place = {.term = 1, .index = sm_publish(sm).last_applied + 1};
    struct sm_result result;

    (void)sm_reclaim(sm, UINT64_MAX, UINT32_MAX);
    ck_assert_int_eq(sm_apply(sm, &place, command, &result), RK_OK);
    sm_result_done(&result);
    return result.reason;
}

static void setup(void)
{
    sm = sm_new();
    ck_assert_int_eq(apply(golden[BOOTSTRAP]), SM_DONE);
}

static void teardown(void)
{
    sm_free(sm);
}

START_TEST(commands_keep_their_bytes_and_need_all_of_them)
{
    struct rk_bytes bytes = golden[_i];
    struct sm_command command;
    struct rk_buf again;

    ck_assert_int_eq(sm_command_decode(bytes, &command), RK_OK);
    rk_buf_init(&again, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &again);
    ck_assert_int_eq(omap_bytes_compare(rk_buf_bytes(&again), bytes), 0);
    rk_buf_done(&again);
    while (bytes.size > 0) {
        bytes.size--;
        ck_assert_int_eq(sm_command_decode(bytes, &command), RK_CORRUPT);
    }
}
END_TEST

static const struct rk_bytes golden_of_level_5[] = {
    BYTES("\55\1\0\0"
          "restore."
          "\2\0\0\0" NONE "digest.."),
    BYTES("\45\1\2\0" ACCESSOR DELETE_ALL_K),
};

START_TEST(commands_of_level_5_keep_their_bytes)
{
    const struct rk_bytes bytes = golden_of_level_5[_i];
    struct sm_command command;
    struct rk_buf again;

    ck_assert_int_eq(sm_command_decode(bytes, &command), RK_OK);
    rk_buf_init(&again, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &again);
    ck_assert_int_eq(omap_bytes_compare(rk_buf_bytes(&again), bytes), 0);
    rk_buf_done(&again);
}
END_TEST

START_TEST(write_behind_a_loss_of_rights_is_refused)
{
    ck_assert_int_eq(apply(golden[WRITE]), SM_DONE);
    ck_assert_int_eq(apply(golden[_i]), SM_DONE);
    ck_assert_int_eq(apply(golden[WRITE]), SM_DENIED);
}
END_TEST

/* The policy becomes: node "n" deny. Everything else is allowed by default. */
START_TEST(only_a_strict_write_is_authorized_without_case)
{
    /* clang-format off */
    const struct rk_bytes deny = BYTES("\47\1\0\0p" MANAGEMENT "\1\0\0\0" NONE
                                       "\25\0\0\0" "\1\0p" NONE "\10\0" "\4\0\10\0\3\0\4n" NONE NONE);
    /* clang-format on */
    const struct sm_command inner = {.type = SM_COMMAND_DEREGISTER,
                                     .deregister = {.kind = REGISTRY_NODE, .node = BYTES("N")}};
    struct sm_command outer = {.type = SM_COMMAND_GUARDED,
                               .guarded = {.allows_by_default = true, .is_strict = _i == 1}};
    struct rk_buf bytes;

    ck_assert_int_eq(apply(deny), SM_DONE);
    memcpy(outer.guarded.accessor.bytes, ACCESSOR, RK_UUID_SIZE);
    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&outer, &bytes);
    sm_command_encode(&inner, &bytes);
    ck_assert_int_eq(apply(rk_buf_bytes(&bytes)), _i == 1 ? SM_DENIED : SM_DONE);
    rk_buf_done(&bytes);
}
END_TEST

START_TEST(default_allows_nothing_to_a_token_that_is_not_there)
{
    ck_assert_int_eq(apply(golden[NOBODY_WRITES]), SM_DENIED);
    ck_assert_int_eq(apply(golden[NOBODY_WRITES]), SM_DENIED);
}
END_TEST

START_TEST(second_bootstrap_in_the_log_is_refused)
{
    ck_assert_int_eq(apply(golden[DELETE]), SM_DONE);
    ck_assert_int_eq(apply(golden[BOOTSTRAP]), SM_STALE_INDEX);
}
END_TEST

static enum sm_reason token_make(uint64_t number, uint64_t now_ms, uint64_t expires_ms)
{
    uint8_t bytes[] = "\47\1\0\0t" ACCESSOR NONE NONE "\44\0\0\0\10\0handle.." NONE
                      "\10\0created.\10\0expires.\0\0" NONE;

    rk_le_put_u64(bytes + 5, number);
    rk_le_put_u64(bytes + 35, number);
    rk_le_put_u64(bytes + 49, now_ms);
    rk_le_put_u64(bytes + 59, expires_ms);
    return apply((struct rk_bytes)BYTES(bytes));
}

START_TEST(full_table_has_room_when_a_token_has_expired)
{
    for (uint32_t i = 2; i < ACL_BASIC_TOKENS_MAX; i++) {
        ck_assert_int_eq(token_make(i, 1, i == 77 ? 100 : 0), SM_DONE);
    }
    ck_assert_int_eq(token_make(0, 99, 0), SM_TOO_MANY_SERVICES);
    ck_assert_int_eq(token_make(0, 100, 0), SM_DONE);
    ck_assert_int_eq(token_make(1, 100, 0), SM_TOO_MANY_SERVICES);
}
END_TEST

TEST_SUITE(acl_commands)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, commands_keep_their_bytes_and_need_all_of_them, 0, GOLDEN_COUNT);
    tcase_add_loop_test(tcase, commands_of_level_5_keep_their_bytes, 0,
                        sizeof(golden_of_level_5) / sizeof(golden_of_level_5[0]));
    tcase_add_loop_test(tcase, write_behind_a_loss_of_rights_is_refused, LOWER, DELETE + 1);
    tcase_add_loop_test(tcase, only_a_strict_write_is_authorized_without_case, 0, 2);
    tcase_add_test(tcase, default_allows_nothing_to_a_token_that_is_not_there);
    tcase_add_test(tcase, second_bootstrap_in_the_log_is_refused);
    tcase_add_test(tcase, full_table_has_room_when_a_token_has_expired);
}
