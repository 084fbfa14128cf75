/* The stored forms of secret prefixes. The ACL model test covers their effect. */
#include "acl/secret_prefixes.h"

#include "registry/check.h"
#include "statemachine/command.h"
#include "support/run.h"

START_TEST(commands_have_a_fixed_encoding_of_level_9)
{
    uint8_t bytes[8 + SECRET_PREFIX_SIZE_MAX + 1] = {(uint8_t)(125 + _i), 1};
    struct sm_command command;

    for (uint32_t size = 0; size <= SECRET_PREFIX_SIZE_MAX + 1; size++) {
        bytes[4] = (uint8_t)size;
        ck_assert_int_eq(sm_command_decode((struct rk_bytes){bytes, 7 + size}, &command),
                         RK_CORRUPT);
        ck_assert_int_eq(sm_command_decode((struct rk_bytes){bytes, 8 + size}, &command),
                         size > 0 && size <= SECRET_PREFIX_SIZE_MAX ? RK_OK : RK_CORRUPT);
    }
    ck_assert_int_eq(command.type, _i == 0 ? SM_COMMAND_SECRET_ADD : SM_COMMAND_SECRET_REMOVE);
    ck_assert_ptr_eq(command.secret_prefix.data, bytes + 8);
}
END_TEST

START_TEST(row_holds_only_deny_rules_for_key_prefixes)
{
    uint8_t value[] = {4, 0, 8, 0, ACL_KEY, 1, ACL_DENY, 's'};
    const uint8_t others[] = {ACL_SERVICE, 0, ACL_WRITE};
    const struct omap_entry row = {.key = REGISTRY_BYTES("xs"), .value = {value, sizeof(value)}};

    ck_assert(secret_prefixes_row_is_legal(&row));
    value[4 + _i] = others[_i];
    ck_assert(!secret_prefixes_row_is_legal(&row));
}
END_TEST

TEST_SUITE(secret_prefixes)
{
    tcase_add_loop_test(tcase, commands_have_a_fixed_encoding_of_level_9, 0, 2);
    tcase_add_loop_test(tcase, row_holds_only_deny_rules_for_key_prefixes, 0, 3);
}
