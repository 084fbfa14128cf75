/* api_quota.c -- lists, sets and deletes the quotas of folders. */
#include "api/kv/api_quota.h"

#include "api/access.h"
#include "api/answer.h"
#include "api/body.h"
#include "api/error.h"
#include "api/propose.h"
#include "api/request.h"
#include "api/router.h"
#include "base/net/http_status.h"
#include "base/utf8.h"

_Static_assert(QUOTA_PREFIX_SIZE_MAX == 128 && SM_QUOTAS_MAX == 256, "error messages state these");

bool api_quota_is_hotfix(const struct api_call *call)
{
    return http_request_header(call->request, "X-Raftkv-Hotfix") != NULL;
}

/* -- listing -- */

bool api_quota_shows_use(const struct api_access *access, struct rk_bytes prefix)
{
    return access_shows(access, ACL_OPERATOR, rk_bytes_of(NULL)) ||
           acl_allows_all(&access->token.rights, ACL_KEY, prefix, ACL_READ);
}

/* A token that may read a part of the folder is subject to its limits, but the use would give away the other part. */
static void list_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct sm_quota quota = {.max_size = 0};
    struct rk_json json;

    (void)ret_streams;
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    while (sm_quota_next(root->registry.rows, &quota)) {
        const bool shows_use = api_quota_shows_use(call->access, quota.prefix);
        if (!shows_use && !access_shows_below(call->access, quota.prefix)) {
            continue;
        }
        rk_json_object_begin(&json);
        rk_json_name(&json, "Prefix");
        (void)rk_json_bytes(&json, quota.prefix);
        rk_json_member_u64(&json, "MaxSize", quota.max_size);
        rk_json_member_u64(&json, "MaxKeys", quota.max_keys);
        if (shows_use) {
            const struct omap_total total = omap_prefix_total(root->kv, quota.prefix);
            rk_json_member_u64(&json, "Size", total.size);
            rk_json_member_u64(&json, "Keys", total.count);
        }
        rk_json_object_end(&json);
    }
    rk_json_array_end(&json);
    answer_standing_headers(response, node);
}

/* -- changing -- */

static const char no_limit[] =
    "A quota needs a MaxSize or a MaxKeys above 0. To lift both, use `raftkv quota delete`";

/* Returns NULL, or the text of a 400. A missing final slash is added, so that the quota of `a` does not cover `ab/`. */
static const char *prefix_take(const struct api_call *call, uint8_t room[QUOTA_PREFIX_SIZE_MAX],
                               struct rk_bytes *ret)
{
    const struct rk_bytes given = request_key(call);

    if (given.size == 0) {
        return "A quota needs a folder. The setting max-state-size limits the whole store";
    }
    const uint32_t size = given.size + (given.data[given.size - 1] != '/');
    if (size > QUOTA_PREFIX_SIZE_MAX || !rk_utf8_is_text(given)) {
        return "The prefix of a quota must be UTF-8 text of at most 128 bytes";
    }
    if (memchr(given.data, '*', given.size) != NULL) {
        return "The prefix of a quota is not a pattern, and cannot contain '*'";
    }
    rk_bytes_copy(room, given);
    room[size - 1] = '/';
    *ret = (struct rk_bytes){.data = room, .size = size};
    return NULL;
}

static bool limit_take(const struct rk_json_value *value, uint64_t *ret)
{
    *ret = SM_QUOTA_KEPT;
    return value->kind == RK_JSON_NULL ||
           (rk_json_read_u64(value, ret) == RK_OK && *ret <= QUOTA_LIMIT_MAX);
}

static const char *limits_take(const struct rk_json_value *body, struct sm_quota *ret)
{
    static const char *const names[] = {"MaxSize", "MaxKeys"};
    struct rk_json_value fields[2];

    rk_json_pick(body, names, 2, fields);
    if (!limit_take(&fields[0], &ret->max_size)) {
        return "Invalid MaxSize: it must be a whole number of bytes below 2^53, or 0 for no limit";
    }
    if (!limit_take(&fields[1], &ret->max_keys)) {
        return "Invalid MaxKeys: it must be a whole number below 2^53, or 0 for no limit";
    }
    const bool are_equal = ret->max_size == ret->max_keys;
    return are_equal && (ret->max_size == 0 || ret->max_size == SM_QUOTA_KEPT) ? no_limit : NULL;
}

static enum api_action change_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const bool is_set = call->route->method == HTTP_PUT;
    struct sm_command command = {.type = is_set ? SM_COMMAND_QUOTA_SET : SM_COMMAND_QUOTA_DELETE,
                                 .quota = {.max_size = 0}};
    uint8_t room[QUOTA_PREFIX_SIZE_MAX];
    struct rk_json_value body;
    const char *fault = prefix_take(call, room, &command.quota.prefix);

    (void)node;
    if (fault == NULL && is_set) {
        if (!body_read_object(call, response, &body)) {
            return API_RESPOND;
        }
        fault = limits_take(&body, &command.quota);
    }
    if (fault != NULL) {
        return answer_text(response, HTTP_STATUS_BAD_REQUEST, fault);
    }
    return propose(call, &command, command.quota.prefix.size);
}

static void change_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    if (result->reason == SM_KEY_MISSING && call->route->method == HTTP_PUT) {
        answer_text(response, HTTP_STATUS_BAD_REQUEST, no_limit);
    } else if (result->reason == SM_KEY_MISSING) {
        answer_text(response, HTTP_STATUS_NOT_FOUND, "The folder has no quota");
    } else if (result->reason == SM_TOO_MANY_SERVICES) {
        answer_text(response, HTTP_STATUS_CONFLICT, "A cluster can have at most 256 quotas");
    } else {
        http_response_header_u64(response, "X-Consul-Index", result->index);
        (void)answer_true(call, response);
    }
}

#define CHANGE_ROUTE                                                           \
    .path = "/v1/quota/", .rest = "prefix", .rest_is_key = true,               \
    .parameters = PARAMETERS_LOCAL | PARAMETER(pretty), .begin = change_begin, \
    .finish_write = change_finish

const struct api_route quota_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/quota",
     .needs = NEEDS_ANY_TOKEN,
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .finish_read = list_finish},
    {.method = HTTP_PUT, .needs = NEEDS(OPERATOR, WRITE), .takes_message = true, CHANGE_ROUTE},
    {.method = HTTP_DELETE, .needs = NEEDS(OPERATOR, WRITE), .takes_message = true, CHANGE_ROUTE},
    {.path = NULL},
};
