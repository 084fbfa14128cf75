/* cli_run.h -- runs raftkv inside the test against a stub of a node, and keeps what it printed. */
#ifndef RK_TESTS_UNIT_CLI_CLI_RUN_H
#define RK_TESTS_UNIT_CLI_CLI_RUN_H

#include <check.h>
#include <stddef.h>

#include "cli/cli.h"
#include "support/http_stub.h"

enum { ADDR_SIZE = 128 };

/* Output of the last run. */
extern char *out_text;
extern char *err_text;
extern size_t out_size;

extern struct credentials no_credentials;
extern char addr[ADDR_SIZE]; /* RAFTKV_ADDR of the next run */

/* `words` ends with NULL; `input` is standard input. */
enum cli_exit run_words(const char *input, const char *const *words);

#define RUN(...) run_words("", (const char *const[]){"raftkv", __VA_ARGS__, NULL})

/* Starts a stub node that responds to every request with `answer`, and points RUN() at it. */
struct http_stub *node_start(const char *answer);

/* Starts a stub node without keys, schemas or a history, and points RUN() at it. It responds to the writes of an import with
 * `answers` in order, and then repeats the last. The list ends with NULL, and is borrowed. */
struct http_stub *import_node_start(const char *const *answers);

#define OK_TRUE "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue"

/* Adds the tests of test_cli_kv.c. */
void kv_file_tests_add(TCase *tcase);
/* Adds the tests of test_cli_patch.c. */
void patch_tests_add(TCase *tcase);
/* Adds the tests of test_cli_flags.c. */
void flags_tests_add(TCase *tcase);
/* Adds the tests of test_cli_help.c. */
void help_tests_add(TCase *tcase);
/* Adds the tests of test_cli_blame.c. */
void blame_tests_add(TCase *tcase);
/* Adds the tests of test_cli_message.c. */
void message_tests_add(TCase *tcase);
/* Adds the tests of test_cli_nodes.c. */
void nodes_tests_add(TCase *tcase);
/* Adds the tests of test_cli_member.c. */
void member_tests_add(TCase *tcase);
/* Adds the tests of test_cli_lock.c. */
void lock_tests_add(TCase *tcase);
/* Adds the tests of test_cli_terminal.c. */
void terminal_tests_add(TCase *tcase);
/* Adds the tests of test_cli_status.c. */
void status_tests_add(TCase *tcase);
/* Adds the tests of test_cli_service.c. */
void service_tests_add(TCase *tcase);
/* Adds the tests of test_cli_watch.c. */
void watch_tests_add(TCase *tcase);
/* Adds the tests of test_cli_auto_login.c. */
void auto_login_tests_add(TCase *tcase);
/* Adds the tests of test_cli_service_run.c. */
void service_run_tests_add(TCase *tcase);
/* Adds the tests of test_cli_env.c. */
void env_tests_add(TCase *tcase);
/* Adds the tests of test_cli_history.c. */
void history_tests_add(TCase *tcase);
/* Adds the tests of test_cli_discovery.c. */
void discovery_tests_add(TCase *tcase);
/* Adds the tests of test_cli_tls.c. */
void tls_tests_add(TCase *tcase);
/* Adds the tests of test_cli_acl.c. */
void acl_tests_add(TCase *tcase);
/* Adds the tests of test_cli_top.c. */
void top_tests_add(TCase *tcase);
/* Adds the tests of test_cli_exposure.c. */
void exposure_tests_add(TCase *tcase);

void ck_assert_begins(const char *text, const char *start);
void ck_assert_contains(const char *text, const char *part);

#endif
