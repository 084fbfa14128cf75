/* The choice of a canary that can be blamed, after a retry and beside other apps. */
#include "unit/apps/rollout_fixture.h"

enum { COUNT = 5 };

START_TEST(retry_does_not_choose_a_canary_that_has_not_answered_since_it_failed)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 2};
    rollout_start("1,100%", COUNT);
    adopt_range(0, 0);
    update(0, REGISTRY_CRITICAL);
    replica.time_ms += BAKE_MS;
    tick();
    EXPECT("failed/unhealthy 1 21111");
    if (_i == 1) {
        tick();
    }
    ck_assert(control(SM_APP_RETRY, 0));
    merge_layers();
    wait_ms(MARGIN_MS);
    EXPECT("running 1 11111");
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 13111");
}
END_TEST

/* The canary is still passing when its change is withdrawn. It has died, returns, or hangs. */
START_TEST(next_change_waits_for_a_sign_of_life_from_a_returning_canary)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 2};
    rollout_start("1,100%", COUNT);
    adopt_range(0, 0);
    ck_assert(control(SM_APP_ABORT, 0));
    tick();
    push(V3);
    tick();
    EXPECT("running 1 11111");
    if (_i == 0) {
        fall_silent(0);
    }
    if (_i == 1) {
        adopt_range(0, 0);
    } else {
        wait_ms(TIMEOUT_MS);
    }
    EXPECT(_i != 1 ? "running 1 13111" : "running 1 31111");
}
END_TEST

/* Instance 1 rejects the stable version and keeps version 2, so only instance 0 has run version 3. */
START_TEST(returning_canary_keeps_its_place_ahead_of_an_older_one)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 3};
    rollout_start("2,100%", COUNT);
    adopt_range(0, 1);
    steps_set("1,100%");
    push(V3);
    tick();
    adopt_range(0, 0);
    EXPECT("running 1 32111");
    ck_assert(control(SM_APP_ABORT, 0));
    tick();
    send_report(1, 2, 1, SM_APP_REASON_INVALID);
    ck_assert(control(SM_APP_RETRY, 0));
    merge_layers();
    wait_ms(MARGIN_MS);
    EXPECT("running 1 11111");
}
END_TEST

/* Instance 1 still runs version 2 when version 3 makes instance 0 fail. */
START_TEST(failed_canary_keeps_its_place_ahead_of_an_older_one)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 3};
    rollout_start("2,100%", COUNT);
    adopt_range(0, 1);
    steps_set("1,100%");
    push(V3);
    tick();
    adopt_range(0, 0);
    update(0, REGISTRY_CRITICAL);
    replica.time_ms += BAKE_MS;
    tick();
    EXPECT("failed/unhealthy 1 32111");
    ck_assert(control(SM_APP_RETRY, 0));
    merge_layers();
    wait_ms(MARGIN_MS);
    EXPECT("running 1 11111");
    adopt_range(1, 1);
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 14111");
}
END_TEST

/* Instance 0 hangs with version 2, and rejects the versions 1 and 3. */
START_TEST(next_change_goes_to_the_canary_that_still_runs_a_candidate)
{
    fleet.definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_INSTANCES, 2};
    rollout_start("1,100%", 2);
    adopt_range(0, 0);
    update(0, REGISTRY_CRITICAL);
    wait_ms(BAKE_MS);
    send_report(0, 2, 1, SM_APP_REASON_INVALID);
    wait_ms(TIMEOUT_MS);
    push(V3);
    tick();
    EXPECT("running 1 31");
    send_report(0, 2, 3, SM_APP_REASON_INVALID);
    tick();
    send_report(0, 2, 1, SM_APP_REASON_INVALID);
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 13");
    reject(1);
    push("{\"v\":4}");
    wait_ms(0);
    ck_assert_uint_eq(target_of(0), 4);
    ck_assert_uint_ne(target_of(1), 4);
}
END_TEST

/* App "b" has the service "flags", and an instance in each process of app "a". */
static void neighbor_report(uint32_t i, uint64_t version)
{
    char id[16];

    (void)snprintf(id, sizeof(id), "f%u", i);
    struct sm_command command = {.type = SM_COMMAND_REGISTER,
                                 .registration = registration_begin(&parts, "h", "192.0.2.1")};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};
    registration_service(&parts, &command.registration, id, "flags", (uint16_t)(i + 1));
    rk_buf_reset(&scratch);
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_PASSING) &&
                 registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of(id)) &&
                 registry_put_number(&writer, REGISTRY_CHECK_TTL, 1));
    registry_check_put(&parts.checks, bytes_of(id), rk_buf_bytes(&scratch));
    command.registration.checks = rk_buf_bytes(&parts.checks);
    quick_assert(apply(command) == SM_DONE);
    command = report_command("b", "h", id, version);
    command.app_report.rejected = version_id(0);
    quick_assert(apply(command) == SM_DONE);
}

static void neighbor_push(const char *document, uint64_t version)
{
    const struct rk_uuid id = version_id(version);
    struct sm_app_merged merged;
    struct app_merge result;

    (void)apply(
        (struct sm_command){.type = SM_COMMAND_KV_PUT,
                            .put = {.key = bytes_of("b.json"), .value = bytes_of(document)}});
    const struct sm_app app = app_of("b");
    app_merge(now(), &app.definition, &result);
    app_result_make(now(), &app, &result, &id, EPOCH_MS, &merged);
    (void)apply(merged_command(&merged));
    app_merge_done(&result);
}

static void neighbor_start(const char *steps)
{
    struct sm_app_definition definition = definition_of("b", "b.json");

    definition.service = bytes_of("flags");
    definition.policy = sm_app_policy_default();
    definition.policy.steps = steps_of(steps);
    quick_assert(apply(set_command(&definition)) == SM_DONE);
    neighbor_push(V1, 101);
    for (uint32_t i = 0; i < fleet.count; i++) {
        neighbor_report(i, 101);
    }
}

static uint64_t neighbor_target(const char *id)
{
    const struct sm_app app = app_of("b");

    return sm_app_target(now(), &app, bytes_of("h"), bytes_of(id)).number;
}

/* The second change comes at the same time, later, or under a new leader. */
START_TEST(apps_in_one_process_choose_different_canaries)
{
    fleet_start("1,100%", 3);
    neighbor_start("1,100%");
    neighbor_push(V2, 102);
    if (_i > 0) {
        wait_ms(MARGIN_MS);
    }
    if (_i > 1) {
        app_planner_free(fleet.planner);
        fleet.planner = app_planner_new();
    }
    push(V2);
    wait_ms(MARGIN_MS);
    ck_assert_uint_eq(target_of(0) + neighbor_target("f0"), 3);
    ck_assert_uint_eq(target_of(1) + neighbor_target("f1"), 3);
}
END_TEST

START_TEST(only_process_tries_one_candidate_after_the_other)
{
    fleet_start("1", 1);
    neighbor_start("1");
    push(V2);
    tick();
    adopt_range(0, 0);
    neighbor_push(V2, 102);
    wait_ms(BAKE_MS / 2);
    ck_assert_uint_eq(neighbor_target("f0"), 1);
    wait_ms(BAKE_MS);
    wait_ms(MARGIN_MS);
    EXPECT("succeeded 1 2");
    ck_assert_uint_eq(neighbor_target("f0"), 2);
}
END_TEST

/* A process of app "b" starts with the service and the ID of the canary, and is critical until it is up. */
START_TEST(instance_of_another_app_with_the_same_id_fails_nothing)
{
    struct sm_app_definition neighbor = definition_of("b", "b.json");
    struct sm_command registration = {.type = SM_COMMAND_REGISTER_DISPLACING};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};
    struct rk_buf encoded;

    rollout_start("1,100%", 3);
    neighbor.service = bytes_of("web");
    quick_assert(apply(set_command(&neighbor)) == SM_DONE);
    neighbor_push(V1, 101);
    adopt_range(0, 0);
    registration.registration = registration_begin(&parts, "h", "192.0.2.1");
    registration_service(&parts, &registration.registration, "c0", "web", 1);
    rk_buf_reset(&scratch);
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_CRITICAL) &&
                 registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, bytes_of("c0")) &&
                 registry_put_number(&writer, REGISTRY_CHECK_TTL, 1));
    registry_check_put(&parts.checks, bytes_of("c0"), rk_buf_bytes(&scratch));
    registration.registration.checks = rk_buf_bytes(&parts.checks);
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&registration, &encoded);
    const struct sm_command heartbeat = {
        .type = SM_COMMAND_APP_HEARTBEAT,
        .heartbeat = {.report = report_command("b", "h", "c0", 101).app_report,
                      .incarnation = 1,
                      .sequence = 1,
                      .status = REGISTRY_CRITICAL,
                      .check_id = bytes_of("c0"),
                      .registration = rk_buf_bytes(&encoded)}};
    ck_assert_int_eq(apply(heartbeat), SM_DONE);
    rk_buf_done(&encoded);
    wait_ms(MARGIN_MS);
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 121");
}
END_TEST

TEST_SUITE(rollout_blame)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, retry_does_not_choose_a_canary_that_has_not_answered_since_it_failed,
                        0, 2);
    tcase_add_loop_test(tcase, next_change_waits_for_a_sign_of_life_from_a_returning_canary, 0, 3);
    tcase_add_test(tcase, returning_canary_keeps_its_place_ahead_of_an_older_one);
    tcase_add_test(tcase, failed_canary_keeps_its_place_ahead_of_an_older_one);
    tcase_add_test(tcase, next_change_goes_to_the_canary_that_still_runs_a_candidate);
    tcase_add_loop_test(tcase, apps_in_one_process_choose_different_canaries, 0, 3);
    tcase_add_test(tcase, only_process_tries_one_candidate_after_the_other);
    tcase_add_test(tcase, instance_of_another_app_with_the_same_id_fails_nothing);
}
