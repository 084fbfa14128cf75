/* The secrets that a rollback keeps. The layer a.json is public, and s.json is secret. */
#include "apps/rollback.h"

#include "held_fixture.h"

static void version_make(const char *settings, const char *secrets)
{
    struct sm_command command = push_command(requoted(bytes_of(secrets)));

    command.put.key = bytes_of("s.json");
    ck_assert_int_eq(apply(command), SM_DONE);
    keys_set(settings);
}

static void setup(void)
{
    const struct sm_command command = {.type = SM_COMMAND_SECRET_ADD,
                                       .secret_prefix = bytes_of("s")};

    rollout_open();
    ck_assert_int_eq(apply(command), SM_DONE);
    fleet.definition.layers = definition_of("a", "a.json s.json").layers;
    steps_set("");
    version_make("{`a`:1}", "{`password`:1}");
}

/* Returns the document that a rollback to version 1 would serve. */
static const char *rolled_back(enum app_secrets secrets)
{
    const struct sm_app app = app_of("a");
    const struct sm_app_version stable = numbered(app.stable_number);
    const struct sm_app_version target = numbered(1);
    struct app_rollback plan;

    ck_assert(target.number == 1 && stable.number > 1);
    app_rollback_plan(now(), &app, &stable, &target, secrets, &plan);
    const char *text =
        requoted(plan.kept.count > 0 ? rk_buf_bytes(&plan.merge.document) : target.document);
    app_rollback_done(&plan);
    return text;
}

START_TEST(secret_that_was_rotated_on_its_own_is_kept)
{
    version_make("{`a`:2}", "{`password`:1}");
    version_make("{`a`:2}", "{`password`:2}");
    ck_assert_str_eq(rolled_back(APP_SECRETS_ROTATED), "{`a`:1,`password`:2}");
    ck_assert_str_eq(rolled_back(APP_SECRETS_RESTORE), "{`a`:1,`password`:1}");
}
END_TEST

START_TEST(secret_that_changed_with_another_setting_is_restored)
{
    version_make("{`a`:2}", "{`password`:2}");
    ck_assert_str_eq(rolled_back(APP_SECRETS_ROTATED), "{`a`:1,`password`:1}");
    ck_assert_str_eq(rolled_back(APP_SECRETS_KEEP), "{`a`:1,`password`:2}");
}
END_TEST

START_TEST(deleted_secret_is_restored)
{
    version_make("{`a`:2}", "{`password`:1}");
    version_make("{`a`:2}", "{}");
    ck_assert_str_eq(rolled_back(APP_SECRETS_ROTATED), "{`a`:1,`password`:1}");
}
END_TEST

START_TEST(secret_is_kept_if_the_version_that_rotated_it_was_evicted)
{
    char settings[32];

    steps_set("1");
    for (uint32_t i = 1; i <= SM_APP_VERSIONS_MAX + 2; i++) {
        (void)snprintf(settings, sizeof(settings), "{`a`:%u}", i);
        version_make(settings, "{`password`:2}");
    }
    ck_assert(control(SM_APP_PROMOTE_ALL, 0));
    ck_assert_uint_eq(numbered(2).number, 0);
    ck_assert_str_eq(rolled_back(APP_SECRETS_ROTATED), "{`a`:1,`password`:2}");
}
END_TEST

TEST_SUITE(rollback)
{
    tcase_add_checked_fixture(tcase, setup, rollout_close);
    tcase_add_test(tcase, secret_that_was_rotated_on_its_own_is_kept);
    tcase_add_test(tcase, secret_that_changed_with_another_setting_is_restored);
    tcase_add_test(tcase, deleted_secret_is_restored);
    tcase_add_test(tcase, secret_is_kept_if_the_version_that_rotated_it_was_evicted);
}
