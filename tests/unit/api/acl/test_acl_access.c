/* When a node authorizes a token locally, and when it consults the leader first. */
#include "api/access.h"
#include "base/frame.h"
#include "statemachine/sm.h"
#include "support/run.h"

#define SECRET "5ec2e75e-0000-4000-8000-000000000000"

static void fold(struct rk_bytes bytes, uint8_t digest[ACL_DIGEST_SIZE])
{
    memset(digest, 0, ACL_DIGEST_SIZE);
    for (uint32_t i = 0; i < bytes.size; i++) {
        digest[i % ACL_DIGEST_SIZE] ^= bytes.data[i];
    }
}

static const struct api_options options = {.key_size_max = 512, .value_size_max = 512};
static struct api_guard guard = {.sha256 = fold};
static struct node_view node = {.tls = {.peer = RK_PEER_TLS_REQUIRE}};
static struct sm *sm;
static struct sm_root root;
static struct api_access caller;
static struct api_call call;
static struct http_response response;

static void end(void)
{
    if (call.request != NULL) {
        http_response_done(&response);
        api_end(&call);
    }
    call.request = NULL;
}

static enum api_action begin(enum http_method method, const char *target, bool is_fresh)
{
    static const uint8_t body[] = "{\"BootstrapSecret\":\"" SECRET "\"}";
    static struct http_request request = {.method_name = "", .body = {.data = body}};

    end();
    request.method = method;
    request.target = target;
    request.body.size = method == HTTP_PUT ? sizeof(body) - 1 : 0;
    root = sm_publish(sm);
    caller = (struct api_access){.guard = &guard, .root = &root};
    return api_begin_as(&call, &caller, is_fresh, &options, &request, &node, &response);
}

static void setup(void)
{
    const struct sm_place place = {.term = 1, .index = 1};
    struct sm_result result;

    sm = sm_new();
    memset(guard.known, 0, sizeof(guard.known));
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/acl/bootstrap", true), API_PROPOSE);
    ck_assert_int_eq(sm_apply(sm, &place, rk_frame_body(rk_buf_bytes(&call.frame)), &result),
                     RK_OK);
    sm_result_done(&result);
}

static void teardown(void)
{
    end();
    sm_free(sm);
}

START_TEST(only_a_fresh_root_refuses)
{
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/kv/a?token=new", false), API_READ);
    ck_assert(call.wants_refresh && call.consistency == API_CONSISTENT);
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/kv/a?token=new", true), API_RESPOND);
    ck_assert_uint_eq(response.status, 403);
    ck_assert_int_eq(begin(HTTP_PUT, "/v1/kv/a?token=" SECRET, false), API_PROPOSE);
}
END_TEST

START_TEST(only_a_fresh_root_lets_members_be_changed)
{
    ck_assert_int_eq(begin(HTTP_DELETE, "/v1/cluster/members/n2?token=" SECRET, false), API_READ);
    ck_assert_int_eq(begin(HTTP_DELETE, "/v1/cluster/members/n2?token=" SECRET, true), API_ADMIN);
}
END_TEST

START_TEST(node_that_knows_no_tokens_yet_forwards_nothing)
{
    static const struct http_request requests[] = {
        {.method = HTTP_PUT, .method_name = "PUT", .target = "/v1/kv/a"},
        {.method = HTTP_DELETE, .method_name = "DELETE", .target = "/v1/cluster/members/n2"},
        {.method = HTTP_GET, .method_name = "GET", .target = "/v1/status/leader"},
    };

    end();
    (void)api_begin(&call, &options, &requests[_i], &node, &response);
    api_refresh_before_forwarding(&call);
    ck_assert_int_eq(call.action, _i < 2 ? API_READ : API_RESPOND);
    ck_assert(call.wants_refresh == (_i < 2));
}
END_TEST

START_TEST(stale_with_a_token_ends_30_s_after_the_last_word_of_a_leader)
{
    bool streams = false;

    node.data_age_ms = 30000;
    ck_assert_int_eq(begin(HTTP_GET, "/v1/kv/a?stale&index=9&token=" SECRET, false), API_READ);
    ck_assert_int_eq(call.consistency, API_STALE);
    node.data_age_ms++;
    api_finish_read(&call, &root, &node, &response, &streams);
    ck_assert_uint_eq(response.status, 500);
    ck_assert_int_eq(begin(HTTP_GET, "/v1/kv/a?stale&token=" SECRET, false), API_READ);
    ck_assert_int_eq(call.consistency, API_DEFAULT);
}
END_TEST

START_TEST(stale_catalog_needs_a_live_token_but_no_leader)
{
    static const char *const targets[] = {"/v1/health/service/web?stale&token=" SECRET,
                                          "/v1/health/state/any?cached&token=" SECRET,
                                          "/v1/catalog/services?stale&token=" SECRET};

    node.data_age_ms = UINT64_MAX;
    ck_assert_int_eq(begin(HTTP_GET, targets[_i], false), API_READ);
    ck_assert_int_eq(call.consistency, API_DEFAULT);

    node.data_age_ms = 3600000;
    ck_assert_int_eq(begin(HTTP_GET, targets[_i], false), API_READ);
    ck_assert_int_eq(call.consistency, API_STALE);
    ck_assert(api_is_still_allowed(&call, &root, &node));

    for (uint32_t i = 0; i < API_KNOWN_TOKENS_COUNT; i++) {
        guard.known[i].token.rights.expires_ms = 1;
    }
    ck_assert_int_eq(begin(HTTP_GET, targets[_i], false), API_RESPOND);
    ck_assert_uint_eq(response.status, 403);
}
END_TEST

START_TEST(stale_backup_needs_a_management_token_but_no_leader)
{
    bool streams = false;

    node.data_age_ms = 3600000;
    ck_assert_int_eq(begin(HTTP_GET, "/v1/snapshot?stale&token=" SECRET, false), API_READ);
    ck_assert_int_eq(call.consistency, API_STALE);
    api_finish_read(&call, &root, &node, &response, &streams);
    ck_assert(call.is_backup);
    ck_assert_int_eq(begin(HTTP_GET, "/v1/snapshot?stale", false), API_READ);
    ck_assert(call.wants_refresh);
}
END_TEST

/* As after a snapshot installation, when cached permissions point into freed memory. */
START_TEST(rights_are_looked_up_again_in_a_state_that_took_over)
{
    struct sm *next = sm_new();

    ck_assert_int_eq(begin(HTTP_GET, "/v1/kv/a?token=" SECRET, true), API_READ);
    sm_continue(next, root.version);
    struct sm_root later = sm_publish(next);
    later.acl_index = root.acl_index;
    ck_assert(!api_is_still_allowed(&call, &later, &node));
    sm_free(next);
}
END_TEST

TEST_SUITE(acl_access)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, only_a_fresh_root_refuses);
    tcase_add_loop_test(tcase, node_that_knows_no_tokens_yet_forwards_nothing, 0, 3);
    tcase_add_test(tcase, only_a_fresh_root_lets_members_be_changed);
    tcase_add_test(tcase, stale_with_a_token_ends_30_s_after_the_last_word_of_a_leader);
    tcase_add_loop_test(tcase, stale_catalog_needs_a_live_token_but_no_leader, 0, 3);
    tcase_add_test(tcase, stale_backup_needs_a_management_token_but_no_leader);
    tcase_add_test(tcase, rights_are_looked_up_again_in_a_state_that_took_over);
}
