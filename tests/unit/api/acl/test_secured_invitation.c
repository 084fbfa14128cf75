/* The token of an invitation can delete itself, but only until a machine has accepted it. */
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

static struct uuid invited;

static void invite(void)
{
    secured_do("PUT acl/policy", "{'Name':'raftkv-unused-invitation'}");
    secured_do("PUT acl/policy", "{'Name':'raftkv-unnamed-machine'}");
    secured_do("PUT acl/token", "{'Policies':[{'Name':'raftkv-unused-invitation'},"
                                "{'Name':'raftkv-unnamed-machine'}]}");
    invited = secured_uuid("SecretID");
}

static void token_accept(void)
{
    secured_expect(invited.text, "PUT acl/invitation", "", 200, "");
}

static void name_claim(void)
{
    secured_expect(invited.text, "PUT acl/machine", "{'Node':'m'}", 202, "");
    secured_expect(invited.text, "PUT acl/machine", "{'Node':'m'}", 202, "");
}

static void token_discard(void)
{
    secured_expect(invited.text, "DELETE acl/invitation", "", 200, "");
}

static void (*const uses[])(void) = {token_accept, name_claim};

START_TEST(unused_token_deletes_itself)
{
    token_discard();
    secured_expect(invited.text, "GET acl/token/self", "", 403, "");
    secured_expect(invited.text, "PUT acl/invitation", "", 403, "");
}
END_TEST

START_TEST(used_token_stays)
{
    uses[_i]();
    secured_expect(invited.text, "DELETE acl/invitation", "", 409, "");
    token_accept();
    ck_assert_uint_eq(secured.frame.size, 0);
}
END_TEST

START_TEST(accepted_token_keeps_its_other_policies)
{
    token_accept();
    secured_expect(invited.text, "GET acl/token/self", "", 200, "raftkv-unnamed-machine");
    ck_assert(!secured_body_has("raftkv-unused-invitation"));
}
END_TEST

START_TEST(deletion_loses_against_an_earlier_entry_that_uses_the_token)
{
    harness.meanwhile = uses[_i];
    secured_expect(invited.text, "DELETE acl/invitation", "", 409, "Another machine");
    secured_expect(invited.text, "GET acl/token/self", "", 200, "");
}
END_TEST

START_TEST(acceptance_does_not_bring_back_a_discarded_token)
{
    harness.meanwhile = token_discard;
    secured_expect(invited.text, "PUT acl/invitation", "", 409, "Another machine");
    secured_expect(invited.text, "GET acl/token/self", "", 403, "");
}
END_TEST

START_TEST(other_tokens_cannot_delete_themselves)
{
    secured_expect(ROOT_SECRET, "DELETE acl/invitation", "", 409, "");
    secured_expect(NULL, "DELETE acl/invitation", "", 409, "");
}
END_TEST

TEST_SUITE(secured_invitation)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_checked_fixture(tcase, invite, NULL);
    tcase_add_test(tcase, unused_token_deletes_itself);
    tcase_add_loop_test(tcase, used_token_stays, 0, 2);
    tcase_add_test(tcase, accepted_token_keeps_its_other_policies);
    tcase_add_loop_test(tcase, deletion_loses_against_an_earlier_entry_that_uses_the_token, 0, 2);
    tcase_add_test(tcase, acceptance_does_not_bring_back_a_discarded_token);
    tcase_add_test(tcase, other_tokens_cannot_delete_themselves);
}
