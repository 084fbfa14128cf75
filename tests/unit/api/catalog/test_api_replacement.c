/* Warnings about registrations that replace another instance, or whose checks may not run. */
#include <string.h>

#include "unit/api/apps/app_steps.h"

#define REGISTER "/v1/agent/service/register"
#define PROXY    "trusted-proxies"
#define NO_ID    "its own ID"

static void setup(void)
{
    harness_open();
    ck_assert(rk_ip_parse("10.0.0.9", strlen("10.0.0.9"), harness.peer));
}

static bool warns_of(const char *part)
{
    const char *warning = header("X-Raftkv-Warning");

    return warning != NULL && strstr(warning, part) != NULL;
}

static void expect_warnings(const char *target, const char *body, bool of_proxy, bool of_id)
{
    ck_assert_uint_eq(put(target, quoted("%s", body))->status, 200);
    ck_assert_msg(warns_of(PROXY) == of_proxy && warns_of(NO_ID) == of_id, "%s: %s", body,
                  warns_of("") ? header("X-Raftkv-Warning") : "no warning");
}

START_TEST(instance_without_an_id_is_warned_only_if_it_listens_elsewhere)
{
    expect_warnings(REGISTER, "{`Name`:`web`,`Port`:80}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`Port`:80,`Tags`:[`v2`]}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`Port`:80,`Address`:`10.0.0.9`}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`Port`:81}", false, true);
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:``,`Port`:81,`Address`:`a.test`}", false, true);
    expect_warnings(REGISTER, "{`Name`:`web`,`Port`:81,`Address`:`A.test`}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:`web`,`Port`:82}", false, false);
    expect_warnings(REGISTER "?node=other", "{`Name`:`web`,`Port`:83}", false, false);
    expect_warnings(REGISTER, "{`Name`:`db`,`SocketPath`:`/a`}", false, false);
    expect_warnings(REGISTER, "{`Name`:`db`,`SocketPath`:`/b`}", false, true);
}
END_TEST

START_TEST(unlisted_proxy_is_named_when_its_clients_collide)
{
    with_header(_i == 0 ? "X-Forwarded-For" : "Forwarded", _i == 0 ? "10.0.1.1" : "for=10.0.1.1");
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:`w`,`Address`:`10.0.1.1`}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:`w`,`Address`:`10.0.1.1`}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:`w`,`Address`:`10.0.1.2`}", true, false);
    expect_warnings(REGISTER, "{`Name`:`api`,`ID`:`w`,`Address`:`10.0.1.2`}", true, false);
    expect_warnings(REGISTER, "{`Name`:`w`,`Address`:`10.0.1.3`}", true, true);
    ck_assert(get_has("/v1/catalog/service/w", "10.0.1.3"));
}
END_TEST

START_TEST(proxy_is_not_blamed_if_it_is_trusted_or_the_host_is_named)
{
    with_header("X-Forwarded-For", "10.0.1.1");
    expect_warnings(REGISTER "?node=a", "{`Name`:`web`,`ID`:`w`,`Address`:`a.test`}", false, false);
    expect_warnings(REGISTER "?node=a", "{`Name`:`web`,`ID`:`w`,`Address`:`b.test`}", false, false);
    ck_assert(rk_networks_parse("10.0.0.9", &harness.options.trusted_proxies));
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:`w`,`Port`:1}", false, false);
    expect_warnings(REGISTER, "{`Name`:`web`,`ID`:`w`,`Port`:2}", false, false);
}
END_TEST

static const struct {
    const char *name, *value, *query;
    uint32_t status;
} relayed[] = {
    {"X-Forwarded-For", "10.0.1.1", "", 400},
    {"Forwarded", "for=10.0.1.1", "", 400},
    {"X-Forwarded-For", "10.0.1.1", "?node=new", 400},
    {"X-Forwarded-For", "10.0.1.1, 127.0.0.1", "", 400},
    {"X-Forwarded-For", "unknown", "", 400},
    {"X-Forwarded-For", "10.0.1.1", "?node=defined", 200},
    /* The client is on the balancer's machine. */
    {"X-Forwarded-For", "127.0.0.1", "", 200},
    {"X-Forwarded-For", "10.0.0.9:51234", "", 200},
};

START_TEST(instance_does_not_get_the_address_of_an_unlisted_balancer)
{
    expect_warnings("/v1/catalog/register", "{`Node`:`defined`,`Address`:`10.0.1.1`}", false,
                    false);
    with_header(relayed[_i].name, relayed[_i].value);
    const struct answer *response =
        put(quoted(REGISTER "%s", relayed[_i].query), "{\"Name\":\"web\",\"Port\":80}");
    ck_assert_uint_eq(response->status, relayed[_i].status);
    ck_assert(relayed[_i].status == 200 || strstr(response->body, PROXY) != NULL);
    ck_assert(get_has("/v1/catalog/services", "web") == (relayed[_i].status == 200));
}
END_TEST

static const struct {
    const char *check;
    bool warns[2]; /* without and with check-targets */
} targets[] = {
    {"`HTTP`:`http://web:8080/health`", {true, false}},
    {"`HTTP`:`https://10.0.1.1?full`", {true, false}},
    {"`TCP`:`[fd00::1]:80`", {true, true}},
    {"`GRPC`:`10.0.2.1:80/shop`", {true, true}},
    {"`HTTP`:`http://10.0.0.9/`", {false, false}},
    {"`TCP`:`own:80`", {false, false}},
    {"`TCP`:`localhost:80`", {false, false}},
    {"`TCP`:`0.0.0.0:80`", {false, false}},
    {"`TCP`:`[::]:80`", {false, false}},
};

START_TEST(check_of_another_host_is_warned)
{
    for (int i = 0; i < 2; i++) {
        const char *body = quoted("{`Name`:`web`,`Checks`:[{`TTL`:`9s`},{%s,`Interval`:`9s`}]}",
                                  targets[_i].check);
        ck_assert_uint_eq(put(REGISTER "?node=own", body)->status, 200);
        ck_assert(warns_of("check-targets") == targets[_i].warns[i]);
        ck_assert(rk_networks_parse("10.0.1.0/24", &harness.options.check_targets));
    }
}
END_TEST

START_TEST(catalog_registration_without_an_id_is_warned)
{
    with_header("X-Forwarded-For", "10.0.1.1");
    for (int i = 0; i < 3; i++) {
        const char *body = quoted(
            "{`Node`:`a`,`Address`:`10.0.1.1`,`Service`:{`Service`:`web`,`Port`:%d}}", 80 + i / 2);
        expect_warnings("/v1/catalog/register", body, false, i == 2);
    }
}
END_TEST

TEST_SUITE(api_replacement)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_test(tcase, instance_without_an_id_is_warned_only_if_it_listens_elsewhere);
    tcase_add_loop_test(tcase, unlisted_proxy_is_named_when_its_clients_collide, 0, 2);
    tcase_add_test(tcase, proxy_is_not_blamed_if_it_is_trusted_or_the_host_is_named);
    tcase_add_loop_test(tcase, instance_does_not_get_the_address_of_an_unlisted_balancer, 0,
                        sizeof(relayed) / sizeof(relayed[0]));
    tcase_add_loop_test(tcase, check_of_another_host_is_warned, 0,
                        sizeof(targets) / sizeof(targets[0]));
    tcase_add_test(tcase, catalog_registration_without_an_id_is_warned);
}
