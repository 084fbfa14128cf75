/* A canary that has returned to the stable version by itself, and whose probe a new leader runs before its heartbeat arrives. */
#include "statemachine/apps/revert.h"
#include "unit/apps/rollout_fixture.h"

static void probe(enum registry_status status)
{
    member_report("probe",
                  (struct registry_report){.verb = REGISTRY_REPORT_STATUS, .status = status});
}

static void check_own(void)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                 .registration = registration_begin(&parts, "h", "192.0.2.1")};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};

    registration_service(&parts, &command.registration, "c0", "web", 1);
    rk_buf_reset(&scratch);
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_PASSING) &&
                 registry_put_text(&writer, REGISTRY_CHECK_NOTES, bytes_of("owner")) &&
                 registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of("c0")) &&
                 registry_put_number(&writer, REGISTRY_CHECK_TTL, 1));
    registry_check_put(&parts.checks, bytes_of("c0"), rk_buf_bytes(&scratch));
    command.registration.checks = rk_buf_bytes(&parts.checks);
    quick_assert(apply(command) == SM_DONE);
}

static void revert_send(enum registry_status status)
{
    const struct sm_command_heartbeat beat = {.report = {.app = bytes_of("a"),
                                                         .node = bytes_of("h"),
                                                         .service_id = bytes_of("c0"),
                                                         .applied = version_id(1)},
                                              .received = version_id(1),
                                              .incarnation = 1,
                                              .sequence = 1,
                                              .status = status,
                                              .check_id = bytes_of("c0"),
                                              .notes = bytes_of("owner"),
                                              .has_process = true,
                                              .process.reverted = version_id(2)};

    ck_assert_int_eq(
        apply((struct sm_command){.type = SM_COMMAND_APP_HEARTBEAT, .heartbeat = beat}), SM_DONE);
}

static void canary_adopt(void)
{
    adopt(0);
    probe(REGISTRY_PASSING);
    wait_ms(BAKE_MS);
    wait_ms(MARGIN_MS);
    EXPECT("paused/pause 2 21");
}

static void revert_open(void)
{
    rollout_open();
    fleet_start("1,pause,100%", 2);
}

/* Leaves a rollout whose canary has failed the first probe of a new leader. */
static void first_probe_fail(void)
{
    check_own();
    check_register(0, "probe", REGISTRY_CHECK_TCP, REGISTRY_PASSING);
    push(V2);
    tick();
    canary_adopt();
    app_planner_free(fleet.planner);
    fleet.planner = app_planner_new();
    tick();
    replica.time_ms += TICK_MS;
    probe(REGISTRY_CRITICAL);
    wait_ms(TICK_MS);
}

/* The heartbeat arrives during the restart, or after it. */
START_TEST(probe_that_fails_during_a_revert_blames_nothing)
{
    first_probe_fail();
    if (_i == 1) {
        probe(REGISTRY_PASSING);
    }
    revert_send(_i == 1 ? REGISTRY_PASSING : REGISTRY_CRITICAL);
    wait_ms(2 * GRACE_MS);
    ck_assert_uint_eq(target_of(0), 2);
    ck_assert_uint_ne(instance_of(0).assignment.slot, 0);
    canary_adopt();
}
END_TEST

START_TEST(failed_probe_counts_unless_a_revert_explains_it)
{
    first_probe_fail();
    wait_ms(BAKE_MS);
    EXPECT("failed/unhealthy 2 11");
}
END_TEST

START_TEST(canary_is_told_to_revert_only_if_it_was_healthy_with_the_stable_version)
{
    const bool was_healthy = _i == 0;
    const struct sm_app_report canary = {
        .app = bytes_of("a"), .node = bytes_of(node_of(0)), .service_id = bytes_of(id_of(0))};

    for (uint32_t i = 0; !was_healthy && i < fleet.count; i++) {
        update(i, REGISTRY_CRITICAL);
    }
    push(V2);
    wait_ms(2 * GRACE_MS);
    ck_assert_uint_eq(target_of(0), 2);
    adopt(0);
    const struct sm_app app = app_of("a");
    ck_assert_uint_eq(sm_app_revert_after_ms(now(), &app, &canary), was_healthy ? TIMEOUT_MS : 0);
}
END_TEST

TEST_SUITE(rollout_revert)
{
    tcase_add_checked_fixture(tcase, revert_open, rollout_close);
    tcase_add_loop_test(tcase, probe_that_fails_during_a_revert_blames_nothing, 0, 2);
    tcase_add_test(tcase, failed_probe_counts_unless_a_revert_explains_it);
    tcase_add_loop_test(
        tcase, canary_is_told_to_revert_only_if_it_was_healthy_with_the_stable_version, 0, 2);
}
