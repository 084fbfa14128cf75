/* Rollouts on a whole node: their timers, the conditions that pause them, and their metrics. */
#include "base/log_tap.h"
#include "statemachine/apps/rollout.h"
#include "unit/node/apps/apps_fixture.h"

enum { COPIES = 6, TTL_MS = 1000, BAKE_MS = 3000, READY_MS = 8000, TICK_MS = 100 };

static struct copy {
    const char *host;
    char id[4];
    uint64_t applied_number;
    bool is_silent;
    const char *failure; /* its output with version 2, or NULL */
    struct client_request update;
    struct http_exchange exchange;
} copies[COPIES];

static struct sm_rollout rollout(void)
{
    return sm_rollout_get(state(), text("shop"));
}

static uint64_t figure(enum rk_figure id)
{
    return atomic_load(&fixture.node->status.meters->figures[id]);
}

static void register_copy(const struct copy *copy)
{
    struct rk_buf node;
    struct rk_buf service;
    struct rk_buf check;
    struct rk_buf checks;
    struct rk_buf *const all[] = {&node, &service, &check, &checks};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &check};

    for (uint32_t i = 0; i < 4; i++) {
        rk_buf_init(all[i], REGISTRY_RECORD_SIZE_MAX);
    }
    ck_assert(registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, text(copy->id)));
    ck_assert(registry_put_number(&writer, REGISTRY_CHECK_TTL, TTL_MS * UINT64_C(1000000)));
    registry_check_put(&checks, text(copy->id), rk_buf_bytes(&check));
    writer = (struct registry_writer){.kind = REGISTRY_NODE, .buf = &node};
    ck_assert(registry_put_text(&writer, REGISTRY_NODE_ADDRESS, text("127.0.0.1")));
    writer = (struct registry_writer){.kind = REGISTRY_SERVICE, .buf = &service};
    ck_assert(registry_put_text(&writer, REGISTRY_SERVICE_NAME, text("shop")));
    commit_command(&(struct sm_command){.type = SM_COMMAND_REGISTER,
                                        .registration = {.node = text(copy->host),
                                                         .has_node = true,
                                                         .node_record = rk_buf_bytes(&node),
                                                         .service_id = text(copy->id),
                                                         .service_record = rk_buf_bytes(&service),
                                                         .checks = rk_buf_bytes(&checks)}});
    for (uint32_t i = 0; i < 4; i++) {
        rk_buf_done(all[i]);
    }
}

/* Applies the version that the copy is served, and sends a TTL update. */
static void act(struct copy *copy)
{
    const struct sm_app app = app_of("shop");
    const uint64_t target = sm_app_target(state(), &app, text(copy->host), text(copy->id)).number;
    struct client_request *request = &copy->update;
    struct sm_app_version version;

    if (target != copy->applied_number) {
        ck_assert(sm_app_version_get(state(), text("shop"), target, &version));
        commit_command(&(struct sm_command){.type = SM_COMMAND_APP_REPORT,
                                            .app_report = {.app = text("shop"),
                                                           .node = text(copy->host),
                                                           .service_id = text(copy->id),
                                                           .applied = version.id}});
        copy->applied_number = target;
    }
    const bool fails = copy->failure != NULL && target == 2;
    const struct sm_command update = {
        .type = SM_COMMAND_CHECK_SET,
        .check = {.status = fails ? REGISTRY_CRITICAL : REGISTRY_PASSING,
                  .node = text(copy->host),
                  .id = text(copy->id),
                  .output = text(fails ? copy->failure : "")}};
    *request = (struct client_request){
        .kind = CLIENT_WRITE, .exchange = &copy->exchange, .frame = command_frame(&update)};
    sm_result_init(&request->result);
    copy->exchange.answers = 0;
    ck_assert_int_eq(node_submit(fixture.node, &request, 1), RK_OK);
}

static void live_for(uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += TICK_MS) {
        for (uint32_t i = 0; i < COPIES; i++) {
            if (!copies[i].is_silent) {
                act(&copies[i]);
            }
        }
        run_for(TICK_MS);
        for (uint32_t i = 0; i < COPIES; i++) {
            ck_assert_uint_eq(copies[i].exchange.answers, 1);
            rk_buf_done(&copies[i].update.frame);
            sm_result_done(&copies[i].update.result);
        }
    }
}

static void define_shop(struct sm_app_amount first, struct sm_app_amount second)
{
    struct sm_app_definition definition = definition_of("shop", "shop/");

    definition.policy = sm_app_policy_default();
    definition.policy.steps =
        (struct sm_app_steps){.count = 3, .items = {first, second, {SM_APP_PERCENT, 100}}};
    definition.policy.bake_ms = BAKE_MS;
    definition.policy.ready_timeout_ms = READY_MS;
    definition.policy.max_unavailable = (struct sm_app_amount){SM_APP_PERCENT, 50};
    put("shop/v", "1");
    ck_assert_int_eq(set_app(definition), RK_OK);
    run_for(100);
}

static struct sm_app_amount instances(uint32_t count)
{
    return (struct sm_app_amount){SM_APP_INSTANCES, count};
}

/* Runs until the first step is baking. The canaries register last, so that the others do not look like their
 * replacements to the survey of outages. */
static void start_copies(const char *host)
{
    for (uint32_t i = 0; i < COPIES; i++) {
        copies[i] = (struct copy){.host = host, .id = {'c', (char)('9' - i)}};
        register_copy(&copies[i]);
    }
    live_for(500);
    put("shop/v", "2");
    live_for(1000);
    ck_assert_int_eq(rollout().state, SM_ROLLOUT_RUNNING);
}

static void start(const char *host, uint32_t canaries)
{
    define_shop(instances(canaries), instances(4));
    start_copies(host);
    ck_assert_uint_eq(rollout().ready_count, canaries);
}

/* Silences the copies that run this version or a later one, and revives the others. */
static void silence_from(uint64_t number)
{
    for (uint32_t i = 0; i < COPIES; i++) {
        copies[i].is_silent = copies[i].applied_number >= number;
    }
}

static void assert_succeeds(void)
{
    live_for(5 * BAKE_MS);
    ck_assert_int_eq(rollout().state, SM_ROLLOUT_SUCCEEDED);
    ck_assert_uint_eq(served("shop").number, 2);
}

START_TEST(good_change_is_promoted_and_then_writes_nothing)
{
    start("h", 1);
    live_for(APP_CENSUS_INTERVAL_MS);
    ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_RUNNING), 1);
    live_for(BAKE_MS - 1000);
    ck_assert_uint_eq(rollout().step, 1);
    assert_succeeds();
    const raft_index last = context->view.last.index;
    live_for(3000);
    ck_assert_uint_eq(context->view.last.index, last);
    ck_assert_uint_eq(app_rollouts_deadline_ms(&fixture.node->rollouts), UINT64_MAX);
    ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_RUNNING), 0);
}
END_TEST

/* Three of six silent instances are enough to halt removals. */
START_TEST(silent_canaries_are_blamed)
{
    start("h", _i == 0 ? 1 : 3);
    const uint64_t warnings = rk_log_count(RK_LOG_WARN);
    silence_from(2);
    live_for(2 * READY_MS);
    ck_assert(_i == 1 || rk_log_count(RK_LOG_WARN) == warnings + 1);
    ck_assert_int_eq(fixture.node->check_expiry.clock.is_outage, _i == 1);
    ck_assert_int_eq(rollout().state, SM_ROLLOUT_FAILED);
    ck_assert_int_eq(rollout().reason, SM_ROLLOUT_SILENT);
    ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_FAILED), 1);
    ck_assert_uint_eq(fixture.node->status.meters->app_alerts.items[0].version, 2);
    put("shop/v", "1");
    live_for(2 * APP_CENSUS_INTERVAL_MS);
    ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_FAILED), 0);
}
END_TEST

static void wake_ignore(void *unused)
{
    (void)unused;
}

/* The settings 1 and 2 are secrets. */
START_TEST(failure_is_logged_with_the_masked_output_of_the_check)
{
    struct log_tap *tap = log_tap_open(RK_LOG_WARN, RK_LOG_LOGFMT, wake_ignore, NULL);
    struct rk_buf lines;

    commit_command(
        &(struct sm_command){.type = SM_COMMAND_SECRET_ADD, .secret_prefix = text("shop/")});
    start("h", 1);
    for (uint32_t i = 0; i < COPIES; i++) {
        copies[i].failure = "2 is not 1 or 3\n\033[0m";
    }
    live_for(2 * READY_MS);
    ck_assert_int_eq(rollout().reason, SM_ROLLOUT_UNHEALTHY);
    rk_buf_init(&lines, LOG_TAP_READ_SIZE_MAX);
    log_tap_read(tap, &lines);
    log_tap_close(tap);
    rk_buf_append_byte(&lines, '\0');
    ck_assert_msg(strstr((const char *)lines.data,
                         " output=\"(secret) is not (secret) or 3\\u000a\\u001b[0m\"\n") != NULL,
                  "%s", (const char *)lines.data);
    rk_buf_done(&lines);
}
END_TEST

START_TEST(network_fault_pauses_until_it_ends_or_lasts_too_long)
{
    start("h", 1);
    silence_from(1);
    live_for(2 * READY_MS);
    ck_assert_int_eq(rollout().reason, SM_ROLLOUT_HEALTH_UNKNOWN);
    ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_PAUSED), 1);
    if (_i == 0) {
        silence_from(UINT64_MAX);
        assert_succeeds();
    } else {
        fixture.node->check_expiry.clock.outage_ms = CHECK_CLOCK_OUTAGE_MS;
        live_for(1000);
        ck_assert_int_ne(rollout().state, SM_ROLLOUT_PAUSED);
    }
}
END_TEST

START_TEST(canary_on_a_dead_member_is_not_blamed)
{
    start("n3", 1);
    is_n3_dead = true;
    silence_from(2);
    live_for(3 * READY_MS);
    ck_assert_int_eq(rollout().reason, SM_ROLLOUT_HEALTH_UNKNOWN);
    ck_assert_uint_eq(rollout().chosen_count, 1);
    is_n3_dead = false;
    silence_from(UINT64_MAX);
    assert_succeeds();
}
END_TEST

/* The causes: a member dies for good, the leader changes, the leader stalls, and a restore blocks the log. */
START_TEST(bake_starts_again_after_a_gap_in_the_checks)
{
    start("h", 1);
    live_for(1000);
    if (_i == 0) {
        is_n3_dead = true;
    } else if (_i == 1) {
        step_down();
        lead_again();
    } else if (_i == 2) {
        fixture.node->health.last_turn_ms = 0;
    } else {
        proposals->restore_gate =
            (struct restore_gate){.id = 1, .term = 1, .heard_ms = fixture.now_ms};
        live_for(200);
        proposals->restore_gate.id = 0;
    }
    live_for(BAKE_MS - 1000);
    ck_assert_uint_eq(rollout().step, 0);
    assert_succeeds();
}
END_TEST

START_TEST(canary_behind_an_overloaded_follower_is_not_blamed)
{
    start("h", 1);
    fixture.others_delay_ms = NODE_DELAY_MS_MAX;
    silence_from(2);
    live_for(2 * READY_MS);
    ck_assert_int_eq(rollout().state, SM_ROLLOUT_PAUSED);
    ck_assert_uint_eq(rollout().step, 0);
    ck_assert_uint_eq(registry_tally(&state()->registry, REGISTRY_SERVICE).critical, 0);
    fixture.others_delay_ms = 0;
    silence_from(UINT64_MAX);
    assert_succeeds();
}
END_TEST

/* _i: whether the log is blocked as well, so that evidence may be lost. */
START_TEST(long_bake_passes_despite_occasional_overloads)
{
    start("h", 1);
    struct sm_app_definition definition = definition_of("shop", "shop/");
    definition.policy = app_of("shop").definition.policy;
    definition.policy.bake_ms = 4 * READY_MS;
    ck_assert_int_eq(set_app(definition), RK_OK);
    live_for(4 * READY_MS - 3000);
    fixture.others_delay_ms = NODE_DELAY_MS_MAX;
    live_for(1000);
    if (_i == 1) {
        fixture.node->rollouts.blocked_until_ms = fixture.node->context.now_ms + 1000;
    }
    fixture.others_delay_ms = 0;
    live_for(READY_MS);
    ck_assert_uint_eq(rollout().step, 0);
    live_for(READY_MS);
    ck_assert_uint_eq(rollout().step, _i == 0);
}
END_TEST

START_TEST(overdue_step_is_stuck_unless_it_is_a_pause)
{
    define_shop(instances(1), (struct sm_app_amount){SM_APP_PAUSE, 0});
    if (_i == 0) {
        put("shop/v", "2");
        run_for(2 * APP_CENSUS_INTERVAL_MS);
    } else {
        start_copies("h");
        live_for(2 * BAKE_MS);
    }
    ck_assert_uint_eq(figure(_i == 0 ? RK_FIGURE_ROLLOUTS_WAITING : RK_FIGURE_ROLLOUTS_PAUSED), 1);
    const uint64_t limit_ms = rollout().step_ms + BAKE_MS + READY_MS + APP_CENSUS_STUCK_MS;
    for (uint64_t late_ms = 0; late_ms < 2; late_ms++) {
        fixture_advance(APP_CENSUS_INTERVAL_MS);
        (void)app_census_turn(&fixture.node->census, state(), fixture.now_ms, limit_ms + late_ms,
                              fixture.node->status.meters);
        ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_STUCK), _i == 0 ? late_ms : 0);
    }
}
END_TEST

START_TEST(broken_apps_are_counted_across_slices)
{
    char name[16];

    put("good/v", "1");
    for (uint32_t i = 0; i < 2 * APP_CENSUS_SLICE + 2; i++) {
        (void)snprintf(name, sizeof(name), "a%u", i);
        ck_assert_int_eq(set_app(definition_of(name, i % 2 == 0 ? "good/" : "bad/")), RK_OK);
    }
    run_for(2 * APP_CENSUS_INTERVAL_MS);
    ck_assert_uint_eq(figure(RK_FIGURE_APPS_BROKEN), APP_CENSUS_SLICE + 1);
    put("bad/v", "1");
    run_for(2 * APP_CENSUS_INTERVAL_MS);
    ck_assert_uint_eq(figure(RK_FIGURE_APPS_BROKEN), 0);
}
END_TEST

START_TEST(change_that_waits_for_a_missing_predecessor_is_stuck)
{
    struct sm_app_definition definition = definition_of("shop", "shop/");

    definition.after = text("pilot");
    put("shop/v", "1");
    ck_assert_int_eq(set_app(definition), RK_OK);
    for (uint32_t i = 0; i < 3; i++) {
        put("shop/v", i == 1 ? "2" : "1");
        run_for(2 * APP_CENSUS_INTERVAL_MS);
        ck_assert_uint_eq(figure(RK_FIGURE_ROLLOUTS_STUCK), i == 1);
    }
}
END_TEST

START_TEST(newest_failures_are_named_when_there_are_too_many)
{
    const struct rk_app_alerts *alerts = &fixture.node->status.meters->app_alerts;
    uint32_t new_count = 0;
    char name[16];

    for (uint32_t i = 0; i < RK_APP_ALERTS_MAX + 3; i++) {
        (void)snprintf(name, sizeof(name), "old%u", i);
        ck_assert_int_eq(set_app(definition_of(name, "bad/")), RK_OK);
    }
    run_for(2 * APP_CENSUS_INTERVAL_MS);
    ck_assert_int_eq(set_app(definition_of("a-new", "bad/")), RK_OK);
    ck_assert_int_eq(set_app(definition_of("z-new", "bad/")), RK_OK);
    run_for(2 * APP_CENSUS_INTERVAL_MS);
    ck_assert_uint_eq(figure(RK_FIGURE_APPS_BROKEN), RK_APP_ALERTS_MAX + 5);
    ck_assert_uint_eq(alerts->count, RK_APP_ALERTS_MAX);
    for (uint32_t i = 0; i < alerts->count; i++) {
        new_count += strstr(alerts->items[i].name, "-new") != NULL;
    }
    ck_assert_uint_eq(new_count, 2);
    put("bad/v", "1");
    run_for(2 * APP_CENSUS_INTERVAL_MS);
    ck_assert_uint_eq(alerts->count, 0);
}
END_TEST

TEST_SUITE(rollouts)
{
    tcase_add_checked_fixture(tcase, apps_open, fixture_close);
    tcase_add_test(tcase, good_change_is_promoted_and_then_writes_nothing);
    tcase_add_loop_test(tcase, silent_canaries_are_blamed, 0, 2);
    tcase_add_test(tcase, failure_is_logged_with_the_masked_output_of_the_check);
    tcase_add_loop_test(tcase, network_fault_pauses_until_it_ends_or_lasts_too_long, 0, 2);
    tcase_add_test(tcase, canary_on_a_dead_member_is_not_blamed);
    tcase_add_test(tcase, canary_behind_an_overloaded_follower_is_not_blamed);
    tcase_add_loop_test(tcase, bake_starts_again_after_a_gap_in_the_checks, 0, 4);
    tcase_add_loop_test(tcase, long_bake_passes_despite_occasional_overloads, 0, 2);
    tcase_add_loop_test(tcase, overdue_step_is_stuck_unless_it_is_a_pause, 0, 2);
    tcase_add_test(tcase, broken_apps_are_counted_across_slices);
    tcase_add_test(tcase, change_that_waits_for_a_missing_predecessor_is_stuck);
    tcase_add_test(tcase, newest_failures_are_named_when_there_are_too_many);
}
