/* The defaults and minimums in flag_table.h. */
#include <string.h>

#include "cli/commands.h"
#include "unit/cli/cli_run.h"

static struct args args;
static char message[256];

/* Parses a command line into `args` without running it. Returns the error, or "". */
static const char *parse(const char *line)
{
    static char text[128];
    char *argv[8] = {NULL};
    int argc = 0;

    (void)snprintf(text, sizeof(text), "raftkv %s", line);
    for (char *rest = text; rest != NULL;) {
        argv[argc++] = strsep(&rest, " ");
    }
    const bool is_valid =
        args_parse(argc, argv, &args, message, sizeof(message)) == RK_OK &&
        command_resolve_flags(command_find(args.words), &args, message, sizeof(message));
    return is_valid ? "" : message;
}

static void assert_valid_and_in_help(const struct command *command, const struct flag *flag,
                                     const char *label, const char *value)
{
    char name[COMMAND_NAME_SIZE];
    char help[FLAG_HELP_SIZE];
    char text[100];

    if (value != NULL) {
        (void)snprintf(text, sizeof(text), "%s --%s=%s",
                       command_name(command, COMMAND_WORDS_MAX, name) + 1, flag->name, value);
        ck_assert_msg(*parse(text) == '\0', "%s: %s", text, message);
        (void)snprintf(text, sizeof(text), "%s: %s", label, value);
        ck_assert_contains(flag_help(flag, help), text);
        ck_assert_ptr_null(strstr(flag->help, label));
        ck_assert_int_eq(flag->help[strlen(flag->help) - 1], '.');
    }
}

START_TEST(every_default_and_minimum_is_valid_and_in_the_help)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        for (const enum args_flag *id = commands[i].flags; *id != ARGS_NONE; id++) {
            const struct flag flag = command_flag(&commands[i], *id);
            assert_valid_and_in_help(&commands[i], &flag, "default", flag.default_value);
            assert_valid_and_in_help(&commands[i], &flag, "minimum", flag.minimum);
        }
    }
    ck_assert_int_eq(RUN("help", "service", "run"), CLI_DONE);
    ck_assert_contains(out_text, "TTL check (default: 15s, minimum: 1s).\n");
    ck_assert_int_eq(RUN("help", "lock"), CLI_DONE);
    ck_assert_contains(out_text, "TTL of the session (default: 15s). If");
}
END_TEST

static const struct {
    const char *line;
    const uint64_t *field;
    uint64_t value;
} values[] = {
    /* The released defaults. */
    {"app run", &args.debounce_ms, 500},
    {"app run", &args.drain_ms, 250},
    {"app run", &args.min_uptime_ms, 10000},
    {"app run", &args.ttl_ms, 15000},
    {"app status", &args.timeout_ms, 0},
    {"env", &args.kill_timeout_ms, 30000},
    {"env", &args.splay_ms, 0},
    {"env", &args.timeout_ms, 0},
    {"env", &args.validate_timeout_ms, 30000},
    {"kv list", &args.limit, 0},
    {"kv log", &args.limit, 100},
    {"kv put", &args.ttl_ms, 0},
    {"lock", &args.ttl_ms, 15000},
    {"lock", &args.limit, 1},
    {"cluster init", &args.days, 36500},
    {"cluster init", &args.timeout_ms, 300000},
    {"cluster invite", &args.timeout_ms, 15000},
    {"cluster join", &args.timeout_ms, 300000},
    {"login", &args.port, 8550},
    {"login --port=0", &args.port, 8550},
    {"login", &args.timeout_ms, 600000},
    {"member add", &args.timeout_ms, 300000},
    {"member replace", &args.timeout_ms, 300000},
    {"service register", &args.interval_ms, 5000},
    {"service register", &args.port, 0},
    {"service run", &args.ttl_ms, 15000},
    {"snapshot restore", &args.timeout_ms, 3600000},
    {"tls cert", &args.days, 36500},
    {"tls init", &args.days, 3650},
    {"tls renew", &args.days, 36500},
    /* Given values. */
    {"env --debounce=0s", &args.debounce_ms, 0},
    {"env --kill-timeout=0", &args.kill_timeout_ms, 0},
    {"env --splay=0s", &args.splay_ms, 0},
    {"--timeout=0s kv watch", &args.timeout_ms, 0},
    {"history configure --max-age=0", &args.max_age_ms, 0},
    {"history configure --max-age=0s", &args.max_age_ms, 0},
    {"kv log --limit=0", &args.limit, 0},
    {"kv put --ttl=1ms", &args.ttl_ms, 1},
    {"lock --wait=0s", &args.wait_ms, 0},
    {"login --port=1", &args.port, 1},
};

START_TEST(field_has_the_given_value_or_the_released_default)
{
    ck_assert_str_eq(parse(values[_i].line), "");
    ck_assert_uint_eq(*values[_i].field, values[_i].value);
}
END_TEST

START_TEST(default_does_not_count_as_given)
{
    ck_assert_str_eq(parse("lock"), "");
    ck_assert(strcmp(args.fence_env, "RAFTKV_FENCE") == 0 && args_has_none(&args));
    ck_assert_str_eq(parse("schema set"), "");
    ck_assert(strcmp(args.format, "json") == 0 && args_has_none(&args));
    ck_assert_str_eq(parse("login --port=0"), "");
    ck_assert(args_has_none(&args));
}
END_TEST

static const char *const too_low[][2] = {
    {"app run --min-uptime=0s", "--min-uptime must be at least 1ms"},
    {"app status --timeout=0s", "--timeout must be at least 1ms"},
    {"kv put --ttl=999us", "--ttl must be at least 1ms"},
    {"service maintenance --for=0", "--for must be at least 1ms"},
    {"--ttl=999ms app run", "--ttl must be at least 1s"},
    {"env --debounce=-1s", "is not a time"},
    {"history configure --max-age=1us", "is not a time"},
    {"tls init --days=0", "from 1 to"},
};

START_TEST(value_below_the_minimum_is_rejected)
{
    ck_assert_contains(parse(too_low[_i][0]), too_low[_i][1]);
}
END_TEST

void flags_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, every_default_and_minimum_is_valid_and_in_the_help);
    tcase_add_loop_test(tcase, field_has_the_given_value_or_the_released_default, 0,
                        sizeof(values) / sizeof(values[0]));
    tcase_add_test(tcase, default_does_not_count_as_given);
    tcase_add_loop_test(tcase, value_below_the_minimum_is_rejected, 0,
                        sizeof(too_low) / sizeof(too_low[0]));
}
