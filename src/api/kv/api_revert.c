/* api_revert.c -- /v1/history/revert/{key}: GET shows the plan of a revert, and PUT executes it. */
#include "api/access.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/extra.h"
#include "api/kv/api_kv.h"
#include "api/kv/history_point.h"
#include "api/propose.h"
#include "api/router.h"
#include "api/schema/validator.h"
#include "base/heap.h"
#include "statemachine/versions/revert.h"

_Static_assert((int)KV_LIST_LIMIT_MAX <= (int)SM_REVERT_CHANGES_MAX, "any ?limit is a valid batch");

/* Without `to` and `guard`. The result points into the call. */
static struct sm_command_revert revert_of(const struct api_call *call)
{
    struct sm_command_revert revert = {.key = request_key(call)};

    if (call->parameters.recurse) {
        revert.is_prefix = true;
        revert.after = extra_bytes(call->parameters.start_after);
        revert.limit = (uint32_t)call->parameters.limit;
    }
    return revert;
}

static bool request_check(const struct api_call *call, struct http_response *response)
{
    struct sm_versions_point to;

    if (call->parameters.to == NULL) {
        answer_text(response, 400, "Missing ?to: the index or the time to revert to");
        return false;
    }
    if (!sm_versions_key_is_legal(revert_of(call).after)) {
        answer_text(response, 400, "Invalid start-after: it is longer than any key");
        return false;
    }
    return history_scope_check(call, response) &&
           history_point_parse(call, API_PARAMETER_to, &to, response);
}

/* -- the plan -- */

struct plan_list {
    struct answer_list list; /* first */
    struct sm_root root;
    struct sm_revert_plan plan; /* borrows `root` and the two keys */
    uint8_t key[RK_KEY_SIZE_MAX];
    uint8_t after[RK_KEY_SIZE_MAX];
};

static bool plan_step(struct answer_list *list)
{
    static const char *const actions[] = {[SM_REVERT_CREATE] = "create",
                                          [SM_REVERT_UPDATE] = "update",
                                          [SM_REVERT_DELETE] = "delete",
                                          [SM_REVERT_SKIP] = "skip"};
    struct sm_revert_plan *plan = &((struct plan_list *)list)->plan;
    struct rk_json *json = &list->json;
    struct sm_revert_change change;
    bool differs = false;

    if (!sm_revert_plan_step(plan, &change, &differs)) {
        rk_json_array_end(json);
        if (plan->has_more) {
            answer_continuation_render(json, plan->last_key);
        }
        rk_json_object_end(json);
        return false;
    }
    if (differs) {
        rk_json_object_begin(json);
        kv_key_render(json, change.key);
        rk_json_member_text(json, "Action", actions[change.action]);
        rk_json_object_end(json);
    }
    return true;
}

static void plan_free(struct answer_list *list)
{
    rk_heap_free(list);
}

static enum api_action plan_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    (void)node;
    return request_check(call, response) ? API_READ : API_RESPOND;
}

/* A plan is never filtered, because it would then differ from what the revert does. */
static void plan_finish(struct api_call *call, const struct sm_root *root,
                        const struct node_view *node, struct http_response *response,
                        bool *ret_streams)
{
    struct sm_command_revert revert = revert_of(call);

    if ((revert.is_prefix && !access_may_read_all(call->access, revert.key)) ||
        !history_point_resolve(call, root, API_PARAMETER_to, &revert.to, response)) {
        return;
    }
    struct plan_list *it = rk_heap_zalloc(1, sizeof(*it));
    it->list = (struct answer_list){.step = plan_step, .free = plan_free};
    it->root = *root;
    rk_bytes_copy(it->key, revert.key);
    rk_bytes_copy(it->after, revert.after);
    revert.key.data = it->key;
    revert.after.data = it->after;
    revert.guard = root->last_applied;
    sm_revert_plan_init(&it->plan, &it->root, &revert);

    answer_standing_headers(response, node);
    answer_list_begin(&it->list, call, response);
    rk_json_object_begin(&it->list.json);
    rk_json_member_u64(&it->list.json, "To", revert.to);
    rk_json_member_u64(&it->list.json, "Index", revert.guard);
    rk_json_name(&it->list.json, "Changes");
    rk_json_array_begin(&it->list.json);
    answer_list_finish(&it->list, response, ret_streams);
}

/* -- the revert -- */

static enum api_action revert_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct sm_command command = {.type = SM_COMMAND_KV_REVERT, .revert = revert_of(call)};
    struct sm_command_revert *revert = &command.revert;
    const size_t bytes_size = (size_t)revert->key.size + revert->after.size;

    (void)node;
    if (!request_check(call, response) || !access_may_do(call->access, call->root, &command)) {
        return API_RESPOND;
    }
    /* The plan may have come from a node that is ahead of this one. */
    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    /* A retry gets the recorded response even if the versions are gone by now. Should that record expire first, no
     * history reaches the target index, and nothing is changed. */
    if (propose_is_retry(call)) {
        revert->to = UINT64_MAX;
        return propose(call, &command, bytes_size);
    }
    if (!history_point_resolve(call, call->root, API_PARAMETER_to, &revert->to, response)) {
        return API_RESPOND;
    }
    const bool has_cas = (call->parameters.given & PARAMETER(revert_cas)) != 0;
    revert->guard = has_cas ? call->parameters.revert_cas : call->root->last_applied;
    return validator_propose(call, &command, bytes_size, response);
}

static void answer_too_large(struct http_response *response)
{
    struct rk_buf *text = &response->body;

    answer_text_begin(response, 413);
    rk_buf_append_text(text, "The revert is too large to be atomic: the limits are ");
    answer_append_grouped(text, SM_REVERT_CHANGES_MAX);
    rk_buf_append_text(text, " changes, ");
    answer_append_grouped(text, SM_REVERT_KEYS_MAX);
    rk_buf_append_text(text, " keys written since and ");
    rk_buf_append_u64(text, SM_REVERT_BYTES_MAX >> 20);
    rk_buf_append_text(text, " MiB. Revert a smaller prefix, or use batches");
}

static void answer_rejected(enum sm_reason reason, struct http_response *response)
{
    if (reason == SM_RESULT_TOO_LARGE) {
        answer_too_large(response);
    } else if (reason == SM_HISTORY_DISABLED) {
        (void)history_answer_disabled(response);
    } else if (reason == SM_HISTORY_GONE) {
        answer_text(response, 410, "A version that the revert needs has just left the history");
    } else {
        answer_text(response, 409, "A key was written after the revert was planned");
    }
}

static void revert_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    struct sm_revert_outcome outcome;
    struct rk_json json;

    if (!result->accepted) {
        answer_rejected(result->reason, response);
        return;
    }
    if (sm_revert_outcome_decode(rk_buf_bytes(&result->body), &outcome) != RK_OK) {
        answer_text(response, 500, "The leader's response to the revert is malformed");
        http_response_header_static(response, "X-Raftkv-Outcome", "unknown");
        return;
    }
    http_response_header_u64(response, "X-Consul-Index", result->index);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_u64(&json, "Index", result->index);
    rk_json_member_u64(&json, "Changed", outcome.changes_count);
    rk_json_member_u64(&json, "Skipped", outcome.skipped_count);
    if (outcome.continue_after.size > 0) {
        answer_continuation_render(&json, outcome.continue_after);
    }
    rk_json_object_end(&json);
}

#define PARAMETERS_REVERT                                                        \
    (PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(to) | PARAMETER(recurse) | \
     PARAMETER(limit) | PARAMETER(start_after))

const struct api_route revert_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/history/revert/",
     .needs = NEEDS_TO_READ(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters = PARAMETERS_REVERT | PARAMETER(stale) | PARAMETER(consistent),
     .begin = plan_begin,
     .finish_read = plan_finish},
    {.method = HTTP_PUT,
     .path = "/v1/history/revert/",
     .needs = NEEDS_TO_WRITE(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters = PARAMETERS_REVERT | PARAMETER(revert_cas),
     .takes_message = true,
     .begin = revert_begin,
     .finish_write = revert_finish},
    {.path = NULL},
};
