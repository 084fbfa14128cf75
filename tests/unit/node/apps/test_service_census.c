/* The health of services on a whole node: its metrics, and the time at which an instance began to fail. */
#include "api/catalog/catalog_render.h"
#include "api/timestamp.h"
#include "registry/check.h"
#include "registry/report.h"
#include "support/registrations.h"
#include "unit/node/apps/apps_fixture.h"

/* Sets a check of the instance `id` of `service`, or of the host if `id` is empty. An empty `check` sets none. */
static void set(const char *host, const char *service, const char *id, const char *check,
                enum registry_status status)
{
    struct registration_parts parts;
    struct sm_command command = {.type = SM_COMMAND_CATALOG_REGISTER};

    registration_parts_init(&parts);
    command.registration = registration_begin(&parts, host, "127.0.0.1");
    if (*id != '\0') {
        registration_service(&parts, &command.registration, id, service, 0);
    }
    if (*check != '\0') {
        registration_check(&parts, &command.registration, check, id, status);
    }
    commit_command(&command);
    registration_parts_done(&parts);
    step();
}

/* Registers an instance on a host of its own. The letters are those of `mixes`. */
static void add(const char *service, uint32_t number, char kind)
{
    char host[32];

    (void)snprintf(host, sizeof(host), "%s-%04u", service, number);
    set(host, service, "i", kind == '-' ? "" : "own",
        strchr("cMH", kind) != NULL ? REGISTRY_CRITICAL
        : kind == 'w'               ? REGISTRY_WARNING
                                    : REGISTRY_PASSING);
    if (kind == 'm' || kind == 'M') {
        set(host, service, "i", REGISTRY_SERVICE_MAINTENANCE ":i", REGISTRY_CRITICAL);
    } else if (kind == 'H' || kind == 'h') {
        set(host, "", "", kind == 'H' ? REGISTRY_NODE_MAINTENANCE : "disk", REGISTRY_CRITICAL);
    }
}

static const struct rk_services *counted(void)
{
    run_for(3 * SERVICE_CENSUS_INTERVAL_MS);
    return &fixture.node->status.meters->services;
}

static uint64_t down_count(void)
{
    return atomic_load(&fixture.node->status.meters->figures[RK_FIGURE_SERVICES_DOWN]);
}

/* p, w, c: the status of its check. -: no check. h: its host fails. m: in maintenance. M: also failing. H: failing, and its
 * host is in maintenance. */
static const struct {
    const char *kinds;
    uint32_t counts[RK_HEALTHS];
    bool is_down;
} mixes[] = {
    {"cc", {0, 0, 2, 0}, true},   {"pcc", {1, 0, 2, 0}, false}, {"ccp", {1, 0, 2, 0}, false},
    {"cwc", {0, 1, 2, 0}, false}, {"c-", {1, 0, 1, 0}, false},  {"hc", {0, 0, 2, 0}, true},
    {"mMH", {0, 0, 0, 3}, false}, {"mc", {0, 0, 1, 1}, true},   {"cH", {0, 0, 1, 1}, true},
};

START_TEST(service_is_down_if_all_instances_outside_maintenance_fail)
{
    add("a", 0, 'p');
    add("z", 0, 'p');
    for (uint32_t i = 0; mixes[_i].kinds[i] != '\0'; i++) {
        add("web", i, mixes[_i].kinds[i]);
    }
    const struct rk_services *all = counted();
    ck_assert_uint_eq(all->count, 3);
    ck_assert_str_eq(all->items[1].name, "web");
    ck_assert_mem_eq(all->items[1].counts, mixes[_i].counts, sizeof(mixes[_i].counts));
    ck_assert_int_eq(all->items[1].is_down, mixes[_i].is_down);
    ck_assert_uint_eq(down_count(), mixes[_i].is_down);
}
END_TEST

START_TEST(change_of_only_a_check_or_an_instance_is_counted)
{
    add("web", 0, 'p');
    ck_assert(!counted()->items[0].is_down);
    add("web", 0, 'c');
    ck_assert(counted()->items[0].is_down);
    set("web-0000", "web", "unchecked", "", REGISTRY_PASSING);
    ck_assert(!counted()->items[0].is_down);
}
END_TEST

START_TEST(large_service_is_counted_in_slices)
{
    static struct service_census census;
    const uint32_t count = SERVICE_CENSUS_SLICE + 3;
    struct rk_meters *meters = fixture.node->status.meters;
    uint32_t turns_count = 1;

    for (uint32_t i = 0; i < count; i++) {
        add("web", i, i == (_i == 0 ? 0 : count - 1) ? 'p' : 'c');
    }
    memset(&census, 0, sizeof(census));
    while (service_census_turn(&census, state(), 0, meters)) {
        turns_count++;
    }
    ck_assert_uint_eq(turns_count, 3);
    ck_assert_uint_eq(census.due_ms, SERVICE_CENSUS_INTERVAL_MS + 2 * SERVICE_CENSUS_REST_MS);
    ck_assert_uint_eq(meters->services.items[0].counts[RK_HEALTH_PASSING], 1);
    ck_assert_uint_eq(meters->services.items[0].counts[RK_HEALTH_CRITICAL], count - 1);
}
END_TEST

/* Every `_i`-th service is down, which includes the first, the last that fits and the last of all. */
START_TEST(services_that_are_down_are_named_when_there_are_too_many)
{
    const uint32_t count = RK_SERVICES_MAX + 21;
    uint32_t expected = 0;
    uint32_t named = 0;
    char name[16];

    for (uint32_t i = 0; i < count; i++) {
        const bool is_down = i % (uint32_t)_i == 0 || i == RK_SERVICES_MAX - 1;
        (void)snprintf(name, sizeof(name), "s%04u", i);
        add(name, 0, is_down ? 'c' : 'p');
        expected += is_down;
    }
    const struct rk_services *all = counted();
    for (uint32_t i = 0; i < all->count; i++) {
        named += all->items[i].is_down;
    }
    ck_assert_uint_eq(all->count, RK_SERVICES_MAX);
    ck_assert_uint_eq(down_count(), expected);
    ck_assert_uint_eq(named, expected < RK_SERVICES_MAX ? expected : RK_SERVICES_MAX);
}
END_TEST

/* -- the start of a failure -- */

static void history_enable(void)
{
    fixture.wall_ms = UINT64_C(1800000000000);
    commit_command(&(struct sm_command){.type = SM_COMMAND_VERSIONS_CONFIG,
                                        .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED,
                                                            .is_enabled = true,
                                                            .wall_ms = fixture.wall_ms}});
}

/* Lets both clocks advance, and returns the time. */
static uint64_t later(void)
{
    for (uint32_t i = 0; i < 100; i++) {
        fixture.wall_ms += 10;
        run_for(10);
    }
    return fixture.wall_ms;
}

/* Of the first instance of web. 0: no time is shown. */
static void expect_since(uint64_t since_ms)
{
    struct catalog_instances instances;
    struct catalog_instance instance;
    char time[TIMESTAMP_SIZE];
    char expected[2 * TIMESTAMP_SIZE];
    struct rk_json json;
    struct rk_buf buf;

    timestamp_format(since_ms, time);
    (void)snprintf(expected, sizeof(expected), "{\"FailingSince\":\"%s\"}", time);
    rk_buf_init(&buf, sizeof(expected));
    rk_json_init(&json, &buf, false);
    catalog_instances_begin(&instances, state(), text("web"));
    ck_assert(catalog_instances_next(&instances, state(), &instance));
    rk_json_object_begin(&json);
    catalog_failure_render(&json, state(), &instance);
    rk_json_object_end(&json);
    rk_buf_append_byte(&buf, 0);
    ck_assert_str_eq((const char *)buf.data, since_ms != 0 ? expected : "{}");
    rk_buf_done(&buf);
}

START_TEST(failure_keeps_its_start_until_the_instance_recovers)
{
    history_enable();
    set("h", "web", "i", "a", REGISTRY_WARNING);
    expect_since(0);
    const uint64_t began_ms = later();
    set("h", "web", "i", "a", REGISTRY_CRITICAL);
    later();
    struct registry_item check;
    struct rk_buf items;
    ck_assert(registry_get(&state()->registry, REGISTRY_CHECK, text("h"), text("a"), &check));
    const raft_index index = check.modify_index;
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                          .node = text("h"),
                                                          .id = text("a"),
                                                          .modify_index = index,
                                                          .status = REGISTRY_CRITICAL,
                                                          .output = text("another output")});
    commit_command(
        &(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    rk_buf_done(&items);
    later();
    ck_assert(registry_get(&state()->registry, REGISTRY_CHECK, text("h"), text("a"), &check));
    ck_assert_uint_gt(check.modify_index, index);
    expect_since(began_ms);
    set("h", "web", "i", "b", REGISTRY_CRITICAL);
    set("h", "web", "i", "a", REGISTRY_PASSING);
    expect_since(began_ms);
    set("h", "web", "i", "b", REGISTRY_PASSING);
    expect_since(0);
    const uint64_t again_ms = later();
    set("h", "web", "i", "a", REGISTRY_CRITICAL);
    expect_since(again_ms);
}
END_TEST

START_TEST(earlier_failure_of_host_and_instance_counts)
{
    history_enable();
    set("h", "web", "i", REGISTRY_SERVICE_MAINTENANCE ":i", REGISTRY_CRITICAL);
    set("h", "", "", REGISTRY_NODE_MAINTENANCE, REGISTRY_CRITICAL);
    expect_since(0);
    const uint64_t began_ms = later();
    set("h", "web", _i == 0 ? "i" : "", "first", REGISTRY_CRITICAL);
    later();
    set("h", "web", _i == 0 ? "" : "i", "second", REGISTRY_CRITICAL);
    expect_since(began_ms);
}
END_TEST

START_TEST(failure_of_unknown_start_is_not_dated_by_a_later_one)
{
    set("h", "web", "i", "own", REGISTRY_CRITICAL);
    expect_since(0);
    history_enable();
    later();
    set("h", "", "", "disk", REGISTRY_CRITICAL);
    expect_since(0);
}
END_TEST

/* After downtime, a report can be logged before the leader has corrected the clock. */
START_TEST(start_of_a_failure_is_unknown_after_the_clock_is_corrected)
{
    history_enable();
    const uint64_t began_ms = later();
    set("h", "web", "i", "own", REGISTRY_CRITICAL);
    expect_since(began_ms);
    fixture.wall_ms = _i == 0 ? fixture.wall_ms + 60000 : fixture.wall_ms - 60000;
    later();
    expect_since(0);
}
END_TEST

TEST_SUITE(service_census)
{
    tcase_add_checked_fixture(tcase, apps_open, fixture_close);
    tcase_add_loop_test(tcase, service_is_down_if_all_instances_outside_maintenance_fail, 0,
                        sizeof(mixes) / sizeof(mixes[0]));
    tcase_add_test(tcase, change_of_only_a_check_or_an_instance_is_counted);
    tcase_add_loop_test(tcase, large_service_is_counted_in_slices, 0, 2);
    tcase_add_loop_test(tcase, services_that_are_down_are_named_when_there_are_too_many, 1, 3);
    tcase_add_test(tcase, failure_keeps_its_start_until_the_instance_recovers);
    tcase_add_loop_test(tcase, earlier_failure_of_host_and_instance_counts, 0, 2);
    tcase_add_test(tcase, failure_of_unknown_start_is_not_dated_by_a_later_one);
    tcase_add_loop_test(tcase, start_of_a_failure_is_unknown_after_the_clock_is_corrected, 0, 2);
}
