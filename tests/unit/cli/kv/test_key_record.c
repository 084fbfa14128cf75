/* Large flags, and the prefix that `env`, `kv sync`, `kv export --dir` and the history commands derive from a folder's name. */
#include <string.h>

#include "cli/key_record.h"
#include "cli/reply.h"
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

START_TEST(large_flags_leave_the_rest_of_a_response_exact)
{
    const struct rk_bytes text =
        rk_bytes_of("[{\"Key\":\"\\\"18446744073709551615\\\\\",\"Flags\":18446744073709551615,"
                    "\"ModifyIndex\":9007199254740993,\"Share\":0.18446744073709551615e-1}]");
    json_t *json = reply_load(text);
    const json_t *entry = json_array_get(json, 0);
    struct key_record record;
    struct key_list list;

    ck_assert_str_eq(reply_text(entry, "Key"), "\"18446744073709551615\\");
    ck_assert_int_eq(json_integer_value(json_object_get(entry, "ModifyIndex")), 9007199254740993);
    json_decref(json);
    key_list_init(&list, text);
    ck_assert(key_list_next(&list, &record));
    ck_assert_uint_eq(record.flags, UINT64_MAX);
    ck_assert(!key_list_next(&list, &record) && !list.is_invalid);
    key_list_done(&list);
}
END_TEST

TEST_SUITE(key_record)
{
    tcase_add_test(tcase, large_flags_leave_the_rest_of_a_response_exact);
    tcase_add_loop_test(tcase, folder_prefix_ends_with_a_slash_unless_it_is_empty, 0,
                        sizeof(folders) / sizeof(folders[0]));
    tcase_add_test(tcase, folder_prefix_must_fit_a_key_with_its_slash);
}
