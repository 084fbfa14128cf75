/* Alias checks, which mirror the status of other checks. */
#include "registry/maintenance.h"
#include "support/run.h"
#include "unit/checks/checks_world.h"

#define OF_SERVICE(id) .tag = REGISTRY_CHECK_ALIAS_SERVICE, .text = REGISTRY_BYTES(id)
#define OF_NODE(name)  .tag = REGISTRY_CHECK_ALIAS_NODE, .text = REGISTRY_BYTES(name)

START_TEST(alias_has_the_worst_status_of_the_instance_and_its_node)
{
    world_start(3);
    world_fill(1, SECOND);
    REGISTER(1, OF_SERVICE("c0"));
    world_run(SECOND);
    ck_assert_str_eq(shown("c1"), "passing: All checks passing.");
    world.targets[0].status = REGISTRY_WARNING;
    world_run(2 * SECOND);
    ck_assert_str_eq(shown("c1"), "warning: Aliased check \"c0\" failing: answer");
    world.targets[2].status = REGISTRY_CRITICAL;
    REGISTER(2, .is_of_node = true);
    world_run(2 * SECOND);
    ck_assert_str_eq(shown("c1"), "critical: Aliased check \"c2\" failing: answer");
}
END_TEST

START_TEST(alias_of_what_is_not_there_is_critical)
{
    world_start(1);
    REGISTER(1, OF_SERVICE("c0"));
    REGISTER(2, OF_NODE("x"));
    world_run(SECOND);
    ck_assert_str_eq(shown("c1"), "critical: Service c0 could not be found on node h");
    ck_assert_str_eq(shown("c2"), "critical: Node x could not be found");
    world_register(0, NULL);
    world_run(SECOND);
    ck_assert_str_eq(shown("c1"), "passing: No checks found.");
}
END_TEST

START_TEST(alias_of_a_member_follows_its_serf_health)
{
    world_start(3);
    REGISTER(0, OF_NODE("n1"));
    world_run(SECOND);
    ck_assert_str_eq(shown("c0"), "passing: All checks passing.");
    member_set_alive(1, false);
    world_run(SECOND);
    ck_assert_str_eq(
        shown("c0"),
        "critical: Aliased check \"Serf Health Status\" failing: Agent not live or unreachable");
}
END_TEST

START_TEST(aliases_on_a_node_do_not_keep_themselves_critical)
{
    world_start(1);
    REGISTER(0, OF_SERVICE("c0"));
    REGISTER(1, OF_SERVICE("c0"), .is_of_node = true);
    REGISTER(2, OF_SERVICE("c0"), .is_of_node = true);
    world_run(2 * SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_PASSING), 3);
}
END_TEST

START_TEST(long_output_is_cut_between_characters)
{
    static char output[REGISTRY_TEXT_SIZE_MAX] = "x";

    for (size_t at = 1; at + 2 < sizeof(output); at += 2) {
        memcpy(&output[at], "\xc3\xa4", 2);
    }
    world_start(1);
    world.targets[0] = (struct world_target){.status = REGISTRY_WARNING, .output = output};
    REGISTER(0, .interval_ms = SECOND);
    REGISTER(1, OF_SERVICE("c0"));
    world_run(2 * SECOND);
    ck_assert_uint_eq(strlen(shown("c1")), strlen("warning: ") + REGISTRY_TEXT_SIZE_MAX - 1);
}
END_TEST

START_TEST(alias_sees_the_maintenance_of_a_whole_service)
{
    static const uint8_t record[] = {REGISTRY_CHECK_NAME, 1, 0, 'm'};
    const struct registry_maintenance maintenance = {
        .service = REGISTRY_BYTES("web"), .record = {.data = record, .size = sizeof(record)}};
    enum registry_refusal refusal;

    world_start(1);
    world_fill(1, SECOND);
    REGISTER(1, OF_SERVICE("c0"));
    ck_assert(registry_maintain(&world.registry, ++world.index, 0, &maintenance, &refusal));
    world_run(SECOND);
    ck_assert_str_eq(shown("c1"), "critical: Aliased check \"m\" failing: ");
}
END_TEST

/* Both aliased checks have forbidden targets at first. Then one of them runs and fails. */
START_TEST(alias_is_declined_unless_a_check_that_is_run_fails)
{
    world_start(1);
    world.targets[0] =
        (struct world_target){.connection = PROBE_FORBIDDEN, .status = REGISTRY_CRITICAL};
    world.targets[1] = world.targets[0];
    REGISTER(0, .interval_ms = SECOND);
    REGISTER(1, .interval_ms = SECOND, .is_of_node = true);
    REGISTER(2, OF_SERVICE("c0"));
    world_run(3 * SECOND);
    ck_assert_ptr_nonnull(strstr(shown("c2"), "critical: This check is not run: it is an alias"));
    world.targets[_i].connection = PROBE_REFUSED;
    world_run(3 * SECOND);
    ck_assert_ptr_nonnull(strstr(shown("c2"), "critical: Aliased check"));
}
END_TEST

TEST_SUITE(checks_alias)
{
    world_fixture_add(tcase);
    tcase_add_test(tcase, alias_has_the_worst_status_of_the_instance_and_its_node);
    tcase_add_loop_test(tcase, alias_is_declined_unless_a_check_that_is_run_fails, 0, 2);
    tcase_add_test(tcase, alias_of_what_is_not_there_is_critical);
    tcase_add_test(tcase, alias_of_a_member_follows_its_serf_health);
    tcase_add_test(tcase, aliases_on_a_node_do_not_keep_themselves_critical);
    tcase_add_test(tcase, long_output_is_cut_between_characters);
    tcase_add_test(tcase, alias_sees_the_maintenance_of_a_whole_service);
}
