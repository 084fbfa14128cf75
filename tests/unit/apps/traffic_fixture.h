/* traffic_fixture.h -- instances that stay healthy, and send request counts. Durations are in intervals of five seconds. */
#ifndef RK_TESTS_UNIT_APPS_TRAFFIC_FIXTURE_H
#define RK_TESTS_UNIT_APPS_TRAFFIC_FIXTURE_H

#include "unit/apps/rollout_fixture.h"

enum { COUNT = 4, INTERVAL_MS = 5000, WARM_UP = 6, STEP = 20, LONG = 100 };

/* What an instance does in one interval. */
struct load {
    uint64_t requests;
    uint64_t errors;
    uint64_t latency_ms;
    uint64_t declined;
    uint64_t hung;
    bool sends_nothing;
    bool is_unreadable;
};
static const struct load good = {.requests = 100, .latency_ms = 10};
static const struct load failing = {.requests = 100, .errors = 40, .latency_ms = 10};
static const struct load slow = {.requests = 100, .latency_ms = 300};
static const struct load idle = {.requests = 0};
static const struct load mute = {.sends_nothing = true};

static struct load loads[5]; /* by version */
static struct host {
    struct load extra;
    bool has_left;
    bool is_standby;
    bool has_declined;
    bool has_active;
    struct traffic_sample sample;
} hosts[COUNT];
static bool are_ids_equal; /* the instances differ only in their hosts */

static inline void sample_send(uint32_t i, struct traffic_sample sample)
{
    sample.node = bytes_of(are_ids_equal ? id_of(i) : node_of(i));
    sample.service_id = bytes_of(are_ids_equal ? "web" : id_of(i));
    app_planner_count(fleet.planner, now(), replica.time_ms, bytes_of("a"), &sample);
}

static inline void host_serve(uint32_t i)
{
    const struct load load = hosts[i].is_standby ? idle : loads[target_of(i)];
    struct traffic_sample *sample = &hosts[i].sample;

    if (instance_of(i).applied_number != target_of(i)) {
        adopt(i);
    }
    sample->sequence++;
    sample->applied = version_id(target_of(i));
    sample->has_declined = hosts[i].has_declined;
    sample->has_active = hosts[i].has_active;
    sample->active += load.hung;
    sample->source = load.is_unreadable ? SM_TRAFFIC_SOURCE_PROBLEM : SM_TRAFFIC_SOURCE_NONE;
    sample->counts.declined += load.declined;
    sample->counts.requests += load.requests;
    sample->counts.errors += load.errors + hosts[i].extra.errors;
    sample->counts.time_us += 1000 * load.requests * (load.latency_ms + hosts[i].extra.latency_ms);
    if (!load.sends_nothing) {
        sample_send(i, *sample);
    }
}

static inline void serve(uint32_t intervals_count)
{
    while (intervals_count-- > 0) {
        replica.time_ms += INTERVAL_MS - TICK_MS;
        for (uint32_t i = 0; i < fleet.count; i++) {
            if (!hosts[i].has_left) {
                host_serve(i);
            }
        }
        tick();
    }
}

static inline void traffic_open(void)
{
    rollout_open();
    memset(hosts, 0, sizeof(hosts));
    are_ids_equal = false;
    for (size_t i = 0; i < sizeof(loads) / sizeof(loads[0]); i++) {
        loads[i] = good;
    }
}

static inline void change_start(const char *steps, uint32_t count, struct load candidate)
{
    fleet_start(steps, count);
    serve(STEP);
    loads[2] = candidate;
    push(V2);
    tick();
}

static inline void leader_change(void)
{
    app_planner_free(fleet.planner);
    fleet.planner = app_planner_new();
}

static inline void expect_after(uint32_t intervals_count, const char *text,
                                enum sm_traffic_state state)
{
    serve(intervals_count);
    EXPECT(text);
    ck_assert_str_eq(sm_traffic_state_text(rollout_now().traffic.state),
                     sm_traffic_state_text(state));
}

#endif
