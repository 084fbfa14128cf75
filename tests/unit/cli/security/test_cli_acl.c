/* How raftkv sends ACL tokens and handles denials, and the raftkv acl commands. */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "backup/backup_file.h"
#include "support/sm_commands.h"
#include "unit/cli/cli_process.h"

#define SECRET               "5ec2e700-0000-4000-8000-000000000000"
#define RUN_WITH(input, ...) run_words(input, (const char *const[]){"raftkv", __VA_ARGS__, NULL})
#define LACKS ANSWER("403") "Permission denied: anonymous token lacks permission 'key:read'"

START_TEST(token_comes_from_a_flag_before_a_variable)
{
    struct http_stub *node = node_start(OK_TRUE);

    ck_assert_int_eq(setenv("RAFTKV_TOKEN", "inherited", 1), 0);
    ck_assert_int_eq(RUN("kv", "get", "a"), CLI_DONE);
    ck_assert_contains(http_stub_request(node), "\nX-Consul-Token: inherited\r\n");
    ck_assert_int_eq(RUN_WITH("\xef\xbb\xbf saved\r\n", "kv", "get", "a", "--token-file", "-"),
                     CLI_DONE);
    ck_assert_contains(http_stub_request(node), "\nX-Consul-Token: saved\r\n");
    ck_assert_int_eq(RUN("kv", "get", "a", "--token="), CLI_DONE);
    ck_assert_ptr_null(strstr(http_stub_request(node), "X-Consul-Token"));
    ck_assert_int_eq(unsetenv("RAFTKV_TOKEN"), 0);
    http_stub_stop(node);
}
END_TEST

START_TEST(no_error_repeats_the_token)
{
    static const char *const flags[] = {"--token=" SECRET, "-token=" SECRET, "--tokn=" SECRET,
                                        "--token-file=" SECRET, "--token=" SECRET "\nmore"};
    struct http_stub *node = node_start(ANSWER("403") "ACL not found: " SECRET);

    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        ck_assert_int_eq(RUN("kv", "get", "a", flags[i]), i == 0 ? CLI_REFUSED : CLI_USAGE);
        ck_assert_ptr_null(strstr(err_text, SECRET));
    }
    http_stub_stop(node);
}
END_TEST

START_TEST(waiting_for_a_vote_ends_with_a_refusal)
{
    START("member", "add", "n4", "127.0.0.1:1");
    node_serve("POST ", ANSWER("200") "{\"members\":[{\"id\":4,\"name\":\"n4\"}]}");
    node_serve("GET ", LACKS);
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "no token was sent: give one with --token-file");
}
END_TEST

START_TEST(watch_with_a_command_ends_with_a_refusal)
{
    START("kv", "watch", "a", "--", "true");
    node_serve("GET ", ANSWER("200") "[]");
    node_serve("GET ", ANSWER("403") "ACL not found");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "unknown, deleted or expired");
}
END_TEST

#define TOKEN(secret) "\nX-Consul-Token: " secret "\r\n"
#define REVOKED       ANSWER("403") "ACL not found"

static char token_path[64];

/* The path leads to the same file in the process that START() forks. */
static void token_write(const char *text)
{
    static int fd;

    if (token_path[0] == '\0') {
        fd = memfd_create("token", MFD_CLOEXEC);
        (void)snprintf(token_path, sizeof(token_path), "/proc/self/fd/%d", fd);
    }
    ck_assert_int_eq(ftruncate(fd, 0), 0);
    ck_assert_int_eq(pwrite(fd, text, strlen(text), 0), (ssize_t)strlen(text));
}

START_TEST(token_file_is_reread_and_an_invalid_one_ignored)
{
    token_write("the-first\n");
    START("kv", "watch", "a", "--token-file", token_path, "--", "true");
    ck_assert_contains(node_expect("GET "), TOKEN("the-first"));
    token_write("\xef\xbb\xbfnext\r\n");
    node_answer(ANSWER("200") "[]");
    ck_assert_contains(node_expect("GET "), TOKEN("next"));
    token_write("");
    node_answer(ANSWER("200") "[]");
    ck_assert_contains(node_expect("GET "), TOKEN("next"));
    process_signal(SIGTERM);
    ck_assert_int_eq(process_end(), 128 + SIGTERM);
}
END_TEST

START_TEST(request_is_repeated_when_the_token_was_rotated_meanwhile)
{
    token_write("old");
    START("kv", "put", "a", "b", "--token-file", token_path);
    (void)node_expect("PUT ");
    token_write("new");
    node_answer(REVOKED);
    ck_assert_contains(node_expect("PUT "), TOKEN("new"));
    node_answer(OK_TRUE);
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

/* With a command (0) and as a stream (1). */
START_TEST(watch_survives_a_token_that_is_revoked_before_it_is_replaced)
{
    token_write("old");
    START("kv", "watch", "a", "--token-file", token_path, _i == 0 ? "--" : NULL, "true");
    node_serve("GET ", ANSWER("200") "[]");
    node_serve("GET ", REVOKED);
    ck_assert_contains(node_expect("GET "), TOKEN("old"));
    token_write("new");
    node_answer(REVOKED);
    ck_assert_contains(node_expect("GET "), TOKEN("new"));
    process_signal(SIGTERM);
    ck_assert_int_eq(process_end(), 128 + SIGTERM);
}
END_TEST

START_TEST(waiting_lock_survives_a_token_that_is_revoked_before_it_is_replaced)
{
    token_write("old");
    START("lock", "a", "--ttl=1h", "--token-file", token_path, "--", "true");
    node_serve("PUT /v1/session/create ", ANSWER("200") "{\"ID\":\"s\"}");
    node_serve("GET ", ANSWER("429"));
    node_serve("GET ", REVOKED);
    ck_assert_contains(node_expect("GET "), TOKEN("old"));
    token_write("new");
    node_answer(REVOKED);
    ck_assert_contains(node_expect("GET "), TOKEN("new"));
    process_signal(SIGKILL);
    ck_assert_int_eq(process_end(), 128 + SIGKILL);
}
END_TEST

START_TEST(secret_is_printed_alone_and_only_when_it_is_made)
{
    struct http_stub *node =
        node_start(ANSWER("200") "{\"AccessorID\":\"a\",\"SecretID\":\"" SECRET "\"}");

    ck_assert_int_eq(RUN("acl", "bootstrap", "--insecure-peers", "--token-file=/dev/null"),
                     CLI_DONE);
    ck_assert_begins(http_stub_request(node), "PUT /v1/acl/bootstrap?insecure-peers ");
    ck_assert_str_eq(out_text, SECRET "\n");
    ck_assert_int_eq(RUN("acl", "token", "read", "--json"), CLI_DONE);
    ck_assert_str_eq(out_text, "{\"AccessorID\":\"a\"}\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(update_keeps_what_no_flag_names)
{
    struct http_stub *node = node_start(ANSWER(
        "200") "{\"Description\":\"old\",\"SecretID\":\"<hidden>\",\"Policies\":[{\"ID\":\"1\"}]}");

    ck_assert_int_eq(RUN("acl", "token", "update", "a", "--description", "new"), CLI_DONE);
    ck_assert_contains(http_stub_request(node),
                       "{\"Description\":\"new\",\"Policies\":[{\"ID\":\"1\"}]}");
    ck_assert_int_eq(RUN("acl", "token", "update", "a", "--policy", "p"), CLI_DONE);
    ck_assert_contains(http_stub_request(node),
                       "{\"Description\":\"old\",\"Policies\":[{\"Name\":\"p\"}]}");
    http_stub_stop(node);
}
END_TEST

START_TEST(rules_are_read_as_editors_save_them)
{
    struct http_stub *node = node_start(ANSWER("200") "{}");

    ck_assert_int_eq(RUN_WITH("\r\n", "acl", "policy", "create", "p", "-"), CLI_USAGE);
    ck_assert_int_eq(RUN_WITH("\xff\xfe#", "acl", "policy", "create", "p", "-"), CLI_USAGE);
    ck_assert(!http_stub_was_asked(node));
    ck_assert_int_eq(RUN_WITH("\xef\xbb\xbf# a\r\n# b", "acl", "policy", "create", "p", "-"),
                     CLI_DONE);
    ck_assert_contains(http_stub_request(node), "{\"Name\":\"p\",\"Rules\":\"# a\\n# b\"}");
    http_stub_stop(node);
}
END_TEST

START_TEST(third_word_is_asked_for_explained_and_completed)
{
    ck_assert_int_eq(RUN("acl"), CLI_USAGE);
    ck_assert_contains(err_text, "expected a subcommand: auth-method, binding-rule, bootstrap, "
                                 "policy, readable-secrets, role, token;");
    ck_assert_int_eq(RUN("acl", "token", "make"), CLI_USAGE);
    ck_assert_contains(err_text, "unknown command: make;");
    ck_assert_int_eq(RUN("help", "acl", "token", "delete"), CLI_DONE);
    ck_assert_begins(out_text, "usage: raftkv acl token delete ACCESSOR [-m TEXT]\n");
    ck_assert_int_eq(RUN("completion", "bash"), CLI_DONE);
    ck_assert_contains(out_text, "' acl token ') found=' clone create delete list read update'");
}
END_TEST

START_TEST(hidden_service_is_not_called_missing)
{
    struct http_stub *node = node_start("HTTP/1.1 200 OK\r\nX-Consul-Results-Filtered-By-Acls: "
                                        "true\r\nContent-Length: 2\r\n\r\n[]");

    ck_assert_int_eq(RUN("service", "instances", "shop", "--token=t"), CLI_REFUSED);
    ck_assert_contains(err_text, "node:read");
    ck_assert_ptr_null(strstr(err_text, "no such"));
    http_stub_stop(node);
}
END_TEST

START_TEST(file_given_as_a_token_is_pointed_out)
{
    struct http_stub *node = node_start(ANSWER("403") "ACL not found");

    ck_assert_int_eq(RUN("kv", "get", "a", "--token=/dev/null"), CLI_REFUSED);
    ck_assert_contains(err_text, "a file name: pass the file with --token-file");
    ck_assert_int_eq(RUN("kv", "get", "a", "--token=/dev/null/none"), CLI_REFUSED);
    ck_assert_contains(err_text, "unknown, deleted or expired");
    http_stub_stop(node);
}
END_TEST

START_TEST(deleting_the_token_in_use_names_the_way_back)
{
    struct http_stub *node = node_start(ANSWER("200") "{\"AccessorID\":\"a\",\"SecretID\":\"t\"}");

    ck_assert_int_eq(RUN("acl", "token", "delete", "a", "--token=t"), CLI_DONE);
    ck_assert_contains(err_text, "docs/reference/acl.md");
    ck_assert_int_eq(RUN("acl", "token", "delete", "b", "--token=t"), CLI_DONE);
    ck_assert_str_eq(err_text, "");
    http_stub_stop(node);
}
END_TEST

START_TEST(token_without_a_policy_is_said_to_grant_nothing)
{
    struct http_stub *node = node_start(ANSWER("200") "{\"AccessorID\":\"a\",\"SecretID\":\"t\"}");

    ck_assert_int_eq(RUN("acl", "token", "create"), CLI_DONE);
    ck_assert_contains(err_text, "grants nothing");
    ck_assert_int_eq(RUN("acl", "token", "create", "--policy=p"), CLI_DONE);
    ck_assert_ptr_null(strstr(err_text, "grants nothing"));
    http_stub_stop(node);
}
END_TEST

static void small_backup_write(int fd)
{
    static const struct backup_about about = {.id = {.term = 1, .index = 1},
                                              .cluster_id = "0123456789abcdef0123456789abcdef",
                                              .node = "n1"};
    struct sm *sm = sm_new();
    sm_do_put(sm, 1, &(struct sm_command_put){.key = bytes_of("a"), .value = bytes_of("b")});
    const struct sm_root root = sm_publish(sm);
    struct backup_writer *writer = backup_writer_new(&root, &about);
    uint8_t block[4096];

    for (size_t size = 1; size > 0;) {
        size = backup_write(writer, block, sizeof(block));
        ck_assert_int_eq(write(fd, block, size), (ssize_t)size);
    }
    backup_writer_free(writer);
    sm_free(sm);
    ck_assert_int_eq(close(fd), 0);
}

START_TEST(restore_says_what_the_previous_release_cannot_do)
{
    struct http_stub *node = node_start(OK_TRUE);
    char path[] = "backup-XXXXXX";

    small_backup_write(mkstemp(path));
    ck_assert_int_eq(RUN("snapshot", "restore", path, "--yes"), CLI_DONE);
    ck_assert_contains(err_text, "it has replaced the instances");
    ck_assert_ptr_null(strstr(err_text, "tokens"));
    ck_assert_int_eq(RUN("snapshot", "restore", path, "--yes", "--keep-tokens"), CLI_DONE);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_contains(err_text, "tokens were kept");
    http_stub_stop(node);
}
END_TEST

void acl_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, token_comes_from_a_flag_before_a_variable);
    tcase_add_test(tcase, no_error_repeats_the_token);
    tcase_add_test(tcase, waiting_for_a_vote_ends_with_a_refusal);
    tcase_add_test(tcase, watch_with_a_command_ends_with_a_refusal);
    tcase_add_test(tcase, token_file_is_reread_and_an_invalid_one_ignored);
    tcase_add_test(tcase, request_is_repeated_when_the_token_was_rotated_meanwhile);
    tcase_add_loop_test(tcase, watch_survives_a_token_that_is_revoked_before_it_is_replaced, 0, 2);
    tcase_add_test(tcase, waiting_lock_survives_a_token_that_is_revoked_before_it_is_replaced);
    tcase_add_test(tcase, secret_is_printed_alone_and_only_when_it_is_made);
    tcase_add_test(tcase, update_keeps_what_no_flag_names);
    tcase_add_test(tcase, rules_are_read_as_editors_save_them);
    tcase_add_test(tcase, hidden_service_is_not_called_missing);
    tcase_add_test(tcase, file_given_as_a_token_is_pointed_out);
    tcase_add_test(tcase, deleting_the_token_in_use_names_the_way_back);
    tcase_add_test(tcase, token_without_a_policy_is_said_to_grant_nothing);
    tcase_add_test(tcase, restore_says_what_the_previous_release_cannot_do);
    tcase_add_test(tcase, third_word_is_asked_for_explained_and_completed);
}
