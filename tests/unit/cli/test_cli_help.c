/* raftkv help, -h, version, and commands that are named in part. */
#include <string.h>

#include "unit/cli/cli_run.h"

START_TEST(help_of_one_command_has_its_flags_and_no_other)
{
    ck_assert_int_eq(RUN("kv", "put", "-h"), CLI_DONE);
    ck_assert_begins(out_text, "usage: raftkv kv put KEY");
    ck_assert_contains(out_text, "--cas N");
    ck_assert_ptr_null(strstr(out_text, "  --recurse\n"));

    ck_assert_int_eq(RUN("help", "kv", "delete"), CLI_DONE);
    ck_assert_begins(out_text, "usage: raftkv kv delete KEY");
    ck_assert_contains(out_text, "  --recurse\n");
}
END_TEST

/* A session may have been renewed just before its holder went, and lives up to two of its times. */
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
    ck_assert_contains(err_text, "expected a subcommand: get, put, delete,");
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

void help_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, help_of_one_command_has_its_flags_and_no_other);
    tcase_add_test(tcase, help_of_lock_says_how_long_it_stays_taken);
    tcase_add_test(tcase, first_word_alone_lists_its_commands);
    tcase_add_test(tcase, help_of_what_is_no_command_says_so);
    tcase_add_test(tcase, version_is_a_command_too);
}
