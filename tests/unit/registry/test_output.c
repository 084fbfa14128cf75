/* The texts of check outputs are a stored format, so this file spells them out. */
#include <check.h>

#include "base/array.h"
#include "base/equal.h"
#include "registry/output.h"
#include "registry/record.h"
#include "support/run.h"

#define HTTP    "HTTP GET http://h:80/a: "
#define TCP     "TCP connect h:80: "
#define ALIVE   "Agent alive and reachable"
#define SILENT  "Agent not live or unreachable"
#define REVIVED "Agent alive and sending TTL updates"

static const struct {
    const char *output;
    enum registry_output_kind kind;
    struct registry_output facts;
} rows[] = {
    {.output = ""},
    {.output = HTTP "200 OK Output: fine"},
    {HTTP "503 Service Unavailable Output: ", .facts = {.cause = REGISTRY_CAUSE_STANDBY}},
    {HTTP "503", .facts = {.cause = REGISTRY_CAUSE_STANDBY}},
    {.output = HTTP "50"}, /* cut by OutputMaxSize */
    {.output = "503"},
    {"gRPC check h:80: serving status: NOT_SERVING", .facts = {.cause = REGISTRY_CAUSE_STANDBY}},
    {.output = "gRPC check h:80: serving status: UNKNOWN"},
    {TCP "connection refused (dialed 10.0.0.1:80)", .facts = {.cause = REGISTRY_CAUSE_REFUSED}},
    {.output = HTTP "500 Error Output: db: connection refused, no route to host: 503"},
    {TCP "timeout: the connection was not accepted", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {TCP "cannot resolve h", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {TCP "timeout: cannot resolve h", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {TCP "no route to host", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {TCP "network is unreachable", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {TCP "connection timed out", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {TCP "host is down", .facts = {.cause = REGISTRY_CAUSE_SILENT}},
    {.output = TCP "connection reset by peer"},
    {"This check is not run: forbidden", .kind = REGISTRY_OUTPUT_NOT_RUN},
    {.output = "Note: This check is not run: forbidden"},
    {"TTL expired", REGISTRY_OUTPUT_TTL_EXPIRED, {.mentions_expiry = true}},
    {"Aliased check \"a\" failing: TTL expired", .facts = {.mentions_expiry = true}},
    {ALIVE, .kind = REGISTRY_OUTPUT_HOST_ALIVE},
    {ALIVE ": last answer on port 80",
     REGISTRY_OUTPUT_HOST_ALIVE,
     {.has_answered = true, .port = 80}},
    {SILENT ": last answer on port 80", .facts = {.has_answered = true, .port = 80}},
    {SILENT ": last answer on port 65536", .facts = {.has_answered = true}},
    {SILENT ": last answer on port 80.", .facts = {.has_answered = true}},
    {SILENT SILENT ": last answer on port 80", .facts = {.has_answered = true}},
    {REVIVED ": has listened: last answer on port 65535",
     REGISTRY_OUTPUT_HOST_REVIVED,
     {.has_answered = true, .has_listened = true, .port = 65535}},
};

START_TEST(stored_outputs_keep_their_meaning)
{
    const struct rk_bytes output = rk_bytes_of(rows[_i].output);
    const struct registry_output got = registry_output_read(output);
    const struct registry_output *wanted = &rows[_i].facts;

    ck_assert_int_eq(registry_output_kind(output), rows[_i].kind);
    ck_assert_int_eq(got.cause, wanted->cause);
    ck_assert_int_eq(got.mentions_expiry, wanted->mentions_expiry);
    ck_assert_int_eq(got.has_answered, wanted->has_answered);
    ck_assert_int_eq(got.has_listened, wanted->has_listened);
    ck_assert_uint_eq(got.port, wanted->port);
}

static void expect_written(struct rk_buf *output, const char *text)
{
    ck_assert_msg(rk_bytes_equal_text(rk_buf_bytes(output), text), "not \"%s\"", text);
    rk_buf_reset(output);
}

START_TEST(writers_keep_their_texts)
{
    struct rk_buf output;

    rk_buf_init(&output, REGISTRY_TEXT_SIZE_MAX);
    registry_output_write_host(&output, true, 0, true);
    expect_written(&output, ALIVE);
    registry_output_write_host(&output, true, 80, false);
    expect_written(&output, ALIVE ": last answer on port 80");
    registry_output_write_host(&output, false, 80, true);
    expect_written(&output, SILENT ": has listened: last answer on port 80");
    registry_output_write_revived(&output, rk_bytes_of(SILENT ": last answer on port 80"));
    expect_written(&output, REVIVED ": last answer on port 80");
    registry_output_write_expired(&output, rk_bytes_of(""));
    expect_written(&output, "TTL expired");
    registry_output_write_expired(&output, rk_bytes_of("fine"));
    expect_written(&output, "TTL expired (last output before timeout follows): fine");
    rk_buf_done(&output);
}

TEST_SUITE(registry_output)
{
    tcase_add_loop_test(tcase, stored_outputs_keep_their_meaning, 0, (int)RK_COUNT_OF(rows));
    tcase_add_test(tcase, writers_keep_their_texts);
}
