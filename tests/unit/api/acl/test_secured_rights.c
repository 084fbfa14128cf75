/* The least privileges of requests: the listed rules suffice, and none of them can be left out or lowered. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/frame.h"
#include "base/log.h"
#include "statemachine/access/authorize.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/acl/secured_api.h"

enum { RULES_MAX = 4 };

#define REGISTER              "PUT agent/service/register?node=host"
#define CHECK_REGISTER        "PUT agent/check/register?node=host"
#define READ(resource, name)  resource " `" name "` {policy=read}"
#define WRITE(resource, name) resource " `" name "` {policy=write}"
#define KV(verb, key)         "{'KV':{'Verb':'" verb "','Key':'" key "'}}"
#define NODE_OP(verb) "[{'Node':{'Verb':'" verb "','Node':{'Node':'host','Address':'10.0.0.1'}}}]"
#define SERVICE_OP(verb, id) \
    "[{'Service':{'Verb':'" verb "','Node':'host','Service':{'ID':'" id "','Service':'web'}}}]"
#define CHECK_OP(verb, id) \
    "[{'Check':{'Verb':'" verb "','Check':{'Node':'host','CheckID':'" id "','Name':'n'}}}]"

struct request {
    const char *line; /* a * stands for the ID of the session, a + for that of the query */
    const char *body;
    const char *rules[RULES_MAX];
    const char *shown; /* reads: the part of the response that needs the rules */
};

static const struct request writes[] = {
    {"PUT kv/a?ttl=1m", "", {WRITE("key", "a")}, NULL},
    {"DELETE kv/a", "", {WRITE("key", "a")}, NULL},
    {"DELETE kv/a?recurse", "", {WRITE("key_prefix", "a")}, NULL},
    {"PUT kv/a?rename=b", "", {WRITE("key", "a"), WRITE("key", "b")}, NULL},
    {"PUT kv/a?acquire=*", "", {WRITE("key", "a")}, NULL},
    {"PUT txn",
     "[" KV("get", "a") "," KV("set", "b") "]",
     {READ("key", "a"), WRITE("key", "b")},
     NULL},
    {"PUT txn", "[" KV("get-tree", "") "]", {READ("key", "a")}, NULL},
    {"PUT txn", "[" KV("delete-tree", "a") "]", {WRITE("key_prefix", "a")}, NULL},
    {"PUT session/create", "{'Node':'host','Checks':[]}", {WRITE("session", "host")}, NULL},
    {"PUT session/renew/*", "", {WRITE("session", "host")}, NULL},
    {"PUT session/destroy/*", "", {WRITE("session", "host")}, NULL},
    {"PUT session/destroy/" ROOT_SECRET, "", {WRITE("session", "any")}, NULL},
    {"PUT event/fire/deploy", "", {WRITE("event", "deploy")}, NULL},
    {"PUT coordinate/update",
     "{'Node':'host','Coord':{'Vec':[0,0,0,0,0,0,0,0]}}",
     {WRITE("node", "host")},
     NULL},
    {"POST query", "{'Name':'New','Service':{'Service':'db'}}", {WRITE("query", "nEW")}, NULL},
    {"POST query",
     "{'Name':'t','Template':{'Type':'name_prefix_match'},'Service':{'Service':'db'}}",
     {WRITE("query_prefix", "t")},
     NULL},
    {"PUT query/+",
     "{'Name':'new','Service':{'Service':'db'}}",
     {WRITE("query", "new"), WRITE("query", "find")},
     NULL},
    {"DELETE query/+", "", {WRITE("query", "find")}, NULL},
    {"PUT acl/policy", "{'Name':'new'}", {"acl {policy=write}"}, NULL},

    {REGISTER, "{'Name':'web','Check':{'TTL':'1h'}}", {WRITE("service", "web")}, NULL},
    {REGISTER,
     "{'Name':'web','ID':'db1'}",
     {WRITE("service", "web"), WRITE("service", "db")},
     NULL},
    {REGISTER,
     "{'Name':'web','Connect':{'SidecarService':{}}}",
     {WRITE("service", "web"), WRITE("service", "web-sidecar-proxy")},
     NULL},
    {REGISTER, "{'Name':'web','Check':{'AliasService':'web'}}", {WRITE("service", "web")}, NULL},
    {REGISTER,
     "{'Name':'web','Check':{'AliasService':'web-sidecar-proxy'},'Connect':{'SidecarService':{}}}",
     {WRITE("service", "web"), WRITE("service", "web-sidecar-proxy")},
     NULL},
    {REGISTER,
     "{'Name':'web','Check':{'AliasService':'db1'}}",
     {WRITE("service", "web"), READ("service", "db")},
     NULL},
    {REGISTER,
     "{'Name':'web','Check':{'AliasService':'free'}}",
     {WRITE("service", "web"), READ("service_prefix", "")},
     NULL},
    {REGISTER,
     "{'Name':'web','Check':{'AliasNode':'o'}}",
     {WRITE("service", "web"), READ("node", "o")},
     NULL},
    {REGISTER,
     "{'Name':'web','Check':{'AliasNode':'o','AliasService':'web'}}",
     {WRITE("service", "web"), READ("node", "o"), READ("service_prefix", "")},
     NULL},
    {REGISTER,
     "{'Name':'web','Check':{'CheckID':'_service_maintenance:free','TTL':'1h'}}",
     {WRITE("service_prefix", "")},
     NULL},
    {REGISTER,
     "{'Name':'web','Check':{'CheckID':'_node_maintenance','TTL':'1h'}}",
     {WRITE("service", "web"), WRITE("node", "host")},
     NULL},
    {CHECK_REGISTER, "{'Name':'c','TTL':'1h'}", {WRITE("node", "host")}, NULL},
    {CHECK_REGISTER, "{'Name':'c','ServiceID':'db1','TTL':'1h'}", {WRITE("service", "db")}, NULL},
    {"PUT agent/check/fail/up?node=host", "", {WRITE("service", "db")}, NULL},
    {"PUT agent/check/fail/disk?node=host", "", {WRITE("node", "host")}, NULL},
    {"PUT agent/check/deregister/up?node=host", "", {WRITE("service", "db")}, NULL},
    {"PUT agent/service/deregister/db1?node=host", "", {WRITE("service", "db")}, NULL},
    {"PUT agent/service/deregister/mesh?node=host",
     "",
     {WRITE("service", "mesh"), WRITE("service", "mesh-sidecar-proxy")},
     NULL},
    {"PUT agent/service/maintenance/db1?node=host&enable=true", "", {WRITE("service", "db")}, NULL},
    {"PUT catalog/maintenance/db?enable=true", "", {WRITE("service", "db")}, NULL},
    {"PUT agent/maintenance?node=host&enable=true", "", {WRITE("node", "host")}, NULL},
    {"PUT catalog/register", "{'Node':'host','Address':'10.0.0.1'}", {WRITE("node", "host")}, NULL},
    {"PUT catalog/register",
     "{'Node':'host','Address':'10.0.0.1','Service':{'Service':'web'}}",
     {WRITE("service", "web")},
     NULL},
    {"PUT catalog/register",
     "{'Node':'host','Address':'10.0.0.2','Service':{'Service':'web'}}",
     {WRITE("service", "web"), WRITE("node", "host")},
     NULL},
    {"PUT catalog/deregister", "{'Node':'host'}", {WRITE("node", "host")}, NULL},
    {"PUT catalog/deregister", "{'Node':'host','ServiceID':'free'}", {WRITE("node", "host")}, NULL},
    {"PUT catalog/deregister",
     "{'Node':'host','ServiceID':'free'}",
     {WRITE("service", "any")},
     NULL},
    {"PUT catalog/deregister",
     "{'Node':'host','CheckID':'_service_maintenance:db1'}",
     {WRITE("service", "db")},
     NULL},
    {"PUT catalog/deregister",
     "{'Node':'host','CheckID':'_node_maintenance'}",
     {WRITE("node", "host")},
     NULL},
    {"PUT txn", NODE_OP("get"), {READ("node", "host")}, "10.0.0.1"},
    {"PUT txn", NODE_OP("set"), {WRITE("node", "host")}, NULL},
    {"PUT txn", NODE_OP("delete"), {WRITE("node", "host")}, NULL},
    {"PUT txn", SERVICE_OP("get", "db1"), {READ("node", "host"), READ("service", "db")}, "'db'"},
    {"PUT txn", SERVICE_OP("cas", "new"), {WRITE("service", "web")}, NULL},
    {"PUT txn", SERVICE_OP("set", "db1"), {WRITE("service", "web"), WRITE("service", "db")}, NULL},
    {"PUT txn", SERVICE_OP("delete", "db1"), {WRITE("service", "db")}, NULL},
    {"PUT txn", CHECK_OP("get", "up"), {READ("node", "host"), READ("service", "db")}, "'up'"},
    {"PUT txn", CHECK_OP("set", "disk"), {WRITE("node", "host")}, NULL},
    {"PUT txn", CHECK_OP("set", "up','ServiceID':'db1"), {WRITE("service", "db")}, NULL},
    {"PUT txn", CHECK_OP("delete", "up"), {WRITE("service", "db")}, NULL},
};

#define NODE_AND_DB {READ("node", "host"), READ("service", "db")}

static const struct request reads[] = {
    {"GET kv/a", "", {READ("key", "a")}, "'a'"},
    {"GET kv/?keys", "", {READ("key", "a")}, "'a'"},
    {"GET kv/?recurse", "", {READ("key", "a")}, "'a'"},
    {"GET locks", "", {READ("key", "lock")}, "'lock'"},
    {"GET session/info/*", "", {READ("session", "host")}, "'host'"},
    {"GET session/list", "", {READ("session", "host")}, "'host'"},
    {"GET event/list", "", {READ("event", "deploy")}, "'deploy'"},
    {"GET query", "", {READ("query", "find")}, "'find'"},
    {"GET query/+", "", {READ("query", "find")}, "'find'"},
    {"GET query/find/explain", "", {READ("query", "find")}, "'Service':'db'"},
    {"GET query/find/execute", "", NODE_AND_DB, "'db1'"},
    {"GET coordinate/nodes", "", {READ("node", "host")}, "'host'"},
    {"GET coordinate/node/host", "", {READ("node", "host")}, "'host'"},
    {"GET coordinate/datacenters", "", {READ("node", "node1")}, "'node1'"},
    {"GET agent/members", "", {READ("node", "node1")}, "'node1'"},
    {"GET agent/self", "", {READ("agent", "node1")}, "'dc1'"},
    {"GET agent/services?node=host", "", {READ("service", "db")}, "'db1'"},
    {"GET agent/service/db1?node=host", "", {READ("service", "db")}, "'db'"},
    {"GET agent/checks?node=host", "", {READ("service", "db")}, "'up'"},
    {"GET agent/checks?node=host", "", {READ("node", "host")}, "'disk'"},
    {"GET agent/health/service/id/db1?node=host", "", {READ("service", "db")}, "'up'"},
    {"GET agent/health/service/name/db?node=host", "", {READ("service", "db")}, "'up'"},
    {"GET agent/health/service/name/db?node=host", "", NODE_AND_DB, "'disk'"},
    {"GET catalog/nodes", "", {READ("node", "host")}, "'host'"},
    {"GET catalog/services", "", {READ("service", "db")}, "'db'"},
    {"GET catalog/service/db", "", NODE_AND_DB, "'db1'"},
    {"GET catalog/node/host", "", NODE_AND_DB, "'db1'"},
    {"GET catalog/node/host", "", {READ("node", "host")}, "10.0.0.1"},
    {"GET health/service/db", "", NODE_AND_DB, "'db1'"},
    {"GET health/instances", "", NODE_AND_DB, "'db1'"},
    {"GET health/checks/db", "", NODE_AND_DB, "'up'"},
    {"GET health/state/any", "", NODE_AND_DB, "'up'"},
    {"GET health/node/host", "", {READ("node", "host")}, "'disk'"},
};

static struct uuid session;
static struct uuid query;

static void setup(void)
{
    rk_log_set_level(RK_LOG_WARN);
    secured_open();
    secured_do("PUT kv/a", "1");
    secured_do("PUT catalog/register", "{'Node':'host','Address':'10.0.0.1'}");
    secured_do("PUT catalog/register", "{'Node':'o','Address':'10.0.0.3'}");
    secured_do(REGISTER,
               "{'Name':'db','ID':'db1','Check':{'CheckID':'up','TTL':'1h','Status':'passing'}}");
    secured_do(REGISTER, "{'Name':'mesh','Connect':{'SidecarService':{}}}");
    secured_do(CHECK_REGISTER, "{'Name':'disk','TTL':'1h','Status':'passing'}");
    secured_do("PUT coordinate/update", "{'Node':'host','Coord':{'Vec':[0,0,0,0,0,0,0,0]}}");
    secured_do("PUT event/fire/deploy", "");
    secured_do("PUT session/create", "{'Node':'host','Checks':[],'TTL':'1h'}");
    session = secured_uuid("ID");
    secured_do(formatted("PUT kv/lock?acquire=%s", session.text), "");
    secured_do("POST query", "{'Name':'find','Service':{'Service':'db'}}");
    query = secured_uuid("ID");
}

static uint32_t send_with(const struct request *request, const char *rules)
{
    const struct uuid secret = secured_token(rules);
    const int size = (int)strcspn(request->line, "*+");
    const char *id = request->line[size] == '*' ? session.text : query.text;

    return secured_send(secret.text,
                        request->line[size] == '\0' ? request->line
                                                    : formatted("%.*s%s", size, request->line, id),
                        request->body);
}

/* In the rule at position `lowered`, write becomes read; a read rule is left out. */
static const char *rules_of(const struct request *request, int lowered)
{
    const char *all = "";

    for (int i = 0; i < RULES_MAX && request->rules[i] != NULL; i++) {
        const char *rule = request->rules[i];
        const int size = (int)strcspn(rule, "{");
        const bool is_write = strstr(rule, "=write") != NULL;
        const char *level = is_write && i != lowered ? "write" : "read";
        if (i != lowered || is_write) {
            all =
                formatted(size == 4 ? "%s %.*s= %s" : "%s %.*s{policy=%s}", all, size, rule, level);
        }
    }
    return all;
}

static void expect_success(const struct request *request)
{
    ck_assert_msg(send_with(request, rules_of(request, -1)) == 200 &&
                      (request->shown == NULL || secured_body_has(request->shown)),
                  "%s: %u %s", request->line, secured.status, secured.body);
}

START_TEST(write_needs_each_of_its_rules)
{
    const struct request *request = &writes[_i];

    for (int i = 0; i < RULES_MAX && request->rules[i] != NULL; i++) {
        ck_assert_msg(send_with(request, rules_of(request, i)) == 403 && secured.frame.size == 0,
                      "%s without rule %d: %u %s", request->line, i, secured.status, secured.body);
        ck_assert(secured_body_has("lacks permission"));
    }
    expect_success(request);
}
END_TEST

START_TEST(read_needs_each_of_its_rules)
{
    for (size_t row = 0; row < sizeof(reads) / sizeof(reads[0]); row++) {
        const struct request *request = &reads[row];
        for (int i = 0; i < RULES_MAX && request->rules[i] != NULL; i++) {
            const uint32_t status = send_with(request, rules_of(request, i));
            ck_assert_msg(status == 403 || !secured_body_has(request->shown),
                          "%s without rule %d: %s", request->line, i, secured.body);
        }
        expect_success(request);
    }
}
END_TEST

/* A rule for the name itself does not cover the names below it. */
START_TEST(recursive_write_needs_a_prefix_rule)
{
    const struct uuid secret = secured_token(WRITE("key", "a") WRITE("query", "t"));

    secured_expect(secret.text, "DELETE kv/a?recurse", "", 403, "key:write");
    secured_expect(secret.text, "PUT txn", "[" KV("delete-tree", "a") "]", 403, "key:write");
    secured_expect(
        secret.text, "POST query",
        "{'Name':'t','Template':{'Type':'name_prefix_match'},'Service':{'Service':'db'}}", 403,
        "query:write");
}
END_TEST

START_TEST(denied_node_cannot_be_created_by_registering_a_service)
{
    const struct uuid secret =
        secured_token(WRITE("service", "web") "node new {policy=deny} node host {policy=deny}");

    secured_expect(secret.text, "PUT agent/service/register?node=new", "{'Name':'web'}", 403,
                   "node");
    secured_expect(secret.text, "PUT agent/service/register?node=other", "{'Name':'web'}", 200, "");
    secured_expect(secret.text, REGISTER, "{'Name':'web'}", 200, "");
}
END_TEST

/* For an unknown ID that is not reserved, write permission on any service is enough. */
START_TEST(reserved_check_ids_need_the_right_to_their_owner)
{
    static const char *const ids[] = {"_service_maintenance:db1", "_node_maintenance",
                                      "serfHealth"};
    const struct uuid secret = secured_token(WRITE("service", "web"));

    secured_expect(secret.text, "PUT catalog/deregister",
                   formatted("{'Node':'host','CheckID':'%s'}", ids[_i]), 403, "lacks permission");
    secured_expect(secret.text, "PUT catalog/deregister",
                   formatted("{'Node':'host','ServiceID':'%s'}", ids[_i]), 200, "");
    secured_expect(secret.text, "PUT catalog/deregister", "{'Node':'host','CheckID':'free'}", 200,
                   "");
}
END_TEST

START_TEST(misnamed_deregistration_reveals_no_node)
{
    const struct uuid secret = secured_token(WRITE("service", "web"));
    const char *body = _i == 0 ? "{'Node':'host','ID':'web'}" : "{'Node':'host','Name':'probe'}";

    secured_expect(ROOT_SECRET, "PUT catalog/register",
                   "{'Node':'host','Address':'h','Check':{'Name':'probe'}}", 200, "true");
    secured_expect(secret.text, "PUT catalog/deregister", body, 403, "lacks permission");
    secured_expect(ROOT_SECRET, "PUT catalog/deregister", body, 400, "use ServiceID");
}
END_TEST

START_TEST(service_on_a_member_needs_no_right_to_its_node)
{
    const struct sm_command member = {.type = SM_COMMAND_NODE_SET,
                                      .node = {.term = 1,
                                               .name = bytes_of("node1"),
                                               .status = SM_CHECK_PASSING,
                                               .id = 7,
                                               .address = bytes_of("10.0.0.7:8300")}};
    const struct uuid secret = secured_token(WRITE("service", "web"));

    (void)sm_do(harness.sm, ++harness.index, &member);
    secured_do("PUT catalog/register", "{'Node':'node1','Address':'10.0.0.7'}");
    /* A member's address cannot be changed this way, so the request does not move the node. */
    secured_expect(secret.text, "PUT catalog/register",
                   "{'Node':'node1','Address':'10.9.9.9','Service':{'Service':'web'}}", 200, "");
}
END_TEST

START_TEST(displacement_needs_the_right_to_the_failed_instance)
{
    static const char *const rules[] = {WRITE("service", "web"),
                                        WRITE("service", "web") WRITE("service", "old")};

    secured_do(
        REGISTER,
        "{'Name':'old','Address':'10.1.1.1','Port':80,'Check':{'TTL':'1h','Status':'passing'}}");
    secured_do("PUT agent/check/fail/service:old?node=host&note=TTL+expired", "");
    secured_expect(secured_token(rules[_i]).text, REGISTER,
                   "{'Name':'web','Address':'10.1.1.1','Port':80}", 200, "");
    secured_do("GET catalog/services", "");
    ck_assert(secured_body_has("'old'") == (_i == 0));
}
END_TEST

/* Below feature level 5 a write is not marked as strict. That includes the registration that raises the level. */
START_TEST(displacement_respects_a_denial_in_another_case)
{
    static const char *const rules[] = {WRITE("service_prefix", "") "service old {policy=deny}",
                                        WRITE("service_prefix", "")};
    struct sm_command command;

    secured_do(
        REGISTER,
        "{'Name':'Old','Address':'10.1.1.1','Port':80,'Check':{'TTL':'1h','Status':'passing'}}");
    secured_do("PUT agent/check/fail/service:Old?node=host&note=TTL+expired", "");
    secured_expect(secured_token(rules[_i]).text, REGISTER,
                   "{'Name':'web','Address':'10.1.1.1','Port':80}", 200, "");
    ck_assert_int_eq(sm_command_decode(rk_frame_body(rk_buf_bytes(&secured.frame)), &command),
                     RK_OK);
    ck_assert(command.type == SM_COMMAND_GUARDED && command.guarded.is_strict);
    secured_do("GET catalog/services", "");
    ck_assert(secured_body_has("'Old'") == (_i == 0));
}
END_TEST

START_TEST(no_token_may_send_the_commands_of_the_cluster)
{
    const struct acl_rights rights = {.allows_by_default = true};
    struct rk_buf why;

    rk_buf_init(&why, 64);
    ck_assert(!sm_authorize_command(&(struct sm_authorizer){.rights = &rights, .why = &why},
                                    &(struct sm_command){.type = SM_COMMAND_EXPIRE}));
    ck_assert_int_eq(omap_bytes_compare(rk_buf_bytes(&why), bytes_of("Permission denied")), 0);
    rk_buf_done(&why);
}
END_TEST

/* Returns the value of X-Raftkv-Readable, which must not be repeated. */
static const char *readable(const char *rules, const char *request)
{
    static const char name[] = "X-Raftkv-Readable: ";

    (void)secured_send(secured_token(rules).text, request, "");
    const char *line = strstr((const char *)secured.headers.data, name);
    ck_assert(line != NULL && strstr(line + 1, name) == NULL);
    line += strlen(name);
    return formatted("%.*s", (int)strcspn(line, "\n"), line);
}

static const char *const scopes[][3] = {
    {READ("key_prefix", "a"), "GET kv/a?keys", "all"},
    {READ("key_prefix", "a"), "GET kv/?recurse", "some key "},
    {READ("key_prefix", "a"), "GET kv/b?keys", "none key"},
    {READ("service_prefix", ""), "GET catalog/services", "all"},
    {READ("service", "db") READ("node", "db"), "GET health/service/db", "some node "},
    {READ("service", "db") READ("node_prefix", ""), "GET health/service/db", "all"},
    {READ("service_prefix", ""), "GET agent/services", "all"},
    {READ("node_prefix", ""), "GET agent/services", "none service"},
    {READ("node_prefix", ""), "GET agent/checks", "some service "},
    {READ("service_prefix", ""), "GET agent/checks", "some node "},
    {READ("service_prefix", "") READ("node_prefix", ""), "GET agent/checks", "all"},
    {READ("session_prefix", ""), "GET session/list", "all"},
    {READ("node", "host"), "GET catalog/node/host", "all"},
    {READ("node", "o"), "GET catalog/node/host", "none node"},
};

START_TEST(listing_reports_how_much_of_its_scope_is_readable)
{
    for (size_t i = 0; i < sizeof(scopes) / sizeof(scopes[0]); i++) {
        const char *value = readable(scopes[i][0], scopes[i][1]);
        const size_t size = strlen(scopes[i][2]);
        ck_assert_msg(strncmp(value, scopes[i][2], size) == 0 &&
                          strlen(value) == size + (*value == 's' ? 16 : 0),
                      "%s: %s", scopes[i][1], value);
    }
    (void)get("/v1/health/service/db");
    ck_assert_ptr_null(header("X-Raftkv-Readable"));
}
END_TEST

START_TEST(lookup_that_could_show_nothing_is_refused)
{
    static const char *const routes[] = {"health/service", "health/checks", "catalog/service",
                                         "watch-service"};
    const struct uuid other = secured_token(READ("service", "other") READ("node_prefix", ""));
    const struct uuid no_node = secured_token(READ("service_prefix", ""));
    const struct uuid reader = secured_token(READ("service", "db") READ("node_prefix", ""));

    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        secured_expect(NULL, formatted("GET %s/db", routes[i]), "", 403, "service:read");
        secured_expect(other.text, formatted("GET %s/db", routes[i]), "", 403, "service:read");
        secured_expect(other.text, formatted("GET %s/absent", routes[i]), "", 403, "service:read");
        secured_expect(no_node.text, formatted("GET %s/db", routes[i]), "", 403, "node_prefix");
    }
    secured_expect(other.text, "GET health/service/other", "", 200, "[]");
    secured_expect(other.text, "GET health/service/OTHER", "", 200, "[]");
    secured_expect(reader.text, "GET health/service/DB", "", 200, "'Service':'db'");
    secured_expect(other.text, "GET catalog/services", "", 200, "{}");
    secured_do("POST query", "{'Name':'q','Service':{'Service':'db'}}");
    secured_expect(secured_token(READ("query", "q")).text, "GET query/q/execute", "", 403,
                   "service:read");
    secured_expect(reader.text, "GET query/q/execute", "", 200, "'Service':'db'");
}
END_TEST

START_TEST(digest_of_a_partly_readable_listing_follows_the_rules)
{
    const char *first = readable(READ("key", "a"), "GET kv/?keys");
    char digest[64] = "";

    (void)snprintf(digest, sizeof(digest), "%.63s", first);
    ck_assert_str_eq(readable(READ("key", "a"), "GET kv/?keys"), digest);
    ck_assert_str_ne(readable(READ("key", "b"), "GET kv/?keys"), digest);
}
END_TEST

START_TEST(refusal_names_a_service_only_to_its_readers)
{
    secured_expect(secured_token(READ("service", "db")).text, "PUT agent/check/fail/up?node=host",
                   "", 403, " on 'db'");
    secured_expect(secured_token("").text, "PUT agent/check/fail/up?node=host", "", 403,
                   " on 'up'");
    secured_expect(secured_token("").text, formatted("PUT session/renew/%s", session.text), "", 403,
                   formatted(" on '%s'", session.text));
}
END_TEST

START_TEST(filtered_tree_is_marked_and_keeps_the_readable_keys)
{
    static const char *const requests[][2] = {
        {"GET kv/?recurse", ""},
        {"PUT txn", "[" KV("get-tree", "") "]"},
        {"PUT txn", "[" KV("get-tree", "") "," KV("delete", "z") "]"},
    };
    const struct uuid secret = secured_token(READ("key", "b") READ("key", "d") WRITE("key", "z"));

    for (int key = 'b'; key <= 'e'; key++) {
        secured_do(formatted("PUT kv/%c", key), "");
    }
    secured_expect(secret.text, requests[_i][0], requests[_i][1], 200, "'b'");
    ck_assert(secured.is_filtered && secured_body_has("'d'"));
    ck_assert(!secured_body_has("'a'") && !secured_body_has("'c'") && !secured_body_has("'e'"));
    secured_expect(ROOT_SECRET, requests[_i][0], requests[_i][1], 200, "'e'");
    ck_assert(!secured.is_filtered);
}
END_TEST

#define ALL(resource) READ(resource "_prefix", "")

/* Rules, a request, and rules with which the response is not marked as filtered. */
static const char *const filters[][3] = {
    {READ("key", "a"), "GET kv/a?keys", READ("key_prefix", "a")},
    {READ("key", "a"), "GET locks", ALL("key")},
    {READ("service", "db"), "GET catalog/services", ALL("service")},
    {ALL("service"), "GET catalog/services?node-meta=a:b", ALL("service") ALL("node")},
    {ALL("service") READ("node", "o"), "GET health/service/db", READ("service", "db") ALL("node")},
    {ALL("service"), "GET catalog/node/host", ALL("service") READ("node", "host")},
    {READ("node", "host"), "GET catalog/node/host", ALL("service") READ("node", "host")},
    {READ("node", "node1"), "GET agent/members", ALL("node")},
    {ALL("service"), "GET agent/health/service/id/db1?node=host", ALL("service") ALL("node")},
    {ALL("service"), "GET agent/health/service/name/db?node=host", ALL("service") ALL("node")},
    {ALL("service") READ("node", "o"), "GET query/find/execute", READ("service", "db") ALL("node")},
};

START_TEST(response_is_marked_as_filtered_whenever_the_rules_could_hide_something)
{
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
        (void)secured_send(secured_token(filters[i][0]).text, filters[i][1], "");
        ck_assert_msg(secured.is_filtered, "%s is not marked", filters[i][1]);
        secured_expect(secured_token(filters[i][2]).text, filters[i][1], "", 200, "");
        ck_assert_msg(!secured.is_filtered, "%s is marked", filters[i][1]);
    }
    secured_expect(secured_token(READ("key", "a")).text, "PUT txn", "[" KV("get", "a") "]", 200,
                   "");
    ck_assert(!secured.is_filtered);
}
END_TEST

/* A request for something that exists, the same for something that does not, and the status for a token that
 * may read and write only unrelated names. */
static const struct {
    struct request hidden;
    struct request missing;
    uint32_t status;
} lookups[] = {
    {{.line = "GET agent/service/db1?node=host", .body = ""},
     {.line = "GET agent/service/db2?node=host", .body = ""},
     404},
    {{.line = "GET agent/health/service/id/db1?node=host", .body = ""},
     {.line = "GET agent/health/service/id/db2?node=host", .body = ""},
     404},
    {{.line = "GET query/+", .body = ""}, {.line = "GET query/*", .body = ""}, 404},
    {{.line = "GET query/find/explain", .body = ""},
     {.line = "GET query/lost/explain", .body = ""},
     404},
    {{.line = "GET query/find/execute", .body = ""},
     {.line = "GET query/lost/execute", .body = ""},
     404},
    {{.line = "PUT txn", .body = SERVICE_OP("get", "db1")},
     {.line = "PUT txn", .body = SERVICE_OP("get", "db2")},
     403},
};

START_TEST(hidden_item_gets_the_status_of_a_missing_one)
{
    const char *unrelated = WRITE("service", "x") WRITE("query", "x") READ("node", "host");
    const uint32_t without_rules = strstr(lookups[_i].hidden.line, "execute") != NULL ? 404 : 403;

    ck_assert_uint_eq(send_with(&lookups[_i].hidden, unrelated), lookups[_i].status);
    ck_assert_uint_eq(send_with(&lookups[_i].missing, unrelated), lookups[_i].status);
    ck_assert_uint_eq(send_with(&lookups[_i].hidden, ""), without_rules);
    ck_assert_uint_eq(send_with(&lookups[_i].missing, ""), without_rules);
    ck_assert_uint_ne(send_with(&lookups[_i].missing, ALL("service") ALL("query") ALL("node")),
                      403);
}
END_TEST

START_TEST(refusal_does_not_reveal_a_hidden_query_or_node_check)
{
    const char *deregister = "PUT agent/check/deregister/disk?node=host";

    secured_expect(secured_token("").text, formatted("DELETE query/%s", query.text), "", 403,
                   query.text);
    secured_expect(secured_token("").text, deregister, "", 403, "service:write");
    secured_expect(secured_token(READ("node", "host")).text, deregister, "", 403, "node:write");
    secured_expect(secured_token(READ("node", "host")).text, "PUT txn",
                   "[{'Node':{'Verb':'get','Node':{'Node':'none'}}}]", 403, "node:read");
    secured_expect(secured_token(READ("node", "none")).text, "PUT txn",
                   "[{'Node':{'Verb':'get','Node':{'Node':'none'}}}]", 409, "");
}
END_TEST

static uint64_t index_for(const char *secret, const char *request)
{
    (void)secured_send(secret, request, "");
    return strtoull(strstr((const char *)secured.headers.data, "X-Consul-Index: ") + 16, NULL, 10);
}

START_TEST(hidden_service_does_not_change_the_index_of_a_lookup)
{
    const struct uuid secret = secured_token(ALL("node") READ("service", "db"));

    secured_do(REGISTER, "{'Name':'later'}");
    ck_assert_uint_eq(index_for(secret.text, "GET health/service/db"),
                      index_for(ROOT_SECRET, "GET health/service/db"));
}
END_TEST

START_TEST(services_and_nodes_are_denied_in_any_case)
{
    const struct uuid secret = secured_token(
        WRITE("service_prefix", "") WRITE("node_prefix", "")
            WRITE("key_prefix",
                  "") "service zap {policy=deny} node AZ {policy=deny} key a {policy=deny}");

    secured_expect(secret.text, REGISTER, "{'Name':'ZAp'}", 403, "service:write");
    secured_expect(secret.text, "PUT catalog/register", "{'Node':'az','Address':'a'}", 403, "node");
    secured_expect(secret.text, "PUT kv/A", "", 200, "true");
}
END_TEST

START_TEST(failed_transaction_keeps_its_errors)
{
    secured_expect(secured_token(WRITE("key", "z")).text, "PUT txn",
                   "[" KV("delete", "z") "," KV("get", "z") "]", 409, "'OpIndex':1");
}
END_TEST

/* The log is searched range by range, so the keys lie on both sides of each rule's boundaries. */
START_TEST(change_log_has_exactly_the_readable_keys)
{
    static const char *const keys[] = {"a",     "a/",   "a/b", "a/b/", "a/b/c", "a/b/c1",
                                       "a/b/d", "a/b0", "a/c", "a/c1", "a0",    "b"};
    static const char *const prefixes[] = {"", "a", "a/", "a/b/", "a/b/c", "a/c", "b"};
    const struct uuid secret =
        secured_token("key_prefix `a/` {policy=read} key_prefix `a/b/` {policy=deny} "
                      "key `a/b/c` {policy=read} key `a/c` {policy=deny} key `b` {policy=read}");
    const char *const readable = "011010010101";
    const char *prefix = prefixes[_i];

    secured_do("PUT history/config", "{'Enabled':true}");
    for (size_t i = 0; i < 2 * strlen(readable); i++) {
        secured_do(formatted("PUT kv/%s?flags=%zu", keys[i / 2], i), "");
    }
    ck_assert_uint_eq(secured_send(secret.text, formatted("GET kv/%s?history&recurse", prefix), ""),
                      200);
    for (size_t i = 0; i < 2 * strlen(readable); i++) {
        const char *found = strstr(secured.body, formatted("\"Flags\":%zu,", i));
        const bool is_listed =
            readable[i / 2] == '1' && strncmp(keys[i / 2], prefix, strlen(prefix)) == 0;
        ck_assert_msg((found != NULL) == is_listed, "%s in %s", keys[i / 2], secured.body);
        ck_assert(found == NULL || strstr(found + 1, formatted("\"Flags\":%zu,", i)) == NULL);
    }
}
END_TEST

TEST_SUITE(secured_rights)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_loop_test(tcase, write_needs_each_of_its_rules, 0,
                        sizeof(writes) / sizeof(writes[0]));
    tcase_add_test(tcase, read_needs_each_of_its_rules);
    tcase_add_test(tcase, recursive_write_needs_a_prefix_rule);
    tcase_add_test(tcase, denied_node_cannot_be_created_by_registering_a_service);
    tcase_add_loop_test(tcase, reserved_check_ids_need_the_right_to_their_owner, 0, 3);
    tcase_add_loop_test(tcase, misnamed_deregistration_reveals_no_node, 0, 2);
    tcase_add_test(tcase, service_on_a_member_needs_no_right_to_its_node);
    tcase_add_loop_test(tcase, displacement_needs_the_right_to_the_failed_instance, 0, 2);
    tcase_add_loop_test(tcase, displacement_respects_a_denial_in_another_case, 0, 2);
    tcase_add_test(tcase, no_token_may_send_the_commands_of_the_cluster);
    tcase_add_test(tcase, listing_reports_how_much_of_its_scope_is_readable);
    tcase_add_test(tcase, lookup_that_could_show_nothing_is_refused);
    tcase_add_test(tcase, digest_of_a_partly_readable_listing_follows_the_rules);
    tcase_add_test(tcase, refusal_names_a_service_only_to_its_readers);
    tcase_add_loop_test(tcase, filtered_tree_is_marked_and_keeps_the_readable_keys, 0, 3);
    tcase_add_test(tcase, response_is_marked_as_filtered_whenever_the_rules_could_hide_something);
    tcase_add_loop_test(tcase, hidden_item_gets_the_status_of_a_missing_one, 0,
                        sizeof(lookups) / sizeof(lookups[0]));
    tcase_add_test(tcase, refusal_does_not_reveal_a_hidden_query_or_node_check);
    tcase_add_test(tcase, hidden_service_does_not_change_the_index_of_a_lookup);
    tcase_add_test(tcase, services_and_nodes_are_denied_in_any_case);
    tcase_add_test(tcase, failed_transaction_keeps_its_errors);
    tcase_add_loop_test(tcase, change_log_has_exactly_the_readable_keys, 0, 7);
}
