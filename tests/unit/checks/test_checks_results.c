/* How probe results change a check's status, and which results are replicated. */
#include "support/run.h"
#include "unit/checks/checks_world.h"

/* Each letter of `results` is one probe of check 0. `statuses` has the expected status after each. */
static void expect(const char *results, const char *statuses)
{
    for (size_t i = 0; results[i] != '\0'; i++) {
        world.targets[0].status = results[i] == 'p'   ? REGISTRY_PASSING
                                  : results[i] == 'w' ? REGISTRY_WARNING
                                                      : REGISTRY_CRITICAL;
        world_run_probes(0, 1);
        ck_assert_msg(shown("c0")[0] == statuses[i], "run %zu of %s: %s", i, results, shown("c0"));
    }
}

static void answer_for(const char *output, uint64_t ms)
{
    world.targets[0].output = output;
    world_run(ms);
}

START_TEST(first_success_counts_at_once_and_later_ones_in_a_row)
{
    world_start(1);
    REGISTER(0, .successes = 3);
    expect("pcppcpwpw", "pccccccpw");
}
END_TEST

START_TEST(first_failure_counts_at_once_and_later_ones_in_a_row)
{
    world_start(1);
    REGISTER(0, .status = REGISTRY_PASSING, .critical = 3);
    expect("cpccpccc", "cppppppc");
}
END_TEST

START_TEST(failures_warn_before_they_are_critical)
{
    world_start(1);
    REGISTER(0, .warning = 2, .critical = 4);
    expect("pccccp", "ppwwcp");
}
END_TEST

START_TEST(new_owner_keeps_the_status_and_counts_afresh)
{
    world_start(1);
    REGISTER(0, .successes = 2, .warning = 2, .critical = 3);
    expect("pc", "pp");
    member_restart(0);
    expect("ccc", "pwc");
    member_restart(0);
    expect("pccpp", "ccccp");
}
END_TEST

START_TEST(status_that_a_registration_resets_is_found_again_at_once)
{
    world_start(1);
    REGISTER(0, .interval_ms = HOUR, .successes = 3);
    world_run(SECOND);
    REGISTER(0, .interval_ms = HOUR, .successes = 3, .replaces_status = true);
    ck_assert_str_eq(shown("c0"), "critical: ");
    world_run(600);
    ck_assert_str_eq(shown("c0"), "passing: answer");
}
END_TEST

START_TEST(output_changes_once_at_once_and_then_every_five_minutes)
{
    world_start(1);
    world_fill(1, SECOND);
    answer_for("second", SECOND);
    ck_assert_str_eq(shown("c0"), "passing: second");
    answer_for("third", 5 * MINUTE - 2 * SECOND);
    ck_assert_str_eq(shown("c0"), "passing: second");
    answer_for("fourth", 4 * SECOND);
    ck_assert_str_eq(shown("c0"), "passing: fourth");
    world.targets[0].status = REGISTRY_WARNING;
    answer_for("fifth", SECOND);
    ck_assert_str_eq(shown("c0"), "warning: fifth");
    ck_assert_uint_eq(world.entries, 4);
}
END_TEST

START_TEST(changes_go_in_batches_and_peace_costs_no_entry)
{
    world_start(1);
    world_fill(300, 10 * SECOND);
    ck_assert_uint_le(world.entries, 15);
    world.entries = 0;
    world_run(6 * MINUTE);
    ck_assert_uint_eq(world.entries, 0);
}
END_TEST

START_TEST(more_changes_than_fit_an_entry_take_several)
{
    world_start(1);
    for (uint32_t i = 0; i < 2000; i++) {
        REGISTER(i, .tag = REGISTRY_CHECK_ALIAS_NODE, .text = REGISTRY_BYTES("n0"));
    }
    world_run(SECOND);
    ck_assert_uint_eq(count_with(REGISTRY_PASSING), 2000);
}
END_TEST

START_TEST(lost_report_is_made_again_from_a_new_run)
{
    world_start(1);
    world.loses_reports = true;
    REGISTER(0, .interval_ms = HOUR);
    answer_for("old", SECOND);
    world.loses_reports = false;
    answer_for("new", 4 * SECOND);
    ck_assert_str_eq(shown("c0"), "passing: new");
    ck_assert_uint_eq(world.entries, 1);
}
END_TEST

START_TEST(declined_check_says_so_and_keeps_its_status_in_the_catalog)
{
    world_start(1);
    world.targets[0] = (struct world_target){
        .connection = _i == 0 ? PROBE_FORBIDDEN : PROBE_INVALID, .status = REGISTRY_CRITICAL};
    world.targets[1] = world.targets[0];
    REGISTER(0, .status = REGISTRY_PASSING, .is_of_catalog = true);
    REGISTER(1, .status = REGISTRY_PASSING);
    world_run(HOUR);
    ck_assert_str_eq(shown("c0"), "passing: This check is not run: no connection\nregistered");
    ck_assert_str_eq(shown("c1"), "critical: This check is not run: no connection");
    ck_assert_uint_le(world.entries, 2);
}
END_TEST

START_TEST(start_and_end_of_a_decline_are_reported_at_once)
{
    world_start(1);
    world.targets[0] = (struct world_target){.status = REGISTRY_CRITICAL};
    REGISTER(0, .interval_ms = SECOND);
    for (uint32_t i = 0; i < 6; i++) {
        world.targets[0].connection = i % 2 == 0 ? PROBE_REFUSED : PROBE_FORBIDDEN;
        world_run(3 * SECOND);
        ck_assert((strstr(shown("c0"), "is not run") != NULL) == (i % 2 == 1));
    }
}
END_TEST

TEST_SUITE(checks_results)
{
    world_fixture_add(tcase);
    tcase_add_test(tcase, first_success_counts_at_once_and_later_ones_in_a_row);
    tcase_add_test(tcase, first_failure_counts_at_once_and_later_ones_in_a_row);
    tcase_add_test(tcase, failures_warn_before_they_are_critical);
    tcase_add_test(tcase, new_owner_keeps_the_status_and_counts_afresh);
    tcase_add_test(tcase, status_that_a_registration_resets_is_found_again_at_once);
    tcase_add_test(tcase, output_changes_once_at_once_and_then_every_five_minutes);
    tcase_add_test(tcase, changes_go_in_batches_and_peace_costs_no_entry);
    tcase_add_test(tcase, more_changes_than_fit_an_entry_take_several);
    tcase_add_loop_test(tcase, declined_check_says_so_and_keeps_its_status_in_the_catalog, 0, 2);
    tcase_add_test(tcase, start_and_end_of_a_decline_are_reported_at_once);
    tcase_add_test(tcase, lost_report_is_made_again_from_a_new_run);
}
