/* Checks docs/internals/wire-format.md: its examples decode, its methods are right, and it lists every
 * status code. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "network/wire.h"
#include "network/wire_line.h"
#include "support/run.h"

enum { EXAMPLE_SIZE_MAX = 1024, EXAMPLES_COUNT = 21, ENDPOINT_ROWS = 10 };

static bool is_of(const char *example, const char *type)
{
    char start[64];

    (void)snprintf(start, sizeof(start), "{\"type\":\"%s\"", type);
    return strncmp(example, start, strlen(start)) == 0;
}

/* Why the example is refused; NULL when it is good. */
static const char *refusal(const char *example)
{
    static struct wire_message message;
    static struct wire_forward forward;
    static struct wire_forward_answer answer;
    struct wire_identity identity;
    struct wire_read_index read_index;
    struct wire_admin admin;
    struct wire_admin_answer admin_answer;
    struct wire_snapshot snapshot;
    struct wire_snapshot_answer snapshot_answer;
    const struct rk_bytes body = {(const uint8_t *)example, (uint32_t)strlen(example)};
    const char *reason = NULL;
    enum rk_status status;

    if (is_of(example, "identity")) {
        status = wire_decode_identity(body, &identity, &reason);
    } else if (is_of(example, "read_index")) {
        status = wire_decode_read_index(body, &read_index, &reason);
    } else if (is_of(example, "monitor")) {
        status = wire_decode_monitor(body, &identity.envelope, &reason);
    } else if (is_of(example, "admin")) {
        status = wire_decode_admin(body, &admin, &reason);
    } else if (is_of(example, "admin_answer")) {
        status = wire_decode_admin_answer(body, &admin_answer, &reason);
    } else if (is_of(example, "snapshot")) {
        status = wire_decode_snapshot(body, &snapshot, &reason);
    } else if (is_of(example, "snapshot_answer")) {
        status = wire_decode_snapshot_answer(body, &snapshot_answer, &reason);
    } else if (is_of(example, "forward")) {
        status = wire_decode_forward(body, &forward, &reason);
    } else if (is_of(example, "forward_answer")) {
        status = wire_decode_forward_answer(body, &answer, &reason);
    } else {
        const bool is_answer = strstr(example, "_response\"") != NULL;
        status = wire_decode_message(body, NULL, !is_answer, &message, &reason);
    }
    ck_assert_int_eq(status == RK_OK, reason == NULL);
    return reason;
}

/* The page omits the binary data that follows these headers. */
static const char *expected(const char *example)
{
    if (is_of(example, "forward")) {
        return "a payload is truncated";
    }
    if (is_of(example, "admin")) {
        return "the target is truncated";
    }
    if (is_of(example, "snapshot")) {
        return "the configuration is truncated";
    }
    if (is_of(example, "forward_answer")) {
        return "a result is truncated";
    }
    return is_of(example, "append_request") ? "a frame is truncated or has a checksum mismatch"
                                            : NULL;
}

static FILE *open_page(void)
{
    const char *srcdir = getenv("srcdir");
    char path[EXAMPLE_SIZE_MAX];

    (void)snprintf(path, sizeof(path), "%s/docs/internals/wire-format.md",
                   srcdir == NULL ? "." : srcdir);
    FILE *page = fopen(path, "r");
    ck_assert_msg(page != NULL, "%s", path);
    return page;
}

static int count_lines_starting_with(const char *prefix)
{
    FILE *page = open_page();
    char line[EXAMPLE_SIZE_MAX];
    int count = 0;

    while (fgets(line, sizeof(line), page) != NULL) {
        count += strncmp(line, prefix, strlen(prefix)) == 0;
    }
    (void)fclose(page);
    return count;
}

START_TEST(every_example_is_a_message)
{
    FILE *page = open_page();
    char line[EXAMPLE_SIZE_MAX];
    int count = 0;

    while (fgets(line, sizeof(line), page) != NULL) {
        const char *example = line + strspn(line, " ");
        if (strncmp(example, "{\"type\":", 8) == 0) {
            const char *reason = refusal(example);
            const char *wanted = expected(example);
            ck_assert_pstr_eq(reason, wanted);
            count++;
        }
    }
    (void)fclose(page);
    ck_assert_int_eq(count, EXAMPLES_COUNT);
}
END_TEST

#define STATUS_NAME(name, http, text) [name] = #name,

START_TEST(every_status_is_listed_with_its_code)
{
    static const char *const names[] = {RK_STATUS_TABLE(STATUS_NAME)};
    char row[64];

    for (unsigned status = 0; status < RK_STATUS_COUNT; status++) {
        (void)snprintf(row, sizeof(row), "| %u | `%s` |",
                       (unsigned)wire_status_code((enum rk_status)status), names[status]);
        ck_assert_msg(count_lines_starting_with(row) == 1, "expected one row %s", row);
    }
}
END_TEST

/* Every peer request has a body, and a node responds with 405 to any method but POST. */
START_TEST(every_endpoint_is_listed_with_post)
{
    FILE *page = open_page();
    char line[EXAMPLE_SIZE_MAX];
    char method[16];
    char path[64];
    int count = 0;

    while (fgets(line, sizeof(line), page) != NULL) {
        for (const char *at = strchr(line, '`'); at != NULL; at = strchr(at + 1, '`')) {
            if (sscanf(at, "`%15[A-Z] /raft/%63[^`]", method, path) == 2) {
                ck_assert_msg(strcmp(method, "POST") == 0, "%s /raft/%s", method, path);
                count += at == line + strlen("| ");
            }
        }
    }
    (void)fclose(page);
    ck_assert_int_eq(count, ENDPOINT_ROWS);
}
END_TEST

TEST_SUITE(wire_docs)
{
    tcase_add_test(tcase, every_status_is_listed_with_its_code);
    tcase_add_test(tcase, every_endpoint_is_listed_with_post);
    tcase_add_test(tcase, every_example_is_a_message);
}
