/* The warning about a replaced instance must not reveal that instance to others. */
#include <string.h>

#include "support/run.h"
#include "unit/api/acl/secured_api.h"

static bool is_warned(void)
{
    return strstr((const char *)secured.headers.data, "X-Raftkv-Warning") != NULL;
}

START_TEST(only_a_caller_who_may_replace_an_instance_learns_of_it)
{
    const char *request = "PUT agent/service/register";
    const struct uuid owner = secured_token("service `web` { policy = `write` }");

    secured_expect(owner.text, request, "{'Name':'web','Port':80}", 200, "");
    secured_expect(NULL, request, "{'Name':'web','Port':81}", 403, "");
    ck_assert(!is_warned());
    secured_expect(owner.text, request, "{'Name':'web','Port':81}", 200, "");
    ck_assert(is_warned());
}
END_TEST

TEST_SUITE(secured_replacement)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_test(tcase, only_a_caller_who_may_replace_an_instance_learns_of_it);
}
