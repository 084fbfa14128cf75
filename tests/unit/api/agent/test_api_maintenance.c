/* Maintenance mode for a whole service, and maintenance with an expiry. */
#include "registry/kept.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

static void does(const char *target, const char *body)
{
    expect("PUT", target, body, 200, "");
}

static bool is_offered(void)
{
    return strcmp(get("/v1/health/service/web?passing")->body, "[]") != 0;
}

static uint64_t index_of_web(void)
{
    get("/v1/health/service/web");
    return header_u64("X-Consul-Index");
}

/* Runs the leader's expiry at `time_ms`. `meanwhile` runs before the expiry entry is applied. */
static void expire_at(uint64_t time_ms, void (*meanwhile)(void))
{
    struct sm_command command;
    struct rk_buf items;

    rk_buf_init(&items, RK_COMMAND_SIZE_MAX);
    harness.time_ms = time_ms;
    if (sm_find_expired(harness.sm, &(struct sm_place){.time_ms = time_ms}, &items, &command)) {
        if (meanwhile != NULL) {
            meanwhile();
        }
        (void)sm_do(harness.sm, ++harness.index, &command);
    }
    rk_buf_done(&items);
}

static void setup(void)
{
    harness_open();
    does("/v1/agent/service/register", "{\"Name\":\"web\"}");
}

START_TEST(service_stays_in_maintenance_while_its_instances_come_and_go)
{
    does("/v1/catalog/maintenance/web?enable=true&reason=moving", "");
    ck_assert_uint_eq(index_of_web(), harness.index);
    get("/v1/health/instances");
    ck_assert_uint_eq(header_u64("X-Consul-Index"), harness.index);
    does("/v1/agent/service/deregister/web", "");
    does("/v1/agent/service/register", "{\"Name\":\"web\",\"ID\":\"new\"}");
    ck_assert(!is_offered());
    ck_assert_ptr_nonnull(strstr(get("/v1/health/checks/web")->body,
                                 "\"Notes\":\"moving\",\"Output\":\"\",\"ServiceID\":\"new\""));
    expect("GET", "/v1/agent/health/service/id/new?format=text", "", 503, "maintenance");
    does("/v1/catalog/maintenance/web?enable=false", "");
    ck_assert_uint_eq(index_of_web(), harness.index);
    ck_assert(is_offered());
}
END_TEST

START_TEST(unknown_service_and_bad_time_are_refused)
{
    expect("PUT", "/v1/catalog/maintenance/wbe?enable=true", "", 404,
           "No instance of service \"wbe\" is registered");
    ck_assert_uint_eq(put("/v1/catalog/maintenance/web?enable=true&for=30", "")->status, 400);
    ck_assert_uint_eq(put("/v1/agent/maintenance?enable=true&for=-1s", "")->status, 400);
    ck_assert(is_offered());
}
END_TEST

START_TEST(each_kind_ends_after_its_time)
{
    static const char *const targets[] = {"/v1/catalog/maintenance/web?enable=true&for=30s",
                                          "/v1/agent/service/maintenance/web?enable=true&for=30s",
                                          "/v1/agent/maintenance?enable=true&for=30s"};

    for (int i = 0; i < 3; i++) {
        does(targets[i], "");
        harness.time_ms += 1000; /* the next request extends it */
        const uint64_t end_ms = harness.time_ms + 30000;
        does(targets[i], "");
        expire_at(end_ms - 1, NULL);
        ck_assert(!is_offered());
        expire_at(end_ms, NULL);
        ck_assert(is_offered());
        ck_assert_uint_eq(sm_next_deadline_ms(harness.sm), UINT64_MAX);
    }
}
END_TEST

static void begin_another(void)
{
    does("/v1/catalog/maintenance/web?enable=false", "");
    does("/v1/catalog/maintenance/web?enable=true", "");
}

START_TEST(end_of_one_maintenance_does_not_end_the_next)
{
    does("/v1/catalog/maintenance/web?enable=true&for=1s", "");
    expire_at(harness.time_ms + 1000, begin_another);
    ck_assert(!is_offered());
    ck_assert_uint_eq(sm_next_deadline_ms(harness.sm), UINT64_MAX);
}
END_TEST

START_TEST(instance_that_registers_again_stays_in_maintenance)
{
    does("/v1/agent/service/maintenance/web?enable=true", "");
    does("/v1/agent/service/register?replace-existing-checks", "{\"Name\":\"web\"}");
    ck_assert(!is_offered());
}
END_TEST

static void restart(void)
{
    does("/v1/agent/service/deregister/web", "");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
    does("/v1/agent/service/register", "{\"Name\":\"web\"}");
}

START_TEST(only_kept_maintenance_outlasts_the_registration)
{
    does("/v1/agent/service/maintenance/web?enable=true&keep&reason=disk", "");
    does("/v1/agent/service/maintenance/web?enable=true&for=1s&reason=drain", "");
    restart();
    restart();
    ck_assert(!is_offered());
    ck_assert_ptr_nonnull(strstr(get("/v1/health/checks/web")->body, "\"Notes\":\"disk\""));
    does("/v1/agent/service/maintenance/web?enable=false", "");
    does("/v1/agent/service/maintenance/web?enable=true", "");
    restart();
    ck_assert(is_offered());
}
END_TEST

START_TEST(kept_maintenance_ends_on_time)
{
    const uint64_t end_ms = harness.time_ms + 30000;

    does("/v1/agent/service/maintenance/web?enable=true&keep&for=30s", "");
    harness.time_ms += 1000;
    restart();
    ck_assert_uint_eq(sm_next_deadline_ms(harness.sm), end_ms);
    does("/v1/agent/service/deregister/web", "");
    expire_at(end_ms, NULL);
    does("/v1/agent/service/register", "{\"Name\":\"web\"}");
    ck_assert(is_offered());
}
END_TEST

START_TEST(registration_in_a_transaction_ends_kept_maintenance)
{
    does("/v1/agent/service/register?node=h", "{\"Name\":\"other\"}");
    does("/v1/agent/service/register?node=h", "{\"Name\":\"db\"}");
    does("/v1/agent/service/maintenance/db?enable=true&keep&node=h", "");
    does("/v1/agent/service/deregister/db?node=h", "");
    ck_assert_uint_eq(put("/v1/txn", "[{\"Service\":{\"Verb\":\"set\",\"Node\":\"h\","
                                     "\"Service\":{\"ID\":\"db\",\"Service\":\"db\"}}}]")
                          ->status,
                      200);
    does("/v1/agent/service/register?node=h", "{\"Name\":\"db\"}");
    expect("GET", "/v1/health/checks/db", "", 200, "[]");
}
END_TEST

START_TEST(another_service_inherits_no_maintenance)
{
    does("/v1/agent/service/maintenance/web?enable=true&keep", "");
    does("/v1/agent/service/deregister/web", "");
    does("/v1/agent/service/register", "{\"Name\":\"db\",\"ID\":\"web\"}");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
}
END_TEST

START_TEST(oldest_kept_maintenance_makes_room)
{
    char target[96];

    does("/v1/agent/service/maintenance/web?enable=true&keep", "");
    for (int i = 0; i < REGISTRY_KEPT_MAX; i++) {
        (void)snprintf(target, sizeof(target), "/v1/agent/service/register?node=h%d", i);
        does(target, "{\"Name\":\"db\"}");
        (void)snprintf(target, sizeof(target),
                       "/v1/agent/service/maintenance/db?enable=true&keep&node=h%d", i);
        does(target, "");
    }
    restart();
    ck_assert(is_offered());
    does("/v1/agent/service/deregister/db?node=h0", "");
    does("/v1/agent/service/register?node=h0", "{\"Name\":\"db\"}");
    expect("GET", "/v1/health/service/db?passing", "", 200, "[]");
}
END_TEST

TEST_SUITE(api_maintenance)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_test(tcase, service_stays_in_maintenance_while_its_instances_come_and_go);
    tcase_add_test(tcase, unknown_service_and_bad_time_are_refused);
    tcase_add_test(tcase, only_kept_maintenance_outlasts_the_registration);
    tcase_add_test(tcase, kept_maintenance_ends_on_time);
    tcase_add_test(tcase, registration_in_a_transaction_ends_kept_maintenance);
    tcase_add_test(tcase, another_service_inherits_no_maintenance);
    tcase_add_test(tcase, oldest_kept_maintenance_makes_room);
    tcase_add_test(tcase, each_kind_ends_after_its_time);
    tcase_add_test(tcase, end_of_one_maintenance_does_not_end_the_next);
    tcase_add_test(tcase, instance_that_registers_again_stays_in_maintenance);
}
