/* raftkv's behavior on a terminal, and with unused standard input. */
#include <fcntl.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "cli/terminal.h"
#include "unit/cli/cli_run.h"

#define VALUE "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nvalue"

/* Runs `raftkv GROUP VERB WORD` with these streams. */
static enum cli_exit run_three(FILE *in, FILE *out, FILE *err, const char *const words[3])
{
    char copies[4][16] = {"raftkv"};
    char *argv[] = {copies[0], copies[1], copies[2], copies[3], NULL};
    struct cli cli = {.in = in, .out = out, .err = err};

    for (uint32_t i = 0; i < 3; i++) {
        snprintf(copies[i + 1], sizeof(copies[0]), "%s", words[i]);
    }
    return cli_run(&cli, addr, 4, argv);
}

/* Runs `raftkv kv VERB a`. */
static enum cli_exit run_with(FILE *in, FILE *out, FILE *err, const char *verb)
{
    return run_three(in, out, err, (const char *const[]){"kv", verb, "a"});
}

/* Opens a pseudo-terminal in raw mode. Its output can be read from `*ret_ours`. */
static FILE *terminal_open(int *ret_ours)
{
    struct termios raw;
    int theirs = -1;

    ck_assert_int_eq(openpty(ret_ours, &theirs, NULL, NULL, NULL), 0);
    ck_assert_int_eq(tcgetattr(theirs, &raw), 0);
    cfmakeraw(&raw);
    ck_assert_int_eq(tcsetattr(theirs, TCSANOW, &raw), 0);
    return fdopen(theirs, "w");
}

START_TEST(value_on_a_terminal_ends_its_line)
{
    struct http_stub *node = node_start(VALUE);
    char got[16] = "";
    int ours = -1;
    FILE *terminal = terminal_open(&ours);

    ck_assert_int_eq(run_with(stdin, terminal, stderr, "get"), CLI_DONE);

    ck_assert_int_eq(read(ours, got, sizeof(got) - 1), 6);
    ck_assert_str_eq(got, "value\n");
    fclose(terminal);
    close(ours);
    http_stub_stop(node);
}
END_TEST

static const struct {
    const char *words[3];
    const char *answer;
    const char *shown;
} tables[] = {
    {{"service", "list", "--stale"},
     "{\"consul\":[],\"caf\u00e9-2\":[\"a\",\"b\"],\"w\":[]}",
     "NAME    TAGS\nconsul  -\ncaf\u00e9-2  a,b\nw       -\n"},
    {{"session", "info", "a"},
     "[{\"ID\":\"a1\",\"Name\":\"backup\",\"Node\":\"n1\",\"TTL\":\"\",\"Behavior\":\"delete\"}]",
     "ID  NAME    NODE  TTL  BEHAVIOR\na1  backup  n1    -    delete\n"},
};

static uint32_t lines_count(const char *text)
{
    uint32_t count = 0;

    for (; *text != '\0'; text++) {
        count += *text == '\n';
    }
    return count;
}

START_TEST(table_on_a_terminal_has_columns)
{
    char answer[512];
    char got[256] = "";
    size_t got_size = 0;
    int ours = -1;
    FILE *terminal = terminal_open(&ours);

    (void)snprintf(answer, sizeof(answer), "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n%s",
                   tables[_i].answer);
    struct http_stub *node = node_start(answer);
    ck_assert_int_eq(run_three(stdin, terminal, stderr, tables[_i].words), CLI_DONE);

    while (lines_count(got) < lines_count(tables[_i].shown)) {
        const ssize_t size = read(ours, got + got_size, sizeof(got) - 1 - got_size);
        ck_assert_int_gt(size, 0);
        got_size += (size_t)size;
    }
    ck_assert_str_eq(got, tables[_i].shown);
    fclose(terminal);
    close(ours);
    http_stub_stop(node);
}
END_TEST

static const struct {
    const char *text;
    const char *shown;
} filtered[] = {
    {"\033[2Jb", "\\x1b[2Jb"},
    {"caf\u00e9 \U0001f600\t\u20ac\n", "caf\u00e9 \U0001f600\t\u20ac\n"},
    {"a\xe2\x80\xaez\xe2\x80\xac", "a\\xe2\\x80\\xaez\\xe2\\x80\\xac"},
    {"a\xc2\x9b\x9b\x7f", "a\\xc2\\x9b\\x9b\\x7f"},
    {"a\r\nb\rc\r\r", "a\r\nb\\x0dc\\x0d\\x0d"},
    {"\xf0\x9f\xc3\xa9\xe2\x82", "\\xf0\\x9f\u00e9\\xe2\\x82"},
};

/* Standard error is unbuffered, so the filter receives each character in pieces. */
START_TEST(filter_escapes_text_that_arrives_byte_by_byte)
{
    char got[128] = "";
    size_t got_size = 0;
    int ours = -1;
    FILE *out = tmpfile();
    FILE *err = terminal_open(&ours);

    terminal_filters_open(&out, &err);
    for (const char *at = filtered[_i].text; *at != '\0'; at++) {
        fputc(*at, err);
    }
    terminal_filters_close(&out, &err);
    fputc('$', err);
    fflush(err);

    while (strchr(got, '$') == NULL) {
        const ssize_t size = read(ours, got + got_size, sizeof(got) - 1 - got_size);
        ck_assert_int_gt(size, 0);
        got_size += (size_t)size;
    }
    got[got_size - 1] = '\0';
    ck_assert_str_eq(got, filtered[_i].shown);
    fclose(out);
    fclose(err);
    close(ours);
}
END_TEST

START_TEST(backup_is_not_written_to_a_terminal)
{
    struct http_stub *node = node_start(VALUE);
    char *said = NULL;
    size_t said_size = 0;
    int ours = -1;
    int theirs = -1;

    ck_assert_int_eq(openpty(&ours, &theirs, NULL, NULL, NULL), 0);
    FILE *terminal = fdopen(theirs, "w");
    FILE *err = open_memstream(&said, &said_size);

    ck_assert_int_eq(
        run_three(stdin, terminal, err, (const char *const[]){"snapshot", "save", "-"}),
        CLI_REFUSED);

    fflush(err);
    ck_assert_contains(said, "snapshot save: -: refusing to write a binary backup to a terminal");
    fclose(err);
    free(said);
    fclose(terminal);
    close(ours);
    http_stub_stop(node);
}
END_TEST

START_TEST(put_without_a_value_leaves_its_input_unread)
{
    struct http_stub *node = node_start(OK_TRUE);
    char *said = NULL;
    size_t said_size = 0;
    int ends[2];

    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(write(ends[1], "x\n", 2), 2);
    FILE *in = fdopen(ends[0], "r");
    FILE *err = open_memstream(&said, &said_size);

    ck_assert_int_eq(run_with(in, stdout, err, "put"), CLI_USAGE);

    fflush(err);
    ck_assert_contains(said, "or - for standard input");
    ck_assert_str_eq(http_stub_request(node), "");
    ck_assert_int_eq(fgetc(in), 'x');
    fclose(in);
    fclose(err);
    free(said);
    close(ends[1]);
    http_stub_stop(node);
}
END_TEST

#define LISTING                                                             \
    "[{\"Key\":\"a/1\",\"Flags\":18446744073709551615,\"Value\":\"eA==\"}," \
    "{\"Key\":\"a/2\",\"Flags\":0,\"Value\":\"eQobWzJK\"},{\"Key\":\"a/"    \
    "3\",\"Flags\":0,\"Value\":null}]"

START_TEST(tree_is_a_line_for_each_key)
{
    struct http_stub *node = node_start("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" LISTING);

    ck_assert_int_eq(RUN("kv", "get", "a/", "--recurse"), CLI_DONE);

    ck_assert_str_eq(out_text, "a/1\tx\na/2\ty??[2J\na/3\n");
    ck_assert_begins(http_stub_request(node), "GET /v1/kv/a/?recurse HTTP/1.1\r\n");
    ck_assert_int_eq(RUN("kv", "get", "a/", "--recurse", "--json"), CLI_DONE);
    ck_assert_str_eq(out_text, LISTING "\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(tree_that_broke_off_is_no_tree)
{
    struct http_stub *node = node_start("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"
                                        "[{\"Key\":\"a/1\",\"Value\":null}");

    ck_assert_int_eq(RUN("kv", "get", "a/", "--recurse"), CLI_REFUSED);

    ck_assert_contains(err_text, "not a list of entries");
    http_stub_stop(node);
}
END_TEST

void terminal_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, value_on_a_terminal_ends_its_line);
    tcase_add_loop_test(tcase, table_on_a_terminal_has_columns, 0,
                        sizeof(tables) / sizeof(tables[0]));
    tcase_add_loop_test(tcase, filter_escapes_text_that_arrives_byte_by_byte, 0,
                        sizeof(filtered) / sizeof(filtered[0]));
    tcase_add_test(tcase, backup_is_not_written_to_a_terminal);
    tcase_add_test(tcase, put_without_a_value_leaves_its_input_unread);
    tcase_add_test(tcase, tree_is_a_line_for_each_key);
    tcase_add_test(tcase, tree_that_broke_off_is_no_tree);
}
