/* Measures how often the traffic judge is wrong about a step, in seeded fleets with the default policy.
 *
 * Set TRAFFIC_SEED to use ten times as many other fleets. */
#include <stdio.h>
#include <stdlib.h>

#include "base/min.h"
#include "base/prng.h"
#include "rollouts/traffic_judge.h"
#include "rollouts/traffic_meter.h"
#include "support/quick.h"
#include "support/run.h"

enum {
    HOSTS_MAX = 10,
    LATENCIES_COUNT = 4096,
    /* In seconds; the simulation advances by one at a time. */
    HEARTBEAT = 5,
    SWITCH_TIME = 450,
    WATCHED_TIME = 150, /* before the switch, by a leader that is not new */
    LATE_TIME = 60,
    SHORT_TIME = 70,  /* a warm-up and eight intervals */
    BURST_LENGTH = 5, /* this and the next five are means of geometric distributions */
    HOST_BURST_GAP = 120,
    SHARED_BURST_GAP = 300,
    RESET_GAP = 900,
    OUTAGE_LENGTH = 60,
    OUTAGE_GAP = 3600,
    STUCK_TIME = 1800,
};

enum change { GOOD, GOOD_BUT_AVOIDED, ERRORS, SLOW, REFUSALS, HANGS };
enum setting { FIRST_STEP, NEW_LEADER, LATE_LEADER, EVEN_LOAD, HALF_STEP, LAST_STEP, ONE_INSTANCE };

static const char *const change_names[] = {"good",
                                           "good, but half of its requests go elsewhere",
                                           "10 points of errors",
                                           "triple latency",
                                           "30 points of refusals",
                                           "all requests hang"};
static const char *const setting_names[] = {
    "first step",
    "new leader at the switch",
    "new leader a minute after the switch",
    "three even instances with late counts and a short baseline",
    "step to half of the instances",
    "last step",
    "one instance"};

/* clang-format off */
static const struct scenario {
    enum change change;
    enum setting setting;
    uint32_t rate; /* requests per second of a typical instance */
    uint32_t bake;
    uint32_t runs_count;
    uint32_t wrong_percent_max;
} scenarios[] = {
    {GOOD, FIRST_STEP, 10, 120, 500, 1},
    {GOOD, FIRST_STEP, 2, 120, 1500, 1},
    {GOOD, LAST_STEP, 10, 120, 300, 1},
    {GOOD, ONE_INSTANCE, 10, 120, 1000, 1},
    {GOOD, ONE_INSTANCE, 2, 120, 1000, 1},
    {GOOD_BUT_AVOIDED, FIRST_STEP, 10, 120, 300, 3},
    {GOOD, FIRST_STEP, 10, 1800, 40, 5},
    {GOOD, FIRST_STEP, 2, 1800, 40, 10},
    {GOOD, NEW_LEADER, 10, 120, 200, 1},
    {GOOD, LATE_LEADER, 10, 120, 100, 2},
    {GOOD_BUT_AVOIDED, EVEN_LOAD, 4, 0, 100, 6},
    {GOOD_BUT_AVOIDED, HALF_STEP, 10, 120, 100, 3},
    {ERRORS, FIRST_STEP, 10, 120, 200, 5},
    {ERRORS, FIRST_STEP, 2, 120, 200, 10},
    {ERRORS, FIRST_STEP, 10, 0, 200, 5},
    {ERRORS, NEW_LEADER, 10, 120, 100, 10},
    {ERRORS, LATE_LEADER, 10, 120, 100, 10},
    {ERRORS, ONE_INSTANCE, 10, 120, 200, 10},
    {SLOW, FIRST_STEP, 10, 120, 400, 5},
    {SLOW, FIRST_STEP, 2, 120, 200, 10},
    {SLOW, FIRST_STEP, 10, 0, 200, 5},
    {SLOW, NEW_LEADER, 10, 120, 100, 30},
    {SLOW, ONE_INSTANCE, 10, 120, 200, 15},
    {REFUSALS, FIRST_STEP, 10, 120, 100, 5},
    {REFUSALS, FIRST_STEP, 2, 120, 100, 10},
    {REFUSALS, ONE_INSTANCE, 10, 120, 100, 5},
    {HANGS, FIRST_STEP, 10, 120, 100, 5},
    {HANGS, ONE_INSTANCE, 10, 120, 100, 5},
};
/* clang-format on */

struct host {
    uint8_t name;
    uint32_t phase;
    double rate;
    double error_rate;
    double decline_rate;
    bool hangs;
    double latency_us;
    double coldness; /* decays from 1 after a start */
    double burst;    /* the error rate that a burst adds, or 0 */
    struct traffic_sample sample;
    /* With an even load, the counts that its next heartbeat carries. */
    struct traffic_counts scraped;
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

struct fleet {
    struct host hosts[HOSTS_MAX];
    uint32_t count;
    bool is_even; /* callers send at a fixed rate */
    double load;  /* a factor of every rate, which drifts */
    double burst;
    double outage; /* like a burst, but longer and worse */
};

/* Half of the apps answer a steady share of their requests with 404. */
static void fleet_draw(struct fleet *fleet, const struct scenario *scenario)
{
    const double error_rate = 0.003 * lognormal(1);
    const double decline_rate = rk_prng_chance(&prng, 500) ? 0.4 * uniform() : 0;

    fleet->load = 1;
    fleet->count =
        scenario->setting == ONE_INSTANCE ? 1 : 2 + (uint32_t)rk_prng_below(&prng, HOSTS_MAX - 1);
    fleet->is_even = scenario->setting == EVEN_LOAD;
    fleet->count = fleet->is_even ? 3 : fleet->count;
    for (uint32_t i = 0; i < fleet->count; i++) {
        struct host *host = &fleet->hosts[i];
        host->name = (uint8_t)i;
        host->phase = (uint32_t)rk_prng_below(&prng, HEARTBEAT);
        host->rate = scenario->rate * lognormal(fleet->is_even ? 0 : 0.3);
        host->latency_us = 20000 * lognormal(0.3);
        host->error_rate = error_rate + (rk_prng_chance(&prng, 100) ? 0.08 * uniform() : 0);
        host->decline_rate = decline_rate * lognormal(0.1);
        host->sample = (struct traffic_sample){.service_id = {&host->name, 1},
                                               .applied = {{1}},
                                               .has_declined = true,
                                               .has_active = true};
    }
}

static void fleet_advance(struct fleet *fleet)
{
    fleet->load *= 1 + 0.01 * (uniform() - 0.5);
    burst_advance(&fleet->burst, SHARED_BURST_GAP);
    if (rk_prng_below(&prng, fleet->outage > 0 ? OUTAGE_LENGTH : OUTAGE_GAP) == 0) {
        fleet->outage = fleet->outage > 0 ? 0 : 0.3 + 0.7 * uniform();
    }
}

static void host_serve(struct host *host, const struct fleet *fleet)
{
    struct traffic_counts *counts = &host->sample.counts;

    if (rk_prng_below(&prng, RESET_GAP) == 0) {
        *counts = (struct traffic_counts){.requests = 0};
        host->sample.active = 0;
        host->coldness = 1;
    }
    burst_advance(&host->burst, HOST_BURST_GAP);
    host->coldness *= 0.9;
    const double trouble = host->burst + fleet->burst + fleet->outage;
    const double error_rate = host->error_rate + trouble + 0.1 * host->coldness;
    const double latency_us = host->latency_us * (1 + 5 * trouble + 5 * host->coldness);
    const double rate = host->rate * fleet->load;
    uint32_t count = (uint32_t)(fleet->is_even ? rate + uniform() : 2 * rate * uniform() + 0.5);

    if (host->hangs) {
        host->sample.active += count;
        return;
    }
    for (; count > 0; count--) {
        const uint64_t bits = rk_prng_next(&prng);
        const bool fails = (double)(bits >> 32) < error_rate * 0x1p32;
        counts->requests++;
        counts->errors += fails;
        counts->declined += !fails && (double)(uint16_t)(bits >> 16) < host->decline_rate * 0x1p16;
        counts->time_us += (uint64_t)(latency_us * latencies[bits % LATENCIES_COUNT]);
    }
}

/* A busy host scrapes less often, so a heartbeat may repeat the counts of the previous one. */
static struct traffic_sample host_report(struct host *host, const struct fleet *fleet)
{
    if (!fleet->is_even || rk_prng_chance(&prng, 400)) {
        host->scraped = host->sample.counts;
    }
    host->sample.sequence++;
    struct traffic_sample sample = host->sample;
    sample.counts = host->scraped;
    return sample;
}

/* The first hosts get the candidate. */
static void fleet_switch(struct fleet *fleet, const struct scenario *scenario, struct rk_uuid id)
{
    const uint32_t some_count = scenario->setting == HALF_STEP ? fleet->count / 2 : 1;
    const uint32_t count = scenario->setting == LAST_STEP ? fleet->count : some_count;

    for (struct host *host = fleet->hosts; host < fleet->hosts + count; host++) {
        host->sample.applied = id;
        host->coldness = 1;
        host->error_rate += scenario->change == ERRORS ? 0.1 : 0;
        host->latency_us *= scenario->change == SLOW ? 3 : 1;
        host->decline_rate += scenario->change == REFUSALS ? 0.3 : 0;
        host->hangs = scenario->change == HANGS;
        host->rate /= scenario->change == GOOD_BUT_AVOIDED ? 2 : 1;
        for (uint32_t i = count; scenario->change == GOOD_BUT_AVOIDED && i < fleet->count; i++) {
            fleet->hosts[i].rate += host->rate / (fleet->count - count);
        }
    }
}

/* The time from which the leader receives counts. */
static uint32_t leader_time(enum setting setting)
{
    if (setting == NEW_LEADER || setting == LATE_LEADER) {
        return setting == NEW_LEADER ? SWITCH_TIME : SWITCH_TIME + LATE_TIME;
    }
    return setting == EVEN_LOAD ? SWITCH_TIME - SHORT_TIME : SWITCH_TIME - WATCHED_TIME + 1;
}

struct results {
    uint32_t failed_count;
    uint32_t outages_count; /* steps that met one */
    uint64_t seconds;
};

static void step_run(const struct scenario *scenario, struct results *results)
{
    const struct sm_app app = {.definition.policy = sm_app_policy_default(), .stable_number = 1};
    const uint32_t first_time = leader_time(scenario->setting);
    struct sm_rollout rollout = {.number = 2,
                                 .id = {{2}},
                                 .step = scenario->setting == LAST_STEP ||
                                         scenario->setting == HALF_STEP,
                                 .began_ms = 1000ULL * SWITCH_TIME};
    struct traffic_subject subject = {.app = &app, .stable_id = {{1}}, .rollout = &rollout};
    struct traffic_step step = {.app = &app,
                                .rollout = &rollout,
                                .baking_since_ms = 1000 * rk_max_u64(SWITCH_TIME, first_time),
                                .has_live_stable = scenario->setting < LAST_STEP};
    struct traffic_meter *meter = traffic_meter_new();
    struct fleet fleet = {.count = 0};
    bool has_outage = false;
    bool is_over = false;

    fleet_draw(&fleet, scenario);
    /* Only a new leader looks at what the hosts served before it began to watch them. */
    for (uint32_t time = first_time < SWITCH_TIME ? first_time : 1; !is_over; time++) {
        step.now_ms = subject.now_ms = 1000ULL * time;
        if (time == SWITCH_TIME) {
            rollout.state = SM_ROLLOUT_RUNNING;
            fleet_switch(&fleet, scenario, rollout.id);
        }
        fleet_advance(&fleet);
        for (struct host *host = fleet.hosts; host < fleet.hosts + fleet.count; host++) {
            host_serve(host, &fleet);
            const struct traffic_sample sample = host_report(host, &fleet);
            if (time >= first_time && time % HEARTBEAT == host->phase) {
                traffic_meter_add(meter, &subject, &sample);
            }
        }
        if (step.now_ms > step.baking_since_ms && time % HEARTBEAT == 0) {
            struct sm_traffic verdict;
            const bool may_pass = traffic_judge(traffic_meter_series(meter, &app), &step, &verdict);
            rollout.traffic = verdict;
            has_outage |= verdict.state == SM_TRAFFIC_OUTAGE;
            const bool is_stuck = time >= SWITCH_TIME + scenario->bake + STUCK_TIME;
            /* An app that always fails a fifth of its requests cannot be told from one in an outage. Nor can a hang
             * of the only instance after a burst of errors, from which the planner would step back. */
            quick_assert(!is_stuck || (has_outage &&
                                       (fleet.hosts[0].error_rate > 0.15 || fleet.hosts[0].hangs)));
            is_over = is_stuck || sm_traffic_has_failed(&verdict) ||
                      (may_pass && time >= SWITCH_TIME + scenario->bake);
            results->seconds += HEARTBEAT;
        }
    }
    traffic_meter_free(meter);
    results->failed_count += sm_traffic_has_failed(&rollout.traffic) ||
                             (fleet.hosts[0].hangs && rollout.traffic.state == SM_TRAFFIC_OUTAGE);
    results->outages_count += has_outage;
}

START_TEST(few_verdicts_are_wrong)
{
    const struct scenario *it = &scenarios[_i];
    const char *seed = getenv("TRAFFIC_SEED");
    const uint32_t runs_count = it->runs_count * (seed != NULL ? 10 : 1);
    struct results results = {.seconds = 0};

    rk_prng_seed(&prng, seed != NULL ? strtoull(seed, NULL, 10) : 0);
    for (uint32_t i = 0; i < LATENCIES_COUNT; i++) {
        latencies[i] = lognormal(1) * (i % 200 == 0 ? 20 : 1);
    }
    for (uint32_t i = 0; i < runs_count; i++) {
        step_run(it, &results);
    }
    const uint32_t wrong_count =
        it->change >= ERRORS ? runs_count - results.failed_count : results.failed_count;
    fprintf(stderr,
            "%s, %s, %u requests/s, bake %u s: %u of %u wrong, %u with an outage, after %u s on "
            "average\n",
            change_names[it->change], setting_names[it->setting], it->rate, it->bake, wrong_count,
            runs_count, results.outages_count, (unsigned)(results.seconds / runs_count));
    ck_assert_uint_le(wrong_count, runs_count * it->wrong_percent_max / 100);
}
END_TEST

TEST_SUITE(traffic_accuracy)
{
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, few_verdicts_are_wrong, 0, sizeof(scenarios) / sizeof(scenarios[0]));
}
