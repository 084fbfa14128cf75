/* Runs of jobs in rollouts. */
#include "base/prng.h"
#include "rollout_fixture.h"

enum { RUNS_MAX = 4, ACTIONS_COUNT = 300 };

static void job_report(uint32_t i, enum sm_app_job job, uint64_t number, bool has_failed)
{
    struct sm_command command = {
        .type = SM_COMMAND_APP_REPORT,
        .app_report = {.app = bytes_of("a"),
                       .node = bytes_of(node_of(i)),
                       .service_id = bytes_of(id_of(i)),
                       .job = job,
                       .reason = has_failed ? SM_APP_REASON_EXITED : SM_APP_REASON_NONE}};

    *(has_failed ? &command.app_report.rejected : &command.app_report.applied) = version_id(number);
    ck_assert_int_eq(apply(command), SM_DONE);
}

/* Returns the version that the run gets. Each report is sent twice, as after a lost response. */
static uint64_t run_begin(uint32_t i)
{
    check_register(i, id_of(i), REGISTRY_CHECK_TTL, REGISTRY_CRITICAL);
    job_report(i, SM_APP_JOB_STARTING, 0, false);
    job_report(i, SM_APP_JOB_STARTING, 0, false);
    update(i, REGISTRY_PASSING);
    return target_of(i);
}

static void run_end(uint32_t i, uint64_t number, bool has_failed)
{
    job_report(i, SM_APP_JOB_ENDED, number, has_failed);
    job_report(i, SM_APP_JOB_ENDED, number, has_failed);
    leave(i);
}

/* Versions with an even number are bad. */
START_TEST(only_successful_runs_make_a_version_stable)
{
    static uint32_t successes[ACTIONS_COUNT + 2];
    uint64_t running[RUNS_MAX] = {0};
    uint64_t failed_number = 0;
    uint32_t canary = RUNS_MAX;
    struct rk_prng prng;
    char document[32];

    memset(successes, 0, sizeof(successes));
    rk_prng_seed(&prng, (uint64_t)_i);
    fleet_start("1,100%", 0);
    for (uint32_t action = 0; action < ACTIONS_COUNT; action++) {
        const uint32_t i = (uint32_t)rk_prng_below(&prng, RUNS_MAX);
        const uint64_t kind = rk_prng_below(&prng, 16);
        if (kind == 0) {
            (void)snprintf(document, sizeof(document), "{\"v\":%u}", action + 10);
            push(document);
        } else if (kind < 4) {
            wait_ms(TIMEOUT_MS);
        } else if (running[i] == 0) {
            running[i] = run_begin(i);
            if (running[i] != app_of("a").stable_number) {
                ck_assert(canary == RUNS_MAX && running[i] != failed_number);
                canary = i;
            }
        } else {
            run_end(i, running[i], running[i] % 2 == 0);
            successes[running[i]] += running[i] % 2 == 1;
            failed_number = running[i] % 2 == 0 ? running[i] : failed_number;
            canary = canary == i ? RUNS_MAX : canary;
            running[i] = 0;
        }
        const struct sm_rollout rollout = rollout_now();
        ck_assert(app_of("a").stable_number == 1 || successes[app_of("a").stable_number] >= 2);
        ck_assert(rollout.state != SM_ROLLOUT_FAILED || rollout.number == failed_number);
    }
    ck_assert(app_of("a").stable_number > 1 && failed_number > 0);
}
END_TEST

START_TEST(server_that_appears_during_a_run_decides_the_step)
{
    rollout_start("1", 0);
    ck_assert_uint_eq(run_begin(1), 2);
    join();
    wait_ms(TIMEOUT_MS);
    EXPECT("running 1 1");
    run_end(1, 2, false);
    wait_ms(MARGIN_MS);
    EXPECT("running 1 2");
}
END_TEST

START_TEST(runs_get_the_stable_version_during_a_pause)
{
    rollout_start("1,pause,100%", 0);
    run_end(0, run_begin(0), false);
    ck_assert_uint_eq(run_begin(1), 1);
    ck_assert(control(SM_APP_PROMOTE, 0));
    ck_assert_uint_eq(run_begin(2), 2);
}
END_TEST

TEST_SUITE(rollout_jobs)
{
    tcase_add_checked_fixture(tcase, rollout_open, rollout_close);
    tcase_add_loop_test(tcase, only_successful_runs_make_a_version_stable, 1, 9);
    tcase_add_test(tcase, server_that_appears_during_a_run_decides_the_step);
    tcase_add_test(tcase, runs_get_the_stable_version_during_a_pause);
}
