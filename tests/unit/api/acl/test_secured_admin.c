/* The /v1/acl endpoints: exact responses, validation errors and limits. */
#include <stdio.h>
#include <string.h>

#include "acl/read_only.h"
#include "base/frame.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/acl/secured_api.h"

#define ACCESSOR        "acce5502-0000-4000-8000-000000000000"
#define SECRET          "5ec2e75e-1111-4000-8000-000000000000"
#define IDS             "'AccessorID':'" ACCESSOR "','SecretID':'" SECRET "'"
#define HIDDEN          "\\u003chidden\\u003e"
#define MANAGEMENT_LINK "{'ID':'" MANAGEMENT_ID "','Name':'global-management'}"
#define READ_ONLY_PATH  "acl/policy/00000000-0000-0000-0000-000000000102"
#define NO_TOKEN        "Requested token does not exist: ACL not found"
#define NO_POLICY       "Requested policy does not exist: ACL not found"
#define DECODE          "Request decode failed: "
#define NOT_A_DURATION  DECODE "ExpirationTTL must be a duration such as '24h'"
#define NOT_A_TIME                                                                               \
    DECODE "ExpirationTime must be an RFC 3339 time in the future, and cannot be combined with " \
           "ExpirationTTL"
#define INVALID_NAME \
    "Invalid Policy: invalid Name. Only alphanumeric characters, '-' and '_' are allowed"
#define BUILTIN \
    "Changing the Rules or Datacenters of the builtin global-management policy is not permitted"
#define LEGACY(path) \
    "Endpoint /v1/acl/" path " for the legacy ACL system was removed in Consul 1.11."

/* Compares the whole body. Both kinds of quotes match a '. */
static void expect_exactly(const char *request, const char *body, uint32_t status,
                           const char *expected)
{
    size_t at = 0;

    (void)secured_send(ROOT_SECRET, request, body);
    while (expected[at] != '\0' && (secured.body[at] == expected[at] ||
                                    (secured.body[at] == '"' && expected[at] == '\''))) {
        at++;
    }
    ck_assert_msg(secured.status == status && expected[at] == '\0' && secured.body[at] == '\0',
                  "%s %.200s: got %u %.900s", request, body, secured.status, secured.body);
}

static bool has_header(const char *line)
{
    return strstr((const char *)secured.headers.data, line) != NULL;
}

static const struct {
    const char *request;
    const char *body;
    uint32_t status;
    const char *text;
} errors[] = {
    {"PUT acl/token", "[]", 400, DECODE "the body must be an object"},
    {"PUT acl/token", "{'Description':1}", 400,
     DECODE "Description must be a string within the length limit"},
    {"PUT acl/token", "{'AccessorID':'x'}", 400, DECODE "AccessorID is not a valid UUID"},
    {"PUT acl/token", "{'AccessorID':11}", 400, DECODE "AccessorID is not a valid UUID"},
    {"PUT acl/token", "{'SecretID':'" ROOT_SECRET "0'}", 400,
     DECODE "SecretID is not a valid UUID"},
    {"PUT acl/token", "{'AccessorID':'00000000-0000-0000-0000-0000000000ff'}", 400,
     DECODE "AccessorID is reserved"},
    {"PUT acl/token", "{'SecretID':'" ACCESSOR "'}", 400,
     DECODE "SecretID must not be an AccessorID"},
    {"PUT acl/token", "{'SecretID':'" ROOT_SECRET "','AccessorID':'" ROOT_SECRET "'}", 400,
     DECODE "SecretID must not be an AccessorID"},
    {"PUT acl/token", "{'SecretID':'" SECRET "'}", 500,
     "Invalid Token: its AccessorID or SecretID is already in use"},
    {"PUT acl/token", "{'AccessorID':'" ACCESSOR "'}", 500,
     "Invalid Token: its AccessorID or SecretID is already in use"},
    {"PUT acl/token", "{'Policies':{}}", 400, DECODE "Policies must be an array"},
    {"PUT acl/token", "{'Policies':[{'Name':'x'},{'Name':'p'}]}", 500,
     "No such ACL policy with name 'x'"},
    {"PUT acl/token", "{'Policies':[{'Name':1}]}", 500, "No such ACL policy with name ''"},
    {"PUT acl/token", "{'Policies':[{'ID':'x','Name':'p'}]}", 500,
     "No such ACL policy with ID 'x'"},
    {"PUT acl/token", "{'Policies':[{'ID':'" ACCESSOR "'}]}", 500,
     "No such ACL policy with ID '" ACCESSOR "'"},
    {"PUT acl/token", "{'Roles':[{'Name':'r'}]}", 500, "No such ACL role with name 'r'"},
    {"PUT acl/token", "{'Rules':'x'}", 400, DECODE "Rules is not supported: use Policies instead"},
    {"PUT acl/token", "{'ExpirationTTL':'soon'}", 400, NOT_A_DURATION},
    {"PUT acl/token", "{'ExpirationTTL':-1}", 400, NOT_A_DURATION},
    {"PUT acl/token", "{'ExpirationTime':'2030-01-01T00:00:00Z'}", 400, NOT_A_TIME},
    {"PUT acl/token", "{'ExpirationTime':'2031-01-01T00:00:00Zx'}", 400, NOT_A_TIME},
    {"PUT acl/token", "{'ExpirationTime':'2031-01-01T00:00:00Z','ExpirationTTL':1}", 400,
     NOT_A_TIME},
    {"PUT acl/token/" ACCESSOR, "{'AccessorID':'" SECRET "'}", 400,
     DECODE "AccessorID in URL and payload do not match"},
    {"PUT acl/token/" ACCESSOR, "{'SecretID':'" ROOT_SECRET "'}", 500,
     "Changing a tokens SecretID is not permitted"},
    {"PUT acl/token/" ACCESSOR, "{'ExpirationTTL':'1h'}", 500,
     "Cannot change expiration time of a token"},
    {"PUT acl/token/" SECRET, "{}", 404, NO_TOKEN},
    {"GET acl/token/" MANAGEMENT_ID, "", 404, NO_TOKEN},
    {"DELETE acl/token/x", "", 404, NO_TOKEN},
    {"DELETE acl/token/" ANONYMOUS_ID, "", 500,
     "Delete operation not permitted on the anonymous token"},
    {"PUT acl/policy", "", 500, INVALID_NAME},
    {"PUT acl/policy", "{'Name':'a b'}", 500, INVALID_NAME},
    {"PUT acl/policy", "{'Name':'p'}", 500,
     "Invalid Policy: A Policy with this Name already exists"},
    {"PUT acl/policy", "{'Name':'q','ID':'" ACCESSOR "'}", 400,
     DECODE "ID cannot be specified when creating a policy"},
    {"PUT acl/policy", "{'Name':'q','Rules':1}", 400,
     DECODE "Rules must be a string within the length limit"},
    {"PUT acl/policy", "{'Name':'q','Rules':'\\nkey a {}'}", 500,
     "Failed to parse ACL rules: line 2: the rule has no policy"},
    {"PUT acl/policy", "{'Name':'q','Datacenters':'dc1'}", 400,
     DECODE "Datacenters must be a short array of names"},
    {"PUT acl/policy", "{'Name':'q','Datacenters':[1,'dc1']}", 400,
     DECODE "Datacenters must be a short array of names"},
    {"PUT acl/policy/" MANAGEMENT_ID, "{'Name':'q'}", 500, BUILTIN},
    {"PUT acl/policy/" ACCESSOR, "{'Name':'q'}", 404, NO_POLICY},
    {"GET acl/policy/name/q", "", 404, NO_POLICY},
    {"DELETE acl/policy/" MANAGEMENT_ID, "", 500,
     "Delete operation not permitted on the builtin global-management policy"},
    {"PUT acl/bootstrap", "", 403,
     "Permission denied: ACL bootstrap no longer allowed (reset index: 2)"},
    {"PUT acl/create", "", 410, LEGACY("create")},
    {"GET acl/info/" SECRET, "", 410, LEGACY("info")},
    {"GET acl/list", "", 410, LEGACY("list")},
    {"GET acl/replication", "", 400,
     "Not supported: RaftKV has no ACL replication, rule translation, templated-policy "
     "endpoints or agent tokens"},
};

START_TEST(invalid_request_is_rejected_with_its_cause)
{
    secured_do("PUT acl/policy", "{'Name':'p'}");
    secured_do("PUT acl/token", "{" IDS "}");
    const raft_index before = sm_publish(harness.sm).acl_index;
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        expect_exactly(errors[i].request, errors[i].body, errors[i].status, errors[i].text);
        ck_assert_uint_eq(sm_publish(harness.sm).acl_index, before);
    }
}
END_TEST

START_TEST(bootstrap_creates_the_builtin_token_and_policy)
{
    ck_assert(secured_body_has("{'ID':'" ROOT_SECRET "','AccessorID':'"));
    ck_assert(secured_body_has("'SecretID':'" ROOT_SECRET
                               "','Description':'Bootstrap Token (Global "
                               "Management)','Policies':[" MANAGEMENT_LINK "],'Local':false,"));
    const struct uuid accessor = secured_uuid("AccessorID");
    ck_assert_str_ne(accessor.text, "00000000-0000-0000-0000-000000000000");
    secured_expect(NULL, "GET acl/token/self", "", 200,
                   "{'AccessorID':'" ANONYMOUS_ID "','SecretID':'" HIDDEN
                   "','Description':'Anonymous "
                   "Token','Policies':[],'Local':false,'CreateTime':'2030-01-01T00:00:00.000Z'");
    secured_expect(ROOT_SECRET, "GET acl/policy/" MANAGEMENT_ID, "", 200,
                   "'Name':'global-management','Description':'Builtin Policy that grants unlimited "
                   "access','Rules':'acl = `write`");
}
END_TEST

START_TEST(bootstrap_requires_peer_tls_or_consent)
{
    harness.node.tls.peer = RK_PEER_TLS_OFF;
    secured_expect(NULL, "PUT acl/bootstrap", "", 400, "peer-tls = require");
    secured_expect(NULL, "PUT acl/bootstrap?insecure-peers", "", 403, "no longer allowed");
}
END_TEST

START_TEST(acl_endpoints_respond_401_without_acls)
{
    expect("PUT", "/v1/acl/bootstrap", "", 401, "ACL support disabled");
    expect("GET", "/v1/acl/token/self", "", 401, "ACL support disabled");
    expect("GET", "/v1/acl/tokens", "", 401, "ACL support disabled");
    ck_assert_uint_eq(get("/v1/status/leader")->status, 200);
}
END_TEST

START_TEST(management_policy_can_only_be_renamed)
{
    char rules[2048];

    secured_do("GET acl/policy/" MANAGEMENT_ID, "");
    const char *start = strstr(secured.body, "\"Rules\"");
    const size_t size = (size_t)(strstr(start, "\"Datacenters\"") - start);
    memcpy(rules, start, size);
    rules[size] = '\0';
    expect_exactly("PUT acl/policy/" MANAGEMENT_ID,
                   formatted("{%s'Name':'all','Datacenters':['dc1']}", rules), 500, BUILTIN);
    secured_do("PUT acl/policy/" MANAGEMENT_ID, formatted("{%s'Name':'all'}", rules));
    secured_expect(ROOT_SECRET, "GET acl/token/self", "", 200, "'Name':'all'");
}
END_TEST

#define TOKEN(secret, description, links, hash, modify_index)                            \
    "{'AccessorID':'" ACCESSOR "','SecretID':'" secret "','Description':'" description   \
    "','Policies':[" links "],'Local':true,'ExpirationTime':'2030-01-01T01:00:00.000Z'," \
    "'CreateTime':'2030-01-01T00:00:00.000Z','Hash':'" hash                              \
    "','CreateIndex':3,'ModifyIndex':" modify_index "}"
#define FIRST_HASH  "43n5mTVRk1lrV5K4Wz/ffBnMw9zyaDzrsusuMsBoutI="
#define SECOND_HASH "WV8MXUtVhBXCFRlB6aFKvEK+aaMvYzaI70PwHvq00xE="

START_TEST(token_is_created_read_updated_and_deleted)
{
    expect_exactly("PUT acl/token",
                   "{" IDS ",'Description':'a','Local':true,'ExpirationTTL':'1h','Roles':[],"
                   "'Rules':'','Policies':[{'Name':'global-management'}," MANAGEMENT_LINK "]}",
                   200, TOKEN(SECRET, "a", MANAGEMENT_LINK, FIRST_HASH, "3"));
    ck_assert(has_header("Cache-Control: no-store\n"));
    ck_assert(has_header("Content-Type: application/json\n"));
    expect_exactly("GET acl/token/" ACCESSOR, "", 200,
                   TOKEN(HIDDEN, "a", MANAGEMENT_LINK, FIRST_HASH, "3"));
    ck_assert(has_header("X-Consul-Index: 3\n"));

    secured.wall_ms += 5000;
    expect_exactly("PUT acl/token/" ACCESSOR, "{'Description':'b'}", 200,
                   TOKEN(HIDDEN, "b", "", SECOND_HASH, "4"));
    secured_expect(SECRET, "GET acl/token/self", "", 200, TOKEN(HIDDEN, "b", "", SECOND_HASH, "4"));
    secured_expect(ROOT_SECRET, "GET acl/tokens", "", 200,
                   TOKEN(HIDDEN, "b", "", SECOND_HASH, "4"));
    ck_assert(has_header("X-Consul-Index: 4\n"));
    secured_do("PUT acl/token/" ACCESSOR, "{" IDS "}");
    secured_do("PUT acl/token/" ACCESSOR, "{'SecretID':'<hidden>'}");

    expect_exactly("DELETE acl/token/" ACCESSOR, "", 200, "true");
    secured_expect(SECRET, "GET acl/token/self", "", 403, "ACL not found");
    secured_do("PUT acl/token", "{'SecretID':'" SECRET "'}");
}
END_TEST

START_TEST(optional_fields_of_a_token_have_defaults)
{
    static const char *const bodies[] = {"", "null", "{'Local':false,'ExpirationTTL':0}",
                                         "{'Local':'true','AccessorID':'','Policies':null}"};

    secured_expect(ROOT_SECRET, "PUT acl/token", bodies[_i], 200,
                   "'Description':'','Policies':[],'Local':false,'CreateTime':");
    const struct uuid accessor = secured_uuid("AccessorID");
    const struct uuid secret = secured_uuid("SecretID");
    ck_assert_str_ne(accessor.text, secret.text);
    secured_do("PUT acl/token", "{'AccessorID':'00000000-0000-0000-0000-000000000100'}");
    secured_do("PUT acl/token/" ANONYMOUS_ID, bodies[_i]);
}
END_TEST

START_TEST(token_expires_at_its_expiration_time)
{
    static const char *const expirations[] = {"'ExpirationTTL':'90m'",
                                              "'ExpirationTTL':5400000000000",
                                              "'ExpirationTime':'2030-01-01T02:30:00+01:00'"};

    secured_do("PUT acl/token", formatted("{" IDS ",%s}", expirations[_i]));
    secured.wall_ms += 90 * 60 * 1000 - 1;
    secured_expect(SECRET, "GET acl/token/self", "", 200, "2030-01-01T01:30:00.000Z");
    secured.wall_ms++;
    secured_expect(SECRET, "GET acl/token/self", "", 403, "ACL not found");
    expect_exactly("GET acl/token/" ACCESSOR, "", 404, NO_TOKEN);
    secured_do("GET acl/tokens", "");
    ck_assert(secured_body_has(ANONYMOUS_ID) && !secured_body_has(ACCESSOR));
}
END_TEST

/* The fraction of a second is lost when the time is parsed. */
START_TEST(update_may_repeat_the_expiration_time)
{
    secured_do("PUT acl/token", "{" IDS ",'ExpirationTTL':'1999ms'}");
    secured_do("PUT acl/token/" ACCESSOR, "{'ExpirationTime':'2030-01-01T00:00:01.999Z'}");
    secured_expect(ROOT_SECRET, "PUT acl/token/" ACCESSOR,
                   "{'ExpirationTime':'2030-01-01T00:00:02Z'}", 500, "Cannot change");
}
END_TEST

#define POLICY(rules, modify_index)                                                              \
    "{'ID':'%s','Name':'a-Z_9','Description':'d'," rules "'Datacenters':['dc0','dc1'],'Hash':"   \
    "'dJrZ/njYGRnTo1yUJ48VTMBGJoEjX6Jmxa8m2vVOo/c=','CreateIndex':3,'ModifyIndex':" modify_index \
    "}"

START_TEST(policy_is_created_read_renamed_and_deleted)
{
    secured_do("PUT acl/policy", "{'Name':'old','ID':''}");
    const struct uuid id = secured_uuid("ID");
    const char *path = formatted("acl/policy/%s", id.text);
    const char *full = formatted(POLICY("'Rules':'acl = read',", "4"), id.text);

    expect_exactly(formatted("PUT %s", path),
                   formatted("{'ID':'%s','Name':'a-Z_9','Description':'d','Rules':'acl = read',"
                             "'Datacenters':['dc0','dc1']}",
                             id.text),
                   200, full);
    expect_exactly(formatted("GET %s", path), "", 200, full);
    expect_exactly("GET acl/policy/name/a-Z_9", "", 200, full);
    expect_exactly("GET acl/policy/name/old", "", 404, NO_POLICY);
    secured_expect(ROOT_SECRET, "GET acl/policies", "", 200,
                   formatted("'ModifyIndex':2}," POLICY("", "4") ",{", id.text));
    ck_assert(secured.body[0] == '[');
    expect_exactly(formatted("DELETE acl/policy/%s", id.text), "", 200, "true");
    expect_exactly("GET acl/policy/name/a-Z_9", "", 404, NO_POLICY);
}
END_TEST

START_TEST(policy_applies_only_in_its_datacenters)
{
    secured_do("PUT acl/policy",
               formatted("{'Name':'p','Rules':'acl = read','Datacenters':['dc%d']}", _i));
    secured_do("PUT acl/token", "{" IDS ",'Policies':[{'Name':'p'}]}");
    ck_assert_uint_eq(secured_send(SECRET, "GET acl/tokens", ""), _i == 1 ? 200 : 403);
}
END_TEST

static const char *const asterisks[][2] = {
    {"key `*` {policy=read} node a {policy=read} query a {policy=read}", "rule for key is literal"},
    {"key a {policy=read} key_prefix `b/*` {policy=write} node a {policy=read}",
     "for key_prefix is literal"},
    {"key a {policy=read} node_prefix `a\\\\u002ab` {policy=read}", "for node_prefix is literal"},
    {"/* key `*` {policy=read} */ key a {policy=read} # *", NULL},
};

START_TEST(asterisk_in_a_name_causes_a_warning)
{
    const char *warning = asterisks[_i][1];
    char path[64] = "PUT acl/policy";

    for (uint32_t i = 0; i < 2; i++) { /* create, then update */
        secured_do(path, formatted("{'Name':'p','Rules':'%s'}", asterisks[_i][0]));
        const char *headers = (const char *)secured.headers.data;
        ck_assert_msg(warning != NULL ? strstr(headers, warning) != NULL
                                      : strstr(headers, "X-Raftkv-Warning") == NULL,
                      "%s", headers);
        (void)snprintf(path, sizeof(path), "PUT acl/policy/%s", secured_uuid("ID").text);
    }
}
END_TEST

#define DENIES "key `*` {policy=read} key_prefix `b/*` {policy=deny}"

START_TEST(asterisk_in_a_deny_rule_is_refused_unless_it_is_stored)
{
    static const char part[] = "in a deny rule for key_prefix is literal";
    static const char request[] = "PUT acl/policy/00000000-0000-4000-8000-000000000007";

    secured_expect(ROOT_SECRET, "PUT acl/policy", "{'Name':'p','Rules':'" DENIES "'}", 500, part);
    secured_do("PUT acl/policy?keep-id",
               "{'ID':'00000000-0000-4000-8000-000000000007','Name':'p','Rules':'" DENIES "'}");
    secured_do(request, "{'Name':'renamed','Rules':'" DENIES "'}");
    secured_do(request, "{'Name':'p','Rules':'key `certs/*.test` {policy=deny} " DENIES "'}");
    secured_expect(ROOT_SECRET, request,
                   "{'Name':'p','Rules':'key_prefix `c/*/d` {policy=deny} " DENIES "'}", 500, part);
}
END_TEST

START_TEST(token_links_at_most_32_distinct_policies)
{
    const char *links = "{'Name':'global-management'}";

    for (int i = 1; i < ACL_LINKS_MAX; i++) {
        secured_do("PUT acl/policy", formatted("{'Name':'%0128d'}", i));
        links = formatted("%s,{'Name':'%0128d'}", links, i);
    }
    secured_expect(ROOT_SECRET, "PUT acl/token", formatted("{" IDS ",'Policies':[%s]}", links), 200,
                   "00031'}]");
    secured_expect(SECRET, "GET acl/tokens", "", 200, "");
    expect_exactly("PUT acl/token", formatted("{'Policies':[%s," MANAGEMENT_LINK "]}", links), 400,
                   DECODE "Policies must have at most 32 entries");
}
END_TEST

START_TEST(sizes_are_limited)
{
    const char *seven = formatted("'%0126d'", 0);

    for (int i = 1; i < 7; i++) {
        seven = formatted("%s,'%0126d'", seven, i);
    }
    /* Each name takes two bytes more than its length. */
    secured_do("PUT acl/policy", formatted("{'Name':'a','Datacenters':[%s,'%0126d']}", seven, 7));
    secured_expect(ROOT_SECRET, "PUT acl/policy",
                   formatted("{'Name':'b','Datacenters':[%s,'%0127d']}", seven, 7), 400, "short");
    secured_do("PUT acl/policy", formatted("{'Name':'c','Rules':'%32768s'}", ""));
    expect_exactly("PUT acl/policy", formatted("{'Name':'d','Rules':'%32769s'}", ""), 400,
                   DECODE "Rules exceeds the maximum size in bytes: 32768");
    expect_exactly("PUT acl/policy", formatted("{'Name':'%0129d'}", 0), 400,
                   DECODE "Name exceeds the maximum size in bytes: 128");
    secured_do("PUT acl/token", formatted("{'Description':'%1024s'}", ""));
    expect_exactly("PUT acl/token", formatted("{'Description':'%1025s'}", ""), 400,
                   DECODE "Description exceeds the maximum size in bytes: 1024");
    secured_do("PUT acl/token", formatted("%262144s", "{}"));
    expect_exactly("PUT acl/token", formatted("%262145s", "{}"), 413,
                   "Request body too large: at most 262144 bytes");
    secured_expect(ROOT_SECRET, "PUT acl/token", "{", 400, DECODE);
    expect_exactly(formatted("GET acl/policy/name/%0129d", 0), "", 404, NO_POLICY);
}
END_TEST

/* The expired token verifies that removing a token does not make room for a policy. */
START_TEST(there_are_at_most_4096_policies)
{
    secured_do("PUT acl/token", "{'ExpirationTTL':1000000}");
    secured.wall_ms += 1000;
    for (int i = 1; i < ACL_POLICIES_MAX; i++) {
        (void)secured_send(ROOT_SECRET, "PUT acl/policy", formatted("{'Name':'p%d'}", i));
    }
    secured_do(formatted("PUT acl/policy/%s", secured_uuid("ID").text), "{'Name':'renamed'}");
    expect_exactly("PUT acl/policy", "{'Name':'more'}", 429,
                   "ACL limit reached: at most 110000 tokens, 4096 "
                   "policies, 4096 roles, 256 auth methods and 1024 binding rules");
    secured_expect(ROOT_SECRET, "GET acl/policies", "", 200, "'renamed'");
}
END_TEST

START_TEST(read_only_policy_reads_everything_but_secrets)
{
    secured_do("PUT kv/a", "1");
    secured_do("PUT kv/vault/b", "2");
    secured_do("PUT secret-prefix/vault/", "");
    secured_do(_i == 0 ? "PUT acl/token" : "PUT acl/role",
               "{'Name':'r','Policies':[{'Name':'builtin/global-read-only'}]}");
    if (_i == 1) {
        secured_do("PUT acl/token", "{'Roles':[{'Name':'r'}]}");
    }
    const struct uuid reader = secured_uuid("SecretID");
    secured_expect(reader.text, "GET kv/?keys", "", 200, "['a']");
    secured_expect(reader.text, "GET acl/tokens", "", 200, HIDDEN);
    secured_expect(reader.text, "GET kv/vault/b", "", 403, "secret prefix");
    secured_expect(reader.text, "GET snapshot", "", 403, "");
    secured_expect(reader.text, "PUT kv/a", "3", 403, "");
}
END_TEST

START_TEST(read_only_policy_is_listed_and_cannot_change)
{

    secured_expect(ROOT_SECRET, "GET acl/policy/name/builtin/global-read-only", "", 200, "0102");
    secured_expect(ROOT_SECRET, "PUT " READ_ONLY_PATH, "{'Name':'x'}", 500, "not permitted");
    secured_expect(ROOT_SECRET, "DELETE " READ_ONLY_PATH, "", 500, "not permitted");
    secured_expect(ROOT_SECRET, "GET acl/policies", "", 200, "'builtin/global-read-only'");
}
END_TEST

START_TEST(read_only_policy_enforces_its_text)
{
    const struct rk_bytes *fields = acl_read_only_policy.fields;
    struct acl_fault fault;
    struct rk_buf rules;

    rk_buf_init(&rules, ACL_COMPILED_SIZE_MAX);
    ck_assert(acl_compile(fields[ACL_POLICY_TEXT], &rules, &fault));
    ck_assert_int_eq(omap_bytes_compare(rk_buf_bytes(&rules), fields[ACL_POLICY_RULES]), 0);
    rk_buf_done(&rules);
}
END_TEST

TEST_SUITE(secured_admin)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_test(tcase, invalid_request_is_rejected_with_its_cause);
    tcase_add_test(tcase, bootstrap_creates_the_builtin_token_and_policy);
    tcase_add_test(tcase, bootstrap_requires_peer_tls_or_consent);
    tcase_add_test(tcase, acl_endpoints_respond_401_without_acls);
    tcase_add_test(tcase, management_policy_can_only_be_renamed);
    tcase_add_test(tcase, token_is_created_read_updated_and_deleted);
    tcase_add_loop_test(tcase, optional_fields_of_a_token_have_defaults, 0, 4);
    tcase_add_loop_test(tcase, token_expires_at_its_expiration_time, 0, 3);
    tcase_add_test(tcase, update_may_repeat_the_expiration_time);
    tcase_add_test(tcase, policy_is_created_read_renamed_and_deleted);
    tcase_add_loop_test(tcase, policy_applies_only_in_its_datacenters, 0, 2);
    tcase_add_loop_test(tcase, asterisk_in_a_name_causes_a_warning, 0,
                        sizeof(asterisks) / sizeof(asterisks[0]));
    tcase_add_test(tcase, asterisk_in_a_deny_rule_is_refused_unless_it_is_stored);
    tcase_add_test(tcase, token_links_at_most_32_distinct_policies);
    tcase_add_test(tcase, sizes_are_limited);
    tcase_add_test(tcase, there_are_at_most_4096_policies);
    tcase_add_loop_test(tcase, read_only_policy_reads_everything_but_secrets, 0, 2);
    tcase_add_test(tcase, read_only_policy_is_listed_and_cannot_change);
    tcase_add_test(tcase, read_only_policy_enforces_its_text);
}
