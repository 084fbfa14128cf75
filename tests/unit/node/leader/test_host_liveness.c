/* TTL updates keep the serfHealth of their host passing, whatever its probes find. */
#include "node/leader/host_liveness.h"
#include "registry/report.h"
#include "unit/node/leader/expiry_fixture.h"

#define SILENT "Agent not live or unreachable: last answer on port 80"

static void enroll_remote(const char *check)
{
    static const uint8_t address[] = {[10] = 0xff, 0xff, 10, 1, 1, 7};

    memcpy(harness.peer, address, sizeof(address));
    enroll("a", check);
    turn();
}

/* A member reports the check of this ID on host "h". Returns whether the leader accepted the report. */
static bool report(const char *id, enum registry_status status, const char *output)
{
    const struct registry_root root = sm_registry(harness.sm);
    struct registry_item check;
    struct rk_buf items;
    struct rk_buf kept;

    quick_assert(registry_get(&root, REGISTRY_CHECK, bytes_of("h"), bytes_of(id), &check));
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    rk_buf_init(&kept, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                          .node = check.node,
                                                          .id = check.id,
                                                          .modify_index = check.modify_index,
                                                          .status = status,
                                                          .output = bytes_of(output)});
    check_expiry_filter(&expiry, rk_buf_bytes(&items), &kept);
    const bool is_kept = kept.size > 0;
    if (is_kept) {
        apply(
            &(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&kept)});
    }
    rk_buf_done(&items);
    rk_buf_done(&kept);
    return is_kept;
}

static bool report_silence(void)
{
    return report(REGISTRY_HOST_CHECK, REGISTRY_CRITICAL, SILENT);
}

START_TEST(host_stays_passing_until_its_updates_stop)
{
    enroll_remote(TTL("15s"));
    for (int i = 0; i < 30; i++) {
        pass_ms(5000);
        ck_assert(!report_silence());
        ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    }
    pass_ms(15000);
    ck_assert(!report_silence());
    ck_assert_uint_eq(entries, 0);
    pass_ms(1);
    ck_assert(report_silence());
}
END_TEST

START_TEST(other_reports_are_kept)
{
    enroll_remote(TTL("15s"));
    enroll("b", "\"TCP\":\"localhost:80\",\"Interval\":\"1s\"");
    ck_assert(report("b", REGISTRY_CRITICAL, "timeout"));
    ck_assert(report(REGISTRY_HOST_CHECK, REGISTRY_PASSING, "alive"));
}
END_TEST

START_TEST(update_revives_a_critical_host_and_keeps_its_port)
{
    enroll_remote(TTL("15s"));
    pass_ms(20000);
    ck_assert(report_silence());
    pass_ms(20000);
    ck_assert(shows(SILENT));
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
    turn();
    ck_assert(!shows("critical"));
    ck_assert(shows("Agent alive and sending TTL updates: last answer on port 80"));
    ck_assert(!report_silence());
    pass_ms(20000);
    ck_assert(report_silence());
    pass_ms(20000);
    ck_assert(shows(SILENT));
}
END_TEST

START_TEST(long_ttl_counts_for_a_minute_or_an_hour_once_the_probes_proved_wrong)
{
    enroll_remote(TTL("24h"));
    pass_ms(REGISTRY_HOST_EVIDENCE_MS_MAX);
    ck_assert(!report_silence());
    pass_ms(1);
    ck_assert(report_silence());
    ck_assert(!update_ttl("a", REGISTRY_PASSING, ""));
    pass_ms(HOST_LIVENESS_REVIVED_MS_MAX);
    ck_assert(!report_silence());
    pass_ms(1);
    ck_assert(report_silence());
}
END_TEST

START_TEST(new_leader_waits_for_the_next_update)
{
    enroll_remote(TTL("15s"));
    pass_ms(14000);
    context.view.hard_state.term++;
    ck_assert(!report_silence());
    pass_ms(15000);
    ck_assert(!report_silence());
    pass_ms(1);
    ck_assert(report_silence());
}
END_TEST

TEST_SUITE(host_liveness)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, host_stays_passing_until_its_updates_stop);
    tcase_add_test(tcase, other_reports_are_kept);
    tcase_add_test(tcase, update_revives_a_critical_host_and_keeps_its_port);
    tcase_add_test(tcase, long_ttl_counts_for_a_minute_or_an_hour_once_the_probes_proved_wrong);
    tcase_add_test(tcase, new_leader_waits_for_the_next_update);
}
