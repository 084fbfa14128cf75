/* api_revert.c -- /v1/history/revert/{key}: GET shows the plan of a revert, and PUT executes it. */
#include "api/access.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/kv/api_kv.h"
#include "api/kv/history_point.h"
#include "api/kv/kv_scope.h"
#include "api/propose.h"
#include "api/router.h"
#include "api/schema/validator.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "statemachine/size.h"
#include "statemachine/versions/revert.h"

_Static_assert((int)KV_LIST_LIMIT_MAX <= (int)SM_REVERT_CHANGES_MAX, "any ?limit is a valid batch");

/* Builds the revert command, leaving `to` and `guard` unset. The result points into the call. */
static struct sm_command_revert revert_of(const struct api_call *call)
{
    struct sm_command_revert revert = {.key = request_key(call)};

    if (call->parameters.recurse) {
        revert.is_prefix = true;
        revert.after = rk_bytes_of(call->parameters.start_after);
        revert.limit = (uint32_t)call->parameters.limit;
    }
    return revert;
}

/* Returns the index after which writes conflict with the revert: ?cas, capped at the validated state. */
static raft_index guard_of(const struct api_call *call, const struct sm_root *root)
{
    const bool has_cas = (call->parameters.given & PARAMETER(revert_cas)) != 0;

    return has_cas ? rk_min_u64(call->parameters.revert_cas, root->last_applied)
                   : root->last_applied;
}

/* history_point_resolve() has accepted revert->to. The strict rules are used even if the cluster's feature level is too
 * low for the state machine to enforce them. */
static void plan_init(struct sm_revert_plan *plan, const struct sm_root *root,
                      const struct sm_command_revert *revert)
{
    (void)sm_revert_plan_init(plan, root, revert);
    plan->is_strict = true;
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
    return kv_scope_check(call, response) &&
           history_point_parse(call, API_PARAMETER_to, &to, response);
}

/* -- the plan -- */

struct plan_list {
    struct answer_list list; /* must be first */
    struct sm_root root;
    struct sm_revert_plan plan; /* borrows `root` and the two keys */
    bool has_guard;
    bool has_restores;
    uint8_t key[RK_KEY_SIZE_MAX];
    uint8_t after[RK_KEY_SIZE_MAX];
};

static void restore_render(struct plan_list *it, const struct sm_revert_change *change)
{
    struct rk_json *json = &it->list.json;
    struct rk_buf encoded;

    rk_buf_init(&encoded, SM_REVERT_BATCH_SIZE_MAX);
    sm_revert_change_encode(change, &encoded);
    rk_json_name(json, "Restore");
    rk_json_base64(json, rk_buf_bytes(&encoded));
    rk_buf_done(&encoded);
    rk_json_name(json, "Growth");
    rk_json_i64(json, sm_revert_change_growth(&it->root, change));
}

static void change_render(struct plan_list *it, const struct sm_revert_change *change)
{
    static const char *const actions[] = {[SM_REVERT_CREATE] = "create",
                                          [SM_REVERT_UPDATE] = "update",
                                          [SM_REVERT_DELETE] = "delete",
                                          [SM_REVERT_SKIP] = "skip"};
    struct rk_json *json = &it->list.json;

    rk_json_object_begin(json);
    kv_key_render(json, change->key);
    rk_json_member_text(json, "Action", actions[change->action]);
    if (change->is_erased) {
        rk_json_member_text(json, "Erased", change->is_prefix ? "prefix" : "key");
    }
    if (it->has_restores && change->action != SM_REVERT_SKIP) {
        restore_render(it, change);
    }
    rk_json_object_end(json);
}

static bool plan_step(struct answer_list *list)
{
    struct plan_list *it = (struct plan_list *)list;
    struct rk_json *json = &list->json;
    struct sm_revert_change change;
    bool differs = false;

    if (sm_revert_plan_step(&it->plan, &change, &differs)) {
        if (differs) {
            change_render(it, &change);
        }
        return true;
    }
    rk_json_array_end(json);
    if (it->has_guard) {
        rk_json_member_bool(json, "Conflict", it->plan.is_conflict);
    }
    if (it->plan.has_more) {
        answer_continuation_render(json, it->plan.last_key);
    }
    rk_json_object_end(json);
    return false;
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
    revert.guard = guard_of(call, root);
    it->has_guard = (call->parameters.given & PARAMETER(revert_cas)) != 0;
    it->has_restores = call->parameters.restores;
    plan_init(&it->plan, &it->root, &revert);

    answer_standing_headers(response, node);
    answer_list_begin(&it->list, call, response);
    rk_json_object_begin(&it->list.json);
    rk_json_member_u64(&it->list.json, "To", revert.to);
    rk_json_member_u64(&it->list.json, "Index", root->last_applied);
    if (it->has_restores && node->state_limit > 0) {
        rk_json_name(&it->list.json, "Room");
        rk_json_i64(&it->list.json,
                    (int64_t)rk_min_u64(node->state_limit, INT64_MAX) - (int64_t)sm_size(root));
    }
    rk_json_member_array_begin(&it->list.json, "Changes");
    answer_list_finish(&it->list, response, ret_streams);
}

/* -- the revert -- */

static void answer_too_large(struct http_response *response)
{
    struct rk_buf *text = &response->body;

    answer_text_begin(response, 413);
    rk_buf_append_text(text, "The revert is too large to be atomic: the limits are ");
    answer_append_grouped(text, SM_REVERT_CHANGES_MAX);
    rk_buf_append_text(text, " changes, ");
    answer_append_grouped(text, SM_REVERT_KEYS_MAX);
    rk_buf_printf(text, " keys written since and %d MiB. Revert a smaller prefix, or use batches",
                  SM_REVERT_BYTES_MAX >> 20);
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

/* Decodes a body with one Restore field of a plan on each line. */
static enum rk_status changes_decode(struct rk_bytes body, struct rk_buf *changes)
{
    enum rk_status status = RK_OK;

    for (uint32_t start = 0, end = 0; start < body.size && status == RK_OK; start = end + 1) {
        const uint8_t *newline = memchr(body.data + start, '\n', body.size - start);
        end = newline != NULL ? (uint32_t)(newline - body.data) : body.size;
        status = rk_base64_decode((struct rk_bytes){.data = body.data + start, .size = end - start},
                                  changes);
    }
    return status;
}

static enum api_action batch_begin(struct api_call *call, struct http_response *response)
{
    struct sm_command command = {.type = SM_COMMAND_KV_REVERT_BATCH,
                                 .revert = {.key = request_key(call), .is_prefix = true}};
    struct sm_command_revert *revert = &command.revert;
    enum api_action action = API_RESPOND;
    struct rk_buf changes;

    if (!call->parameters.recurse || (call->parameters.given & PARAMETER(revert_cas)) == 0) {
        return answer_text(response, 400, "Missing ?to, or for a batch ?recurse and ?cas");
    }
    if (!kv_scope_check(call, response) || !access_may_do(call->access, call->root, &command)) {
        return API_RESPOND;
    }
    revert->guard = call->parameters.revert_cas;
    rk_buf_init(&changes, SM_REVERT_BATCH_SIZE_MAX);
    const enum rk_status status = changes_decode(call->request->body, &changes);
    revert->changes = rk_buf_bytes(&changes);
    if (changes.overflowed) {
        answer_text(response, 413, "The batch is too large: send at most 1 MiB");
    } else if (status != RK_OK || !sm_revert_batch_is_legal(revert)) {
        answer_text(response, 400,
                    "Invalid batch: each line must be a Restore field from the plan of this "
                    "prefix, in key order");
    } else {
        action = validator_propose(call, &command, revert->key.size + changes.size, response);
    }
    rk_buf_done(&changes);
    return action;
}

static enum api_action revert_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct sm_command command = {.type = SM_COMMAND_KV_REVERT, .revert = revert_of(call)};
    struct sm_command_revert *revert = &command.revert;
    const size_t bytes_size = (size_t)revert->key.size + revert->after.size;

    (void)node;
    if (call->parameters.to == NULL && call->request->body.size > 0) {
        return batch_begin(call, response);
    }
    if (!request_check(call, response) || !access_may_do(call->access, call->root, &command)) {
        return API_RESPOND;
    }
    /* The plan may have come from a node that is ahead of this one. */
    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    /* A retry gets the recorded response even if the versions have been evicted. If that response expires
     * before the command is applied, the impossible target index makes the revert a no-op. */
    if (propose_is_retry(call)) {
        revert->to = UINT64_MAX;
        return propose(call, &command, bytes_size);
    }
    if (!history_point_resolve(call, call->root, API_PARAMETER_to, &revert->to, response)) {
        return API_RESPOND;
    }
    revert->guard = guard_of(call, call->root);
    return validator_propose(call, &command, bytes_size, response);
}

static void skipped_keys_render(struct rk_json *json, struct rk_bytes keys)
{
    rk_json_member_array_begin(json, "SkippedKeys");
    for (uint32_t start = 1, end = 0; start < keys.size; start = end + 1) {
        const uint8_t *nul = memchr(keys.data + start, 0, keys.size - start);
        end = nul != NULL ? (uint32_t)(nul - keys.data) : keys.size;
        rk_json_object_begin(json);
        kv_key_render(json, (struct rk_bytes){.data = keys.data + start, .size = end - start});
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

static void revert_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    struct sm_revert_outcome outcome;
    struct rk_json json;

    if (result->reason == SM_RESULT_TOO_LARGE && call->parameters.to == NULL) {
        answer_text(response, 413, "The batch changes too much data: send fewer changes");
        return;
    }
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
    if (outcome.skipped_keys.size > 0) {
        skipped_keys_render(&json, outcome.skipped_keys);
    }
    if (outcome.continue_after.size > 0) {
        answer_continuation_render(&json, outcome.continue_after);
    }
    rk_json_object_end(&json);
}

#define PARAMETERS_REVERT                                                        \
    (PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(to) | PARAMETER(recurse) | \
     PARAMETER(limit) | PARAMETER(start_after) | PARAMETER(revert_cas))

const struct api_route revert_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/history/revert/",
     .needs = NEEDS_TO_READ(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters =
         PARAMETERS_REVERT | PARAMETER(restores) | PARAMETER(stale) | PARAMETER(consistent),
     .begin = plan_begin,
     .finish_read = plan_finish},
    {.method = HTTP_PUT,
     .path = "/v1/history/revert/",
     .needs = NEEDS_TO_WRITE(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters = PARAMETERS_REVERT | PARAMETER(strict),
     .has_raw_body = true,
     .takes_message = true,
     .begin = revert_begin,
     .finish_write = revert_finish},
    {.path = NULL},
};
