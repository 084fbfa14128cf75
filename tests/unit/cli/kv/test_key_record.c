/* The prefix that `env`, `kv sync`, `kv export --dir` and the history commands derive from a folder's name. */
#include <string.h>

#include "cli/key_record.h"
#include "support/run.h"

static const char *const folders[][2] = {
    {"app", "app/"}, {"app/", "app/"}, {"//app/db", "app/db/"}, {"/", ""}, {"", ""}};

START_TEST(folder_prefix_ends_with_a_slash_unless_it_is_empty)
{
    char prefix[RK_KEY_SIZE_MAX + 1];

    ck_assert(key_folder_prefix(folders[_i][0], prefix));
    ck_assert_str_eq(prefix, folders[_i][1]);
}
END_TEST

START_TEST(folder_prefix_must_fit_a_key_with_its_slash)
{
    char typed[RK_KEY_SIZE_MAX + 1] = "";
    char prefix[RK_KEY_SIZE_MAX + 1];

    memset(typed, 'a', RK_KEY_SIZE_MAX - 1);
    ck_assert(key_folder_prefix(typed, prefix));
    ck_assert_int_eq(prefix[RK_KEY_SIZE_MAX - 1], '/');
    typed[RK_KEY_SIZE_MAX - 1] = 'a';
    ck_assert(!key_folder_prefix(typed, prefix));
}
END_TEST

TEST_SUITE(key_record)
{
    tcase_add_loop_test(tcase, folder_prefix_ends_with_a_slash_unless_it_is_empty, 0,
                        sizeof(folders) / sizeof(folders[0]));
    tcase_add_test(tcase, folder_prefix_must_fit_a_key_with_its_slash);
}
