/* The serfHealth check of a host that is not a cluster member. */
#include "support/run.h"
#include "unit/checks/checks_world.h"

#define ALIVE  "passing: Agent alive and reachable: last answer on port "
#define SILENT "critical: Agent not live or unreachable: last answer on port "

/* Starts a host with instances at ports 0 (no port) to `last`. */
static void host_start(uint32_t last)
{
    world_start(1);
    world.is_host = true;
    for (uint32_t port = 0; port <= last; port++) {
        world_register(port, NULL);
    }
}

START_TEST(accepted_or_refused_is_alive)
{
    host_start(1);
    targets_set(2, _i == 0 ? PROBE_ANSWERED : PROBE_REFUSED);
    world_run(MINUTE);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "1");
    ck_assert_uint_eq(world.entries, 1);
    ck_assert_str_eq(world.targets[1].request, "192.0.2.1:1 from 192.0.2.1 on 192.0.2.1");
}
END_TEST

START_TEST(ipv6_address_gets_brackets)
{
    host_start(0);
    world.address = "2001:db8::1";
    world_register(1, NULL);
    world_run(SECOND);
    ck_assert_ptr_nonnull(strstr(world.targets[1].request, "[2001:db8::1]:1 "));
}
END_TEST

START_TEST(third_silence_after_an_answer_is_critical_at_a_new_owner_too)
{
    host_start(1);
    world_run(SECOND);
    member_restart(0);
    targets_set(2, PROBE_SILENT);
    world_run_probes(1, 3);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "1");
    world_run(2 * SECOND);
    ck_assert_str_eq(shown("serfHealth"), SILENT "1");
}
END_TEST

START_TEST(host_that_never_answered_or_has_no_port_stays_passing)
{
    host_start((uint32_t)_i);
    targets_set(2, PROBE_SILENT);
    world_run(MINUTE);
    ck_assert_uint_eq(world.entries, 0);
    ck_assert_uint_eq(world.targets[0].runs, 0);
}
END_TEST

START_TEST(port_that_answers_is_found_behind_those_that_do_not)
{
    host_start(5);
    targets_set(5, _i == 0 ? PROBE_SILENT : PROBE_FORBIDDEN);
    world_run(MINUTE);
    member_restart(0);
    world_run(MINUTE);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "5");
    ck_assert_uint_eq(world.entries, 1);
}
END_TEST

START_TEST(second_port_saves_a_host_whose_first_falls_silent)
{
    host_start(2);
    world_run(SECOND);
    targets_set(2, PROBE_SILENT);
    world_run(MINUTE);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "2");
    ck_assert_uint_eq(world.criticals, 0);
}
END_TEST

START_TEST(answer_on_a_port_that_was_given_up_is_forgotten)
{
    host_start(2);
    world_run(SECOND);
    world_deregister(1);
    targets_set(3, PROBE_SILENT);
    world_run(MINUTE);
    ck_assert_uint_eq(world.criticals, 0);
}
END_TEST

START_TEST(critical_host_comes_back_though_it_has_no_port_left)
{
    host_start(1);
    world_run(SECOND);
    targets_set(2, PROBE_SILENT);
    world_run(MINUTE);
    world_deregister(1);
    ck_assert_str_eq(shown("serfHealth"), SILENT "1");
    targets_set(2, PROBE_REFUSED);
    world_run(10 * SECOND);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "1");
}
END_TEST

TEST_SUITE(checks_host)
{
    world_fixture_add(tcase);
    tcase_add_loop_test(tcase, accepted_or_refused_is_alive, 0, 2);
    tcase_add_test(tcase, ipv6_address_gets_brackets);
    tcase_add_test(tcase, third_silence_after_an_answer_is_critical_at_a_new_owner_too);
    tcase_add_loop_test(tcase, host_that_never_answered_or_has_no_port_stays_passing, 0, 2);
    tcase_add_loop_test(tcase, port_that_answers_is_found_behind_those_that_do_not, 0, 2);
    tcase_add_test(tcase, second_port_saves_a_host_whose_first_falls_silent);
    tcase_add_test(tcase, answer_on_a_port_that_was_given_up_is_forgotten);
    tcase_add_test(tcase, critical_host_comes_back_though_it_has_no_port_left);
}
