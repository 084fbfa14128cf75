/* When the gateway enforces ACLs, for each setting and state of a member. The node is faked. */
#include <string.h>

#include "base/heap.h"
#include "server/gateway_internal.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

static struct options options;
static struct gateway gateway = {.options = &options};
static struct gateway_loop loop = {.gateway = &gateway};
static struct call call;
static struct http_request request;
static struct http_response response;
static struct sm_root root;
static struct sm *empty;
static bool has_caught_up;
static bool has_diverged;
static bool started_with_tokens;
static int roots_held;

bool node_has_caught_up(const struct node *node)
{
    (void)node;
    return has_caught_up;
}

bool node_has_applied_committed(const struct node *node)
{
    (void)node;
    return has_caught_up || has_diverged;
}

bool node_started_with_tokens(const struct node *node)
{
    (void)node;
    return started_with_tokens;
}

const struct sm_root *root_acquire(struct root_board *board, uint32_t slot)
{
    (void)board;
    (void)slot;
    roots_held++;
    return &root;
}

void root_release(struct root_board *board, uint32_t slot)
{
    (void)board;
    (void)slot;
    roots_held--;
}

static void setup(void)
{
    secured_open();
    gateway.api_options = harness.options;
    empty = sm_new();
    call = (struct call){.loop = &loop};
    has_caught_up = true;
    has_diverged = false;
    started_with_tokens = false;
}

static void call_end(void)
{
    if (call.api.request != NULL) {
        http_response_done(&response);
        api_end(&call.api);
    }
    call.api.request = NULL;
}

static void teardown(void)
{
    call_end();
    ck_assert_int_eq(roots_held, 0);
    rk_heap_free(call.access);
    rk_heap_free(loop.guard);
    sm_free(empty);
    secured_close();
}

static void start(enum options_acl setting, bool has_tokens)
{
    options.acl = setting;
    loop.guard = gateway_guard_new(&options);
    root = sm_publish(has_tokens ? harness.sm : empty);
}

static const struct http_request *request_of(enum http_method method, const char *target)
{
    request = (struct http_request){.method = method, .method_name = "", .target = target};
    return &request;
}

static enum api_action begin(enum http_method method, const char *target)
{
    call_end();
    const enum api_action action =
        gateway_acl_begin(&call, request_of(method, target), &harness.node, &response);
    ck_assert(call.access == NULL || call.access->root == NULL);
    return action;
}

static bool announces_deny(void)
{
    bool announces = false;

    gateway_acl_say_default(&loop, &response);
    for (uint32_t i = 0; i < response.headers_count; i++) {
        announces = announces || strcmp(response.headers[i].value, "deny") == 0;
    }
    return announces;
}

static const struct {
    enum options_acl setting;
    bool has_tokens;
    bool has_caught_up;
    bool started_with_tokens;
    bool is_enforced;
    enum api_action write;
} states[] = {
    {OPTIONS_ACL_OFF, true, true, true, false, API_PROPOSE},
    {OPTIONS_ACL_OFF, true, false, true, false, API_READ}, /* history may need the author */
    {OPTIONS_ACL_ON, false, true, false, true, API_READ},
    {OPTIONS_ACL_AUTO, true, true, false, true, API_READ},
    {OPTIONS_ACL_AUTO, false, true, false, false, API_PROPOSE},
    {OPTIONS_ACL_AUTO, false, true, true, false, API_PROPOSE},
    {OPTIONS_ACL_AUTO, false, false, true, true, API_READ},
    {OPTIONS_ACL_AUTO, false, false, false, false, API_READ},
};

START_TEST(enforcement_follows_the_setting_and_the_known_tokens)
{
    has_caught_up = states[_i].has_caught_up;
    started_with_tokens = states[_i].started_with_tokens;
    start(states[_i].setting, states[_i].has_tokens);
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/kv/a"), states[_i].write);
    ck_assert(call.api.wants_refresh == (states[_i].write == API_READ));
    ck_assert((call.api.access != NULL) == states[_i].is_enforced);
    ck_assert_int_eq(begin(HTTP_GET, "/v1/status/leader"), API_RESPOND);
    ck_assert(announces_deny() == states[_i].is_enforced);

    /* After the refresh, only the state counts. */
    const bool is_refused = states[_i].is_enforced && states[_i].has_caught_up;
    call.is_fresh = true;
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/kv/a"), is_refused ? API_RESPOND : API_PROPOSE);
    call_end();
    ck_assert_int_eq(gateway_acl_refusal(&loop, request_of(HTTP_PUT, "/v1/snapshot")),
                     is_refused ? ERROR_PERMISSION_DENIED : ERROR_NONE);
}
END_TEST

START_TEST(without_acls_only_writes_to_keys_wait_for_a_starting_node)
{
    has_caught_up = false;
    start(OPTIONS_ACL_OFF, false);
    ck_assert_int_eq(begin(HTTP_DELETE, "/v1/kv/a"), API_READ);
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/session/renew/5ec2e75e-0000-4000-8000-000000000000"),
                     API_PROPOSE);
}
END_TEST

/* A restarted member's log may hold a write or a restore that suggests tokens, in a cluster that has none. */
START_TEST(listing_is_not_filtered_for_tokens_that_turn_out_not_to_exist)
{
    has_caught_up = false;
    started_with_tokens = true;
    start(OPTIONS_ACL_AUTO, false);
    ck_assert_int_eq(begin(HTTP_GET, "/v1/kv/?recurse"), API_READ);
    ck_assert(call.api.wants_refresh);
    call.is_fresh = true;
    ck_assert_int_eq(begin(HTTP_GET, "/v1/kv/?recurse"), API_READ);
    ck_assert(!call.api.wants_refresh && call.api.access == NULL);
}
END_TEST

/* Such a member fails every read, so a refresh would keep it from requesting its own repair. */
START_TEST(diverged_member_without_tokens_forwards_member_requests)
{
    has_caught_up = false;
    has_diverged = true;
    start(OPTIONS_ACL_AUTO, false);
    ck_assert_int_eq(begin(HTTP_DELETE, "/v1/cluster/members/n2"), API_ADMIN);
}
END_TEST

START_TEST(upload_is_accepted_only_with_a_valid_token)
{
    start(OPTIONS_ACL_ON, true);
    ck_assert_int_eq(
        gateway_acl_refusal(&loop, request_of(HTTP_PUT, "/v1/snapshot?token=" ROOT_SECRET)),
        ERROR_NONE);
    ck_assert_int_eq(gateway_acl_refusal(&loop, request_of(HTTP_PUT, "/v1/snapshot?token=x")),
                     ERROR_TOKEN_NOT_FOUND);
    /* This request fails before its token is looked up. */
    ck_assert_int_eq(
        gateway_acl_refusal(&loop, request_of(HTTP_PUT, "/v1/none?token=" ROOT_SECRET)),
        ERROR_FORBIDDEN);
}
END_TEST

START_TEST(default_policy_allow_is_applied_and_not_announced)
{
    options.acl_default_allow = true;
    start(OPTIONS_ACL_ON, true);
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/kv/a"), API_PROPOSE);
    ck_assert_int_eq(begin(HTTP_GET, "/v1/status/leader"), API_RESPOND);
    ck_assert(call.api.access != NULL && !announces_deny());
}
END_TEST

START_TEST(waiting_read_is_authorized_once_tokens_appear)
{
    const struct sm_root later = sm_publish(harness.sm);
    bool is_streamed = false;

    has_caught_up = false;
    start(_i == 0 ? OPTIONS_ACL_OFF : OPTIONS_ACL_AUTO, false);
    ck_assert_int_eq(begin(HTTP_GET, _i == 2 ? "/v1/kv/a?token=" ROOT_SECRET : "/v1/kv/a"),
                     API_READ);
    ck_assert(!call.api.wants_refresh && !gateway_acl_adopt(&call, &root));
    ck_assert(gateway_acl_adopt(&call, &later) == (_i != 0));
    ck_assert(!gateway_acl_adopt(&call, &later) && (_i == 0 || call.access->root == NULL));
    api_finish_read(&call.api, &later, &harness.node, &response, &is_streamed);
    ck_assert_uint_eq(response.status, _i == 1 ? 403 : 404);
    ck_assert(announces_deny() == (_i != 0));
}
END_TEST

TEST_SUITE(gateway_acl)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, enforcement_follows_the_setting_and_the_known_tokens, 0,
                        sizeof(states) / sizeof(states[0]));
    tcase_add_test(tcase, without_acls_only_writes_to_keys_wait_for_a_starting_node);
    tcase_add_test(tcase, listing_is_not_filtered_for_tokens_that_turn_out_not_to_exist);
    tcase_add_test(tcase, diverged_member_without_tokens_forwards_member_requests);
    tcase_add_test(tcase, upload_is_accepted_only_with_a_valid_token);
    tcase_add_test(tcase, default_policy_allow_is_applied_and_not_announced);
    tcase_add_loop_test(tcase, waiting_read_is_authorized_once_tokens_appear, 0, 3);
}
