/* Prepared queries: templates, Failover, Near, tokens and keep-id. test_api_extra.c covers plain queries. */
#include <check.h>
#include <string.h>

#include "api/catalog/query_resolve.h"
#include "base/frame.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

#define ID       "11111111-2222-4333-8444-555555555555"
#define TEMPLATE "'Type':'name_prefix_match'"
#define READS_DB "service `db` {policy=`read`} node_prefix `` {policy=`read`}"

static void expect_root(const char *request, const char *body, uint32_t status, const char *part)
{
    secured_expect(ROOT_SECRET, request, body, status, part);
}

static void instances_add(void)
{
    for (int i = 1; i <= 20; i++) {
        secured_do("PUT catalog/register",
                   formatted("{'Node':'h%d','Address':'10.0.0.%d','Service':{'Service':'db',"
                             "'Port':%d,'Tags':['t%d']}}",
                             i, i, i, i));
    }
}

/* --- templates --- */

static const char *const expansions[][2] = {
    {"${name.full}", "['geo-db-eu']"},
    {"${name.prefix}|${name.suffix}", "['geo-|db-eu']"},
    {"${match(0)},${ match( 1 ) },${match(2)}", "['geo-db-eu,db,eu']"},
    {"a${match(3)}${match(-1)}${match(99999999999)}${agent.segment}", "['a']"},
    {"$${name.full}$", "['${name.full}$']"},
    {"${match(3)}','b", "['b']"},
};

START_TEST(explain_shows_expanded_variables)
{
    secured_do("POST query",
               formatted("{'Name':'geo-','Template':{" TEMPLATE ",'Regexp':'^geo-(.*?)-(.+)$',"
                         "'RemoveEmptyTags':true},'Service':{'Service':'s','Tags':['%s']}}",
                         expansions[_i][0]));
    expect_root("GET query/geo-db-eu/explain", "", 200, formatted("'Tags':%s", expansions[_i][1]));
    expect_root("GET query", "", 200, expansions[_i][0]);
}
END_TEST

START_TEST(catch_all_template_selects_the_service_and_tag_in_the_name)
{
    instances_add();
    secured_do("POST query", "{'Template':{" TEMPLATE ",'Regexp':'(.*)-(.*)'},"
                             "'Service':{'Service':'${match(1)}','Tags':['${match(2)}']}}");
    const struct uuid id = secured_uuid("ID");
    expect_root("GET query/db-t7/execute?limit=1", "", 200, "'Port':7,");
    expect_root("GET query/DB-t7/execute", "", 200, "{'Service':'DB','Nodes':[{");
    expect_root("GET query/nomatch/execute", "", 200, "{'Service':'','Nodes':[]");
    expect_root(formatted("GET query/%s/execute", id.text), "", 500, "by name, not by ID");
    expect_root(formatted("GET query/db-%0253d/execute", 0), "", 500, "at most 255 bytes");
}
END_TEST

START_TEST(expansion_beyond_the_size_of_a_field_fails)
{
    secured_do("POST query",
               "{'Template':{" TEMPLATE "},'Service':{'Service':'${name.full}${name.full}'}}");
    expect_root(formatted("GET query/%0128d/execute", 0), "", 500, "too long");
}
END_TEST

static const struct {
    const char *template;
    const char *service;
    uint32_t status;
    const char *error;
} invalid[] = {
    {",'Regexp':'('", "", 500, "Bad Regexp: missing closing )"},
    {"", ",'Tags':['${nope}']", 500, "Bad Service.Tags: expected"},
    {"", ",'Near':'${name.full'", 500, "Bad Service.Near: expected"},
    {"", ",'NodeMeta':{'k':'${match()}'}", 500, "Bad Service.NodeMeta: expected"},
    {"", ",'Connect':true", 400, "not supported"},
    {"", ",'Peer':'p'", 400, "not supported"},
    {"", ",'Namespace':'other'", 400, "not supported"},
    {"", ",'Failover':{'Targets':[1]}", 400, "Targets must be an array of objects"},
    {"", ",'Failover':{'NearestN':1,'Targets':[{}]}", 500, "Targets cannot be populated"},
};

START_TEST(invalid_definition_is_rejected)
{
    expect_root("POST query",
                formatted("{'Name':'q','Template':{" TEMPLATE "%s},'Service':{'Service':'s'%s}}",
                          invalid[_i].template, invalid[_i].service),
                invalid[_i].status, invalid[_i].error);
    expect_root("GET query", "", 200, "[]");
}
END_TEST

/* --- other fields --- */

START_TEST(failover_is_stored)
{
    static const char *const failovers[] = {
        "'Failover':{'NearestN':3,'Datacenters':['dc2','dc3']}",
        "'Failover':{'NearestN':0,'Datacenters':null,'Targets':[{'Peer':'','Datacenter':'dc2'}]}",
    };

    secured_do("POST query", formatted("{'Name':'q','Service':{'Service':'s',%s}}", failovers[_i]));
    expect_root("GET query/q/explain", "", 200, failovers[_i]);
    expect_root("GET query/q/execute", "", 200, "'Failovers':0");
}
END_TEST

START_TEST(instances_on_the_near_node_come_first)
{
    instances_add();
    secured_do("POST query", "{'Name':'q','Service':{'Service':'db','Near':'h7'}}");
    for (int i = 0; i < 5; i++) {
        expect_root("GET query/q/execute?limit=1", "", 200, "'Port':7,");
        expect_root("GET query/q/execute?limit=1&near=h9", "", 200, "'Port':9,");
    }
}
END_TEST

START_TEST(near_can_name_the_client)
{
    const struct query_client client = {.near = rk_bytes_of(_i == 0 ? "_agent" : "_ip"),
                                        .node = rk_bytes_of("h3"),
                                        .address = rk_bytes_of("10.0.0.4")};
    struct catalog_instances walk;
    struct catalog_instance instance;
    struct query query;

    instances_add();
    secured_do("POST query", "{'Name':'q','Service':{'Service':'db'}}");
    const struct sm_root root = sm_publish(harness.sm);
    ck_assert_int_eq(query_open(&query, &root, NULL, rk_bytes_of("q")), QUERY_FOUND);
    catalog_instances_begin(&walk, &root, query_service(&query));
    while (catalog_instances_next(&walk, &root, &instance)) {
        const uint64_t port = registry_number(&instance.service.record, REGISTRY_SERVICE_PORT);
        ck_assert(query_prefers(&query, &client, &instance) == (port == (_i == 0 ? 3 : 4)));
    }
    query_close(&query);
}
END_TEST

START_TEST(dns_ttl_is_in_whole_seconds)
{
    static const struct {
        const char *text;
        uint32_t seconds;
    } rows[] = {{"", 77}, {"0s", 0}, {"1m1.9s", 61}, {"900000h", INT32_MAX}};
    struct query query;
    uint32_t seconds = 77;

    secured_do("POST query", formatted("{'Name':'q','Service':{'Service':'s'},'DNS':{'TTL':'%s'}}",
                                       rows[_i].text));
    const struct sm_root root = sm_publish(harness.sm);
    ck_assert_int_eq(query_open(&query, &root, NULL, rk_bytes_of("q")), QUERY_FOUND);
    ck_assert(query_dns_ttl(&query, &seconds) == (_i > 0));
    ck_assert_uint_eq(seconds, rows[_i].seconds);
    query_close(&query);
}
END_TEST

START_TEST(keep_id_creates_a_query_with_an_unused_id)
{
    const char *const body = "{'ID':'" ID "','Name':'q','Service':{'Service':'s'}}";

    expect_root("POST query?keep-id", "{'ID':'x','Name':'q','Service':{'Service':'s'}}", 400,
                "ID must be a UUID");
    secured_do("POST query", "{'ID':'" ID "','Name':'" ID "','Service':{'Service':'s'}}");
    const struct uuid other = secured_uuid("ID");
    ck_assert_str_ne(other.text, ID);
    expect_root("POST query?keep-id", body, 409, "already in use");
    secured_do(formatted("DELETE query/%s", other.text), "");
    expect_root("POST query?keep-id", body, 200, ID);
    expect_root("POST query?keep-id", body, 409, "already in use");
}
END_TEST

/* --- tokens --- */

static void create_with_token(const char *secret)
{
    secured_do("POST query?keep-id",
               formatted("{'ID':'" ID "','Name':'q-','Token':'%s','Template':{" TEMPLATE "},"
                         "'Service':{'Service':'${name.suffix}'}}",
                         secret));
}

START_TEST(query_runs_with_its_own_token)
{
    const struct uuid secret = secured_token(READS_DB);

    instances_add();
    secured_do("PUT catalog/register", "{'Node':'w','Address':'w','Service':{'Service':'web'}}");
    create_with_token(secret.text);
    ck_assert_ptr_null(memmem(secured.frame.data, secured.frame.size, secret.text, 36));
    expect_root("GET query/" ID, "", 200, "'Token':'\\u003chidden\\u003e'");
    secured_expect(NULL, "GET query/q-db/execute", "", 200, "'Port':20,");
    secured_expect(NULL, "GET query/q-web/execute", "", 404, "Query not found");
    secured_expect(NULL, "GET query/q-db/explain", "", 403, "Permission denied");
    expect_root("GET query/q-web/execute", "", 403, "service:read");
}
END_TEST

START_TEST(query_works_only_while_its_token_exists)
{
    create_with_token(ID);
    expect_root("GET query/q-db/execute", "", 403, "ACL not found");
    secured_do("PUT acl/token", "{'SecretID':'" ID "','ExpirationTTL':'1h'}");
    expect_root("GET query/q-db/execute", "", 403, "service:read");
    secured.wall_ms += 3600001;
    expect_root("GET query/q-db/execute", "", 403, "ACL not found");
}
END_TEST

START_TEST(only_acl_write_may_keep_a_hidden_token)
{
    const char *const hidden = "{'Name':'new','Token':'<hidden>','Service':{'Service':'db'}}";
    const struct uuid writer = secured_token("query_prefix `` {policy=`write`}");

    instances_add();
    expect_root("POST query", hidden, 500, "Bad Token");
    create_with_token(secured_token(READS_DB).text);
    secured_expect(writer.text, "PUT query/" ID, hidden, 403, "acl:write");
    secured_do("PUT query/" ID, hidden);
    secured_expect(NULL, "GET query/new/execute", "", 200, "'Port':20,");
    secured_do("PUT query/" ID, "{'Name':'new','Service':{'Service':'db'}}");
    secured_expect(NULL, "GET query/new/execute", "", 404, "Query not found");
    expect_root("PUT query/" ID, hidden, 500, "Bad Token");
}
END_TEST

START_TEST(level_6_fields_have_a_fixed_encoding)
{
    uint8_t golden[] = "\111\1\0\0\44\0\0\0" ID "\134\0\0\0"
                       "\3\21\0name_prefix_match"
                       "\4\14\0${name.full}"
                       "\14\1\0r"
                       "\15\1\0\1"
                       "\16\1\0\2"
                       "\17\3\0\1\0d"
                       "\21\40\0\xba\x78\x16\xbf\x8f\x01\xcf\xea\x41\x41\x40\xde\x5d\xae\x22\x23"
                       "\xb0\x03\x61\xa3\x96\x17\x7a\x9c\xb4\x10\xff\x61\xf2\x00\x15\xad"
                       "\22\1\0\1";
    const struct rk_bytes bytes = {.data = golden, .size = sizeof(golden) - 1};
    struct sm_command command;

    secured_do("POST query?keep-id",
               "{'ID':'" ID "','Token':'abc','Template':{" TEMPLATE ",'Regexp':'r',"
               "'RemoveEmptyTags':true},'Service':{'Service':'${name.full}',"
               "'Failover':{'NearestN':2,'Datacenters':['d']}}}");
    ck_assert_ptr_nonnull(memmem(secured.frame.data, secured.frame.size, bytes.data, bytes.size));
    golden[0] = 74;
    ck_assert_int_eq(sm_command_decode(bytes, &command), RK_OK);
    ck_assert_int_eq(command.type, SM_COMMAND_QUERY_UPDATE_EXTENDED);
    golden[0] = SM_COMMAND_QUERY_CREATE;
    ck_assert_int_eq(sm_command_decode(bytes, &command), RK_CORRUPT);
}
END_TEST

TEST_SUITE(api_query)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, explain_shows_expanded_variables, 0,
                        sizeof(expansions) / sizeof(expansions[0]));
    tcase_add_test(tcase, catch_all_template_selects_the_service_and_tag_in_the_name);
    tcase_add_test(tcase, expansion_beyond_the_size_of_a_field_fails);
    tcase_add_loop_test(tcase, invalid_definition_is_rejected, 0,
                        sizeof(invalid) / sizeof(invalid[0]));
    tcase_add_loop_test(tcase, failover_is_stored, 0, 2);
    tcase_add_test(tcase, instances_on_the_near_node_come_first);
    tcase_add_loop_test(tcase, near_can_name_the_client, 0, 2);
    tcase_add_loop_test(tcase, dns_ttl_is_in_whole_seconds, 0, 4);
    tcase_add_test(tcase, keep_id_creates_a_query_with_an_unused_id);
    tcase_add_test(tcase, query_runs_with_its_own_token);
    tcase_add_test(tcase, query_works_only_while_its_token_exists);
    tcase_add_test(tcase, only_acl_write_may_keep_a_hidden_token);
    tcase_add_test(tcase, level_6_fields_have_a_fixed_encoding);
}
