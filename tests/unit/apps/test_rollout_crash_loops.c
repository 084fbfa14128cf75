/* Programs that use a client library, crash as soon as they have their first version, and are restarted by a supervisor. */
#include "statemachine/apps/heartbeat.h"
#include "unit/apps/rollout_fixture.h"

enum {
    COUNT = 5,
    CASES = 12,
    STEP_MS = 2500,
    TTL_MS = 15000,
    REMOVAL_MS = 60000,
    ROUND_MS = BAKE_MS + TIMEOUT_MS,
    INSTANCES_MAX = 100,
};

struct program {
    uint32_t id;
    uint64_t incarnation;
    uint64_t version; /* 0 while it is not running */
    uint64_t restart_ms;
};

static struct program programs[COUNT];
static uint64_t heard_ms[INSTANCES_MAX]; /* 0 once the instance has been removed */
static bool (*survives)(uint32_t program, uint64_t version);
static uint64_t restart_delay_ms;
static bool changes_ids;
static bool reports_crashes; /* a helper process lets the TTL expire at once */
static bool crashes_late;    /* it first confirms its version, and is healthy */
static uint32_t exposed_max;

static bool always(uint32_t program, uint64_t version)
{
    (void)program;
    (void)version;
    return true;
}

static bool with_the_candidate(uint32_t program, uint64_t version)
{
    (void)program;
    return version == 2;
}

static bool unless_starved(uint32_t program, uint64_t version)
{
    (void)version;
    for (uint32_t i = 0; i < COUNT; i++) {
        if (i != program && programs[i].version == 2) {
            return false;
        }
    }
    return true;
}

/* Returns the version that the heartbeat is offered, or 0. */
static uint64_t beat(const struct program *it)
{
    struct sm_command registration = {.type = SM_COMMAND_REGISTER_DISPLACING,
                                      .registration = registration_begin(&parts, "h", "192.0.2.1")};
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &scratch};
    const struct rk_bytes id = bytes_of(id_of(it->id));
    struct sm_heartbeat_match match;
    struct rk_buf encoded;

    registration_service(&parts, &registration.registration, id_of(it->id), "web",
                         (uint16_t)(it->id + 1));
    rk_buf_reset(&scratch);
    quick_assert(registry_put_number(&writer, REGISTRY_CHECK_STATUS, REGISTRY_CRITICAL) &&
                 registry_put_text(&writer, REGISTRY_CHECK_SERVICE_ID, id) &&
                 registry_put_number(&writer, REGISTRY_CHECK_TTL, TTL_MS));
    registry_check_put(&parts.checks, id, rk_buf_bytes(&scratch));
    registration.registration.checks = rk_buf_bytes(&parts.checks);
    rk_buf_init(&encoded, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&registration, &encoded);
    const struct sm_command_heartbeat heartbeat = {.report = {.app = bytes_of("a"),
                                                              .node = bytes_of("h"),
                                                              .service_id = id,
                                                              .applied = version_id(it->version)},
                                                   .received = version_id(it->version),
                                                   .incarnation = it->incarnation,
                                                   .sequence = replica.index,
                                                   .status = it->version != 0 ? REGISTRY_PASSING
                                                                              : REGISTRY_CRITICAL,
                                                   .check_id = id,
                                                   .registration = rk_buf_bytes(&encoded)};
    quick_assert(apply((struct sm_command){.type = SM_COMMAND_APP_HEARTBEAT,
                                           .heartbeat = heartbeat}) == SM_DONE);
    heard_ms[it->id] = replica.time_ms;
    sm_heartbeat_match(now(), &heartbeat, &match);
    const uint64_t offer = sm_heartbeat_offer(now(), &heartbeat, &match);
    rk_buf_done(&encoded);
    return offer;
}

static uint32_t unused_id(void)
{
    uint32_t id = COUNT;

    while (heard_ms[id] != 0) {
        quick_assert(++id < INSTANCES_MAX);
    }
    return id;
}

static void program_run(uint32_t i)
{
    struct program *it = &programs[i];

    if (it->version == 0) {
        if (replica.time_ms < it->restart_ms) {
            return;
        }
        it->id = changes_ids && it->incarnation > 0 ? unused_id() : it->id;
        it->incarnation = replica.index;
    }
    const uint64_t offer = beat(it);
    it->version = offer != 0 ? offer : it->version;
    if (!survives(i, it->version)) {
        if (crashes_late) {
            (void)beat(it);
            tick();
        }
        if (reports_crashes) {
            fall_silent(it->id);
        }
        it->version = 0;
        it->restart_ms = replica.time_ms + restart_delay_ms;
    }
}

static void live(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += STEP_MS) {
        uint32_t exposed_count = 0;
        replica.time_ms += STEP_MS - TICK_MS;
        for (uint32_t i = 0; i < COUNT; i++) {
            program_run(i);
            exposed_count += programs[i].version == 2;
        }
        exposed_max = exposed_count > exposed_max ? exposed_count : exposed_max;
        for (uint32_t id = 0; id < INSTANCES_MAX; id++) {
            if (heard_ms[id] != 0 && replica.time_ms >= heard_ms[id] + REMOVAL_MS) {
                member_report(id_of(id), (struct registry_report){.verb = REGISTRY_REPORT_REAP});
                heard_ms[id] = 0;
            } else if (heard_ms[id] != 0 && replica.time_ms >= heard_ms[id] + TTL_MS &&
                       !instance_of(id).is_silent) {
                fall_silent(id);
            }
        }
        tick();
    }
}

/* Bit 0 of the case says whether a restarted program has a new ID, and bit 1 whether its restarts are slow. From 4 on, crashes
 * are reported, and from 8 on they are late too. */
static void canary_start(int variant)
{
    memset(heard_ms, 0, sizeof(heard_ms));
    for (uint32_t i = 0; i < COUNT; i++) {
        programs[i] = (struct program){.id = i};
    }
    survives = always;
    changes_ids = (variant & 1) != 0;
    restart_delay_ms = (variant & 2) != 0 ? TTL_MS : 2 * STEP_MS;
    reports_crashes = variant >= 4;
    crashes_late = variant >= 8;
    exposed_max = 0;
    fleet_start("1,100%", 0);
    live(2 * STEP_MS);
    push(V2);
    live(4 * STEP_MS);
    ck_assert_uint_eq(programs[0].version, 2);
}

START_TEST(fix_reaches_programs_that_crash_with_the_stable_version)
{
    canary_start(_i);
    survives = with_the_candidate;
    live(ROUND_MS + BAKE_MS);
    ck_assert_uint_eq(exposed_max, COUNT);
    live(3 * ROUND_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

START_TEST(program_that_never_restarts_does_not_withdraw_the_fix_of_the_others)
{
    canary_start(_i);
    survives = with_the_candidate;
    live(STEP_MS);
    programs[COUNT - 1].restart_ms = UINT64_MAX;
    live(5 * ROUND_MS);
    ck_assert_uint_eq(exposed_max, COUNT - 1);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 0);
}
END_TEST

START_TEST(canary_that_crashes_restarting_programs_is_withdrawn)
{
    canary_start(_i);
    survives = unless_starved;
    live(ROUND_MS + 2 * BAKE_MS);
    ck_assert_uint_ge(rollout_now().harm.returns_count, 1);
    live(6 * ROUND_MS);
    ck_assert_int_eq(rollout_now().reason, SM_ROLLOUT_HARM);
    ck_assert_uint_eq(exposed_max, 1);
}
END_TEST

/* The supervisor gives up after one restart, and the silent instances are removed while the rollout waits for another. */
START_TEST(rollout_steps_back_if_no_program_takes_its_offer)
{
    canary_start(1);
    survives = unless_starved;
    live(STEP_MS);
    restart_delay_ms = UINT32_MAX;
    live(3 * ROUND_MS);
    ck_assert_uint_eq(rollout_now().harm.returns_count, 1);
    ck_assert_uint_eq(programs[0].version, 1);
}
END_TEST

START_TEST(programs_that_restart_promptly_get_the_stable_version)
{
    canary_start(_i);
    restart_delay_ms = STEP_MS;
    survives = with_the_candidate;
    live(STEP_MS);
    survives = always;
    live(BAKE_MS / 2);
    ck_assert_uint_eq(exposed_max, 1);
    live(3 * ROUND_MS);
    ck_assert_int_eq(rollout_now().state, SM_ROLLOUT_SUCCEEDED);
}
END_TEST

TEST_SUITE(rollout_crash_loops)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, fix_reaches_programs_that_crash_with_the_stable_version, 0, CASES);
    tcase_add_loop_test(tcase, program_that_never_restarts_does_not_withdraw_the_fix_of_the_others,
                        0, 4);
    tcase_add_loop_test(tcase, canary_that_crashes_restarting_programs_is_withdrawn, 0, CASES);
    tcase_add_test(tcase, rollout_steps_back_if_no_program_takes_its_offer);
    tcase_add_loop_test(tcase, programs_that_restart_promptly_get_the_stable_version, 4, 6);
}
