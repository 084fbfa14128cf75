/* Tests of status/vitals.c: when the speed of the disk becomes known. */
#include "node/status/vitals.h"

#include "support/run.h"
#include "unit/node/node_fixture.h"

/* Each sync is sampled separately, as in a quiet cluster. */
static const struct {
    uint64_t syncs_ms[10];
    bool is_slow;
    raft_node_id leader;
} cases[] = {
    {{1, 1, 1, 140, 140}, true, 1},
    {{1, 900, 1, 900}, false, 1},
    {{60, 60, 60, 60, 60, 60}, false, 1},
    {{60, 60, 60, 60, 60, 60, 60}, true, 1},
    {{140, 140, 1, 1, 1, 1, 1, 1, 1}, false, 1},
    {{140, 140, 1}, false, 1},
    {{1, 1, 1, 1, 1, 1, 140, 140}, true, 1},
    {{140, 140, 140, 140, 140, 140, 140, 1}, true, 1},
    {{110, 110, 90, 110, 110, 90, 90}, true, 1},
    {{900, 1}, false, 0},
    {{1, 900}, true, 0},
    {{1, 140}, false, 0},
};

START_TEST(very_slow_disk_is_known_before_the_window_is_full)
{
    struct rk_meters *meters = rk_meters_new(0, 0);
    struct vitals_sampler sampler = {.vitals = {.sync_us = 0}};

    fixture.options.election_timeout_ms = 400;
    fixture.node->context.view.leader = cases[_i].leader;
    for (const uint64_t *ms = cases[_i].syncs_ms; *ms != 0; ms++) {
        rk_meter_add(rk_meter_of(meters, RK_METER_DISK, 0), RK_MEASURE_DISK_SYNC, *ms * 1000, 1);
        vitals_sample(&sampler, &fixture.node->context, meters);
        vitals_sample(&sampler, &fixture.node->context, meters);
    }
    ck_assert_int_eq(sampler.vitals.sync_us >= 50000, cases[_i].is_slow);
    rk_meters_free(meters);
}
END_TEST

TEST_SUITE(vitals)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_loop_test(tcase, very_slow_disk_is_known_before_the_window_is_full, 0,
                        sizeof(cases) / sizeof(cases[0]));
}
