/* Once a machine with a named proxy has died, an answer at its address does not bring its instances back. */
#include "base/array.h"
#include "base/net/local_proxy.h"
#include "registry/key.h"
#include "registry/local.h"
#include "unit/node/leader/expiry_fixture.h"

#define HERE    "10.1.1.7 via 10.1.1.7, "
#define NAT     "172.17.0.2 via 10.1.1.7, "
#define PROBED  "\"Status\":\"passing\",\"TCP\":\"localhost:80\",\"Interval\":\"1s\""
#define PASSING "/v1/health/service/web?passing"

static void claim(const char *node, const char *notes, const char *value)
{
    const struct http_field headers[] = {{PROXY_CLAIM_HEADER, value}};
    char target[64];
    char body[256];

    (void)snprintf(target, sizeof(target), "/v1/agent/check/register?node=%s", node);
    (void)snprintf(body, sizeof(body),
                   "{\"ID\":\"" PROXY_CHECK "\",\"Name\":\"p\",\"Notes\":\"%s\"," TTL("87600h") "}",
                   notes);
    harness.headers = headers;
    harness.headers_count = 1;
    ck_assert_uint_eq(put(target, body)->status, 200);
    harness.headers_count = 0;
    turn();
}

/* Host "h" gets a probed instance, one without a check, and one with a long TTL. */
static void machine_start(const char *notes)
{
    static const uint8_t address[] = {[10] = 0xff, 0xff, 10, 1, 1, 7};

    memcpy(harness.peer, address, sizeof(address));
    claim("h", notes, PROXY_CLAIM_NEW);
    enroll("a", PROBED);
    ck_assert_uint_eq(put("/v1/agent/service/register?node=h", "{\"Name\":\"web\"}")->status, 200);
    enroll("c", TTL("1h"));
    turn();
}

static void host_report(enum registry_status status)
{
    check_report(REGISTRY_HOST_CHECK, status, "");
    turn();
}

static void machine_dies_and_its_address_answers(void)
{
    pass_ms(2 * PROXY_CHECK_TTL_MS + 1000);
    host_report(REGISTRY_CRITICAL);
    host_report(REGISTRY_PASSING);
}

static uint32_t offered(void)
{
    return count_in(PASSING, "\"Service\":\"web\"");
}

START_TEST(instances_return_only_with_their_machine)
{
    machine_start(HERE "boot a.");
    for (int round = 0; round < 2; round++) {
        machine_dies_and_its_address_answers();
        ck_assert_uint_eq(offered(), 0);
        claim("h", HERE "boot b.", "none");
        ck_assert_uint_eq(offered(), 3);
        ck_assert(!shows(PROXY_DEAD_CHECK));
    }
}
END_TEST

START_TEST(successor_revives_none_even_after_its_own_reboot)
{
    machine_start(HERE "boot a.");
    machine_dies_and_its_address_answers();
    claim("h", HERE "boot b.", PROXY_CLAIM_NEW);
    ck_assert_uint_eq(offered(), 0);
    enroll("d", PROBED);
    machine_dies_and_its_address_answers();
    ck_assert_uint_eq(offered(), 0);
    claim("h", HERE "boot c.", "none");
    ck_assert(offered() == 1 && get_has(PASSING, "\"ID\":\"d\""));
}
END_TEST

START_TEST(registration_revives_one_instance_and_keeps_its_other_checks)
{
    machine_start(HERE "boot a.");
    ck_assert_uint_eq(put("/v1/agent/check/register?node=h",
                          "{\"Name\":\"extra\",\"ServiceID\":\"a\"," PROBED "}")
                          ->status,
                      200);
    machine_dies_and_its_address_answers();
    enroll("a", PROBED);
    begin_term();
    ck_assert(offered() == 1 && get_has(PASSING, "\"CheckID\":\"extra\""));
    host_report(REGISTRY_CRITICAL); /* it has no proxy now */
    host_report(REGISTRY_PASSING);
    ck_assert_uint_eq(offered(), 1);
}
END_TEST

START_TEST(stopped_proxy_takes_nothing_out_until_its_machine_dies)
{
    machine_start(HERE "boot a.");
    pass_ms(600000);
    begin_term();
    ck_assert(offered() == 3 && !shows(PROXY_CHECK));
    enroll("later", PROBED); /* no proxy has stood for this one */
    machine_dies_and_its_address_answers();
    ck_assert(offered() == 1 && get_has(PASSING, "\"ID\":\"later\""));
}
END_TEST

START_TEST(instance_that_changed_without_its_proxy_outlasts_an_outage)
{
    machine_start(HERE "boot a.");
    pass_ms(600000);
    ck_assert_uint_eq(
        put("/v1/agent/service/register?node=h", "{\"Name\":\"web\",\"ID\":\"a\",\"Port\":81}")
            ->status,
        200);
    machine_dies_and_its_address_answers();
    ck_assert(offered() == 1 && get_has(PASSING, "\"ID\":\"a\""));
}
END_TEST

/* Registers instance "a" as it is stored. The harness would not pass the entry to the leader's modules. */
static void register_unchanged(void)
{
    const struct registry_root root = sm_registry(context.sm);
    struct registry_key key;
    struct omap_entry row;

    registry_key_of(&key, REGISTRY_SERVICE, bytes_of("h"), bytes_of("a"));
    omap_item_read(omap_find(root.rows, registry_key_bytes(&key)), &row);
    apply(&(struct sm_command){.type = SM_COMMAND_REGISTER_DISPLACING,
                               .registration = {.node = bytes_of("h"),
                                                .service_id = bytes_of("a"),
                                                .service_record = row.value}});
}

START_TEST(instance_that_registered_unchanged_without_its_proxy_outlasts_an_outage)
{
    machine_start(HERE "boot a.");
    pass_ms(600000);
    register_unchanged();
    begin_term();
    machine_dies_and_its_address_answers();
    ck_assert(offered() == 1 && get_has(PASSING, "\"ID\":\"a\""));
}
END_TEST

START_TEST(unchanged_registration_counts_only_until_the_next_proxy)
{
    machine_start(HERE "boot a.");
    pass_ms(600000);
    register_unchanged();
    claim("h", HERE "boot a.", "none");
    register_unchanged();
    machine_dies_and_its_address_answers();
    ck_assert_uint_eq(offered(), 0);
}
END_TEST

START_TEST(first_proxy_of_a_machine_leaves_its_instances_alone)
{
    machine_start(HERE "boot a.");
    pass_ms(60000);
    claim("h", HERE "boot a.", PROXY_CLAIM_NEW);
    ck_assert_uint_eq(offered(), 3);
}
END_TEST

START_TEST(only_another_boot_at_the_same_address_is_a_successor)
{
    static const struct {
        const char *old;
        const char *other;
        uint32_t offered;
    } cases[] = {
        {HERE "boot a.", HERE "boot b.", 0},
        {HERE "boot a. cookie 1.", HERE "boot a. cookie 2.", 0},
        {HERE "boot a.", HERE "boot a.", 3},           /* the machine was renamed */
        {HERE "boot a.", HERE "boot a. cookie 2.", 3}, /* and upgraded */
        {NAT "boot a.", NAT "boot b.", 3},
        {HERE "boot a.", NAT "boot b.", 3}, /* a container of the machine */
        {NAT "boot a.", HERE "boot b.", 3},
    };

    machine_start(cases[_i / 2].old);
    pass_ms(_i % 2 == 0 ? 5000 : 20000); /* before or after the old check expires */
    claim("other", cases[_i / 2].other, PROXY_CLAIM_NEW);
    ck_assert_uint_eq(offered(), _i % 2 == 0 ? 3 : cases[_i / 2].offered);
    pass_ms(10000);
    ck_assert_uint_eq(offered(), cases[_i / 2].offered);
}
END_TEST

START_TEST(instances_of_a_former_name_outlast_a_reboot)
{
    machine_start(HERE "boot a.");
    pass_ms(5000);
    claim("renamed", HERE "boot a.", PROXY_CLAIM_NEW);
    machine_dies_and_its_address_answers();
    claim("renamed", HERE "boot b.", "none");
    ck_assert_uint_eq(offered(), 3);
}
END_TEST

START_TEST(machines_that_die_together_are_all_marked)
{
    static const char *const names[] = {"g", "i", "j"};
    char target[64];

    machine_start(HERE "boot a.");
    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        (void)snprintf(target, sizeof(target), HERE "boot %s.", names[i]);
        claim(names[i], target, PROXY_CLAIM_NEW);
        (void)snprintf(target, sizeof(target), "/v1/agent/service/register?node=%s", names[i]);
        ck_assert_uint_eq(put(target, "{\"Name\":\"web\"}")->status, 200);
    }
    ck_assert_uint_eq(offered(), 6);
    pass_ms(20000);
    claim("successor", HERE "boot b.", PROXY_CLAIM_NEW);
    ck_assert_uint_eq(offered(), 0);
}
END_TEST

START_TEST(next_leader_finishes_what_the_log_has_refused)
{
    machine_start(HERE "boot a.");
    pass_ms(20000);
    is_refusing = true;
    host_report(REGISTRY_CRITICAL);
    is_refusing = false;
    begin_term();
    pass_ms(1000);
    host_report(REGISTRY_PASSING);
    ck_assert_uint_eq(offered(), 0);
}
END_TEST

START_TEST(replayed_marks_settle_the_loss)
{
    machine_start(HERE "boot a.");
    pass_ms(20000);
    is_committing = false;
    host_report(REGISTRY_CRITICAL);
    context.view.hard_state.term++; /* the marks are now an entry of an earlier term */
    commit_in(context.view.hard_state.term - 1);
    is_committing = true;
    enroll("a", PROBED);
    begin_term();
    host_report(REGISTRY_PASSING);
    ck_assert_uint_eq(offered(), 1);
}
END_TEST

START_TEST(expired_instance_returns_with_its_own_update)
{
    machine_start(HERE "boot a.");
    enroll("run", TTL("10s"));
    machine_dies_and_its_address_answers();
    ck_assert(update_ttl("run", REGISTRY_PASSING, ""));
    ck_assert(offered() == 1 && get_has(PASSING, "\"ID\":\"run\""));
}
END_TEST

START_TEST(many_instances_take_several_entries)
{
    char id[200];

    machine_start(HERE "boot a.");
    for (int i = 0; i < 600; i++) {
        (void)snprintf(id, sizeof(id), "{\"Name\":\"web\",\"ID\":\"%0160d\"}", i);
        quick_assert(put("/v1/agent/service/register?node=h", id)->status == 200);
    }
    machine_dies_and_its_address_answers();
    ck_assert_uint_eq(offered(), 0);
    claim("h", HERE "boot a.", "none");
    ck_assert_uint_eq(offered(), 603);
}
END_TEST

/* Renews the proxy's check, with or without local checks. */
static void renew(bool is_local)
{
    const struct http_field headers[] = {{PROXY_LOCAL_HEADER, PROXY_LOCAL_ON}};

    harness.headers = headers;
    harness.headers_count = is_local;
    ck_assert_uint_eq(put("/v1/agent/check/pass/" PROXY_CHECK "?node=h", "")->status, 200);
    harness.headers_count = 0;
    turn();
}

static enum registry_runner runner_of(const char *id)
{
    const struct registry_root root = sm_registry(context.sm);
    const struct registry_item check = check_of(id);

    return registry_check_runner(&root, &check);
}

START_TEST(machine_with_local_checks_dies_with_its_proxy)
{
    machine_start(HERE "boot a.");
    renew(true);
    ck_assert(runner_of("a") == REGISTRY_RUN_BY_PROXY);
    ck_assert(runner_of(REGISTRY_HOST_CHECK) == REGISTRY_RUN_BY_PROXY);
    pass_ms(2 * PROXY_CHECK_TTL_MS + 1000);
    ck_assert_uint_eq(offered(), 0);
    ck_assert(runner_of("a") == REGISTRY_RUN_BY_NOBODY);
    ck_assert(runner_of(REGISTRY_HOST_CHECK) == REGISTRY_RUN_BY_NOBODY);
    enroll("a", PROBED);
    ck_assert(offered() == 1 && runner_of("a") == REGISTRY_RUN_BY_MEMBERS);
    claim("h", HERE "boot a.", "none");
    ck_assert_uint_eq(offered(), 3);
}
END_TEST

START_TEST(renewal_without_local_checks_returns_them_to_the_members)
{
    machine_start(HERE "boot a.");
    renew(true);
    renew(false);
    ck_assert(runner_of("a") == REGISTRY_RUN_BY_MEMBERS);
    pass_ms(2 * PROXY_CHECK_TTL_MS + 1000);
    ck_assert_uint_eq(offered(), 3);
}
END_TEST

START_TEST(members_check_a_machine_with_too_many_checks)
{
    char id[16];

    machine_start(HERE "boot a.");
    renew(true);
    for (int i = 4; i <= REGISTRY_LOCAL_CHECKS_MAX; i++) { /* it has four */
        quick_assert(runner_of("a") == REGISTRY_RUN_BY_PROXY);
        (void)snprintf(id, sizeof(id), "more%d", i);
        enroll(id, PROBED);
    }
    ck_assert(runner_of("a") == REGISTRY_RUN_BY_MEMBERS);
}
END_TEST

TEST_SUITE(dead_machines)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, instances_return_only_with_their_machine);
    tcase_add_test(tcase, successor_revives_none_even_after_its_own_reboot);
    tcase_add_test(tcase, registration_revives_one_instance_and_keeps_its_other_checks);
    tcase_add_test(tcase, stopped_proxy_takes_nothing_out_until_its_machine_dies);
    tcase_add_test(tcase, instance_that_changed_without_its_proxy_outlasts_an_outage);
    tcase_add_test(tcase, instance_that_registered_unchanged_without_its_proxy_outlasts_an_outage);
    tcase_add_test(tcase, unchanged_registration_counts_only_until_the_next_proxy);
    tcase_add_test(tcase, first_proxy_of_a_machine_leaves_its_instances_alone);
    tcase_add_loop_test(tcase, only_another_boot_at_the_same_address_is_a_successor, 0, 14);
    tcase_add_test(tcase, instances_of_a_former_name_outlast_a_reboot);
    tcase_add_test(tcase, machines_that_die_together_are_all_marked);
    tcase_add_test(tcase, next_leader_finishes_what_the_log_has_refused);
    tcase_add_test(tcase, replayed_marks_settle_the_loss);
    tcase_add_test(tcase, expired_instance_returns_with_its_own_update);
    tcase_add_test(tcase, machine_with_local_checks_dies_with_its_proxy);
    tcase_add_test(tcase, renewal_without_local_checks_returns_them_to_the_members);
    tcase_add_test(tcase, members_check_a_machine_with_too_many_checks);
    tcase_add_test(tcase, many_instances_take_several_entries);
}
