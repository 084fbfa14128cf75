/* cli_fail() and cli_note(). */
#include <string.h>

#include "cli/cli.h"
#include "support/run.h"

enum { LONG_SIZE = 20000 }; /* more than the buffer that fprintf() uses for an unbuffered stream */

static char written[2 * LONG_SIZE];
static size_t written_size;
static uint32_t writes_count;

static ssize_t write_record(void *cookie, const char *data, size_t size)
{
    (void)cookie;
    ck_assert_uint_lt(written_size + size, sizeof(written));
    memcpy(written + written_size, data, size);
    written_size += size;
    written[written_size] = '\0';
    writes_count++;
    return (ssize_t)size;
}

/* Like stderr, the error stream is unbuffered. The caller closes it. */
static struct cli cli_open(void)
{
    const struct cli cli = {
        .what = "kv get",
        .err = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_record})};

    ck_assert_ptr_nonnull(cli.err);
    ck_assert_int_eq(setvbuf(cli.err, NULL, _IONBF, 0), 0);
    written_size = 0;
    writes_count = 0;
    return cli;
}

START_TEST(failure_names_the_command_and_returns_the_status)
{
    const struct cli cli = cli_open();

    ck_assert_int_eq(cli_fail(&cli, CLI_USAGE, "no such key: %s", "100%s"), CLI_USAGE);
    ck_assert_int_eq(cli_fail(&cli, CLI_REFUSED, "timed out"), CLI_REFUSED);
    ck_assert_str_eq(written, "raftkv: kv get: no such key: 100%s\nraftkv: kv get: timed out\n");
    ck_assert_uint_eq(writes_count, 2);
    (void)fclose(cli.err);
}
END_TEST

START_TEST(note_has_the_same_form_as_a_failure)
{
    const struct cli cli = cli_open();

    cli_note(&cli, "warning: skipped %d keys", 3);
    ck_assert_str_eq(written, "raftkv: kv get: warning: skipped 3 keys\n");
    (void)fclose(cli.err);
}
END_TEST

START_TEST(long_message_is_printed_in_full_in_one_write)
{
    static char message[LONG_SIZE + 1];
    static char expected[sizeof(written)];
    const struct cli cli = cli_open();

    memset(message, 'x', LONG_SIZE);
    (void)snprintf(expected, sizeof(expected), "raftkv: kv get: %s\n", message);
    ck_assert_int_eq(cli_fail(&cli, CLI_INCOMPLETE, "%s", message), CLI_INCOMPLETE);
    ck_assert_uint_eq(written_size, strlen(expected));
    ck_assert_int_eq(strcmp(written, expected), 0);
    ck_assert_uint_eq(writes_count, 1);
    (void)fclose(cli.err);
}
END_TEST

TEST_SUITE(cli_fail)
{
    tcase_add_test(tcase, failure_names_the_command_and_returns_the_status);
    tcase_add_test(tcase, note_has_the_same_form_as_a_failure);
    tcase_add_test(tcase, long_message_is_printed_in_full_in_one_write);
}
