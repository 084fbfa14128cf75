/* raftkv help, -h, version, and incomplete commands. */
#include <string.h>

#include "cli/commands.h"
#include "unit/cli/cli_run.h"

START_TEST(help_of_one_command_has_its_flags_and_no_other)
{
    ck_assert_int_eq(RUN("kv", "put", "-h"), CLI_DONE);
    ck_assert_begins(out_text, "usage: raftkv kv put KEY");
    ck_assert_contains(out_text, "--cas N");
    ck_assert_ptr_null(strstr(out_text, "  --recurse\n"));

    ck_assert_int_eq(RUN("help", "kv", "delete"), CLI_DONE);
    ck_assert_begins(out_text, "usage: raftkv kv delete {KEY");
    ck_assert_contains(out_text, "  --recurse\n");
}
END_TEST

/* A session may have been renewed just before its holder died, and lives for up to twice its TTL. */
START_TEST(help_of_lock_says_how_long_it_stays_taken)
{
    ck_assert_int_eq(RUN("lock", "--help"), CLI_DONE);
    ck_assert_contains(out_text, "twice the TTL");
}
END_TEST

START_TEST(first_word_alone_lists_its_commands)
{
    ck_assert_int_eq(RUN("help", "kv"), CLI_DONE);
    ck_assert_begins(out_text, "raftkv kv get");
    ck_assert_contains(out_text, "raftkv kv watch");
    ck_assert_ptr_null(strstr(out_text, "raftkv lock"));

    ck_assert_int_eq(RUN("kv"), CLI_USAGE);
    ck_assert_str_eq(out_text, "");
    ck_assert_contains(err_text, "expected a subcommand: get, put, patch,");
}
END_TEST

START_TEST(help_of_what_is_no_command_says_so)
{
    ck_assert_int_eq(RUN("help", "keys"), CLI_USAGE);
    ck_assert_contains(err_text, "unknown command: keys");
    ck_assert_int_eq(RUN("kv", "putt", "--help"), CLI_USAGE);
    ck_assert_contains(err_text, "unknown command: putt");
}
END_TEST

START_TEST(version_is_a_command_too)
{
    ck_assert_int_eq(RUN("version"), CLI_DONE);
    ck_assert_str_eq(out_text, "raftkv " PACKAGE_VERSION "\n");
}
END_TEST

static const struct {
    const char *words[2];
    const char *present;
    const char *absent;
} own_help[] = {
    {{"kv", "export"}, "one file per key", "certificate"},
    {{"tls", "renew"}, "holds the CA", "per key"},
    {{"tls", "init"}, "default: 3650", "default: 36500"},
    {{"kv", "get"}, "as a prefix", "folder"},
    {{"kv", "revert"}, "as a folder", "as a prefix"},
    {{"kv", "diff"}, "  --from POINT\n", "Consul"},
    {{"service", "watch"}, "Retry the first read", "5m"},
    {{"kv", "put"}, "  -m, --message TEXT\n", "lock"},
};

START_TEST(shared_flag_has_the_help_of_the_command)
{
    ck_assert_int_eq(RUN("help", own_help[_i].words[0], own_help[_i].words[1]), CLI_DONE);
    ck_assert_contains(out_text, own_help[_i].present);
    ck_assert_ptr_null(strstr(out_text, own_help[_i].absent));
}
END_TEST

static void assert_help_names_no_user(enum args_flag id, const char *help)
{
    char name[COMMAND_NAME_SIZE];
    char quoted[COMMAND_NAME_SIZE + 2];

    for (uint32_t i = 0; i < commands_count; i++) {
        (void)snprintf(quoted, sizeof(quoted), "`%s`",
                       command_name(&commands[i], COMMAND_WORDS_MAX, name) + 1);
        ck_assert_msg(!command_accepts(&commands[i], id) || strstr(help, quoted) == NULL,
                      "the help of --%s mentions %s: move that part into USES()",
                      flag_table[id].name, quoted);
    }
}

START_TEST(every_flag_is_accepted_and_explained)
{
    char name[COMMAND_NAME_SIZE];

    for (enum args_flag id = ARGS_FIRST; id < ARGS_FIRST_GLOBAL; id++) {
        bool is_accepted = false;
        for (uint32_t i = 0; i < commands_count; i++) {
            if (command_accepts(&commands[i], id)) {
                const struct flag flag = command_flag(&commands[i], id);
                ck_assert_msg(flag.help != NULL, "--%s has no help for%s", flag.name,
                              command_name(&commands[i], COMMAND_WORDS_MAX, name));
                assert_help_names_no_user(id, flag.help);
                is_accepted = true;
            }
        }
        ck_assert_msg(is_accepted, "no command accepts --%s", flag_table[id].name);
    }
}
END_TEST

/* A misspelled name in USES() would silently leave that command with the flag's general help. */
START_TEST(specific_help_names_commands_that_accept_the_flag)
{
    for (enum args_flag id = ARGS_FIRST; id < ARGS_FIRST_GLOBAL; id++) {
        const struct flag_use *use = flag_table[id].uses;
        for (; use != NULL && use->commands != NULL; use++) {
            uint32_t names = 1;
            uint32_t users = 0;
            for (const char *at = use->commands; *at != '\0'; at++) {
                names += *at == ',';
            }
            for (uint32_t i = 0; i < commands_count; i++) {
                users += command_accepts(&commands[i], id) &&
                         command_flag(&commands[i], id).help == use->help;
            }
            ck_assert_msg(users >= names, "not all of \"%s\" accept --%s", use->commands,
                          flag_table[id].name);
        }
    }
}
END_TEST

START_TEST(every_flag_in_a_synopsis_is_accepted)
{
    for (uint32_t i = 0; i < commands_count; i++) {
        for (const char *at = strstr(commands[i].operands, "--"); at != NULL;
             at = strstr(at, "--")) {
            at += 2;
            const size_t size = strcspn(at, " ]}");
            bool is_accepted = size == 0;
            for (enum args_flag id = ARGS_FIRST; id < ARGS_FLAGS_END; id++) {
                is_accepted |= command_accepts(&commands[i], id) &&
                               strlen(flag_table[id].name) == size &&
                               strncmp(flag_table[id].name, at, size) == 0;
            }
            ck_assert_msg(is_accepted, "--%.*s is not accepted: %s", (int)size, at,
                          commands[i].operands);
        }
    }
}
END_TEST

START_TEST(overview_names_every_group_on_one_screen)
{
    char names[1024] = "";
    uint32_t lines = 0;

    ck_assert_int_eq(RUN("--help"), CLI_DONE);
    for (const char *line = out_text; *line != '\0'; line = strchr(line, '\n') + 1) {
        ck_assert_uint_le(strcspn(line, "\n"), 80);
        ck_assert_uint_lt(++lines, 24);
        if (*line == ' ') {
            const size_t used = strlen(names);
            (void)snprintf(names + used, sizeof(names) - used, "%.*s,",
                           (int)(strstr(line + 2, "  ") - line), line);
        }
    }
    for (uint32_t i = 0; i < commands_count; i++) {
        char name[COMMAND_NAME_SIZE];
        (void)snprintf(name, sizeof(name), " %s,", commands[i].words[0]);
        ck_assert_contains(names, name);
    }
}
END_TEST

static const struct {
    const char *words[3];
    const char *error;
} typos[] = {
    {{"stauts"}, "stauts; did you mean `raftkv status`?\n"},
    {{"members", "-detailed"}, "members; did you mean `raftkv member`?\n"},
    {{"kv", "lst", "--limit=x"}, "lst; did you mean `raftkv kv list`?\n"},
    {{"kv", "set", "a"}, "set; did you mean `raftkv kv put`?\n"},
    {{"kv", "del", "--prefix"}, "del; did you mean `raftkv kv delete`?\n"},
    {{"acl", "token", "creat"}, "creat; did you mean `raftkv acl token create`?\n"},
    {{"watch", "a"},
     "watch; did you mean `raftkv app watch` or `raftkv kv watch` or `raftkv service watch`?\n"},
    {{"help", "snapshots"}, "snapshots; did you mean `raftkv snapshot`?\n"},
    {{"kv", "frobnicate", "--x"}, "frobnicate; `raftkv help kv` lists the commands\n"},
    {{"xyzzy\n"}, "xyzzy\\x0a; `raftkv help --all` lists the commands\n"},
    {{"kv", "get", "--x"}, "unknown flag --x"},
    {{"kv", "--x", "get"}, "unknown flag --x"},
};

START_TEST(unknown_command_gets_a_suggestion_whatever_its_flags)
{
    ck_assert_int_eq(RUN(typos[_i].words[0], typos[_i].words[1], typos[_i].words[2]), CLI_USAGE);
    ck_assert_contains(err_text, typos[_i].error);
}
END_TEST

static const struct {
    const char *words[4];
    const char *hint;
} misuses[] = {
    {{"kv", "get", "--x"}, "; see `raftkv help kv get`\n"},
    {{"kv", "put", "a", "--ttl=x"}, "; see `raftkv help kv put`\n"},
    {{"status", "--check", "--watch"}, "; see `raftkv help status`\n"},
    {{"top", "--yes"}, "; see `raftkv help top`\n"},
    {{"acl", "token", "update"}, "[-m TEXT]; see `raftkv help acl token update`\n"},
    {{"acl", "role"}, "; see `raftkv help acl role`\n"},
    {{"--x"}, "; see `raftkv help`\n"},
};

START_TEST(usage_error_points_to_the_help_of_its_command)
{
    const char *const *words = misuses[_i].words;

    ck_assert_int_eq(RUN(words[0], words[1], words[2], words[3]), CLI_USAGE);
    ck_assert_contains(err_text, misuses[_i].hint);
}
END_TEST

void help_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, usage_error_points_to_the_help_of_its_command, 0,
                        sizeof(misuses) / sizeof(misuses[0]));
    tcase_add_loop_test(tcase, shared_flag_has_the_help_of_the_command, 0,
                        sizeof(own_help) / sizeof(own_help[0]));
    tcase_add_test(tcase, every_flag_is_accepted_and_explained);
    tcase_add_test(tcase, specific_help_names_commands_that_accept_the_flag);
    tcase_add_test(tcase, every_flag_in_a_synopsis_is_accepted);
    tcase_add_test(tcase, overview_names_every_group_on_one_screen);
    tcase_add_loop_test(tcase, unknown_command_gets_a_suggestion_whatever_its_flags, 0,
                        sizeof(typos) / sizeof(typos[0]));
    tcase_add_test(tcase, help_of_one_command_has_its_flags_and_no_other);
    tcase_add_test(tcase, help_of_lock_says_how_long_it_stays_taken);
    tcase_add_test(tcase, first_word_alone_lists_its_commands);
    tcase_add_test(tcase, help_of_what_is_no_command_says_so);
    tcase_add_test(tcase, version_is_a_command_too);
}
