/* Requests that are still in progress while the state or their token changes. */
#include <string.h>

#include "api/kv/api_watch.h"
#include "base/frame.h"
#include "statemachine/watch/watch.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

#define REGISTER "PUT agent/service/register?node=h"

static struct sm_root root;
static struct api_access caller;
static struct api_call call;
static struct http_response response;

static enum api_action begin(enum http_method method, const char *path, const char *secret)
{
    static struct http_request request = {.method_name = ""};

    request.method = method;
    request.target = formatted("/v1/%s&token=%s", path, secret);
    root = sm_publish(harness.sm);
    caller = (struct api_access){.guard = &secured.guard, .root = &root};
    return api_begin_as(&call, &caller, true, &harness.options, &request, &harness.node, &response);
}

static void teardown(void)
{
    http_response_done(&response);
    api_end(&call);
    secured_close();
}

START_TEST(blocking_read_of_a_prefix_wakes_only_for_readable_keys)
{
    const struct uuid secret = secured_token("key_prefix `a/open` {policy=read}");
    struct sm_watch_set *set = sm_watch_set_new();
    struct sm_watcher watcher = {.group = NULL};
    uint32_t budget = 1000;

    secured_do("PUT kv/a/open", "1");
    ck_assert_int_eq(begin(HTTP_GET, "kv/a/?keys&index=1", secret.text), API_READ);
    sm_watch_advance(set, &root);
    ck_assert(!sm_watch_add(set, &call.topic, harness.index - 1, &watcher));
    ck_assert(sm_watch_add(set, &call.topic, harness.index, &watcher));
    for (int i = 0; i < 2; i++) {
        secured_do(i == 0 ? "PUT kv/a/hidden" : "PUT kv/a/open", "2");
        const struct sm_root next = sm_publish(harness.sm);
        sm_watch_advance(set, &next);
        ck_assert_ptr_eq(sm_watch_next(set, &budget), i == 0 ? NULL : &watcher);
    }
    ck_assert_ptr_null(sm_watch_next(set, &budget));
    sm_watch_set_free(set);
}
END_TEST

/* The instance is readable, hidden, or missing. */
START_TEST(blocking_read_by_content_hash_waits_only_for_a_readable_instance)
{
    const struct uuid secret =
        secured_token(_i == 1 ? "service x {policy=read}" : "service db {policy=read}");

    secured_do(REGISTER, "{'Name':'db'}");
    secured_do("GET agent/service/db?node=h", "");
    const char *hash = strstr((const char *)secured.headers.data, "Contenthash: ") + 13;
    const char *path = formatted("agent/service/%s?node=h&hash=%.*s", _i == 2 ? "none" : "db",
                                 (int)strcspn(hash, "\n"), hash);
    ck_assert_int_eq(begin(HTTP_GET, path, secret.text), API_READ);
    ck_assert(api_waits_again(&call, &root, &harness.node) == (_i == 0));
}
END_TEST

START_TEST(update_of_a_token_that_was_deleted_meanwhile_fails)
{
    struct sm_result result;

    secured_do("PUT acl/token", "");
    const struct uuid accessor = secured_uuid("AccessorID");
    ck_assert_int_eq(begin(HTTP_PUT, formatted("acl/token/%s?", accessor.text), ROOT_SECRET),
                     API_PROPOSE);
    secured_do(formatted("DELETE acl/token/%s", accessor.text), "");
    const struct sm_place place = {.term = 3, .index = ++harness.index};
    ck_assert_int_eq(
        sm_apply(harness.sm, &place, rk_frame_body(rk_buf_bytes(&call.frame)), &result), RK_OK);
    api_finish_write(&call, RK_OK, &result, &harness.node, &response);
    sm_result_done(&result);
    ck_assert_uint_eq(response.status, 404);
}
END_TEST

START_TEST(anonymous_token_cannot_be_read_before_the_bootstrap)
{
    bool is_streamed = false;

    sm_free(harness.sm);
    harness.sm = sm_new();
    ck_assert_int_eq(begin(HTTP_GET, "acl/token/self?", ""), API_READ);
    api_finish_read(&call, &root, &harness.node, &response, &is_streamed);
    ck_assert_uint_eq(response.status, 403);
}
END_TEST

static const struct {
    const char *watched;
    const char *deleted;
    bool is_shown;
} tree_deletions[] = {
    {"a/", "a/hidden/", false},      {"a/", "a/open/", true},
    {"a/", "a/open/x/", true},       {"a/", "a/", true},
    {"a/hidden/x/", "a/", false},    {"a/open/x/", "a/", true},
    {"a/open/", "a/hidden/", false}, {"", "a/open/secret/", false},
};

/* The deleted tree is below, above or beside the watched prefix. Only a large tree is deleted with a single event. */
START_TEST(stream_shows_the_deletion_of_a_tree_only_if_a_watched_part_is_readable)
{
    const struct uuid secret = secured_token(
        "key_prefix `a/open/` {policy=read} key_prefix `a/open/secret/` {policy=deny}");
    const bool is_large = _i % 2 == 1;
    bool is_streamed = false;
    struct rk_buf events;

    for (int i = 0; i < (is_large ? 513 : 1); i++) {
        secured_do(formatted("PUT kv/a/hidden/x/%d", i), "1");
        secured_do(formatted("PUT kv/a/open/x/%d", i), "1");
        secured_do(formatted("PUT kv/a/open/secret/%d", i), "1");
    }
    const char *path = formatted("watch/%s?since=%llu", tree_deletions[_i / 2].watched,
                                 (unsigned long long)harness.index);
    secured_do(formatted("DELETE kv/%s?recurse", tree_deletions[_i / 2].deleted), "");
    ck_assert_int_eq(begin(HTTP_GET, path, secret.text), API_READ);
    api_finish_read(&call, &root, &harness.node, &response, &is_streamed);
    ck_assert_ptr_nonnull(call.events);
    rk_buf_init(&events, API_EVENTS_SIZE_MAX);
    while (api_events_render(call.events, &root, &events) == API_EVENTS_MORE) {
    }
    rk_buf_append_byte(&events, '\0');
    ck_assert((strstr((const char *)events.data, "event: delete-prefix") != NULL) ==
              (is_large && tree_deletions[_i / 2].is_shown));
    ck_assert_msg((strstr((const char *)events.data, "delete") != NULL) ==
                      tree_deletions[_i / 2].is_shown,
                  "%s", (const char *)events.data);
    rk_buf_done(&events);
}
END_TEST

TEST_SUITE(secured_waits)
{
    tcase_add_checked_fixture(tcase, secured_open, teardown);
    tcase_add_test(tcase, blocking_read_of_a_prefix_wakes_only_for_readable_keys);
    tcase_add_loop_test(tcase, blocking_read_by_content_hash_waits_only_for_a_readable_instance, 0,
                        3);
    tcase_add_test(tcase, update_of_a_token_that_was_deleted_meanwhile_fails);
    tcase_add_test(tcase, anonymous_token_cannot_be_read_before_the_bootstrap);
    tcase_add_loop_test(tcase,
                        stream_shows_the_deletion_of_a_tree_only_if_a_watched_part_is_readable, 0,
                        2 * (sizeof(tree_deletions) / sizeof(tree_deletions[0])));
}
