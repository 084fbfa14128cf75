/* The times of the key history when the leader's clock is wrong. */
#include "statemachine/levels.h"
#include "statemachine/versions/timeline.h"

#include "support/run.h"
#include "versions_fixture.h"

#define SECOND_MS INT64_C(1000)
#define HOUR_MS   (3600 * SECOND_MS)
#define YEAR_MS   (8760 * HOUR_MS)

static struct replica replica;

static void setup(void)
{
    replica = replica_at_level(SM_TIMELINE_LEVEL);
}

static void teardown(void)
{
    sm_free(replica.sm);
}

static void start_at_level_8(void)
{
    sm_free(replica.sm);
    replica = replica_at_level(SM_EVICTION_LEVEL);
}

static void upgrade(void)
{
    const struct sm_command raise = {.type = SM_COMMAND_FEATURE_LEVEL,
                                     .feature_level.level = SM_TIMELINE_LEVEL};

    (void)replica_apply(&replica, &raise, NULL);
}

static void put(const char *key, const char *value)
{
    const struct sm_command command = {.type = SM_COMMAND_KV_PUT,
                                       .put = {.key = bytes_of(key), .value = bytes_of(value)}};

    (void)replica_apply(&replica, &command, "why");
}

/* Lets time pass, and returns the true time in the middle of that period. */
static uint64_t wait_ms(int64_t ms)
{
    replica.time_ms += (uint64_t)ms;
    return EPOCH_MS + replica.time_ms - (uint64_t)ms / 2;
}

/* The leader notices at once that its clock has changed. */
static void set_clock(int64_t offset_ms)
{
    replica.clock_offset_ms = offset_ms;
    replica_trim(&replica, SM_VERSIONS_SIZE_MAX);
}

static void restart_after(int64_t downtime_ms)
{
    replica.elections++;
    set_clock(replica.clock_offset_ms + downtime_ms);
}

/* Returns the value of the key at the time, or else the reason why there is none. */
static const char *value_at(const char *key, uint64_t wall_ms)
{
    static char value[16];
    const struct sm_root root = view_of(&replica);
    struct sm_versions_point point;
    struct sm_kv_entry entry;
    const enum sm_versions_status status = sm_versions_resolve_time(
        &root, (struct sm_versions_scope){.key = bytes_of(key), .is_prefix = true}, wall_ms,
        &point);

    if (status != SM_VERSIONS_AVAILABLE) {
        return status == SM_VERSIONS_AMBIGUOUS ? "ambiguous" : "gone";
    }
    if (!sm_versions_get(&root, bytes_of(key), point.index, &entry)) {
        return "missing";
    }
    memset(value, 0, sizeof(value));
    rk_bytes_copy(value, entry.value);
    return value;
}

static uint32_t count_since(const char *key, bool is_prefix, uint64_t wall_ms)
{
    const struct sm_root root = view_of(&replica);
    const struct sm_versions_query query = {.scope = {bytes_of(key), is_prefix},
                                            .since_wall_ms = wall_ms};
    struct sm_version versions[8];

    return sm_versions_log(&root, &query, versions, 8);
}

static uint64_t records_count(void)
{
    return omap_total(view_of(&replica).versions.records).count;
}

static void limit_age(uint64_t max_age_ms)
{
    replica_configure(&replica, (struct sm_command_versions_config){.fields = SM_VERSIONS_FIELD_AGE,
                                                                    .max_age_ms = max_age_ms});
}

static const int64_t errors_ms[] = {YEAR_MS, -YEAR_MS, HOUR_MS, -HOUR_MS};

START_TEST(times_around_a_wrong_clock_are_true)
{
    put("k", "first");
    const uint64_t before = wait_ms(4 * SECOND_MS);
    put("k", "second");
    replica.clock_offset_ms = errors_ms[_i];
    put("k", "misdated");
    replica.clock_offset_ms = 0;
    put("other", "1");
    const uint64_t after = wait_ms(4 * SECOND_MS);
    put("k", "good");
    ck_assert_uint_eq(view_of(&replica).versions.state.wall_ms, EPOCH_MS + replica.time_ms);
    const uint64_t later = wait_ms(4 * SECOND_MS);
    put("k", "broken");
    replica_reload(&replica);

    ck_assert_str_eq(value_at("k", before), "first");
    ck_assert_str_eq(value_at("k", after), "misdated");
    ck_assert_str_eq(value_at("k", later), "good");
    for (int is_prefix = 0; is_prefix < 2; is_prefix++) {
        ck_assert_uint_eq(count_since("k", is_prefix, before), 4);
        ck_assert_uint_eq(count_since("k", is_prefix, after), 2);
    }
}
END_TEST

/* The time is asked for while the clock is still wrong, and again after it has been corrected. */
START_TEST(time_during_a_wrong_clock_is_ambiguous_for_the_keys_that_changed)
{
    put("k", "old");
    put("quiet", "old");
    set_clock(errors_ms[_i]);
    put("k", "good");
    const uint64_t during = wait_ms(10 * SECOND_MS);
    put("k", "broken");
    if (errors_ms[_i] > 0) {
        ck_assert_str_eq(value_at("k", during), "ambiguous");
    }
    set_clock(0);
    ck_assert_str_eq(value_at("k", during), "ambiguous");
    ck_assert_str_eq(value_at("quiet", during), "old");
}
END_TEST

START_TEST(time_that_the_clock_showed_twice_is_ambiguous)
{
    set_clock(60 * SECOND_MS);
    put("k", "first");
    const uint64_t once = wait_ms(100 * SECOND_MS);
    set_clock(0);
    put("k", "second");
    const uint64_t twice = wait_ms(100 * SECOND_MS);
    const uint64_t later = wait_ms(100 * SECOND_MS);
    put("k", "third");
    ck_assert_str_eq(value_at("k", once), "ambiguous");
    ck_assert_str_eq(value_at("k", twice), "ambiguous");
    ck_assert_str_eq(value_at("k", later), "second");
}
END_TEST

/* The clock was behind for so long that it also showed this time, but only after the next write. */
START_TEST(time_is_also_read_by_the_clocks_around_a_jump)
{
    (void)wait_ms(HOUR_MS);
    set_clock(-60 * SECOND_MS);
    (void)wait_ms(600 * SECOND_MS);
    put("k", "good");
    const uint64_t point = wait_ms(10 * SECOND_MS);
    put("k", "broken");
    (void)wait_ms(600 * SECOND_MS);
    set_clock(0);
    ck_assert_str_eq(value_at("k", point), "ambiguous");
}
END_TEST

START_TEST(time_while_the_cluster_was_down_has_the_state_before)
{
    put("k", "good");
    const uint64_t down = EPOCH_MS + replica.time_ms + 5 * SECOND_MS;
    for (uint32_t i = 0; i <= (uint32_t)_i * 2 * TIMELINE_STEPS_MAX; i++) {
        restart_after(10 * SECOND_MS);
        put("k", i % 2 == 0 ? "broken" : "other");
        (void)wait_ms(HOUR_MS);
    }
    ck_assert_str_eq(value_at("k", down), "good");
}
END_TEST

START_TEST(times_before_forgotten_jumps_are_ambiguous)
{
    struct timeline timeline;

    put("k", "first");
    const uint64_t early = wait_ms(4 * SECOND_MS);
    for (uint32_t i = 0; i < TIMELINE_STEPS_MAX; i++) {
        set_clock(YEAR_MS);
        put("k", i % 2 == 0 ? "even" : "odd");
        set_clock(0);
    }
    const uint64_t late = wait_ms(4 * SECOND_MS);
    put("k", "last");
    replica_reload(&replica);
    timeline_read(view_of(&replica).versions.notes, &timeline);
    ck_assert_uint_gt(timeline.steps[TIMELINE_STEPS_MAX - 1].position, replica.index - 2);
    ck_assert_str_eq(value_at("k", early), "ambiguous");
    ck_assert_str_eq(value_at("k", late), "odd");
}
END_TEST

START_TEST(missing_version_with_a_future_date_hides_no_later_time)
{
    set_clock(YEAR_MS);
    put("k", "1");
    put("k", "2");
    set_clock(0);
    put("k", "good");
    const uint64_t point = wait_ms(4 * SECOND_MS);
    put("k", "broken");
    replica_configure(&replica, (struct sm_command_versions_config){
                                    .fields = SM_VERSIONS_FIELD_VERSIONS, .max_versions = 3});
    ck_assert_uint_eq(records_count(), 2);
    ck_assert_str_eq(value_at("k", point), "good");
}
END_TEST

START_TEST(frozen_history_continues_with_true_times_after_an_upgrade)
{
    start_at_level_8();
    put("k", "first");
    const uint64_t before = wait_ms(4 * SECOND_MS);
    put("k", "second");
    set_clock(YEAR_MS);
    set_clock(0);
    put("k", "frozen");
    const uint64_t frozen = wait_ms(4 * SECOND_MS);
    put("k", "good");
    ck_assert_uint_gt(view_of(&replica).versions.state.wall_ms, EPOCH_MS + YEAR_MS);
    ck_assert_ptr_null(view_of(&replica).versions.notes);

    upgrade();
    set_clock(0);
    const uint64_t after = wait_ms(4 * SECOND_MS);
    put("k", "broken");
    ck_assert_str_eq(value_at("k", before), "first");
    ck_assert_str_eq(value_at("k", frozen), "ambiguous");
    ck_assert_str_eq(value_at("k", after), "good");

    limit_age(HOUR_MS);
    set_clock(0);
    ck_assert_uint_eq(records_count(), 5);
    (void)wait_ms(HOUR_MS - 2 * SECOND_MS);
    set_clock(0);
    ck_assert_uint_eq(records_count(), 1);
}
END_TEST

/* In the last four cases the clock is wrong after a restart. */
START_TEST(wrong_clock_does_not_change_the_age_of_versions)
{
    limit_age(HOUR_MS / 2);
    put("a", "1");
    (void)wait_ms(HOUR_MS / 3);
    replica.elections += (raft_term)_i / 4;
    set_clock(errors_ms[_i % 4]);
    put("b", "1");
    set_clock(0);
    ck_assert_uint_eq(records_count(), 2);
    (void)wait_ms(HOUR_MS / 3);
    set_clock(0);
    ck_assert_uint_eq(records_count(), 1);
    (void)wait_ms(HOUR_MS / 3);
    set_clock(0);
    ck_assert_uint_eq(records_count(), 0);
}
END_TEST

START_TEST(member_with_a_wrong_clock_can_change_the_settings)
{
    put("k", "1");
    replica.clock_offset_ms = YEAR_MS;
    limit_age(HOUR_MS);
    ck_assert_uint_eq(view_of(&replica).versions.state.wall_ms, EPOCH_MS + replica.time_ms);
}
END_TEST

START_TEST(backup_with_a_future_date_does_not_affect_later_times)
{
    struct replica source = replica_at_level(SM_EVICTION_LEVEL);

    source.clock_offset_ms = YEAR_MS;
    replica_trim(&source, SM_VERSIONS_SIZE_MAX);
    replica_restore(&replica, &source);
    sm_free(source.sm);
    put("k", "good");
    const uint64_t point = wait_ms(4 * SECOND_MS);
    put("k", "broken");
    ck_assert_str_eq(value_at("k", point), "good");
    ck_assert_str_eq(value_at("k", EPOCH_MS), "gone");
}
END_TEST

TEST_SUITE(sm_timeline)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, times_around_a_wrong_clock_are_true, 0, 4);
    tcase_add_loop_test(tcase, time_during_a_wrong_clock_is_ambiguous_for_the_keys_that_changed, 0,
                        4);
    tcase_add_test(tcase, time_that_the_clock_showed_twice_is_ambiguous);
    tcase_add_test(tcase, time_is_also_read_by_the_clocks_around_a_jump);
    tcase_add_loop_test(tcase, time_while_the_cluster_was_down_has_the_state_before, 0, 2);
    tcase_add_test(tcase, times_before_forgotten_jumps_are_ambiguous);
    tcase_add_test(tcase, missing_version_with_a_future_date_hides_no_later_time);
    tcase_add_test(tcase, frozen_history_continues_with_true_times_after_an_upgrade);
    tcase_add_loop_test(tcase, wrong_clock_does_not_change_the_age_of_versions, 0, 8);
    tcase_add_test(tcase, member_with_a_wrong_clock_can_change_the_settings);
    tcase_add_test(tcase, backup_with_a_future_date_does_not_affect_later_times);
}
