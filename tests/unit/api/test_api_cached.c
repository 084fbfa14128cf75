/* Reads with ?cached, on a node that has a leader and on one that has lost it. */
#include "api/cached.h"

#include <string.h>

#include "support/run.h"
#include "unit/api/acl/secured_api.h"

static struct http_field cache_control = {.name = "Cache-Control"};

static void setup(void)
{
    secured_open();
    secured_do("PUT kv/open", "1");
    secured_do("PUT kv/hidden", "2");
    secured_do("PUT agent/service/register?node=h", "{'Name':'web','Port':8080}");
}

static void lose_leader(uint64_t age_ms)
{
    harness.node.has_leader = false;
    harness.node.leader_contact_age_ms = age_ms;
    harness.node.data_age_ms = age_ms;
}

static void send_cache_control(const char *value)
{
    cache_control.value = value;
    harness.headers = &cache_control;
    harness.headers_count = value != NULL;
}

static bool has_header(const char *line)
{
    return strstr((const char *)secured.headers.data, line) != NULL;
}

/* The harness confirms every read, so a read that would wait for a leader shows as a miss. */
static bool is_hit(const char *request)
{
    secured_do(request, "");
    ck_assert(has_header("X-Cache: HIT\n") != has_header("X-Cache: MISS\n"));
    ck_assert(has_header("X-Cache: HIT\n") == has_header("Age: "));
    return has_header("X-Cache: HIT\n");
}

START_TEST(lookup_is_a_hit_only_without_a_leader)
{
    static const char *const lookups[] = {"GET health/service/web?cached",
                                          "GET catalog/services?cached",
                                          "GET catalog/service/web?cached", "GET kv/open?cached"};

    ck_assert(!is_hit(lookups[_i]));
    lose_leader(7900);
    ck_assert(is_hit(lookups[_i]));
    ck_assert(has_header("Age: 7\n"));
}
END_TEST

START_TEST(leader_that_is_silent_for_an_election_timeout_counts_as_lost)
{
    harness.node.leader_contact_age_ms = harness.options.election_timeout_ms;
    ck_assert(!is_hit("GET kv/open?cached"));
    harness.node.leader_contact_age_ms++;
    ck_assert(is_hit("GET kv/open?cached"));
}
END_TEST

static const struct {
    const char *header;
    bool is_hit; /* expected result 10 s after the last contact with the leader */
} limits[] = {
    {"", true},
    {"no-transform", true},
    {"max-age=10", true},
    {"MAX-AGE=9", false},
    {"max-age=0", false},
    {"max-age=99999999999999999999999", true},
    {"must-revalidate", false},
    {"stale-if-error=1", true},
    {"max-age=1, stale-if-error=10", true},
    {"max-age=1 stale-if-error=9", false},
    {"stale-if-error=1,max-age=10", true},
    {"max-age=9, public, no-transform", false},
    {"public, max-age=9, no-transform", false},
    {", public,, max-age=9", false},
    {"must-revalidate, max-age=60", false},
    {"stale-if-error=10, must-revalidate", true},
};

START_TEST(cache_control_limits_the_age)
{
    lose_leader(10000);
    send_cache_control(limits[_i].header);
    ck_assert(is_hit("GET health/service/web?cached") == limits[_i].is_hit);
}
END_TEST

START_TEST(max_stale_limits_the_age)
{
    lose_leader(10000);
    ck_assert(!is_hit("GET kv/open?cached&max_stale=9s"));
    ck_assert(is_hit("GET kv/open?cached&max_stale=10s"));
}
END_TEST

START_TEST(malformed_cache_control_fails_only_a_cached_read)
{
    static const char *const headers[] = {"max-age=", "max-age=-1, public",
                                          "public, stale-if-error=5s"};

    send_cache_control(headers[_i]);
    secured_expect(ROOT_SECRET, "GET kv/open?cached", "", 400, "Invalid Cache-Control");
    secured_do("GET kv/open", "");
}
END_TEST

START_TEST(hit_is_authorized)
{
    const struct uuid secret = secured_token("key `open` {policy=read}");

    lose_leader(1000);
    secured_expect(secret.text, "GET kv/open?cached", "", 200, "open");
    ck_assert(has_header("X-Cache: HIT\n"));
    secured_expect(secret.text, "GET kv/hidden?cached", "", 403, "Permission denied");
    secured_expect(secret.text, "GET health/service/web?cached", "", 403, "Permission denied");
    secured_expect(NULL, "GET kv/open?cached", "", 403, "Permission denied");
}
END_TEST

START_TEST(token_that_may_have_been_deleted_needs_a_leader)
{
    lose_leader(API_STALE_MS_MAX + 1);
    ck_assert(!is_hit("GET kv/open?cached"));
    lose_leader(1000);
    ck_assert(!is_hit("GET acl/token/self?cached"));
}
END_TEST

/* The read begins with a leader, falls back when it finds none, and then blocks beyond its max-age. */
START_TEST(waiting_read_falls_back_within_its_limit)
{
    const struct http_request request = {.method = HTTP_GET,
                                         .method_name = "GET",
                                         .target = "/v1/kv/open?cached",
                                         .headers = &cache_control,
                                         .headers_count = 1};
    const struct sm_root root = sm_publish(harness.sm);
    struct http_response response;
    struct api_call call;

    send_cache_control("max-age=5");
    ck_assert_int_eq(api_begin(&call, &harness.options, &request, &harness.node, &response),
                     API_READ);
    ck_assert_int_eq(call.consistency, API_DEFAULT);
    lose_leader(5001);
    ck_assert(!cached_fall_back(&call, &harness.node));
    lose_leader(5000);
    ck_assert(cached_fall_back(&call, &harness.node));
    ck_assert_int_eq(call.consistency, API_STALE);
    ck_assert(api_is_still_allowed(&call, &root, &harness.node));
    lose_leader(5001);
    ck_assert(!api_is_still_allowed(&call, &root, &harness.node));
    http_response_done(&response);
    api_end(&call);
}
END_TEST

TEST_SUITE(api_cached)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_loop_test(tcase, lookup_is_a_hit_only_without_a_leader, 0, 4);
    tcase_add_test(tcase, leader_that_is_silent_for_an_election_timeout_counts_as_lost);
    tcase_add_loop_test(tcase, cache_control_limits_the_age, 0, sizeof(limits) / sizeof(limits[0]));
    tcase_add_test(tcase, max_stale_limits_the_age);
    tcase_add_loop_test(tcase, malformed_cache_control_fails_only_a_cached_read, 0, 3);
    tcase_add_test(tcase, hit_is_authorized);
    tcase_add_test(tcase, token_that_may_have_been_deleted_needs_a_leader);
    tcase_add_test(tcase, waiting_read_falls_back_within_its_limit);
}
