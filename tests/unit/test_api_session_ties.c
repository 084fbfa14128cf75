/* Sessions that end with a check of the registry. */
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api_harness.h"

#define CREATE "/v1/session/create"
#define OF_WEB "{\"ServiceChecks\":[{\"ID\":\"service:web\"}]}"
#define WEB    "{\"Name\":\"web\",\"Check\":{\"TTL\":\"1h\",\"Status\":\"passing\"}}"

static char session[SESSION_ID_TEXT_SIZE];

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
                                 "\"NodeChecks\":[\"serfHealth\"],\"ServiceChecks\":[{"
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

TEST_SUITE(api_session_ties)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_test(tcase, check_of_the_callers_host_ends_the_session_when_it_is_critical);
    tcase_add_test(tcase, check_that_is_removed_ends_the_session);
    tcase_add_test(tcase, check_of_the_sessions_node_comes_before_the_callers);
    tcase_add_test(tcase, transaction_may_use_a_session_that_it_ends);
    tcase_add_test(tcase, check_has_as_many_sessions_as_one_entry_ends);
}
