/* Warnings about a member whose security settings are weaker than the others'. */
#include <string.h>

#include "unit/cli/cli_process.h"

#define NODE(name, enabled, policy, peer)                                                  \
    ANSWER("200")                                                                          \
    "{\"node\":\"" name "\",\"acl\":{\"enabled\":" enabled ",\"default_policy\":\"" policy \
    "\"},\"tls\":{\"peer\":\"" peer "\"}}"
#define CLOSED(name) NODE(name, "true", "deny", "require")
#define KEYED(name, key, more) \
    ANSWER("200") "{\"node\":\"" name "\",\"encryption\":{\"key\":" key more "}}"
#define KEY_FILE(name, field) KEYED(name, "1", ",\"key_file\":{" field "}")

static const struct {
    const char *first;
    const char *second;
    const char *warning; /* NULL: none */
} pairs[] = {
    {CLOSED("n1"), NODE("n2", "false", "allow", "require"), "n2 does not enforce tokens"},
    {CLOSED("n1"), NODE("n2", "true", "allow", "require"), "n2 allows by default"},
    {CLOSED("n1"), NODE("n2", "true", "deny", "accept"), "n2 accepts peers without TLS"},
    {KEYED("n1", "1", ""), NODE("n2", "false", "allow", "off"), "n2 stores in plaintext"},
    {KEYED("n1", "1", ""), KEYED("n2", "0", ""), "n2 stores in plaintext"},
    {KEYED("n1", "1", ""), KEY_FILE("n2", "\"usable\":false"), "n2 cannot restart"},
    {KEYED("n1", "1", ""), KEY_FILE("n2", "\"missing_key\":1"), "n2 cannot restart"},
    {KEYED("n1", "1", ""), KEY_FILE("n2", "\"world_readable\":true"), "n2 has a world-readable"},
    {KEYED("n1", "1", ""), KEY_FILE("n2", "\"usable\":true"), NULL},
    {CLOSED("n1"), CLOSED("n2"), NULL},
    {NODE("n1", "false", "allow", "off"), NODE("n2", "false", "allow", "off"), NULL},
};

static struct http_stub *stubs[3];

static const char *add_or_list(void *members, const char *request)
{
    return strncmp(request, "POST", 4) == 0
               ? ANSWER("200") "{\"members\":[{\"id\":2,\"name\":\"n2\"}]}"
               : members;
}

/* Two members, and a stub that lists them. */
static void cluster_start(const char *first, const char *second)
{
    static char members[512];
    static struct http_stub_answer own[2];

    own[0].answer = first;
    own[1].answer = second;
    stubs[0] = http_stub_start(&own[0], 1);
    stubs[1] = http_stub_start(&own[1], 1);
    (void)snprintf(
        members, sizeof(members),
        "%s[{\"id\":1,\"name\":\"n1\",\"client_address\":\"127.0.0.1:%u\"},"
        "{\"id\":2,\"name\":\"n2\",\"client_address\":\"127.0.0.1:%u\",\"role\":\"voter\"}]",
        ANSWER("200"), http_stub_port(stubs[0]), http_stub_port(stubs[1]));
    stubs[2] = http_stub_start_with(add_or_list, members);
    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u", http_stub_port(stubs[2]));
}

static void cluster_stop(void)
{
    for (size_t i = 0; i < sizeof(stubs) / sizeof(stubs[0]); i++) {
        http_stub_stop(stubs[i]);
    }
}

static void warning_expect(const char *text, const char *mark, const char *warning)
{
    char line[128];

    (void)snprintf(line, sizeof(line), "%s%s", mark, warning != NULL ? warning : "n2");
    ck_assert_msg((strstr(text, line) != NULL) == (warning != NULL), "'%s' in: %s", line, text);
    (void)snprintf(line, sizeof(line), "%sn1", mark);
    ck_assert_ptr_null(strstr(text, line));
}

START_TEST(more_open_member_is_named)
{
    cluster_start(pairs[_i].first, pairs[_i].second);
    ck_assert_int_eq(RUN("status"), CLI_DONE);
    warning_expect(err_text, "warning: ", pairs[_i].warning);
    ck_assert_int_eq(RUN("member", "list"), CLI_DONE);
    warning_expect(err_text, "warning: ", pairs[_i].warning);
    ck_assert_int_eq(RUN("member", "promote", "n2"), CLI_DONE);
    warning_expect(err_text, "warning: ", pairs[_i].warning);
    ck_assert_int_eq(RUN("member", "add", "n2", "127.0.0.1:1", "--learner"), CLI_DONE);
    warning_expect(err_text, "warning: ", pairs[_i].warning);
    ck_assert_int_eq(RUN("top"), CLI_DONE);
    warning_expect(out_text, "FAIL  ", pairs[_i].warning);
    ck_assert_int_eq(RUN("top", "--json"), CLI_DONE);
    warning_expect(err_text, "raftkv: top: warning: ", pairs[_i].warning);
    ck_assert_int_eq(RUN("member", "replace", "n0", "n2", "127.0.0.1:1"), CLI_DONE);
    warning_expect(err_text, "warning: ", pairs[_i].warning);
    cluster_stop();
}
END_TEST

START_TEST(newcomer_that_was_not_asked_is_not_taken_for_closed)
{
    cluster_start(CLOSED("n1"), "");
    ck_assert_int_eq(RUN("member", "replace", "n0", "n2", "127.0.0.1:1"), CLI_DONE);
    warning_expect(err_text, "warning: ", "cannot check whether n2");
    ck_assert_int_eq(RUN("member", "add", "n2", "127.0.0.1:1", "--learner"), CLI_DONE);
    warning_expect(err_text, "warning: ", "cannot check whether n2");
    cluster_stop();
}
END_TEST

START_TEST(encryption_status_warns_that_backups_need_their_keys)
{
    cluster_start(KEY_FILE("n1", "\"usable\":true"), KEY_FILE("n2", "\"usable\":true"));
    ck_assert_int_eq(RUN("encryption", "status"), CLI_DONE);
    ck_assert_contains(out_text, "Older backups still need");
    cluster_stop();
}
END_TEST

void exposure_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, more_open_member_is_named, 0, sizeof(pairs) / sizeof(pairs[0]));
    tcase_add_test(tcase, newcomer_that_was_not_asked_is_not_taken_for_closed);
    tcase_add_test(tcase, encryption_status_warns_that_backups_need_their_keys);
}
