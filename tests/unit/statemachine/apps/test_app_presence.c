/* A reporting instance: the order of its reports and TTL updates, and its protection from displacement. */
#include "apps_fixture.h"
#include "registry/check.h"
#include "statemachine/levels.h"
#include "support/run.h"

static void level_raise(void)
{
    (void)apply((struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                    .feature_level.level = SM_GUARANTEES_LEVEL});
}

/* All instances have the same address and port, and a TTL check with their own ID. */
static void ttl_instance_add(const char *id)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER_DISPLACING,
                                 .registration = registration_begin(&parts, "n", "h")};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};

    registration_service(&parts, &command.registration, id, "web", 80);
    rk_buf_reset(&scratch);
    ck_assert(registry_put_text(&writer, REGISTRY_CHECK_NAME, bytes_of(id)) &&
              registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_PASSING) &&
              registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of(id)) &&
              registry_put_number(&writer, REGISTRY_CHECK_TTL, 1000000000));
    registry_check_put(&parts.checks, bytes_of(id), rk_buf_bytes(&scratch));
    command.registration.checks = rk_buf_bytes(&parts.checks);
    ck_assert_int_eq(apply(command), SM_DONE);
}

static struct sm_command update(const char *id, const char *failure, uint64_t sequence)
{
    return (struct sm_command){
        .type = SM_COMMAND_CHECK_SET,
        .check = {.status = failure[0] != '\0' ? REGISTRY_CRITICAL : REGISTRY_PASSING,
                  .node = bytes_of("n"),
                  .id = bytes_of(id),
                  .output = bytes_of(failure),
                  .sequence = sequence}};
}

static struct sm_command numbered_report(const char *id, uint64_t applied, uint64_t sequence)
{
    struct sm_command command = report_command("a", "n", id, applied);

    command.app_report.sequence = sequence;
    return command;
}

/* Returns 0 if the instance is gone. */
static int status_of(const char *id)
{
    struct registry_item check;

    return registry_get(&now()->registry, REGISTRY_CHECK, bytes_of("n"), bytes_of(id), &check)
               ? (int)registry_check_status(&check)
               : 0;
}

START_TEST(late_commands_are_rejected_also_after_a_snapshot)
{
    level_raise();
    (void)define("a", "x.json");
    ttl_instance_add("i");
    ttl_instance_add("j");
    ck_assert_int_eq(apply(numbered_report("i", 2, 10)), SM_DONE);
    ck_assert_int_eq(apply(numbered_report("j", 2, 1)), SM_DONE);
    ck_assert_int_eq(apply(numbered_report("i", 1, 9)), SM_STALE_INDEX);
    ck_assert_int_eq(apply(update("i", "", 12)), SM_DONE);
    replica_reload(&replica);
    ck_assert_int_eq(apply(update("i", "down", 11)), SM_STALE_INDEX);
    ck_assert_int_eq(apply(numbered_report("i", 1, 11)), SM_STALE_INDEX);
    ck_assert_int_eq(status_of("i"), REGISTRY_PASSING);
    ck_assert_uint_eq(running_count("a", 2), 2);
    ck_assert_int_eq(apply(update("j", "down", 2)), SM_DONE);
    ck_assert_int_eq(apply(update("i", "down", 0)), SM_DONE);
    ck_assert_int_eq(status_of("i"), REGISTRY_CRITICAL);
}
END_TEST

START_TEST(level_10_displaces_no_instance_before_its_ttl_expires)
{
    if (_i == 1) {
        level_raise();
    }
    (void)define("a", "x.json");
    ttl_instance_add("live");
    ttl_instance_add("dead");
    ttl_instance_add("plain");
    (void)report("a", "n", "live", 1);
    (void)report("a", "n", "dead", 1);
    (void)apply(update("live", "restarting", 0));
    (void)apply(update("dead", REGISTRY_TTL_EXPIRED_TEXT, 0));
    (void)apply(update("plain", "restarting", 0));
    ttl_instance_add("new");
    ck_assert_int_eq(status_of("live"), _i == 1 ? REGISTRY_CRITICAL : 0);
    ck_assert_int_eq(status_of("dead"), 0);
    ck_assert_int_eq(status_of("plain"), _i == 1 ? REGISTRY_CRITICAL : 0);
}
END_TEST

TEST_SUITE(app_presence)
{
    tcase_add_checked_fixture(tcase, apps_open, apps_close);
    tcase_add_test(tcase, late_commands_are_rejected_also_after_a_snapshot);
    tcase_add_loop_test(tcase, level_10_displaces_no_instance_before_its_ttl_expires, 0, 2);
}
