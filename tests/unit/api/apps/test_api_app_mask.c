/* The masking of secrets in the texts that instances report. */
#include "unit/api/apps/app_leader.h"
#include "unit/api/apps/app_steps.h"

#define PASSWORD "Zq7-Kx9_Wm2-Vb5_Hj8-Tn3"

static void secrets_open(void)
{
    shop_open();
    change("/v1/secret-prefix/shop/private/", "");
    change("/v1/secret-prefix/vault", "");
    change("/v1/kv/shop/host", "db.example.org");
    change("/v1/kv/shop/private/password", PASSWORD);
    change("/v1/kv/vault.json", "{`pin`:42,`keys`:[`a\\`b/c d`,{`k`:`gr\\u00fcn`}],`tls`:true}");
    change(SHOP_DEFINITION, "{`Layers`:[{`Name`:`shop/`},{`Name`:`vault.json`}]}");
    shop_instance_add("a", "passing", 1);
}

static void reject(const char *id, const char *detail)
{
    change("/v1/apps/report/shop/prod?node=box",
           quoted("{`Instance`:`a`,`Rejected`:`%s`,`Detail`:`%s`}", id, detail));
    get(SHOP_STATUS);
}

static const char *const quotations[][2] = {
    {"db.example.org refuses " PASSWORD ".", "db.example.org refuses (secret)."},
    {"value='Zq7-Kx9_Wm...b5_Hj8-Tn3'", "value='(secret)...(secret)'"},
    {"pg://u:Zq7%2DKx9%5FWm2%2DVb5%5FHj8%2DTn3@db", "pg://u:(secret)@db"},
    {"line 142, 421: pin=42 is true", "line 142, 421: pin=(secret) is true"},
    {"[a\\\\\\`b/c d] [a%22b%2Fc%20d]", "[(secret)] [(secret)]"},
    {"gr\\u00fcn gr\\\\u00fcn gr\\\\xc3\\\\xbcn", "(secret) (secret) (secret)"},
    {"100% plain %4 x%", "100% plain %4 x%"},
};

START_TEST(quoted_secret_is_masked)
{
    reject(shop_version_id(4), quotations[_i][0]);
    has(quoted("`Detail`:`%s`", quotations[_i][1]));
}
END_TEST

START_TEST(secret_at_the_size_limit_leaves_no_beginning)
{
    reject(shop_version_id(4), quoted("%01019d" PASSWORD, 7));
    has("007(secr`");
}
END_TEST

START_TEST(old_and_new_secrets_are_masked)
{
    change("/v1/kv/shop/private/password", "the-next-one");
    reject(shop_version_id(4), PASSWORD " then the-next-one");
    has("`Detail`:`(secret) then (secret)`");
}
END_TEST

START_TEST(rejection_of_an_unknown_version_loses_its_text)
{
    reject("99999999-9999-4999-8999-999999999999", "a forgotten password");
    has("`Detail`:`(not stored");
}
END_TEST

START_TEST(heartbeat_is_masked)
{
    const char *id = shop_version_id(4);

    (void)put(
        "/v1/apps/heartbeat/shop/prod?wait=1ms",
        quoted("{`Instance`:`b`,`Node`:`box`,`Incarnation`:1,`Sequence`:1,`Status`:`critical`,"
               "`Output`:`login with " PASSWORD "`,`Rejected`:`%s`,`Detail`:`bad " PASSWORD "`}",
               id));
    get(SHOP_STATUS);
    has("`Output`:`login with (secret)`");
    has("`Detail`:`bad (secret)`");
}
END_TEST

TEST_SUITE(api_app_mask)
{
    tcase_add_checked_fixture(tcase, secrets_open, harness_close);
    tcase_add_loop_test(tcase, quoted_secret_is_masked, 0,
                        sizeof(quotations) / sizeof(quotations[0]));
    tcase_add_test(tcase, secret_at_the_size_limit_leaves_no_beginning);
    tcase_add_test(tcase, old_and_new_secrets_are_masked);
    tcase_add_test(tcase, rejection_of_an_unknown_version_loses_its_text);
    tcase_add_test(tcase, heartbeat_is_masked);
}
