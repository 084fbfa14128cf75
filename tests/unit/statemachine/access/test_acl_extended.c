/* The ACL commands of feature level 6: their bytes, and their effect on auth methods and tokens. */
#include "acl/rights.h"
#include "base/le.h"
#include "statemachine/sm.h"
#include "support/run.h"

/* clang-format off */
#define BYTES(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}
#define TOKEN_ID  "token-0123456789"
#define METHOD_ID "method-123456789"
#define OTHER_ID  "other-0123456789"
#define E         "\0\0" /* an empty field */
#define NONE      "\0\0\0\0"
#define COMMAND(type, table, id, record) type "\1\0\0" table id NONE NONE record NONE
#define NAMED(name) "\15\0\0\0" "\1\0" name E E E E E
/* The secret's digest "s", the role OTHER_ID, and the auth method "m". */
#define LOGIN_TOKEN "\70\0\0\0" "\1\0s" E E E E E E E "\20\0" OTHER_ID "\1\0m" "\20\0" METHOD_ID
/* A service identity for "a", whose rules are reduced to service "a" write. */
#define ROLE "\41\0\0\0" "\1\0r" E E E E E "\10\0" "\6\0\1\0\1\1\0a" "\10\0" "\4\0\10\0\2\0\3a"
#define GUARDED(accessor) "\45\1\0\0" accessor

enum { PUT_METHOD, PUT_RULE, PUT_ROLE, LOGIN, PUT_BASIC, REMOVE_METHOD, LOGOUT, PURGE, RESTORE,
       RESTORE_KEEPING, GOLDEN_COUNT };
static const struct rk_bytes golden[] = {
    [PUT_METHOD] = BYTES(COMMAND("\64", "m", METHOD_ID, NAMED("m"))),
    [PUT_RULE] = BYTES(COMMAND("\64", "n", OTHER_ID, "\15\0\0\0" E E "\1\0m" E E E)),
    [PUT_ROLE] = BYTES(COMMAND("\64", "r", OTHER_ID, ROLE)),
    [LOGIN] = BYTES(COMMAND("\66", "t", TOKEN_ID, LOGIN_TOKEN)),
    [PUT_BASIC] = BYTES(COMMAND("\63", "t", OTHER_ID, NAMED("o"))),
    [REMOVE_METHOD] = BYTES(COMMAND("\65", "m", METHOD_ID, NONE)),
    [LOGOUT] = BYTES(GUARDED(TOKEN_ID) COMMAND("\65", "t", TOKEN_ID, NONE)),
    [PURGE] = BYTES("\67\1\0\0" "\1\0\0\0" NONE TOKEN_ID OTHER_ID),
    [RESTORE] = BYTES("\70\1\0\0" "restore." "\1\0\0\0" NONE "digest.."),
    [RESTORE_KEEPING] = BYTES("\71\1\0\0" "restore." "\1\0\0\0" NONE "digest.."),
};

/* Older members would read the first four, so they must not contain anything new. */
static const struct rk_bytes invalid[] = {
    BYTES(COMMAND("\47", "t", TOKEN_ID, LOGIN_TOKEN)),
    BYTES(COMMAND("\47", "r", OTHER_ID, NAMED("r"))),
    BYTES(COMMAND("\50", "r", OTHER_ID, NONE)),
    BYTES(COMMAND("\63", "t", TOKEN_ID, LOGIN_TOKEN)),
    BYTES(COMMAND("\66", "t", TOKEN_ID, NAMED("s"))),
    BYTES("\67\1\0\0" NONE NONE "x"),
};
/* clang-format on */

static struct sm *sm;

static enum sm_reason apply(struct rk_bytes command)
{
    const struct sm_place place = {.term = 1, .index = sm_view(sm).last_applied + 1};
    struct sm_result result;

    if (sm_apply(sm, &place, command, &result) != RK_OK) {
        ck_abort_msg("the command is invalid");
    }
    sm_result_done(&result);
    return result.reason;
}

static uint64_t count(enum acl_table table)
{
    return acl_count(sm_registry(sm).rows, table);
}

static bool token_may_write(void)
{
    struct acl_rights rights;
    struct rk_uuid accessor;

    memcpy(accessor.bytes, TOKEN_ID, RK_UUID_SIZE);
    (void)acl_rights_of(sm_registry(sm).rows, accessor, false, &rights);
    return acl_allows(&rights, ACL_SERVICE, (struct rk_bytes)BYTES("a"), ACL_WRITE);
}

static void setup(void)
{
    sm = sm_new();
    for (uint32_t i = PUT_METHOD; i <= PUT_BASIC; i++) {
        ck_assert_int_eq(apply(golden[i]), SM_DONE);
    }
}

static void teardown(void)
{
    sm_free(sm);
}

START_TEST(commands_keep_their_bytes)
{
    struct sm_command command;
    struct rk_buf again;

    ck_assert_int_eq(sm_command_decode(golden[_i], &command), RK_OK);
    rk_buf_init(&again, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&command, &again);
    ck_assert_int_eq(omap_bytes_compare(rk_buf_bytes(&again), golden[_i]), 0);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&again), &command), RK_OK);
    rk_buf_done(&again);
}
END_TEST

START_TEST(invalid_commands_are_rejected)
{
    struct sm_command command;

    ck_assert_int_eq(sm_command_decode(invalid[_i], &command), RK_CORRUPT);
}
END_TEST

START_TEST(deleting_a_method_deletes_its_rules_and_invalidates_its_tokens)
{
    ck_assert_int_eq(apply(golden[PURGE]), SM_DONE);
    ck_assert(token_may_write());
    ck_assert_int_eq(apply(golden[REMOVE_METHOD]), SM_DONE);
    ck_assert(!token_may_write());
    ck_assert_uint_eq(count(ACL_BINDING_RULES), 0);
    ck_assert_int_eq(apply(golden[PUT_RULE]), SM_KEY_MISSING);
    ck_assert_int_eq(apply(golden[PURGE]), SM_DONE);
    ck_assert_uint_eq(count(ACL_TOKENS), 1);
    ck_assert_int_eq(apply(golden[LOGIN]), SM_KEY_MISSING);
}
END_TEST

START_TEST(token_may_remove_only_itself)
{
    const struct rk_bytes other = BYTES(GUARDED(TOKEN_ID) COMMAND("\65", "t", OTHER_ID, NONE));
    const struct rk_bytes role = BYTES(GUARDED(OTHER_ID) COMMAND("\65", "r", OTHER_ID, NONE));

    ck_assert_int_eq(apply(other), SM_DENIED);
    ck_assert_int_eq(apply(role), SM_DENIED);
    ck_assert_int_eq(apply(golden[LOGOUT]), SM_DONE);
    ck_assert_uint_eq(count(ACL_TOKENS), 1);
}
END_TEST

START_TEST(table_holds_a_token_for_each_workload)
{
    uint8_t bytes[] = COMMAND("\63", "t", TOKEN_ID, "\20\0\0\0\4\0hash" E E E E E);
    enum sm_reason reason = SM_DONE;

    for (uint32_t i = 0; reason == SM_DONE; i++) {
        rk_le_put_u32(bytes + 5, i);
        rk_le_put_u32(bytes + 35, i);
        reason = apply((struct rk_bytes)BYTES(bytes));
    }
    ck_assert_int_eq(reason, SM_TOO_MANY_SERVICES);
    ck_assert_uint_eq(count(ACL_TOKENS), 110000);
}
END_TEST

TEST_SUITE(acl_extended)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, commands_keep_their_bytes, 0, GOLDEN_COUNT);
    tcase_add_loop_test(tcase, invalid_commands_are_rejected, 0,
                        sizeof(invalid) / sizeof(invalid[0]));
    tcase_add_test(tcase, deleting_a_method_deletes_its_rules_and_invalidates_its_tokens);
    tcase_add_test(tcase, token_may_remove_only_itself);
    tcase_add_test(tcase, table_holds_a_token_for_each_workload);
}
