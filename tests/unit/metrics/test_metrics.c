/* Tests src/metrics with hand-made readings. */
#include <check.h>
#include <string.h>
#include <unistd.h>

#include "metrics/metrics.h"
#include "support/run.h"

static struct metrics_reading reading;
static struct rk_buf out;

static void setup(void)
{
    reading = (struct metrics_reading){.node = "n1", .version = "1.2"};
    rk_buf_init(&out, 1 << 20);
}

static void teardown(void)
{
    rk_buf_done(&out);
}

static bool out_has(const char *text)
{
    rk_buf_append_byte(&out, '\0');
    ck_assert_int_eq(rk_buf_status(&out), RK_OK);
    return strstr((const char *)out.data, text) != NULL;
}

static bool text_has(const char *text)
{
    rk_buf_reset(&out);
    metrics_write_prometheus(&reading, &out);
    return out_has(text);
}

static bool json_has(const char *text)
{
    struct rk_json json;

    rk_buf_reset(&out);
    rk_json_init(&json, &out, false);
    metrics_write_consul(&reading, &json);
    return out_has(text);
}

static void observe(enum rk_measure_id id, uint64_t value)
{
    struct rk_histogram histogram = {.sum = 0};

    rk_histogram_add(&histogram, value, 1);
    rk_histogram_collect(&histogram, &reading.meters.measures[id]);
}

START_TEST(times_are_seconds_and_nothing_is_rounded)
{
    reading.values[METRIC_CPU_US] = 3000050;
    reading.values[METRIC_LEADER_CONTACT_MS] = 7;
    reading.values[METRIC_TERM] = UINT64_MAX - 1;
    ck_assert(text_has("_total counter\nprocess_cpu_seconds_total 3.00005\n"));
    ck_assert(text_has("\nraftkv_raft_leader_contact_age_seconds 0.007\n"));
    ck_assert(text_has("\nraftkv_raft_term 18446744073709551614\n"));
}
END_TEST

START_TEST(what_is_absent_has_no_series)
{
    reading.values[METRIC_DISK_FREE_BYTES] = METRIC_ABSENT;
    ck_assert(text_has("# TYPE raftkv_disk_free_bytes gauge\n# HELP"));
    ck_assert(!json_has("raftkv_disk_free_bytes"));
}
END_TEST

START_TEST(a_name_stays_inside_its_label)
{
    reading.peers[reading.peers_count++].name = "a\"} 1\nb\\";
    ck_assert(text_has("\nraftkv_peer_up{peer=\"a\\\"} 1\\nb\\\\\"} 0\n"));
}
END_TEST

START_TEST(a_bucket_counts_all_up_to_its_bound)
{
    observe(RK_MEASURE_BATCH_ENTRIES, 1);
    observe(RK_MEASURE_BATCH_ENTRIES, 31);
    observe(RK_MEASURE_BATCH_ENTRIES, 32);
    ck_assert(text_has("\nraftkv_batch_entries_bucket{le=\"1\"} 1\n"
                       "raftkv_batch_entries_bucket{le=\"7\"} 1\n"
                       "raftkv_batch_entries_bucket{le=\"31\"} 2\n"
                       "raftkv_batch_entries_bucket{le=\"127\"} 3\n"));
}
END_TEST

START_TEST(a_time_beyond_all_bounds_is_in_the_last_bucket)
{
    observe(RK_MEASURE_WRITE, 1000);
    observe(RK_MEASURE_WRITE, 500000000);
    ck_assert(text_has("{stage=\"write\",le=\"0.000512\"} 0\n"));
    ck_assert(text_has("{stage=\"write\",le=\"0.001024\"} 1\n"));
    ck_assert(text_has("{stage=\"write\",le=\"16.777216\"} 1\n"));
    ck_assert(text_has("{stage=\"write\",le=\"+Inf\"} 2\n"
                       "raftkv_stage_duration_seconds_sum{stage=\"write\"} 500.001\n"
                       "raftkv_stage_duration_seconds_count{stage=\"write\"} 2\n"));
}
END_TEST

START_TEST(json_has_the_shape_of_consul)
{
    reading.wall_ms = 1502160910000;
    reading.meters.span_us = 8000000;
    reading.values[METRIC_CHECKS_WARNING] = 3;
    for (uint64_t entries = 2; entries <= 6; entries += 2) {
        observe(RK_MEASURE_BATCH_ENTRIES, entries);
    }
    ck_assert(json_has("{\"Timestamp\":\"2017-08-08 02:55:10 +0000 UTC\",\"Gauges\":[{"));
    ck_assert(json_has("}],\"Points\":[],\"Counters\":[{"));
    ck_assert(json_has("\"raftkv_checks\",\"Value\":3,\"Labels\":{\"status\":\"warning\"}}"));
    ck_assert(json_has("{\"Name\":\"raftkv_batch_entries\",\"Count\":3,\"Rate\":1.5,\"Sum\":12,"
                       "\"Min\":2,\"Max\":6,\"Mean\":4,\"Stddev\":2,\"Labels\":{}}"));
}
END_TEST

START_TEST(a_reading_with_all_series_is_under_200_kb)
{
    reading.http_loops_count = RK_METER_HTTP_MAX;
    while (reading.peers_count < RAFT_MEMBERS_MAX) {
        reading.peers[reading.peers_count++].name = "a-member-with-a-rather-long-name";
    }
    while (reading.answers_count <= RK_TALLY_PAIRS_MAX) {
        reading.answers[reading.answers_count++] = (struct metrics_answers){
            "DELETE", "/v1/operator/autopilot/configuration", 200, 1000000000000};
    }
    ck_assert(text_has("{thread=\"http-64\"}"));
    ck_assert_uint_le(out.size, 200000);
}
END_TEST

START_TEST(an_open_descriptor_is_counted)
{
    metrics_read_process(reading.values);
    const uint64_t before = reading.values[METRIC_FDS];
    const int fd = dup(STDERR_FILENO);

    metrics_read_process(reading.values);
    ck_assert_int_eq(close(fd), 0);
    ck_assert_uint_eq(reading.values[METRIC_FDS], before + 1);
}
END_TEST

TEST_SUITE(metrics)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, times_are_seconds_and_nothing_is_rounded);
    tcase_add_test(tcase, what_is_absent_has_no_series);
    tcase_add_test(tcase, a_name_stays_inside_its_label);
    tcase_add_test(tcase, a_bucket_counts_all_up_to_its_bound);
    tcase_add_test(tcase, a_time_beyond_all_bounds_is_in_the_last_bucket);
    tcase_add_test(tcase, json_has_the_shape_of_consul);
    tcase_add_test(tcase, a_reading_with_all_series_is_under_200_kb);
    tcase_add_test(tcase, an_open_descriptor_is_counted);
}
