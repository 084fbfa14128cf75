/* Measures how often the traffic judge is wrong about a first step, in seeded fleets with the default policy.
 *
 * Set TRAFFIC_SEED to use ten times as many other fleets. */
#include <stdio.h>
#include <stdlib.h>

#include "apps/traffic_judge.h"
#include "apps/traffic_meter.h"
#include "base/prng.h"
#include "support/quick.h"
#include "support/run.h"

enum {
    HOSTS_MAX = 10,
    LATENCIES_COUNT = 4096,
    /* In seconds; the simulation advances by one at a time. */
    HEARTBEAT = 5,
    SWITCH_TIME = 150,
    BURST_LENGTH = 5, /* this and the next three are means of geometric distributions */
    HOST_BURST_GAP = 120,
    SHARED_BURST_GAP = 300,
    RESET_GAP = 900,
    STUCK_TIME = 1200,
};

static const struct scenario {
    const char *name;
    uint32_t rate; /* requests per second of a typical instance */
    uint32_t bake;
    double added_errors;
    double slowdown;
    bool has_new_leader; /* so there are no baselines */
    uint32_t runs_count;
    uint32_t wrong_percent_max;
} scenarios[] = {
    {"good", 10, 120, 0, 1, false, 500, 1},
    {"10 points of errors", 10, 120, 0.1, 1, false, 200, 5},
    {"triple latency", 10, 120, 0, 3, false, 200, 5},
    {"good", 2, 120, 0, 1, false, 500, 1},
    {"10 points of errors", 2, 120, 0.1, 1, false, 200, 10},
    {"triple latency", 2, 120, 0, 3, false, 200, 10},
    {"10 points of errors", 10, 0, 0.1, 1, false, 200, 5},
    {"triple latency", 10, 0, 0, 3, false, 200, 5},
    {"good", 10, 1800, 0, 1, false, 40, 5},
    {"good", 2, 1800, 0, 1, false, 40, 10},
    {"good, under a new leader", 10, 120, 0, 1, true, 200, 10},
    {"10 points of errors, under a new leader", 10, 120, 0.1, 1, true, 200, 10},
    {"triple latency, under a new leader", 10, 120, 0, 3, true, 200, 30},
};

struct host {
    uint8_t name;
    uint32_t phase;
    double rate;
    double error_rate;
    double latency_us;
    double coldness; /* decays from 1 after a start */
    double burst;    /* the error rate that a burst adds, or 0 */
    struct traffic_sample sample;
};

static struct rk_prng prng;
static double latencies[LATENCIES_COUNT];

static double uniform(void)
{
    return (double)(rk_prng_next(&prng) >> 11) / 0x1p53;
}

/* An approximation that needs no math library. The median is 1. */
static double lognormal(double sigma)
{
    double normal = -6;

    for (uint32_t i = 0; i < 12; i++) {
        normal += uniform();
    }
    double value = 1 + sigma * normal / 1024;
    for (uint32_t i = 0; i < 10; i++) {
        value *= value;
    }
    return value;
}

static void burst_advance(double *burst, uint32_t gap)
{
    if (rk_prng_below(&prng, *burst > 0 ? BURST_LENGTH : gap) == 0) {
        *burst = *burst > 0 ? 0 : 0.1 + 0.6 * uniform();
    }
}

static void host_draw(struct host *host, uint32_t rate, double error_rate)
{
    host->phase = (uint32_t)rk_prng_below(&prng, HEARTBEAT);
    host->rate = rate * lognormal(0.3);
    host->latency_us = 20000 * lognormal(0.3);
    host->error_rate = error_rate + (rk_prng_chance(&prng, 100) ? 0.08 * uniform() : 0);
    host->sample = (struct traffic_sample){.service_id = {&host->name, 1}, .applied = {{1}}};
}

static void host_serve(struct host *host, double shared_burst)
{
    struct traffic_counts *counts = &host->sample.counts;

    if (rk_prng_below(&prng, RESET_GAP) == 0) {
        *counts = (struct traffic_counts){.requests = 0};
        host->coldness = 1;
    }
    burst_advance(&host->burst, HOST_BURST_GAP);
    host->coldness *= 0.9;
    const double trouble = host->burst + shared_burst;
    const double error_rate = host->error_rate + trouble + 0.1 * host->coldness;
    const double latency_us = host->latency_us * (1 + 5 * trouble + 5 * host->coldness);
    for (uint32_t count = (uint32_t)(2 * host->rate * uniform() + 0.5); count > 0; count--) {
        const uint64_t bits = rk_prng_next(&prng);
        counts->requests++;
        counts->errors += (double)(bits >> 32) < error_rate * 0x1p32;
        counts->time_us += (uint64_t)(latency_us * latencies[bits % LATENCIES_COUNT]);
    }
}

/* Returns whether the step fails, and adds its duration to *seconds. The first host is the canary. */
static bool step_fails(const struct scenario *scenario, uint64_t *seconds)
{
    const struct sm_app app = {.definition.policy = sm_app_policy_default(), .stable_number = 1};
    struct sm_rollout rollout = {.number = 2, .id = {{2}}};
    struct traffic_subject subject = {.app = &app, .stable_id = {{1}}, .rollout = &rollout};
    struct traffic_step step = {.app = &app, .rollout = &rollout, .has_live_stable = true};
    struct traffic_meter *meter = traffic_meter_new();
    struct host hosts[HOSTS_MAX] = {{.name = 0}};
    const uint32_t count = 2 + (uint32_t)rk_prng_below(&prng, HOSTS_MAX - 1);
    const double error_rate = 0.003 * lognormal(1);
    struct sm_traffic verdict = {.state = SM_TRAFFIC_NONE};
    double shared_burst = 0;
    bool is_over = false;

    for (uint32_t i = 0; i < count; i++) {
        hosts[i].name = (uint8_t)i;
        host_draw(&hosts[i], scenario->rate, error_rate);
    }
    for (uint32_t time = scenario->has_new_leader ? SWITCH_TIME : 1; !is_over; time++) {
        step.now_ms = subject.now_ms = 1000ULL * time;
        if (time == SWITCH_TIME) {
            rollout.state = SM_ROLLOUT_RUNNING;
            step.baking_since_ms = step.now_ms;
            hosts[0].sample.applied = rollout.id;
            hosts[0].coldness = 1;
            hosts[0].error_rate += scenario->added_errors;
            hosts[0].latency_us *= scenario->slowdown;
        }
        burst_advance(&shared_burst, SHARED_BURST_GAP);
        for (struct host *host = hosts; host < hosts + count; host++) {
            host_serve(host, shared_burst);
            if (time % HEARTBEAT == host->phase) {
                host->sample.sequence++;
                traffic_meter_add(meter, &subject, &host->sample);
            }
        }
        if (time > SWITCH_TIME && time % HEARTBEAT == 0) {
            const bool may_pass = traffic_judge(traffic_meter_series(meter, &app), &step, &verdict);
            is_over = sm_traffic_has_failed(&verdict) ||
                      (may_pass && time >= SWITCH_TIME + scenario->bake);
            quick_assert(time < SWITCH_TIME + scenario->bake + STUCK_TIME);
            *seconds += HEARTBEAT;
        }
    }
    traffic_meter_free(meter);
    return sm_traffic_has_failed(&verdict);
}

START_TEST(few_verdicts_are_wrong)
{
    const struct scenario *it = &scenarios[_i];
    const char *seed = getenv("TRAFFIC_SEED");
    const uint32_t runs_count = it->runs_count * (seed != NULL ? 10 : 1);
    const bool is_bad = it->added_errors > 0 || it->slowdown > 1;
    uint32_t wrong_count = 0;
    uint64_t seconds = 0;

    rk_prng_seed(&prng, seed != NULL ? strtoull(seed, NULL, 10) : 0);
    for (uint32_t i = 0; i < LATENCIES_COUNT; i++) {
        latencies[i] = lognormal(1) * (i % 200 == 0 ? 20 : 1);
    }
    for (uint32_t i = 0; i < runs_count; i++) {
        wrong_count += step_fails(it, &seconds) != is_bad;
    }
    fprintf(stderr, "%s, %u requests/s, bake %u s: %u of %u wrong, after %u s on average\n",
            it->name, it->rate, it->bake, wrong_count, runs_count,
            (unsigned)(seconds / runs_count));
    ck_assert_uint_le(wrong_count, runs_count * it->wrong_percent_max / 100);
}
END_TEST

TEST_SUITE(traffic_accuracy)
{
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, few_verdicts_are_wrong, 0, sizeof(scenarios) / sizeof(scenarios[0]));
}
