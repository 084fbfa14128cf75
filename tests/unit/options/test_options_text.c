/* Real-world configuration input: files from any editor, Compose and Kubernetes variables, and typos. Each
 * is either read as intended or rejected with a reason. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "options/load.h"
#include "options/options.h"
#include "support/run.h"

#define COUNT(cases) ((int)(sizeof(cases) / sizeof((cases)[0])))

static struct options options;
static char message[OPTIONS_MESSAGE_SIZE];

static enum rk_status apply(const char *text, size_t size)
{
    const struct rk_bytes bytes = {.data = (const uint8_t *)text, .size = (uint32_t)size};

    memset(&options, 0, sizeof(options));
    message[0] = '\0';
    return options_apply_text("f.conf", bytes, &options, message, sizeof(message));
}

static enum rk_status load(const char *flag)
{
    char copies[4][256] = {"raftkvd", "--node-id=n1", "--check-config", ""};
    char *argv[] = {copies[0], copies[1], copies[2], copies[3], NULL};

    snprintf(copies[3], sizeof(copies[3]), "%s", flag != NULL ? flag : "");
    message[0] = '\0';
    return options_load(flag != NULL ? 4 : 3, argv, &options, message, sizeof(message));
}

#define ck_assert_says(part) \
    ck_assert_msg(strstr(message, (part)) != NULL, "no \"%s\" in: %s", (part), message)

/* These files are all equivalent. */
static const char *const files[] = {
    "node-id = n1\nsession-ttl-min = 20s\nlog-level = info # quiet\nlog-format = json\n",
    "\xef\xbb\xbfnode-id = n1\nsession-ttl-min = 20s\nlog-level = info\nlog-format = json\n",
    "# a comment\rnode-id = n1\rsession-ttl-min = 20s\rlog-level = info # quiet\rlog-format = "
    "json\r",
    "; of Windows\r\nnode-id = n1\r\nsession-ttl-min = 20s\r\nlog-level = info\r\nlog-format = "
    "json",
    "node-id = \"n1\"\nsession-ttl-min = '20s' # s\nlog-level=\"info   # "
    "quiet\"\nlog-format='json'\n",
    "node-id\xc2\xa0=\xc2\xa0n1\nsession-ttl-min = 20\xc2\xa0s\nlog-level = info\xc2\xa0# "
    "q\nlog-format = json",
    "node-id=n1\nsession-ttl-min=20 S\nlog-level=INFO\nlog-format=JSON\n",
};

START_TEST(file_is_read_as_any_editor_saves_it)
{
    ck_assert_msg(apply(files[_i], strlen(files[_i])) == RK_OK, "%s", message);

    ck_assert_str_eq(options.node_id, "n1");
    ck_assert_uint_eq(options.session_ttl_min_ms, 20000);
    ck_assert_int_eq(options.log_level, RK_LOG_INFO);
    ck_assert_int_eq(options.log_format, RK_LOG_JSON);
}
END_TEST

START_TEST(peer_port_is_known_to_be_on_loopback)
{
    static const struct options closed[] = {
        {.peer_listen = "127.0.0.2:1"}, {.peer_listen = "[::1]:1"}, {.peer_listen = "localhost:1"}};
    static const struct options exposed[] = {
        {.peer_listen = "0.0.0.0:1"}, {.peer_listen = "[::]:1"}, {.peer_listen = "127.example:1"}};

    for (size_t i = 0; i < sizeof(closed) / sizeof(closed[0]); i++) {
        ck_assert(options_is_on_loopback(closed[i].peer_listen));
        ck_assert(!options_is_on_loopback(exposed[i].peer_listen));
    }
}
END_TEST

START_TEST(other_encodings_are_refused_outside_comments)
{
    static const char with_mark[] = "\xff\xfen\0o\0d\0e\0";
    static const char without[] = "n\0o\0d\0e\0";

    ck_assert_int_eq(apply(with_mark, sizeof(with_mark) - 1), RK_INVALID);
    ck_assert_says("f.conf:1: the input is not UTF-8 text");
    ck_assert_int_eq(apply(without, sizeof(without) - 1), RK_INVALID);
    ck_assert_says("save it as UTF-8");
    ck_assert_int_eq(apply("# caf\xe9\n", 7), RK_OK);
}
END_TEST

/* A lone CR (classic Mac OS) also ends a line. */
START_TEST(line_is_counted_whatever_ends_it)
{
    ck_assert_int_eq(apply("#\r#\r\n#\nnode-idd = n1\n", 20), RK_INVALID);
    ck_assert_says("f.conf:4: node-idd = n1: unknown key; did you mean node-id?");
}
END_TEST

static const struct path_case {
    const char *line;
    const char *path;
} path_cases[] = {
    {"data-dir = /srv/c#1", "/srv/c#1"},
    {"data-dir = /srv/c # one", "/srv/c"},
    {"data-dir = \"/srv/c # one\" # two", "/srv/c # one"},
    {"data-dir = \"/srv/it's\"", "/srv/it's"},
    {"data-dir=/srv/a b", "/srv/a b"},
};

START_TEST(path_may_hold_what_begins_a_comment)
{
    ck_assert_msg(apply(path_cases[_i].line, strlen(path_cases[_i].line)) == RK_OK, "%s", message);
    ck_assert_str_eq(options.data_dir, path_cases[_i].path);
}
END_TEST

START_TEST(half_a_pair_of_quotes_is_refused)
{
    ck_assert_int_eq(apply("data-dir = \"/srv/c\n", 19), RK_INVALID);
    ck_assert_says("unmatched quote");
}
END_TEST

START_TEST(list_takes_blanks_and_a_last_comma)
{
    static const char line[] = "initial-cluster = n1=a:1, n2 = b:2 ,\tn3=c:3,";

    ck_assert_msg(apply(line, strlen(line)) == RK_OK, "%s", message);
    ck_assert_uint_eq(options.initial_cluster_count, 3);
    ck_assert_str_eq(options.initial_cluster[1].name, "n2");
    ck_assert_str_eq(options.initial_cluster[1].address, "b:2");
    ck_assert_str_eq(options.initial_cluster[2].address, "c:3");
    ck_assert_int_eq(apply("initial-cluster = n1=a:1,,n2=b:2", 32), RK_INVALID);
}
END_TEST

START_TEST(units_are_read_in_flags_and_variables_too)
{
    setenv("RAFTKV_MAX_VALUE_SIZE", "\"256K\"", 1);
    ck_assert_msg(load("--session-ttl-min=30 s") == RK_OK, "%s", message);
    ck_assert_uint_eq(options.max_value_size, 256 * 1024);
    ck_assert_uint_eq(options.session_ttl_min_ms, 30000);
    unsetenv("RAFTKV_MAX_VALUE_SIZE");
    ck_assert_int_eq(load("--session-ttl-min=30"), RK_INVALID);
    ck_assert_says("a duration without its unit (ms, s, m or h)");
}
END_TEST

START_TEST(misspelt_flag_and_variable_name_the_nearest)
{
    ck_assert_int_eq(load("--elction-timeout=1s"), RK_INVALID);
    ck_assert_says("did you mean --election-timeout?");
    ck_assert_int_eq(load("--check_config"), RK_INVALID);
    ck_assert_says("did you mean --check-config?");
    setenv("RAFTKV_ELECTION_TIMEOT", "1s", 1);
    ck_assert_int_eq(load(NULL), RK_INVALID);
    ck_assert_says("RAFTKV_ELECTION_TIMEOT: no setting has this name; "
                   "did you mean RAFTKV_ELECTION_TIMEOUT?");
    unsetenv("RAFTKV_ELECTION_TIMEOT");
}
END_TEST

/* Variables that are not server options. They come from Kubernetes service links, the raftkv command or
 * user scripts. */
static const char *const others[] = {
    "RAFTKV_PORT=tcp://10.0.0.1:8500",
    "RAFTKV_SERVICE_HOST=10.0.0.1",
    "RAFTKV_SERVICE_PORT_CLIENT=8500",
    "RAFTKV_PORT_8500_TCP=tcp://10.0.0.1:8500",
    "RAFTKV_PORT_8500_TCP_ADDR=10.0.0.1",
    "RAFTKV_JOINS_PORT=tcp://10.0.0.1:8500",
    "RAFTKV_ADDR=http://127.0.0.1:8500",
    "RAFTKV_FENCE=3",
    "RAFTKV_INDEX=3",
    "RAFTKV_VERSION=3",
    "RAFTKV_=",
};

START_TEST(variables_of_others_are_let_pass)
{
    static char copy[64];

    snprintf(copy, sizeof(copy), "%s", others[_i]);
    ck_assert_int_eq(putenv(copy), 0);
    ck_assert_msg(load(NULL) == RK_OK, "%s", message);
    copy[strcspn(copy, "=")] = '\0';
    unsetenv(copy);
}
END_TEST

START_TEST(feature_level_below_the_lowest_must_be_removed)
{
    static const char advice[] = "needs at least 15; remove this setting";
    static const char file[] = "feature-level-max = 1\n";

    ck_assert_msg(load("--feature-level-max=15") == RK_OK, "%s", message);
    ck_assert_uint_eq(options.feature_level_max, 15);
    ck_assert_int_eq(load("--feature-level-max=99"), RK_INVALID);
    ck_assert_says("allowed: 15 to");

    ck_assert_int_eq(load("--feature-level-max=14"), RK_INVALID);
    ck_assert_says(advice);
    ck_assert_int_eq(apply(file, strlen(file)), RK_INVALID);
    ck_assert_says(advice);
    ck_assert_int_eq(setenv("RAFTKV_FEATURE_LEVEL_MAX", "14", 1), 0);
    ck_assert_int_eq(load(NULL), RK_INVALID);
    ck_assert_says(advice);
    ck_assert_int_eq(unsetenv("RAFTKV_FEATURE_LEVEL_MAX"), 0);
}
END_TEST

START_TEST(check_makes_no_directory)
{
    ck_assert_msg(load(NULL) == RK_OK, "%s", message);
    ck_assert(options.want_check);
    ck_assert_msg(load("--dev") == RK_OK, "%s", message);
    ck_assert_str_eq(options.data_dir, "");
}
END_TEST

static char pipe_name[96];

static void pipe_make(void)
{
    const char *parent = getenv("TMPDIR");

    snprintf(pipe_name, sizeof(pipe_name), "%.60s/options-pipe-%ld",
             parent != NULL && strlen(parent) <= 60 ? parent : "/tmp", (long)getpid());
    ck_assert_int_eq(mkfifo(pipe_name, 0600), 0);
}

START_TEST(pipe_without_a_writer_is_given_up)
{
    struct rk_buf text;
    char why[256] = "";

    pipe_make();
    rk_buf_init(&text, OPTIONS_FILE_SIZE_MAX);
    const enum rk_status status = options_file_read(pipe_name, 20, &text, why, sizeof(why));
    unlink(pipe_name);
    ck_assert_int_eq(status, RK_INVALID);
    ck_assert_msg(strstr(why, "no data arrived for 20 ms") != NULL, "%s", why);
    rk_buf_done(&text);
}
END_TEST

/* The writer writes twice, so one read may not return everything. */
START_TEST(pipe_is_read_to_its_end)
{
    int ends[2];
    char name[32];
    struct rk_buf text;
    char why[256] = "";

    ck_assert_int_eq(pipe(ends), 0);
    snprintf(name, sizeof(name), "/dev/fd/%d", ends[0]);
    const pid_t writer = fork();
    ck_assert_int_ge(writer, 0);
    if (writer == 0) {
        _exit(write(ends[1], "node-id", 7) == 7 && write(ends[1], " = n1\n", 6) == 6 ? 0 : 1);
    }
    close(ends[1]);
    rk_buf_init(&text, OPTIONS_FILE_SIZE_MAX);
    ck_assert_msg(options_file_read(name, 10000, &text, why, sizeof(why)) == RK_OK, "%s", why);
    ck_assert_uint_eq(text.size, 13);
    ck_assert_int_eq(memcmp(text.data, "node-id = n1\n", 13), 0);
    rk_buf_done(&text);
    close(ends[0]);
}
END_TEST

TEST_SUITE(options_text)
{
    tcase_add_loop_test(tcase, file_is_read_as_any_editor_saves_it, 0, COUNT(files));
    tcase_add_test(tcase, peer_port_is_known_to_be_on_loopback);
    tcase_add_test(tcase, other_encodings_are_refused_outside_comments);
    tcase_add_test(tcase, line_is_counted_whatever_ends_it);
    tcase_add_loop_test(tcase, path_may_hold_what_begins_a_comment, 0, COUNT(path_cases));
    tcase_add_test(tcase, half_a_pair_of_quotes_is_refused);
    tcase_add_test(tcase, list_takes_blanks_and_a_last_comma);
    tcase_add_test(tcase, units_are_read_in_flags_and_variables_too);
    tcase_add_test(tcase, misspelt_flag_and_variable_name_the_nearest);
    tcase_add_loop_test(tcase, variables_of_others_are_let_pass, 0, COUNT(others));
    tcase_add_test(tcase, feature_level_below_the_lowest_must_be_removed);
    tcase_add_test(tcase, check_makes_no_directory);
    tcase_add_test(tcase, pipe_without_a_writer_is_given_up);
    tcase_add_test(tcase, pipe_is_read_to_its_end);
}
