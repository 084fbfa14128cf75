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

/* --- instances at other addresses --- */

static void register_elsewhere(uint32_t port)
{
    world.instance_address = port == 1 ? "h" : "192.0.2.77"; /* ?node= can name any machine */
    world_register(port, NULL);
    world.instance_address = NULL;
}

static void laptop_start(uint32_t members_count)
{
    world_start(members_count);
    world.is_host = true;
    for (uint32_t port = 1; port <= 3; port++) {
        register_elsewhere(port);
    }
    targets_set(TARGETS_MAX, PROBE_REFUSED);
    world_run(MINUTE);
}

static bool leaves_with_its_machine(void)
{
    targets_set(TARGETS_MAX, PROBE_SILENT);
    world_run(22 * SECOND);
    const bool is_noticed = world.criticals > 0;
    world_run(MINUTE);
    ck_assert(is_noticed == (world.criticals > 0));
    return is_noticed;
}

START_TEST(machine_that_only_registered_for_others_leaves_unnoticed)
{
    laptop_start(_i == 0 ? 1 : 3);
    ck_assert_uint_eq(world.entries, 1);
    ck_assert(!leaves_with_its_machine());
}
END_TEST

START_TEST(instance_that_accepts_at_its_source_leaves_even_after_it_exits)
{
    laptop_start(3);
    world.targets[_i].connection = PROBE_ANSWERED;
    world_run(16 * SECOND);
    targets_set(4, PROBE_REFUSED);
    for (uint32_t boot = 0; boot < 2; boot++) {
        for (uint32_t member = 0; member < 3; member++) {
            member_restart(member);
        }
        world_run(MINUTE);
        world.criticals = 0;
        ck_assert(leaves_with_its_machine());
        targets_set(4, PROBE_REFUSED);
    }
}
END_TEST

/* The own instance has port 0, or one that sorts last. */
START_TEST(refusal_counts_only_while_the_machine_has_an_instance_of_its_own)
{
    const uint32_t port = _i % 2 == 0 ? 0 : 9;

    laptop_start(3);
    world_register(port, NULL);
    world_run(6 * SECOND);
    if (_i >= 2) {
        world_deregister(port);
        world_run(port == 0 ? 6 * SECOND : 0);
    }
    ck_assert(leaves_with_its_machine() == (_i < 2));
}
END_TEST

START_TEST(port_that_has_opted_out_gets_no_connection)
{
    host_start(0);
    for (uint32_t port = 1; port <= 2; port++) {
        world.host_check = port == (uint32_t)_i ? "off" : "on";
        world_register(port, NULL);
    }
    world_run(MINUTE);
    ck_assert(leaves_with_its_machine());
    ck_assert_uint_eq(world.targets[_i].runs, 0);
}
END_TEST

/* --- other evidence --- */

#define TTL_OF(ns) \
    .status = REGISTRY_PASSING, .tag = REGISTRY_CHECK_TTL, .text = {(const uint8_t *)(ns), 5}

static const struct {
    struct world_check check;
    bool is_evidence;
} others[] = {
    {{TTL_OF("\x00\xe4\x0b\x54\x02")}, true},  /* 10 s */
    {{TTL_OF("\x00\x58\x47\xf8\x0d")}, true},  /* 1 minute */
    {{TTL_OF("\x00\xb0\x8e\xf0\x1b")}, false}, /* 2 minutes */
    {{.interval_ms = 2000}, true},
    {{.interval_ms = 5000}, true},
    {{.interval_ms = 6000}, false},
    {{.interval_ms = 2000, .timeout_ms = 1000, .critical = 3}, false},
    {{.interval_ms = 1000, .timeout_ms = 1000, .critical = 3}, true},
    {{.interval_ms = 1000, .critical = 3}, false},
    {{.interval_ms = 2000, .timeout_ms = 30000}, false},
    {{.interval_ms = 2000, .tag = REGISTRY_CHECK_TCP, .text = {(const uint8_t *)"db:2", 4}}, false},
};

START_TEST(host_gets_no_connections_while_another_check_shows_that_it_is_alive)
{
    host_start(1);
    world_register(2, &others[_i].check);
    world_run(6 * SECOND);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "1");
    const uint32_t runs = world.targets[1].runs;
    world_run(MINUTE);
    ck_assert_uint_eq(world.targets[1].runs - runs, others[_i].is_evidence ? 0 : 12);
}
END_TEST

static void ttl_expire(const char *id)
{
    const struct registry_root root = registry_view(&world.registry);
    struct registry_item check;

    ck_assert(registry_get(&root, REGISTRY_CHECK, bytes_of("h"), bytes_of(id), &check));
    registry_check_set(&world.registry, ++world.index, &check, REGISTRY_CRITICAL,
                       bytes_of(REGISTRY_TTL_EXPIRED_TEXT));
}

/* Without other evidence, a dead host takes up to 19 s. After an expiry, the next probe would take up to 5 s. */
START_TEST(dead_host_is_noticed_soon_after_its_evidence_lapses)
{
    world_start(3);
    world.is_host = true;
    world_register(1, NULL);
    world_register(2, &others[_i % 2 == 0 ? 0 : 3].check);
    world_run(MINUTE + (uint64_t)_i * 700);
    targets_set(3, PROBE_SILENT);
    if (_i % 2 == 0) {
        ttl_expire("c2");
    }
    world_run(_i % 2 == 0 ? 6 * SECOND : 19 * SECOND);
    ck_assert_str_eq(shown("serfHealth"), SILENT "1");
    targets_set(3, PROBE_ANSWERED);
    world_run(10 * SECOND);
    ck_assert_ptr_nonnull(strstr(shown("serfHealth"), ALIVE));
    ck_assert_uint_eq(doubts_count(), 0);
}
END_TEST

START_TEST(hung_program_does_not_take_its_host_along)
{
    host_start(0);
    world_register(1, &others[0].check);
    world_register(2, NULL);
    world_run(MINUTE);
    world.targets[1].connection = PROBE_SILENT;
    ttl_expire("c1");
    world_run(MINUTE);
    ck_assert_str_eq(shown("serfHealth"), ALIVE "2");
    ck_assert_uint_eq(world.criticals, 0);
    ck_assert_uint_le(world.targets[2].runs, 13);
}
END_TEST

/* Other changes of only the output are reported at most every five minutes. */
START_TEST(change_between_standby_and_failure_is_reported_at_once)
{
    static const char *const outputs[] = {"HTTP GET /: 500 x", "HTTP GET /: 503 x",
                                          "HTTP GET /: connection refused"};

    world_start(1);
    REGISTER(1, .interval_ms = 1000);
    world.targets[1].status = REGISTRY_CRITICAL;
    for (uint32_t i = 0; i < 6; i++) {
        world.targets[1].output = outputs[i % 3];
        world_run(2 * SECOND);
        ck_assert_str_eq(shown("c1") + strlen("critical: "), outputs[i % 3]);
    }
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
    tcase_add_loop_test(tcase, machine_that_only_registered_for_others_leaves_unnoticed, 0, 2);
    tcase_add_loop_test(tcase, instance_that_accepts_at_its_source_leaves_even_after_it_exits, 1,
                        4);
    tcase_add_loop_test(tcase, refusal_counts_only_while_the_machine_has_an_instance_of_its_own, 0,
                        4);
    tcase_add_loop_test(tcase, port_that_has_opted_out_gets_no_connection, 1, 3);
    tcase_add_loop_test(tcase, host_gets_no_connections_while_another_check_shows_that_it_is_alive,
                        0, sizeof(others) / sizeof(others[0]));
    tcase_add_loop_test(tcase, dead_host_is_noticed_soon_after_its_evidence_lapses, 0, 6);
    tcase_add_test(tcase, hung_program_does_not_take_its_host_along);
    tcase_add_test(tcase, change_between_standby_and_failure_is_reported_at_once);
}
