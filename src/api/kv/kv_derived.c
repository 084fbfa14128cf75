#include "api/kv/kv_derived.h"

#include <inttypes.h>

#include "api/answer.h"
#include "api/conditions.h"
#include "api/idempotency_key.h"
#include "api/key_format.h"
#include "api/kv/api_quota.h"
#include "api/kv/kv_etag.h"
#include "api/propose.h"
#include "api/schema/validator.h"
#include "api/warning.h"
#include "base/net/http_status.h"
#include "settings/patch.h"

/* Returns true if the key must not be read. The caller then proposes `command`, which cannot take effect.
 * - A caller who may not write the key must not learn anything about it. propose() denies the request.
 * - The retry of a completed write would find its own change. It gets the recorded result instead. */
static bool skips_key(struct api_call *call, const struct sm_command *command)
{
    call->is_derived = true;
    return !propose_is_authorized(call, command) || propose_is_retry(call);
}

bool kv_derived_skip_put(struct api_call *call)
{
    const struct sm_command ineffective = {
        .type = SM_COMMAND_KV_PUT,
        .put = {.key = request_key(call), .has_cas = true, .cas = UINT64_MAX}};

    return skips_key(call, &ineffective) &&
           propose(call, &ineffective, ineffective.put.key.size) == API_PROPOSE;
}

/* A refusal is final only on a fresh root. A write needs none, because its log entry checks the modify index. */
static enum api_action refuse(struct api_call *call)
{
    return api_waits_for_refresh(call) ? API_READ : API_RESPOND;
}

/* A missing key has the modify index 0. */
static struct sm_kv_entry entry_get(const struct api_call *call)
{
    struct sm_kv_entry entry = {.modify_index = 0};

    (void)sm_kv_get(call->root, request_key(call), &entry);
    return entry;
}

static bool headers_hold(const struct api_call *call, const struct node_view *node,
                         const struct sm_kv_entry *entry, struct http_response *response)
{
    char etag[KV_ETAG_SIZE];

    if (!call->has_conditions) {
        return true;
    }
    kv_etag_format(entry->modify_index, kv_etag_hash(call->root, node, entry), etag);
    return conditions_hold(call, entry->modify_index != 0 ? etag : NULL, response);
}

static bool cas_holds(const struct api_call *call, const struct sm_kv_entry *entry,
                      struct http_response *response)
{
    struct rk_json json;

    if ((call->parameters.given & PARAMETER(cas)) == 0 ||
        call->parameters.cas == entry->modify_index) {
        return true;
    }
    http_response_header_u64(response, "X-Consul-Index",
                             sm_kv_index_of_key(call->root, request_key(call)));
    answer_json_begin(call, response, &json);
    rk_json_bool(&json, false);
    return false;
}

/* --- PUT --- */

enum api_action kv_derived_put(struct api_call *call, const struct node_view *node,
                               struct sm_command *command, struct http_response *response)
{
    if (kv_derived_skip_put(call)) {
        return API_PROPOSE;
    }
    const struct sm_kv_entry entry = entry_get(call);
    if (!headers_hold(call, node, &entry, response) || !cas_holds(call, &entry, response)) {
        return refuse(call);
    }
    command->put.has_cas = true;
    command->put.cas = entry.modify_index;
    return validator_propose(call, command, (size_t)command->put.key.size + command->put.value.size,
                             response);
}

/* --- DELETE --- */

/* A deletion with a cas succeeds if the key is missing. Of two clients that delete the same version, both would succeed. */
static enum api_action checked_delete_propose(struct api_call *call, raft_index index,
                                              struct http_response *response)
{
    const struct rk_bytes key = request_key(call);
    struct rk_buf ops;

    rk_buf_init(&ops, SM_TXN_SIZE_MAX);
    sm_kv_op_append(&(struct sm_kv_op){.verb = SM_KV_CHECK_INDEX, .key = key, .index = index},
                    &ops);
    sm_kv_op_append(&(struct sm_kv_op){.verb = SM_KV_DELETE, .key = key}, &ops);
    const struct sm_command command = {.type = SM_COMMAND_TXN,
                                       .txn = {.count = 2, .ops = rk_buf_bytes(&ops)}};
    const enum api_action action = validator_propose(call, &command, ops.size, response);
    rk_buf_done(&ops);
    return action;
}

enum api_action kv_derived_delete(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    const struct rk_bytes key = request_key(call);
    const struct sm_command if_missing = {.type = SM_COMMAND_KV_DELETE,
                                          .delete = {.key = key, .has_cas = true, .cas = 0}};

    if (skips_key(call, &if_missing)) {
        return propose(call, &if_missing, key.size);
    }
    const struct sm_kv_entry entry = entry_get(call);
    if (!headers_hold(call, node, &entry, response) ||
        (entry.modify_index != 0 && !cas_holds(call, &entry, response))) {
        return refuse(call);
    }
    return entry.modify_index == 0 ? propose(call, &if_missing, key.size)
                                   : checked_delete_propose(call, entry.modify_index, response);
}

/* --- PATCH --- */

static void patch_warning_add(void *call, const char *text)
{
    warning_add(call, text);
}

bool kv_derived_value_patch(struct api_call *call, const struct settings_source *source,
                            const struct document_node *patch, struct rk_buf *ret,
                            struct http_response *response)
{
    struct validator failure = {.key = source->key, .budget = {SETTINGS_PATCH_STEPS}};
    const struct patch_listener listener = {.context = call, .warn = patch_warning_add};

    failure.status =
        settings_patch_with(source, patch, &listener, &failure.budget, ret, &failure.violation);
    if (failure.status == RK_TOO_LARGE && failure.budget.steps >= 0) {
        answer_text_begin(response, HTTP_STATUS_CONTENT_TOO_LARGE);
        rk_buf_printf(&response->body,
                      "The patched value would be too large. Value exceeds %" PRIu32 " byte limit",
                      call->options->value_size_max);
        return false;
    }
    if (failure.status != RK_OK) {
        validator_respond(&failure, call, response);
    }
    return failure.status == RK_OK;
}

static enum api_action patched_propose(struct api_call *call, const struct node_view *node,
                                       const struct sm_kv_entry *entry, struct rk_bytes value,
                                       struct http_response *response)
{
    const struct sm_command command = {
        .type = entry->ttl_ms > 0 ? SM_COMMAND_KV_PUT_TTL : SM_COMMAND_KV_PUT,
        .put = {.key = request_key(call),
                .value = value,
                .flags = entry->flags,
                .has_cas = true,
                .is_hotfix = api_quota_is_hotfix(call),
                .cas = entry->modify_index,
                .ttl_ms = entry->ttl_ms},
    };

    /* With an idempotency key, the result may be that of another copy of the request, which patched another value. */
    if (call->token == NULL || proxy_key_is_first(call)) {
        call->written_hash = kv_etag_hash(
            call->root, node,
            &(struct sm_kv_entry){.key = entry->key, .value = value, .flags = entry->flags});
    }
    const enum api_action action =
        validator_propose(call, &command, (size_t)command.put.key.size + value.size, response);
    return action == API_RESPOND ? refuse(call) : action;
}

enum api_action kv_derived_patch(struct api_call *call, const struct node_view *node,
                                 const struct document_node *patch, struct http_response *response)
{
    const struct sm_kv_entry entry = entry_get(call);
    struct rk_buf value;

    if (entry.modify_index == 0) {
        answer_error(response, HTTP_STATUS_NOT_FOUND, ERROR_KEY_NOT_FOUND,
                     "The key does not exist. Create it with PUT before you patch it");
        return refuse(call);
    }
    if (!headers_hold(call, node, &entry, response) || !cas_holds(call, &entry, response)) {
        return refuse(call);
    }
    const struct settings_source source =
        key_format_source(call, call->root, entry.key, entry.value);
    rk_buf_init(&value, call->options->value_size_max);
    const enum api_action action =
        kv_derived_value_patch(call, &source, patch, &value, response)
            ? patched_propose(call, node, &entry, rk_buf_bytes(&value), response)
            : refuse(call);
    rk_buf_done(&value);
    return action;
}
