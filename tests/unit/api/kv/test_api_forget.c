/* Purging over HTTP: the warnings about the earlier names of a key. */
#include <string.h>

#include "support/run.h"
#include "unit/api/acl/secured_api.h"

#define REMAIN(name) "versions remain under the earlier name \"" name "\""

static void setup(void)
{
    secured_open();
    secured_do("PUT history/config", "{'Enabled':true}");
}

static void create_and_rename(const char *name, const char *new_name)
{
    secured_do(formatted("PUT kv/%s", name), "secret");
    secured_do(formatted("PUT kv/%s?rename=%s", name, new_name), "");
}

/* Returns the value of the warning header, or "". */
static const char *forget_as(const char *secret, const char *scope)
{
    static const char name[] = "X-Raftkv-Warning: ";

    secured_expect(secret, formatted("DELETE history/kv/%s", scope), "", 200, "true");
    const char *line = memmem(secured.headers.data, secured.headers.size, name, strlen(name));
    return line == NULL
               ? ""
               : formatted("%.*s", (int)strcspn(line + strlen(name), "\n"), line + strlen(name));
}

static const char *forget(const char *scope)
{
    return forget_as(ROOT_SECRET, scope);
}

START_TEST(only_the_earlier_names_of_the_forgotten_key_are_named)
{
    for (int i = 0; i < 3; i++) {
        create_and_rename(formatted("first%d", i), formatted("second%d", i));
        secured_do(formatted("PUT kv/second%d", i), "changed");
        secured_do(formatted("PUT kv/second%d?rename=third%d", i, i), "");
        secured_do(formatted("DELETE kv/third%d", i), "");
    }
    const char *expected = formatted(REMAIN("second%d") "; " REMAIN("first%d"), _i, _i);
    ck_assert_str_eq(forget(formatted("third%d", _i)), expected);
}
END_TEST

START_TEST(name_is_reported_until_it_is_forgotten)
{
    create_and_rename("old%3B%25", "new");
    ck_assert_str_eq(forget("new"), REMAIN("old%3B%25"));
    ck_assert_str_eq(forget("new"), REMAIN("old%3B%25"));
    ck_assert_str_eq(forget("old%3B%25"), "");
    ck_assert_str_eq(forget("new"), "");
}
END_TEST

START_TEST(rename_is_found_after_its_version_was_evicted)
{
    secured_do("PUT history/config", "{'MaxVersions':2}");
    create_and_rename("old", "app/new");
    for (int i = 0; i < 5; i++) {
        secured_do("PUT kv/app/new", "changed");
    }
    ck_assert_str_eq(forget("app/?recurse"), REMAIN("old"));
}
END_TEST

START_TEST(names_inside_the_forgotten_folder_are_not_reported)
{
    create_and_rename("app/a", "app/b");
    create_and_rename("other/c", "app/c");
    create_and_rename("app/d", "other/d");
    ck_assert_str_eq(forget("app/?recurse"), REMAIN("other/c"));
}
END_TEST

START_TEST(hidden_name_is_not_revealed)
{
    const struct uuid token = secured_token("key_prefix `app/` { policy = `write` }");

    create_and_rename("hidden", "app/k");
    ck_assert_str_eq(forget_as(token.text, "app/k"),
                     "versions remain under an earlier name that the token may not read");
}
END_TEST

TEST_SUITE(api_forget)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_loop_test(tcase, only_the_earlier_names_of_the_forgotten_key_are_named, 0, 3);
    tcase_add_test(tcase, name_is_reported_until_it_is_forgotten);
    tcase_add_test(tcase, rename_is_found_after_its_version_was_evicted);
    tcase_add_test(tcase, names_inside_the_forgotten_folder_are_not_reported);
    tcase_add_test(tcase, hidden_name_is_not_revealed);
}
