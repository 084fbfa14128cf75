/* The catalog routes take a machine's address for the name of its proxy. */
#include <string.h>

#include "base/net/local_proxy.h"
#include "base/net/network.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

#define ADDRESS    "10.0.0.9"
#define DEREGISTER "PUT catalog/deregister"
#define BY_ADDRESS "{'Node':'" ADDRESS "'}"

static void proxy_start(const char *name)
{
    secured_do(formatted("PUT agent/check/register?node=%s", name),
               "{'ID':'_raftkv_proxy','Name':'proxy','TTL':'1h'}");
}

static void setup(void)
{
    secured_open();
    ck_assert(rk_ip_parse(ADDRESS, strlen(ADDRESS), harness.peer));
    secured_do("PUT agent/service/register?node=m", "{'Name':'web'}");
    secured_do("PUT agent/service/register?node=unwatched", "{'Name':'db'}");
    proxy_start("m");
}

static bool has(const char *request, const char *part)
{
    secured_do(request, "");
    return secured_body_has(part);
}

static void expect_no_alias(void)
{
    ck_assert(!has("GET catalog/node/" ADDRESS, "web"));
    secured_do(DEREGISTER, BY_ADDRESS);
    ck_assert(has("GET catalog/node/m", "web"));
}

START_TEST(address_finds_and_removes_only_the_host_of_the_proxy)
{
    ck_assert(has("GET catalog/node/" ADDRESS, "web"));
    ck_assert(has("GET catalog/node-services/" ADDRESS, "web"));
    ck_assert(has("GET health/node/" ADDRESS, "_raftkv_proxy"));
    secured_do(DEREGISTER, BY_ADDRESS);
    secured_do(DEREGISTER, BY_ADDRESS);
    ck_assert(!has("GET catalog/services", "web") && secured_body_has("db"));
}
END_TEST

/* An instance with an Address says nothing about its host, but the machine's own proxy does. */
START_TEST(own_proxy_moves_its_host_if_it_may_write_it)
{
    static const struct http_field own[] = {{PROXY_NODE_HEADER, "m"}, {PROXY_MOVE_HEADER, "true"}};
    const char *const body = "{'Name':'web','Address':'db.example'}";
    const struct uuid limited = secured_token("service `web` { policy = `write` }");

    harness.peer[RK_IP_SIZE - 1]++;
    secured_do("PUT agent/service/register?node=m", body);
    harness.headers = &own[_i];
    harness.headers_count = 1;
    secured_expect(limited.text, "PUT agent/service/register?node=m", body, 200, "");
    ck_assert(has("GET catalog/node/m", ADDRESS));
    secured_do("PUT agent/service/register?node=m", body);
    ck_assert(!has("GET catalog/node/m", ADDRESS) && secured_body_has("10.0.0.10"));
}
END_TEST

START_TEST(dead_machine_is_found_only_if_its_name_was_claimed)
{
    secured_do("PUT agent/check/deregister/_raftkv_proxy?node=m", "");
    expect_no_alias();
    secured_do("PUT acl/policy", "{'Name':'raftkv-unnamed-machine'}");
    secured_do("PUT acl/token", "{'Policies':[{'Name':'raftkv-unnamed-machine'}]}");
    const struct uuid invited = secured_uuid("SecretID");
    for (int i = 0; i < 3; i++) {
        (void)secured_send(invited.text, "PUT acl/machine", "{'Node':'m'}");
    }
    ck_assert(has("GET catalog/node/" ADDRESS, "web"));
    proxy_start("successor");
    expect_no_alias();
}
END_TEST

START_TEST(address_of_two_proxies_stands_for_neither)
{
    proxy_start("unwatched");
    expect_no_alias();
}
END_TEST

START_TEST(node_with_the_address_as_its_name_comes_first)
{
    secured_do("PUT catalog/register", "{'Node':'" ADDRESS "','Address':'10.0.0.8'}");
    expect_no_alias();
}
END_TEST

START_TEST(address_never_stands_for_a_node_of_the_catalog_api)
{
    secured_do("PUT catalog/register", "{'Node':'m','Address':'" ADDRESS "'}");
    expect_no_alias();
}
END_TEST

START_TEST(address_needs_the_rights_for_the_name)
{
    const struct uuid of_address = secured_token("node `" ADDRESS "` { policy = `write` }");
    const struct uuid of_name =
        secured_token("node `m` { policy = `write` } service `web` { policy = `read` }");

    secured_expect(of_address.text, "GET catalog/node/" ADDRESS, "", 200, "null");
    secured_expect(of_address.text, "GET health/node/" ADDRESS, "", 200, "[]");
    secured_expect(of_address.text, DEREGISTER, BY_ADDRESS, 403, "the name of its machine");
    secured_expect(of_name.text, "GET catalog/node/" ADDRESS, "", 200, "web");
    ck_assert_ptr_nonnull(strstr((const char *)secured.headers.data, "X-Raftkv-Readable: all"));
    secured_expect(of_name.text, DEREGISTER, BY_ADDRESS, 200, "true");
    ck_assert(!has("GET catalog/services", "web"));
}
END_TEST

static const struct {
    const char *request;
    const char *body;
} writes_by_address[] = {
    {DEREGISTER, BY_ADDRESS},
    {DEREGISTER, "{'Node':'" ADDRESS "','CheckID':'_raftkv_proxy'}"},
    {"PUT agent/maintenance?enable=true&node=" ADDRESS, ""},
    {"PUT agent/check/register?node=" ADDRESS, "{'Name':'disk','TTL':'1h'}"},
    {"PUT agent/check/pass/_raftkv_proxy?node=" ADDRESS, ""},
    {"PUT agent/check/deregister/_raftkv_proxy?node=" ADDRESS, ""},
};

START_TEST(refusal_has_the_name_only_for_a_token_that_may_read_it)
{
    const struct uuid writer = secured_token("service `web` { policy = `write` }");
    const struct uuid reader = secured_token("node `m` { policy = `read` }");
    const char *request = writes_by_address[_i].request;
    const char *body = writes_by_address[_i].body;

    secured_expect(NULL, request, body, 403, "");
    ck_assert_msg(!secured_body_has("\"m\""), "%s", secured.body);
    secured_expect(writer.text, request, body, 403, "on \"" ADDRESS "\"");
    secured_expect(reader.text, request, body, 403, "on \"m\"");
}
END_TEST

#define MACHINE_RULES "node `m` { policy = `write` } service `early` { policy = `write` }"

static struct uuid invited_token(const char *name, const char *rules)
{
    secured_do("PUT acl/policy",
               formatted("{'Name':'raftkv-machine-%s','Rules':'%s'}", name, rules));
    secured_do("PUT acl/token", formatted("{'Policies':[{'Name':'raftkv-machine-%s'}]}", name));
    return secured_uuid("SecretID");
}

START_TEST(invited_machine_may_drain_the_host_of_its_own_address)
{
    const char *request = "PUT agent/maintenance?enable=true&node=" ADDRESS;
    const struct uuid own = invited_token("m", MACHINE_RULES);
    const struct uuid denied =
        invited_token("denied", MACHINE_RULES " node `" ADDRESS "` { policy = `deny` }");
    const struct uuid other = secured_token(MACHINE_RULES);

    secured_do("PUT catalog/register", "{'Node':'" ADDRESS "','Address':'" ADDRESS "'}");
    secured_expect(own.text, request, "", 403, "");
    secured_do(DEREGISTER, BY_ADDRESS);
    secured_do("PUT agent/service/register", "{'Name':'early'}");
    secured_expect(other.text, request, "", 403, "");
    secured_expect(denied.text, request, "", 403, "");
    harness.peer[RK_IP_SIZE - 1]++;
    secured_expect(own.text, request, "", 403, "");
    harness.peer[RK_IP_SIZE - 1]--;
    secured_expect(own.text, request, "", 200, "");
    ck_assert(!has("GET health/service/early?passing", "early"));
}
END_TEST

/* Machines behind NAT share the host of their address. */
START_TEST(invited_machine_may_not_drain_or_undrain_the_services_of_others)
{
    const struct uuid own = invited_token("m", MACHINE_RULES);

    for (int i = 0; i < 3; i++) {
        secured_do("PUT agent/service/register",
                   formatted("{'ID':'%d','Name':'%s'}", i, i == _i ? "foreign" : "early"));
    }
    secured_expect(own.text, "PUT agent/maintenance?enable=true&node=" ADDRESS, "", 403, "");
    ck_assert(has("GET health/service/foreign?passing", "foreign"));
    secured_do("PUT agent/maintenance?enable=true&node=" ADDRESS, "");
    secured_expect(own.text, "PUT agent/maintenance?enable=false&node=" ADDRESS, "", 403, "");
    ck_assert(!has("GET health/service/foreign?passing", "foreign"));
}
END_TEST

TEST_SUITE(secured_alias)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_test(tcase, address_finds_and_removes_only_the_host_of_the_proxy);
    tcase_add_loop_test(tcase, own_proxy_moves_its_host_if_it_may_write_it, 0, 2);
    tcase_add_test(tcase, dead_machine_is_found_only_if_its_name_was_claimed);
    tcase_add_test(tcase, address_of_two_proxies_stands_for_neither);
    tcase_add_test(tcase, node_with_the_address_as_its_name_comes_first);
    tcase_add_test(tcase, address_never_stands_for_a_node_of_the_catalog_api);
    tcase_add_test(tcase, address_needs_the_rights_for_the_name);
    tcase_add_loop_test(tcase, refusal_has_the_name_only_for_a_token_that_may_read_it, 0,
                        sizeof(writes_by_address) / sizeof(writes_by_address[0]));
    tcase_add_test(tcase, invited_machine_may_drain_the_host_of_its_own_address);
    tcase_add_loop_test(tcase, invited_machine_may_not_drain_or_undrain_the_services_of_others, 0,
                        3);
}
