/* Every type of command has a complete description. */
#include "statemachine/command_kind.h"

#include "statemachine/apps/apps.h"
#include "support/run.h"

#define TYPE(type, value, kind) type,
static const uint8_t types[] = {SM_COMMAND_TABLE(TYPE)};

#define EXPECT_SET(member, is_needed)                                                    \
    ck_assert_msg((kind->member != 0) == (is_needed), "command %u must%s set .%s", type, \
                  (is_needed) ? "" : " not", #member)

START_TEST(no_member_is_missing)
{
    for (size_t i = 0; i < sizeof(types); i++) {
        const uint8_t type = types[i];
        const struct sm_command_kind *kind = sm_command_kind(type);
        RK_ASSERT(kind != NULL);
        EXPECT_SET(name, true);
        EXPECT_SET(encode, true);
        EXPECT_SET(decode, true);
        EXPECT_SET(apply, true);
        EXPECT_SET(show, true);
        EXPECT_SET(keys, !kind->is_internal);
        EXPECT_SET(authorize, !kind->is_internal);
        EXPECT_SET(audit, !kind->is_internal);
        EXPECT_SET(measure, !kind->is_internal);
        EXPECT_SET(visit_keys, kind->keys > SM_KEYS_UNTOUCHED);
        if (kind->keys > SM_KEYS_UNTOUCHED) {
            EXPECT_SET(cause, true);
        }
    }
}
END_TEST

TEST_SUITE(command_kind)
{
    tcase_add_test(tcase, no_member_is_missing);
}
