/* Token resolution: where a secret is read from, the caches of rights, and what is kept per token. */
#include <stdio.h>
#include <string.h>

#include "base/frame.h"
#include "registry/check.h"
#include "statemachine/command/command_guarded.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/acl/secured_api.h"
#include "unit/api/harness_backup.h"

#define READ_A "key a {policy=read}"

static void header_set(const char *name, const char *value)
{
    static struct http_field field;

    field = (struct http_field){.name = name, .value = value};
    harness.headers = &field;
    harness.headers_count = value != NULL;
}

static const struct {
    const char *query;
    const char *header;
    const char *authorization;
    const char *caller;
} sources[] = {
    {"?token=" ROOT_SECRET, "x", "Bearer x", "Bootstrap Token"},
    {"?token=", ROOT_SECRET, "Bearer x", "Bootstrap Token"},
    {"", "", "bEARER   " ROOT_SECRET, "Bootstrap Token"},
    {"", NULL, "Bearer " ROOT_SECRET, "Bootstrap Token"},
    {"", NULL, "Bearer_" ROOT_SECRET, "Anonymous Token"},
    {"", NULL, "Basic x", "Anonymous Token"},
    {"", NULL, "Bearer ", "Anonymous Token"},
    {"", "anonymous", "Bearer " ROOT_SECRET, "Anonymous Token"},
    {"", NULL, NULL, "Anonymous Token"},
};

START_TEST(secret_comes_from_the_first_source_that_is_not_empty)
{
    header_set("Authorization", sources[_i].authorization);
    secured_expect(sources[_i].header, formatted("GET acl/token/self%s", sources[_i].query), "",
                   200, sources[_i].caller);
}
END_TEST

START_TEST(every_byte_of_a_cached_secret_is_compared)
{
    secured_expect(NULL, "GET acl/token/self", "", 200, "Anonymous");
    secured_do("GET acl/token/self", "");
    for (size_t i = 0; i < strlen(ROOT_SECRET); i++) {
        char secret[] = ROOT_SECRET;
        secret[i] ^= 1;
        secured_expect(secret, "GET acl/token/self", "", 403, "ACL not found");
    }
    secured_expect(ROOT_SECRET "0", "GET acl/token/self", "", 403, "ACL not found");
    secured_expect("5", "GET acl/token/self", "", 403, "ACL not found");
    secured_expect(NULL, "GET acl/token/self", "", 200, "Anonymous");
    secured_expect("5", "GET status/leader", "", 200, "");
}
END_TEST

/* These secrets and accessors share one slot of the respective cache. */
static const char *colliding_secret(int number)
{
    return formatted("5ec2e75e-0000-4000-8000-0000000001%02d", number);
}

static void colliding_tokens_create(int count)
{
    for (int i = 0; i < count; i++) {
        secured_do("PUT acl/policy",
                   formatted("{'Name':'p%d','Rules':'key k%d {policy=write}'}", i, i));
        secured_do(
            "PUT acl/token",
            formatted("{'SecretID':'%s','AccessorID':'acce55%02d-0000-4000-8000-0000000000ff',"
                      "'Policies':[{'Name':'p%d'}]}",
                      colliding_secret(i), i, i));
    }
}

START_TEST(colliding_tokens_keep_their_own_rights)
{
    colliding_tokens_create(12);
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 12; i++) {
            secured_expect(colliding_secret(i), formatted("PUT kv/k%d", i), "", 200, "true");
            secured_expect(colliding_secret(i), formatted("PUT kv/k%d", i + 1), "", 403,
                           "key:write");
        }
    }
}
END_TEST

static uint32_t digests_for_reads(int first, int end)
{
    secured.digests_count = 0;
    for (int i = first; i < end; i++) {
        (void)secured_send(colliding_secret(i), "GET kv/k0", "");
    }
    return secured.digests_count;
}

START_TEST(cache_holds_eight_colliding_secrets_and_no_unknown_one)
{
    colliding_tokens_create(9);
    ck_assert_uint_eq(digests_for_reads(0, 8), 8);
    ck_assert_uint_eq(digests_for_reads(20, 40), 20);
    ck_assert_uint_eq(digests_for_reads(0, 8), 0);
    ck_assert_uint_eq(digests_for_reads(8, 9), 1);
    ck_assert_uint_eq(digests_for_reads(0, 8), 1);
}
END_TEST

START_TEST(follower_of_a_token_loses_its_rights_when_it_expires)
{
    secured.guard.allows_by_default = true;
    secured_do("PUT acl/token", "{'ExpirationTTL':'1s'}");
    const struct uuid secret = secured_uuid("SecretID");
    const struct sm_root root = sm_publish(harness.sm);
    struct api_access access = {.guard = &secured.guard, .secret = secret.text};

    access_follow(&access, &root);
    ck_assert(access.token.exists && access_shows(&access, ACL_NODE, bytes_of("n")));
    secured.wall_ms += 1000;
    access_follow(&access, &root);
    ck_assert(!access.token.exists && !access_shows(&access, ACL_NODE, bytes_of("n")));
}
END_TEST

START_TEST(wait_is_cut_short_at_the_expiry_of_the_token)
{
    struct api_access access = {.secret = NULL};

    ck_assert_uint_eq(access_time_left_ms(NULL, 500), 500);
    ck_assert_uint_eq(access_time_left_ms(&access, 500), 500);
    access.token.rights.expires_ms = secured.wall_ms + 100;
    ck_assert_uint_eq(access_time_left_ms(&access, 500), 101);
    ck_assert_uint_eq(access_time_left_ms(&access, 50), 50);
    secured.wall_ms += 100;
    ck_assert_uint_eq(access_time_left_ms(&access, 500), 0);
}
END_TEST

START_TEST(restore_replaces_tokens_unless_they_are_kept_or_the_backup_has_none)
{
    enum { REPLACED, KEPT, NONE_IN_BACKUP };
    struct sm *empty = sm_new();
    struct rk_buf records;

    const struct uuid revoked = secured_token(READ_A);
    const struct uuid accessor = secured_uuid("AccessorID");
    rk_buf_init(&records, 1 << 20);
    struct sm_command begin = backup_take(_i == NONE_IN_BACKUP ? empty : harness.sm, &records);
    begin.type = _i == KEPT ? SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS : begin.type;
    secured_do(formatted("DELETE acl/token/%s", accessor.text), "");
    secured_do("PUT agent/service/register?node=h", "{'Name':'web'}");
    const struct uuid later = secured_token(READ_A);

    backup_restore(&begin, rk_buf_bytes(&records));
    ck_assert_uint_gt(sm_publish(harness.sm).acl_index, 0);
    ck_assert_uint_eq(secured_send(revoked.text, "GET kv/a", ""), _i == REPLACED ? 404 : 403);
    ck_assert_uint_eq(secured_send(later.text, "GET kv/a", ""), _i == REPLACED ? 403 : 404);
    secured_do("GET catalog/nodes", "");
    ck_assert_str_eq(secured.body, "[]"); /* only tokens are kept */
    rk_buf_done(&records);
    sm_free(empty);
}
END_TEST

static uint64_t version_of(const char *secret)
{
    const struct sm_root root = sm_publish(harness.sm);
    struct api_access access = {.guard = &secured.guard, .secret = secret};

    access_follow(&access, &root);
    return access.token.rights.version;
}

START_TEST(version_of_the_rights_changes_only_with_the_token_and_its_policies)
{
    secured_do("PUT acl/policy", "{'Name':'a'}");
    const struct uuid older = secured_uuid("ID");
    secured_do("PUT acl/policy", "{'Name':'b'}");
    const struct uuid newer = secured_uuid("ID");
    secured_do("PUT acl/token", "{'Policies':[{'Name':'a'},{'Name':'b'}]}");
    const struct uuid secret = secured_uuid("SecretID");
    const uint64_t first = version_of(secret.text);

    secured_do(formatted("PUT acl/policy/%s", newer.text), "{'Name':'b'}");
    const uint64_t second = version_of(secret.text);
    (void)secured_token("");
    ck_assert(second != first && version_of(secret.text) == second);
    secured_do(formatted("DELETE acl/policy/%s", older.text), "");
    ck_assert(version_of(secret.text) != first && version_of(secret.text) != second);
}
END_TEST

static const char *identity_of(const char *secret)
{
    const char *hex = "";

    (void)secured_send(secret, "GET kv/?keys", "");
    for (size_t i = 0; i < secured.identity.size; i++) {
        hex = formatted("%s%02x", hex, secured.identity.data[i]);
    }
    return hex;
}

static bool share_responses(const char *secret, const char *other)
{
    char first[4096] = "";

    (void)snprintf(first, sizeof(first), "%.4095s", identity_of(secret));
    return strcmp(first, identity_of(other)) == 0;
}

START_TEST(only_tokens_with_the_same_rules_share_responses)
{
    const struct uuid reader = secured_token(READ_A);
    secured_do("PUT acl/token", "{'Policies':[{'Name':'global-management'}]}");
    const struct uuid manager = secured_uuid("SecretID");
    secured_do("PUT acl/token", "");
    const struct uuid empty = secured_uuid("SecretID");

    ck_assert(share_responses(ROOT_SECRET, manager.text));
    ck_assert(!share_responses(ROOT_SECRET, reader.text));
    ck_assert(!share_responses(empty.text, NULL)); /* anonymous gets no filter header */
    ck_assert(share_responses(reader.text, secured_token(READ_A).text));
    ck_assert(!share_responses(reader.text, secured_token("key b {policy=read}").text));
}
END_TEST

static struct uuid token_of(const char *service, const char *first, const char *second)
{
    secured_do("PUT acl/token", formatted("{'ServiceIdentities':[{'ServiceName':'%s'}],"
                                          "'Policies':[{'Name':'%s'},{'Name':'%s'}]}",
                                          service, first, second));
    return secured_uuid("SecretID");
}

START_TEST(tokens_of_one_service_share_responses)
{
    secured_do("PUT acl/policy", "{'Name':'small','Rules':'" READ_A "'}");
    for (int i = 0; i < 2; i++) {
        secured_do("PUT acl/policy",
                   formatted("{'Name':'large%d','Rules':'key a%0600d {policy=read} "
                             "key b%0600d {policy=read}'}",
                             i, i, i));
    }
    secured_do("PUT secret-prefix/secrets/", ""); /* gives all tokens the same rules_index */
    const struct uuid web = token_of("web", "small", "large0");

    ck_assert(share_responses(web.text, token_of("web", "large0", "small").text));
    ck_assert(!share_responses(web.text, token_of("api", "small", "large0").text));
    ck_assert(!share_responses(web.text, token_of("web", "small", "large1").text));
}
END_TEST

static struct sm_command last_command(void)
{
    struct sm_command command;

    ck_assert_int_eq(sm_command_decode(rk_frame_body(rk_buf_bytes(&secured.frame)), &command),
                     RK_OK);
    return command;
}

static struct sm_command_once last_once(void)
{
    struct sm_command command = last_command();

    ck_assert_int_eq(sm_command_decode(command.guarded.command, &command), RK_OK);
    ck_assert_int_eq(command.type, SM_COMMAND_ONCE);
    return command.once;
}

START_TEST(idempotency_keys_are_separate_for_each_token)
{
    const struct uuid other = secured_token("");

    secured.guard.allows_by_default = true;
    memset(secured.guard.known, 0, sizeof(secured.guard.known));
    header_set("Idempotency-Key", "key");
    secured_expect(NULL, "PUT session/create", "", 200, "");
    const struct sm_command_once plain = last_once();
    ck_assert_int_eq(omap_bytes_compare(plain.token, bytes_of("key")), 0);

    secured_do("PUT session/create", "");
    const struct uuid first = secured_uuid("ID");
    const struct sm_command_once confined = last_once();
    ck_assert(confined.token.size == 1 + ACL_DIGEST_SIZE && confined.token.data[0] == 0);
    /* The stored fingerprint must not allow guessing a secret in the target. */
    uint8_t digest[ACL_DIGEST_SIZE];
    secured.guard.sha256((struct rk_bytes){plain.fingerprint, sizeof(plain.fingerprint)}, digest);
    ck_assert_mem_eq(confined.fingerprint, digest, sizeof(confined.fingerprint));
    secured_expect(ROOT_SECRET, "PUT session/create", "", 200, first.text);
    ck_assert_uint_ne(secured_send(ROOT_SECRET, "PUT session/create", "{}"), 200);
    secured_expect(other.text, "PUT session/create", "", 200, "");
    ck_assert(!secured_body_has(first.text));
    header_set("Idempotency-Key", "kez");
    secured_do("PUT session/create", "");
    ck_assert(!secured_body_has(first.text));
}
END_TEST

/* Applies the last proposed entry again, and compares the outcome with that of sm_admits(). */
static void expect_replay(struct rk_bytes entry, const char *refusal)
{
    const struct sm_place place = {.term = 3, .index = ++harness.index};
    struct sm_result results[2];
    struct sm_command command;

    ck_assert_int_eq(sm_command_decode(entry, &command), RK_OK);
    sm_result_init(&results[0]);
    ck_assert(sm_admits(harness.sm, &command.guarded, &results[0]) == (refusal == NULL));
    ck_assert_int_eq(sm_apply(harness.sm, &place, entry, &results[1]), RK_OK);
    for (int i = 0; i < 2; i++) {
        rk_buf_append_byte(&results[i].body, '\0');
        ck_assert_int_eq(results[i].reason, refusal == NULL ? SM_DONE : SM_DENIED);
        ck_assert(refusal == NULL || strstr((const char *)results[i].body.data, refusal) != NULL);
        sm_result_done(&results[i]);
    }
}

START_TEST(entry_is_authorized_with_its_own_default_policy_and_the_current_token)
{
    uint8_t entry[256];

    secured.guard.allows_by_default = true;
    const struct uuid secret = secured_token("");
    const struct uuid accessor = secured_uuid("AccessorID");
    secured_expect(secret.text, "PUT kv/a", "", 200, "true");
    const struct rk_bytes body =
        sm_command_unannotated(rk_frame_body(rk_buf_bytes(&secured.frame)));
    const struct rk_bytes copy = {.data = memcpy(entry, body.data, body.size), .size = body.size};

    expect_replay(copy, NULL);
    entry[2] = 0;
    expect_replay(copy, "lacks permission 'key:write' on \"a\"");
    entry[2] = 1;
    expect_replay(copy, NULL);
    secured_do(formatted("DELETE acl/token/%s", accessor.text), "");
    expect_replay(copy, "ACL not found");
}
END_TEST

static void expect_shown(const char *expected)
{
    struct rk_json json;
    struct rk_buf buf;

    rk_buf_init(&buf, 4096);
    rk_json_init(&json, &buf, false);
    sm_command_show(rk_frame_body(rk_buf_bytes(&secured.frame)), &json);
    rk_buf_append_byte(&buf, '\0');
    secured.body = (const char *)buf.data;
    ck_assert_msg(secured_body_has(expected), "%s", secured.body);
    rk_buf_done(&buf);
}

START_TEST(log_inspection_names_the_caller_and_the_changed_item)
{
    const struct uuid root = secured_uuid("AccessorID");

    secured_do("PUT acl/token/" ANONYMOUS_ID, "");
    expect_shown(formatted("'accessor':'%s','command':{'type':'acl-put-9','accessor':'" ANONYMOUS_ID
                           "'}}",
                           root.text));
    secured_do("PUT acl/policy", "{'Name':'p'}");
    expect_shown(formatted("'policy':'%s'", secured_uuid("ID").text));
}
END_TEST

START_TEST(refusal_names_the_token_and_the_missing_permission)
{
    (void)secured_send(NULL, "GET acl/tokens", "");
    ck_assert_str_eq(secured.body, "Permission denied: token with AccessorID '" ANONYMOUS_ID
                                   "' lacks permission 'acl:read'");
    (void)secured_send(NULL, "PUT kv/a", "");
    ck_assert_str_eq(secured.body, "Permission denied: token with AccessorID '" ANONYMOUS_ID
                                   "' lacks permission 'key:write' on \"a\"");
}
END_TEST

START_TEST(node_status_reports_the_default_policy)
{
    secured.guard.allows_by_default = _i == 1;
    secured_expect(ROOT_SECRET, "GET status/node", "", 200,
                   _i == 1 ? "'enabled':true,'default_policy':'allow'"
                           : "'enabled':true,'default_policy':'deny'");
    ck_assert_ptr_nonnull(
        strstr(get("/v1/status/node")->body, "\"enabled\":false,\"default_policy\":\"allow\""));
}
END_TEST

TEST_SUITE(secured_tokens)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, secret_comes_from_the_first_source_that_is_not_empty, 0,
                        sizeof(sources) / sizeof(sources[0]));
    tcase_add_test(tcase, every_byte_of_a_cached_secret_is_compared);
    tcase_add_test(tcase, colliding_tokens_keep_their_own_rights);
    tcase_add_test(tcase, cache_holds_eight_colliding_secrets_and_no_unknown_one);
    tcase_add_test(tcase, follower_of_a_token_loses_its_rights_when_it_expires);
    tcase_add_test(tcase, wait_is_cut_short_at_the_expiry_of_the_token);
    tcase_add_loop_test(tcase, restore_replaces_tokens_unless_they_are_kept_or_the_backup_has_none,
                        0, 3);
    tcase_add_test(tcase, version_of_the_rights_changes_only_with_the_token_and_its_policies);
    tcase_add_test(tcase, only_tokens_with_the_same_rules_share_responses);
    tcase_add_test(tcase, tokens_of_one_service_share_responses);
    tcase_add_test(tcase, idempotency_keys_are_separate_for_each_token);
    tcase_add_test(tcase, entry_is_authorized_with_its_own_default_policy_and_the_current_token);
    tcase_add_test(tcase, log_inspection_names_the_caller_and_the_changed_item);
    tcase_add_test(tcase, refusal_names_the_token_and_the_missing_permission);
    tcase_add_loop_test(tcase, node_status_reports_the_default_policy, 0, 2);
}
