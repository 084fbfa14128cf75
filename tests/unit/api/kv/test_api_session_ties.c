/* Sessions that are invalidated by a catalog health check. */
#include <stdio.h>
#include <string.h>

#include "statemachine/sm_internal.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define CREATE "/v1/session/create"
#define OF_WEB "{\"ServiceChecks\":[{\"ID\":\"service:web\"}]}"
#define WEB    "{\"Name\":\"web\",\"Check\":{\"TTL\":\"1h\",\"Status\":\"passing\"}}"

static char session[RK_UUID_TEXT_SIZE];

static void does(const char *target, const char *body)
{
    ck_assert_uint_eq(put(target, body)->status, 200);
}

static void lock_with(const char *body)
{
    char target[96];

    does(CREATE, body);
    memcpy(session, harness.answer.body + strlen("{\"ID\":\""), sizeof(session) - 1);
    (void)snprintf(target, sizeof(target), "/v1/kv/lock?acquire=%s", session);
    expect("PUT", target, "", 200, "true");
}

static bool is_locked(void)
{
    return strstr(get("/v1/kv/lock")->body, session) != NULL;
}

static void ended_in_the_last_entry(void)
{
    ck_assert(!is_locked());
    ck_assert_uint_eq(member_u64("ModifyIndex"), harness.index);
    expect("GET", "/v1/session/list", "", 200, "[]");
}

static void setup(void)
{
    harness_open();
    ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
    does("/v1/agent/service/register", WEB);
}

START_TEST(check_of_the_callers_host_ends_the_session_when_it_is_critical)
{
    lock_with(OF_WEB);
    ck_assert_ptr_nonnull(strstr(get("/v1/session/list")->body,
                                 "\"NodeChecks\":[],\"ServiceChecks\":[{"
                                 "\"ID\":\"service:web\",\"Namespace\":\"\"}]"));
    does("/v1/agent/check/warn/service:web", "");
    ck_assert(is_locked());
    does("/v1/agent/check/fail/service:web", "");
    ended_in_the_last_entry();
    expect("PUT", CREATE, OF_WEB, 500, "Check 'service:web' is in critical state");
}
END_TEST

START_TEST(check_that_is_removed_ends_the_session)
{
    lock_with("{\"Checks\":[\"serfHealth\",\"service:web\",\"service:web\"]}");
    does("/v1/agent/service/register", WEB);
    ck_assert(is_locked());
    does("/v1/agent/service/deregister/web", "");
    ended_in_the_last_entry();
    expect("PUT", CREATE, OF_WEB, 500, "Missing check 'service:web' registration");
}
END_TEST

START_TEST(check_of_the_sessions_node_comes_before_the_callers)
{
    does("/v1/agent/service/register?node=other", WEB);
    lock_with("{\"Node\":\"other\",\"Checks\":[\"service:web\"]}");
    does("/v1/agent/check/fail/service:web", "");
    ck_assert(is_locked());
    does("/v1/catalog/deregister", "{\"Node\":\"other\"}");
    ended_in_the_last_entry();
    expect("PUT", CREATE, "{\"Node\":\"other\"}", 500, "Missing node registration");
}
END_TEST

START_TEST(transaction_may_use_a_session_that_it_ends)
{
    char body[256];

    lock_with(OF_WEB);
    (void)snprintf(body, sizeof(body),
                   "[{\"Check\":{\"Verb\":\"delete\",\"Check\":{\"Node\":\"192.0.2.1\",\"CheckID\":"
                   "\"service:web\"}}},"
                   "{\"KV\":{\"Verb\":\"lock\",\"Key\":\"lock\",\"Session\":\"%s\"}}]",
                   session);
    does("/v1/txn", body);
    ended_in_the_last_entry();
}
END_TEST

START_TEST(check_has_as_many_sessions_as_one_entry_ends)
{
    char target[96];

    lock_with(OF_WEB);
    for (int i = 1; i < SM_CHECK_SESSIONS_MAX; i++) {
        does(CREATE, OF_WEB);
    }
    expect("PUT", CREATE, OF_WEB, 429, "Too many sessions");
    (void)snprintf(target, sizeof(target), "/v1/session/destroy/%s", session);
    does(target, "");
    does(CREATE, OF_WEB);
    does("/v1/agent/check/fail/service:web", "");
    expect("GET", "/v1/session/list", "", 200, "[]");
}
END_TEST

/* From feature level 9 on, an entry stops ending sessions when it has released SM_SESSION_LOCKS_MAX locks. */
START_TEST(sessions_with_many_locks_are_left_to_the_leaders_expiry)
{
    char target[128];
    struct rk_buf items;
    struct sm_command_expire expire;

    harness_set_level((uint32_t)_i);
    for (int i = 0; i < 4; i++) {
        does(CREATE, OF_WEB);
        memcpy(session, harness.answer.body + strlen("{\"ID\":\""), sizeof(session) - 1);
        for (int k = 0; k < SM_SESSION_LOCKS_MAX / 2; k++) {
            (void)snprintf(target, sizeof(target), "/v1/kv/%d/%d?acquire=%s", i, k, session);
            does(target, "");
        }
    }
    does("/v1/agent/check/fail/service:web", "");
    const uint32_t remaining = _i < 9 ? 0 : 2;
    ck_assert_uint_eq(omap_total(sm_view(harness.sm).sessions).count, remaining);
    rk_buf_init(&items, RK_COMMAND_SIZE_MAX);
    sm_session_find_expired(harness.sm, &(struct sm_place){.time_ms = 1}, &items, &expire);
    ck_assert_uint_eq(expire.count, remaining);
    rk_buf_done(&items);
}
END_TEST

/* The entries that the leader writes for a member that has stopped responding. */
static void member_fails(void)
{
    struct sm_command command = {.type = SM_COMMAND_NODE_SET,
                                 .node = {.term = 3,
                                          .name = bytes_of("node1"),
                                          .status = SM_CHECK_CRITICAL,
                                          .id = 7,
                                          .address = bytes_of("127.0.0.1:8300")}};
    struct sm_result result;
    struct rk_buf bytes;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    for (int i = 0; i < 2; i++) {
        rk_buf_reset(&bytes);
        sm_command_encode(&command, &bytes);
        const struct sm_place place = {.term = 3, .index = ++harness.index};
        ck_assert_int_eq(sm_apply(harness.sm, &place, rk_buf_bytes(&bytes), &result), RK_OK);
        sm_result_done(&result);
        command.type = SM_COMMAND_NODE_CLEAR;
    }
    rk_buf_done(&bytes);
}

static const struct {
    const char *peer;
    const char *forwarded_for;
    const char *body;
    bool survives;
} callers[] = {
    {"192.0.2.1", NULL, "{\"TTL\":\"15s\"}", true},
    {"192.0.2.1", NULL, "{\"TTL\":\"15s\",\"Node\":\"\",\"Checks\":[\"serfHealth\"]}", true},
    {"192.0.2.1", NULL, "{\"TTL\":\"15s\",\"NodeChecks\":[\"serfHealth\"]}", true},
    {"192.0.2.1", NULL, OF_WEB, true},
    {"192.0.2.1", NULL, "{\"Checks\":[\"serfHealth\",\"service:web\"]}", true},
    {"127.0.0.1", "192.0.2.1", "{\"TTL\":\"15s\"}", true},
    {"192.0.2.1", NULL, "{}", false},
    {"192.0.2.1", NULL, "{\"TTL\":\"0s\"}", false},
    {"192.0.2.1", NULL, "{\"TTL\":\"15s\",\"Node\":\"node1\"}", false},
    {"127.0.0.1", NULL, "{\"TTL\":\"15s\"}", false},
    {"192.0.2.7", NULL, "{\"TTL\":\"15s\"}", false}, /* the member's own address */
};

START_TEST(session_of_a_remote_caller_survives_the_member)
{
    const struct http_field forwarded = {.name = "X-Forwarded-For",
                                         .value = callers[_i].forwarded_for};

    (void)snprintf(harness.node.members[0].client_address, RK_ADDRESS_SIZE_MAX, "192.0.2.7:8500");
    ck_assert(rk_networks_parse("127.0.0.1", &harness.options.trusted_proxies));
    ck_assert(rk_ip_parse(callers[_i].peer, strlen(callers[_i].peer), harness.peer));
    harness.headers = &forwarded;
    harness.headers_count = forwarded.value != NULL;
    lock_with(callers[_i].body);
    ck_assert_ptr_nonnull(strstr(get("/v1/session/node/node1")->body, session));
    member_fails();
    ck_assert(is_locked() == callers[_i].survives);
}
END_TEST

START_TEST(check_of_a_remote_caller_comes_before_the_members)
{
    does("/v1/agent/service/register?node=node1", WEB);
    lock_with(OF_WEB);
    does("/v1/agent/check/fail/service:web?node=node1", "");
    ck_assert(is_locked());
    does("/v1/agent/check/fail/service:web", "");
    ended_in_the_last_entry();
}
END_TEST

TEST_SUITE(api_session_ties)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_test(tcase, check_of_the_callers_host_ends_the_session_when_it_is_critical);
    tcase_add_test(tcase, check_that_is_removed_ends_the_session);
    tcase_add_test(tcase, check_of_the_sessions_node_comes_before_the_callers);
    tcase_add_loop_test(tcase, session_of_a_remote_caller_survives_the_member, 0,
                        sizeof(callers) / sizeof(callers[0]));
    tcase_add_test(tcase, check_of_a_remote_caller_comes_before_the_members);
    tcase_add_test(tcase, transaction_may_use_a_session_that_it_ends);
    tcase_add_test(tcase, check_has_as_many_sessions_as_one_entry_ends);
    tcase_add_loop_test(tcase, sessions_with_many_locks_are_left_to_the_leaders_expiry, 8, 10);
}
