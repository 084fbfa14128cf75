/* A registration that uses the ID of another instance's check. */
#include <string.h>

#include "base/array.h"
#include "unit/api/apps/app_steps.h"

#define REGISTER "/v1/agent/service/register?node=h"
#define CHECK    "`CheckID`:`health`,`TTL`:`1h`"
#define MARK     "_raftkv_unchecked:old"

static uint32_t add(const char *name, const char *id, int port, const char *check)
{
    return put(REGISTER,
               quoted("{`Name`:`%s`,`ID`:`%s`,`Port`:%d,`Check`:{%s}}", name, id, port, check))
        ->status;
}

static bool is_offered(const char *id)
{
    return get_has("/v1/health/service/web?passing", quoted("`ID`:`%s`", id));
}

static const struct {
    const char *target, *body;
} takers[] = {
    {REGISTER, "{`Name`:`db`,`Check`:{" CHECK "}}"},
    {REGISTER, "{`Name`:`web`,`ID`:`new`,`Connect`:{`SidecarService`:{`Check`:{" CHECK "}}}}"},
    {"/v1/agent/check/register?node=h", "{`Name`:`health`,`TTL`:`1h`}"},
    {"/v1/catalog/register", "{`Node`:`h`,`SkipNodeUpdate`:true,`Service`:{`Service`:`db`},"
                             "`Check`:{`CheckID`:`health`,`Name`:`h`,`ServiceID`:`db`}}"},
};

START_TEST(check_of_another_service_cannot_be_taken)
{
    ck_assert_uint_eq(add("web", "old", 80, CHECK), 200);
    ck_assert_uint_eq(put(takers[_i].target, quoted("%s", takers[_i].body))->status, 409);
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "'health' belongs to the instance 'old'"));
    ck_assert(!is_offered("old") && !is_offered("new"));
    ck_assert(!get_has("/v1/catalog/services", "db"));
}
END_TEST

START_TEST(check_of_the_host_cannot_be_taken)
{
    ck_assert_uint_eq(add("web", "old", 80, "`TTL`:`1h`,`Status`:`passing`"), 200);
    ck_assert_uint_eq(
        put("/v1/agent/check/register?node=h", quoted("{`Name`:`health`,`TTL`:`1h`}"))->status,
        200);
    ck_assert_uint_eq(add("db", "new", 81, CHECK), 409);
    ck_assert(!is_offered("old"));
}
END_TEST

START_TEST(transaction_moves_a_check_only_after_deleting_it)
{
    const char *const set = "{`Check`:{`Verb`:`set`,`Check`:{`Node`:`h`,`CheckID`:`health`,`Name`:`"
                            "h`,`ServiceID`:`new`}}}";

    ck_assert_uint_eq(add("web", "old", 80, CHECK), 200);
    ck_assert_uint_eq(add("db", "new", 81, "`TTL`:`1h`"), 200);
    ck_assert_uint_eq(put("/v1/txn", quoted("[%s]", set))->status, 409);
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "delete it first"));
    ck_assert(!is_offered("old"));
    ck_assert_uint_eq(
        put("/v1/txn",
            quoted("[{`Check`:{`Verb`:`delete`,`Check`:{`Node`:`h`,`CheckID`:`health`}}},%s]", set))
            ->status,
        200);
}
END_TEST

START_TEST(successor_that_takes_the_check_still_displaces_a_dead_instance)
{
    ck_assert_uint_eq(add("web", "old", 80, CHECK ",`Status`:`passing`"), 200);
    ck_assert_uint_eq(put("/v1/agent/check/fail/health?node=h&note=TTL+expired", "")->status, 200);
    harness.time_ms += 1000;
    ck_assert_uint_eq(add("web", "new", 80, CHECK), 200);
    ck_assert(!get_has("/v1/health/service/web", "old"));
}
END_TEST

START_TEST(sidecar_cannot_share_a_check_with_its_instance)
{
    ck_assert_uint_eq(put(REGISTER, quoted("{`Name`:`web`,`Check`:{" CHECK "},"
                                           "`Connect`:{`SidecarService`:{`Check`:{" CHECK "}}}}"))
                          ->status,
                      409);
    ck_assert(!get_has("/v1/catalog/services", "web"));
}
END_TEST

START_TEST(instance_keeps_its_check_when_it_changes_its_service)
{
    ck_assert_uint_eq(add("db", "old", 80, CHECK ",`Status`:`passing`"), 200);
    ck_assert_uint_eq(add("web", "old", 80, CHECK), 200);
    ck_assert(is_offered("old"));
}
END_TEST

/* With the same port too, because losing a check is no evidence that the instance is gone. */
START_TEST(instance_that_loses_its_check_leaves_lookups_until_it_registers_again)
{
    ck_assert_uint_eq(add("web", "old", 80, CHECK ",`Status`:`passing`"), 200);
    harness.time_ms += 30 * 60 * 1000;
    ck_assert_uint_eq(add("web", "new", 80 + _i, CHECK), 200);
    ck_assert(!is_offered("old") && !is_offered("new"));
    ck_assert_uint_eq(put("/v1/agent/check/pass/health?node=h", "")->status, 200);
    ck_assert(!is_offered("old") && is_offered("new"));
    ck_assert(get_has("/v1/health/service/web", MARK));

    ck_assert_uint_eq(add("web", "old", 80, "`TTL`:`1h`,`Status`:`passing`"), 200);
    ck_assert(is_offered("old") && is_offered("new"));
}
END_TEST

START_TEST(instance_returns_with_its_check)
{
    ck_assert_uint_eq(add("web", "old", 80, CHECK), 200);
    ck_assert_uint_eq(add("web", "new", 81, CHECK), 200);
    ck_assert_ptr_nonnull(
        strstr(header("X-Raftkv-Warning"), "takes the check of another instance"));
    if (_i == 1) { /* a deployment that is rolled back */
        ck_assert_uint_eq(put("/v1/agent/service/deregister/new?node=h", "")->status, 200);
    }
    ck_assert_uint_eq(
        put("/v1/agent/check/register?node=h",
            quoted("{`Name`:`health`,`ServiceID`:`old`,`TTL`:`1h`,`Status`:`passing`}"))
            ->status,
        200);
    ck_assert(is_offered("old") && !is_offered("new"));
}
END_TEST

START_TEST(mark_keeps_the_deadline_of_the_lost_check)
{
    struct registry_item mark;

    ck_assert_uint_eq(add("web", "old", 80, CHECK ",`DeregisterCriticalServiceAfter`:`2m`"), 200);
    ck_assert_uint_eq(add("web", "new", 81, CHECK), 200);
    const struct registry_root root = sm_view(harness.sm).registry;
    ck_assert(registry_get(&root, REGISTRY_CHECK, rk_bytes_of("h"), rk_bytes_of(MARK), &mark));
    ck_assert_uint_eq(registry_number(&mark.record, REGISTRY_CHECK_DEREGISTER_AFTER),
                      UINT64_C(120000000000));
}
END_TEST

/* As when a new container gets the address of a dead one. */
START_TEST(dead_instance_does_not_keep_another_service_out)
{
    ck_assert_uint_eq(add("web", "old", 80, CHECK ",`Status`:`passing`"), 200);
    ck_assert_uint_eq(put("/v1/agent/check/fail/health?node=h&note=TTL+expired", "")->status, 200);
    harness.time_ms += 1000;
    ck_assert_uint_eq(add("db", "new", 81, CHECK ",`Status`:`passing`"), 200);
    ck_assert(!is_offered("old"));
    ck_assert(get_has("/v1/health/service/db?passing", "new"));
}
END_TEST

START_TEST(stored_logs_of_level_14_move_the_check)
{
    harness_set_level(14);
    ck_assert_uint_eq(add("web", "old", 80, CHECK), 200);
    ck_assert_uint_eq(add("db", "new", 81, CHECK), 200);
    ck_assert(is_offered("old"));
}
END_TEST

TEST_SUITE(api_check_ids)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, check_of_another_service_cannot_be_taken, 0,
                        (int)RK_COUNT_OF(takers));
    tcase_add_test(tcase, sidecar_cannot_share_a_check_with_its_instance);
    tcase_add_test(tcase, instance_keeps_its_check_when_it_changes_its_service);
    tcase_add_loop_test(
        tcase, instance_that_loses_its_check_leaves_lookups_until_it_registers_again, 0, 2);
    tcase_add_loop_test(tcase, instance_returns_with_its_check, 0, 2);
    tcase_add_test(tcase, check_of_the_host_cannot_be_taken);
    tcase_add_test(tcase, transaction_moves_a_check_only_after_deleting_it);
    tcase_add_test(tcase, successor_that_takes_the_check_still_displaces_a_dead_instance);
    tcase_add_test(tcase, mark_keeps_the_deadline_of_the_lost_check);
    tcase_add_test(tcase, dead_instance_does_not_keep_another_service_out);
    tcase_add_test(tcase, stored_logs_of_level_14_move_the_check);
}
