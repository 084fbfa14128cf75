/* The random delays of long-running commands. */
#include "cli/app/run/wrapper.h"
#include "cli/backoff.h"
#include "support/run.h"
#include "unit/cli/cli_process.h"

#define OK      ANSWER("200")
#define PROGRAM "--", "sh", "-c", "read line"
#define APP                                                                          \
    "HTTP/1.1 200 OK\r\nX-Raftkv-App-Version-Id: 1\r\nX-Raftkv-App-Service: web\r\n" \
    "X-Raftkv-App-Env-Layers: 0\r\n\r\n{}"

START_TEST(backoff_covers_the_upper_half_of_a_doubling_delay)
{
    static const uint64_t halves_ms[] = {250, 500, 1000, 2000, 2000};

    fixed_random = halves_ms[_i] + 1;
    ck_assert_uint_eq(backoff_ms((uint32_t)_i + 1, 4000), halves_ms[_i]);
    fixed_random = halves_ms[_i];
    ck_assert_uint_eq(backoff_ms((uint32_t)_i + 1, 4000), 2 * halves_ms[_i]);
    fixed_random = 0;
}
END_TEST

static const struct {
    const char *words[12];
    const char *responses[3]; /* before the outage */
} commands[] = {
    {{"raftkv", "kv", "watch", "a"}, {OK ": \n\n"}},
    {{"raftkv", "env", "a", "--timeout=1m", PROGRAM}, {NULL}},
    {{"raftkv", "env", "a", "--no-require-keys", PROGRAM}, {OK "[]"}},
    {{"raftkv", "lock", "a", PROGRAM}, {NULL}},
    {{"raftkv", "service", "run", "web", "--port=80", "--node=h", "--ttl=3s", PROGRAM},
     {OK "{}", OK}},
    {{"raftkv", "app", "run", "web/prod", "--port=0", "--node=h", PROGRAM}, {APP}},
};

START_TEST(command_draws_new_delays_during_an_outage)
{
    process_start(commands[_i].words);
    for (const char *const *response = commands[_i].responses; *response != NULL; response++) {
        node_serve("", *response);
    }
    (void)node_expect("");
    const uint32_t before = process_random_draws();
    for (int failures = 0; process_random_draws() < before + 2; failures++) {
        ck_assert_int_lt(failures, 8);
        node_answer(ANSWER("500") "No cluster leader");
        (void)node_expect("");
    }
    process_signal(SIGKILL);
    (void)process_end();
}
END_TEST

START_TEST(app_run_delays_a_change_by_the_random_part_of_the_splay)
{
    static struct wrapper wrapper = {.program.state = PROGRAM_RUNNING, .feed.offered.id = "2"};
    static const struct args args = {.splay_ms = 3600 * 1000, .debounce_ms = 100};
    const uint64_t delay_ms = args.splay_ms / (uint64_t)_i;
    const uint64_t start_ms = rk_boottime_ms();

    wrapper.args = &args;
    wrapper.offer = (struct offer){.id = "1"};
    fixed_random = (7 * args.splay_ms) + delay_ms;
    const uint64_t due_ms = offer_step(&wrapper);
    fixed_random = 0;
    ck_assert_uint_ge(due_ms, start_ms + delay_ms + args.debounce_ms);
    ck_assert_uint_le(due_ms, rk_boottime_ms() + delay_ms + args.debounce_ms);
    ck_assert_uint_eq(offer_step(&wrapper), due_ms);
}
END_TEST

TEST_SUITE(cli_jitter)
{
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, backoff_covers_the_upper_half_of_a_doubling_delay, 0, 5);
    tcase_add_loop_test(tcase, command_draws_new_delays_during_an_outage, 0,
                        sizeof(commands) / sizeof(commands[0]));
    tcase_add_loop_test(tcase, app_run_delays_a_change_by_the_random_part_of_the_splay, 2, 4);
}
