/* harm_fixture.h -- five instances whose checks and requests depend on something that they share. */
#ifndef RK_TESTS_UNIT_APPS_HARM_FIXTURE_H
#define RK_TESTS_UNIT_APPS_HARM_FIXTURE_H

#include "unit/apps/rollout_fixture.h"

enum { COUNT = 5, INTERVAL_MS = 5000, LONG_MS = 20 * (BAKE_MS + TIMEOUT_MS) };

/* A model of what the instances have in common. It returns whether instance `i` passes its check. */
static bool (*is_well)(uint32_t i);
/* The same for its requests, or NULL if the instances send no counts. */
static bool (*serves_well)(uint32_t i);
static bool (*gets_requests)(uint32_t i);
static bool is_outage;
static struct traffic_sample samples[COUNT];
static uint32_t exposed_max;

static inline uint32_t exposed_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < fleet.count; i++) {
        count += target_of(i) != 1;
    }
    return count;
}

static inline bool always(uint32_t i)
{
    (void)i;
    return true;
}

static inline bool unless_starved(uint32_t i)
{
    return i == 0 || target_of(0) == 1;
}

static inline bool unless_overloaded(uint32_t i)
{
    (void)i;
    return exposed_count() == 0;
}

static inline bool with_the_candidate(uint32_t i)
{
    return target_of(i) == 2;
}

static inline bool unless_outage(uint32_t i)
{
    (void)i;
    return !is_outage;
}

static inline bool first_or_no_outage(uint32_t i)
{
    return i == 0 || !is_outage;
}

static inline bool unless_second(uint32_t i)
{
    return i != 1;
}

static inline bool unless_first(uint32_t i)
{
    return i != 0;
}

static inline bool never(uint32_t i)
{
    (void)i;
    return false;
}

static inline bool unless_first_two(uint32_t i)
{
    return i > 1;
}

static inline void requests_count(uint32_t i)
{
    struct traffic_sample *sample = &samples[i];
    const uint64_t count = gets_requests(i) ? 100 : 0;

    sample->sequence++;
    sample->applied = version_id(target_of(i));
    sample->counts.requests += count;
    sample->counts.errors += serves_well(i) ? 0 : count;
    sample->counts.time_us += 10000 * count;
    sample->node = bytes_of(node_of(i));
    sample->service_id = bytes_of(id_of(i));
    app_planner_count(fleet.planner, now(), replica.time_ms, bytes_of("a"), sample);
}

static inline void live(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += INTERVAL_MS) {
        replica.time_ms += INTERVAL_MS - TICK_MS;
        for (uint32_t i = 0; i < fleet.count; i++) {
            send_report(i, target_of(i), 0, SM_APP_REASON_NONE);
            update(i, is_well(i) ? REGISTRY_PASSING : REGISTRY_CRITICAL);
            if (serves_well != NULL) {
                requests_count(i);
            }
        }
        tick();
        exposed_max = exposed_count() > exposed_max ? exposed_count() : exposed_max;
    }
}

static inline const char *cause_now(void)
{
    static struct timeline timeline;

    tick();
    const struct sm_app app = app_of("a");
    timeline_recorder_read(app_planner_recorder(fleet.planner), now(), &app, &timeline);
    return wait_cause_text(timeline.wait.cause);
}

static inline void live_until(const char *cause)
{
    for (uint32_t ms = 0; ms < LONG_MS && strcmp(cause_now(), cause) != 0; ms += INTERVAL_MS) {
        live(INTERVAL_MS);
    }
    ck_assert_str_eq(cause_now(), cause);
}

static inline void live_until_cure(void)
{
    for (uint32_t ms = 0; ms < LONG_MS && exposed_count() < 2; ms += INTERVAL_MS) {
        live(INTERVAL_MS);
    }
    ck_assert_str_eq(cause_now(), "harm");
}

static inline void harm_open(void)
{
    rollout_open();
    is_well = gets_requests = always;
    serves_well = NULL;
    is_outage = false;
    exposed_max = 0;
    memset(samples, 0, sizeof(samples));
}

static inline void change_start(const char *steps)
{
    fleet_start(steps, COUNT);
    live(2 * TIMEOUT_MS);
    push(V2);
    tick();
}

static inline void leader_change(void)
{
    app_planner_free(fleet.planner);
    fleet.planner = app_planner_new();
}

#endif
