#include "api/kv/api_kv.h"

#include <string.h>

#include "acl/secret_prefixes.h"
#include "api/access.h"
#include "api/answer.h"
#include "api/conditions.h"
#include "api/key_format.h"
#include "api/kv/api_quota.h"
#include "api/kv/history_log.h"
#include "api/kv/history_point.h"
#include "api/kv/kv_derived.h"
#include "api/kv/kv_etag.h"
#include "api/kv/kv_patch.h"
#include "api/kv/kv_queue.h"
#include "api/kv/kv_scope.h"
#include "api/propose.h"
#include "api/read_options.h"
#include "api/readable.h"
#include "api/request.h"
#include "api/router.h"
#include "api/schema/validator.h"
#include "api/setting.h"
#include "api/warning.h"
#include "base/assert.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/lock_advice.h"
#include "base/text/parse.h"
#include "statemachine/command.h"

/* Of a rendered entry: names, five numbers; more is legal, but slow. */
enum { ENTRY_FIXED_SIZE = 224, NS_PER_MS = 1000000 };
enum { DEFERRED_PUT_SIZE_MIN = 16 << 10 };

static const char key_missing[] = "Missing key name";

static bool lists(const struct api_call *call)
{
    return call->parameters.keys || call->parameters.recurse;
}

static bool at_check(const struct api_call *call, struct http_response *response)
{
    struct sm_versions_point point;

    if (call->parameters.index > 0) {
        answer_text(response, 400, "?at cannot be combined with ?index: the past does not change");
        return false;
    }
    return history_point_parse(call, API_PARAMETER_at, &point, response);
}

static enum api_action get_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    (void)node;
    if (call->parameters.object &&
        (!call->parameters.recurse || call->parameters.keys || call->parameters.history)) {
        return answer_text(response, 400,
                           "?object needs ?recurse, and cannot be combined with ?keys or ?history");
    }
    if (!lists(call) && request_key(call).size == 0) {
        return answer_text(response, 400, key_missing);
    }
    const bool is_of_one_value = !lists(call) && !call->parameters.history;
    if (call->parameters.pointer != NULL && !is_of_one_value) {
        return answer_text(response, 400,
                           "?pointer cannot be combined with ?keys, ?recurse or ?history");
    }
    if ((call->parameters.history && !history_log_check(call, response)) ||
        (call->parameters.at != NULL && !at_check(call, response)) ||
        (!is_of_one_value && !conditions_refuse_all(call, response)) ||
        !setting_pointer_check(call, response)) {
        return API_RESPOND;
    }
    call->variant = conditions_hash(call, 0);
    read_options_watch(call, lists(call) ? SM_TOPIC_PREFIX : SM_TOPIC_KEY, request_key(call));
    return API_READ;
}

/* Both old and new wording: one client looks for `too large`, another for `Value exceeds`. */
static bool value_check(const struct api_call *call, struct http_response *response)
{
    const uint32_t size_max = call->options->value_size_max;

    if (call->request->body.size <= size_max) {
        return true;
    }
    answer_text_begin(response, 413);
    rk_buf_append_text(&response->body, "Request body(");
    rk_buf_append_u64(&response->body, call->request->body.size);
    rk_buf_append_text(&response->body, " bytes) too large, max size: ");
    rk_buf_append_u64(&response->body, size_max);
    rk_buf_append_text(&response->body, " bytes. Value exceeds ");
    rk_buf_append_u64(&response->body, size_max);
    rk_buf_append_text(&response->body, " byte limit");
    return false;
}

/* acquire or release: the command is another one. False: the response is made. */
static bool lock_take(const struct api_call *call, struct sm_command *command,
                      struct http_response *response)
{
    const bool acquires = call->parameters.acquire != NULL;
    const char *session = acquires ? call->parameters.acquire : call->parameters.release;

    if (session == NULL) {
        return true;
    }
    if (*session == '\0') {
        answer_text(response, 500, "missing session");
        return false;
    }
    const struct sm_command_put put = command->put;
    *command = (struct sm_command){.type = SM_COMMAND_KV_OP};
    command->op = (struct sm_kv_op){.verb = acquires ? SM_KV_LOCK : SM_KV_UNLOCK,
                                    .key = put.key,
                                    .value = put.value,
                                    .flags = put.flags,
                                    .has_session = true};
    request_session_id(
        (struct rk_bytes){.data = (const uint8_t *)session, .size = (uint32_t)strlen(session)},
        &command->op.session);
    return true;
}

/* Whether the request's key, taken as a folder, contains a key that the caller may read. */
static bool has_keys_below(const struct api_call *call, const struct sm_root *root)
{
    const struct rk_bytes key = request_key(call);
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;
    struct rk_buf folder;
    bool is_found = false;

    rk_buf_init(&folder, key.size + 1);
    rk_buf_append(&folder, key.data, key.size);
    rk_buf_append_text(&folder, key.data[key.size - 1] == '/' ? "" : "/");
    sm_kv_cursor_init(&cursor, root, rk_buf_bytes(&folder));
    while (!is_found && access_next_key(call->access, &cursor, &entry)) {
        is_found = entry.key.size > key.size;
    }
    rk_buf_done(&folder);
    return is_found;
}

static bool exposes_secret(const struct api_call *call, const struct sm_command *command)
{
    const struct rk_bytes secrets = secret_prefixes_get(call->root->registry.rows).rules;

    return secret_prefixes_match(secrets, command->rename.key) > 0 &&
           secret_prefixes_match(secrets, command->rename.new_key) == 0 &&
           propose_is_authorized(call, command) && !propose_is_retry(call);
}

/* A value would be another write, and so would its flags: the key keeps what it has. */
static enum api_action rename_begin(struct api_call *call, struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;
    const struct sm_command command = {.type = SM_COMMAND_KV_RENAME,
                                       .rename = {.key = request_key(call),
                                                  .new_key = given->rename,
                                                  .has_cas = (given->given & PARAMETER(cas)) != 0,
                                                  .cas = given->cas}};
    const parameter_set others =
        PARAMETER(flags) | PARAMETER(acquire) | PARAMETER(release) | PARAMETER(ttl_ns);

    if ((given->given & others) != 0 || call->request->body.size > 0) {
        return answer_text(response, 400,
                           "?rename takes no request body and can be combined only with ?cas");
    }
    if (command.rename.key.data[command.rename.key.size - 1] == '/' &&
        has_keys_below(call, call->root) && !propose_is_retry(call)) {
        return answer_text(response, 400,
                           "?rename moves one key, and would leave the keys of this folder behind");
    }
    if (!given->expose_secrets && exposes_secret(call, &command)) {
        if (api_waits_for_refresh(call)) { /* this node may not know all secret prefixes yet */
            return API_READ;
        }
        answer_error(response, HTTP_STATUS_UNPROCESSABLE_CONTENT, ERROR_EXPOSES_SECRET,
                     "The key is secret, but its new name is not. Choose a name under a secret "
                     "prefix, or confirm with --expose-secrets or ?expose-secrets");
        return API_RESPOND;
    }
    return validator_propose(call, &command, (size_t)command.rename.key.size + given->rename.size,
                             response);
}

static bool is_queued(const struct api_parameters *given)
{
    return given->queue_ns > 0 && given->acquire != NULL;
}

static enum api_action put_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    const struct api_parameters *given = &call->parameters;
    struct sm_command command = {.type = SM_COMMAND_KV_PUT};

    if ((given->given & (PARAMETER(rename) | PARAMETER(acquire) | PARAMETER(release))) != 0 &&
        !conditions_refuse_all(call, response)) {
        return API_RESPOND;
    }
    if (given->rename.size > 0) {
        return rename_begin(call, response);
    }
    if (!value_check(call, response)) {
        return API_RESPOND;
    }
    const bool is_large = call->request->body.size >= DEFERRED_PUT_SIZE_MIN;
    command.put = (struct sm_command_put){.key = request_key(call)};
    const bool is_parsed =
        (is_large ? key_format_is_parsed(call->root, command.put.key, call->request->body)
                  : settings_format_of(command.put.key) != SETTINGS_NONE) &&
        propose_is_authorized(call, &command);
    if (is_parsed && is_large && api_defers(call)) {
        return API_READ;
    }
    const char *coding = http_request_header(call->request, "Content-Encoding");
    if (coding != NULL && strcmp(coding, "identity") != 0) {
        warning_add(call, "header \"Content-Encoding\" is ignored, so the value is stored as sent");
    } else if (is_parsed) {
        key_format_warn(call, request_key(call), call->request->body);
    }
    command.put = (struct sm_command_put){
        .key = request_key(call),
        .value = call->request->body,
        .flags = given->flags,
        .has_cas = (given->given & PARAMETER(cas)) != 0,
        .is_hotfix = api_quota_is_hotfix(call),
        .cas = given->cas,
        /* Of a part of a millisecond a whole one is made: a key may end late, not early. */
        .ttl_ms = ((uint64_t)given->ttl_ns + NS_PER_MS - 1) / NS_PER_MS,
    };
    if (given->ttl_ns > 0) {
        command.type = SM_COMMAND_KV_PUT_TTL;
    }
    call->written_hash = kv_etag_hash(call->root, node,
                                      &(struct sm_kv_entry){.key = command.put.key,
                                                            .value = command.put.value,
                                                            .flags = command.put.flags});
    if (call->has_conditions) {
        return kv_derived_put(call, node, &command, response);
    }
    const size_t bytes_size = (size_t)command.put.key.size + command.put.value.size;
    if (!lock_take(call, &command, response)) {
        return API_RESPOND;
    }
    if (given->release != NULL && call->request->body.size == 0) {
        call->written_hash = 0; /* the key may keep its value */
    }
    return is_queued(given) ? kv_queue_begin(call, &command, response)
                            : validator_propose(call, &command, bytes_size, response);
}

/* Consul ignores ?queue on a key, and would replace the value. It refuses this route instead. */
static enum api_action queue_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    return is_queued(&call->parameters)
               ? put_begin(call, node, response)
               : answer_text(response, 400, "This endpoint needs ?acquire and ?queue");
}

static enum api_action patch_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    return value_check(call, response) ? kv_patch_begin(call, node, response) : API_RESPOND;
}

static enum api_action prefix_delete_begin(struct api_call *call, struct http_response *response)
{
    const struct sm_command command = {.type = SM_COMMAND_KV_DELETE_PREFIX,
                                       .delete_prefix = {.prefix = request_key(call)}};
    const uint32_t size = command.delete_prefix.prefix.size;

    if (!kv_scope_check(call, response)) {
        return API_RESPOND;
    }
    return size == 0 ? kv_scope_propose_delete_all(call, &command, size, response)
                     : validator_propose(call, &command, size, response);
}

static enum api_action delete_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct sm_command command = {
        .type = SM_COMMAND_KV_DELETE,
        .delete = {.key = request_key(call),
                   .has_cas = (call->parameters.given & PARAMETER(cas)) != 0,
                   .cas = call->parameters.cas}};

    if (call->parameters.recurse) {
        return conditions_refuse_all(call, response) ? prefix_delete_begin(call, response)
                                                     : API_RESPOND;
    }
    if (call->parameters.all) {
        return answer_text(response, 400, "?all only confirms a delete with ?recurse");
    }
    if (command.delete.key.size == 0) {
        return answer_text(response, 400, key_missing);
    }
    if (command.delete.key.data[command.delete.key.size - 1] == '/' &&
        has_keys_below(call, call->root)) {
        warning_add(call, "the keys below this folder remain: add ?recurse to delete them");
    }
    return call->has_conditions
               ? kv_derived_delete(call, node, response)
               : validator_propose(call, &command, command.delete.key.size, response);
}

/* What a client has to tell apart from a lock that somebody else holds. True: it is answered. */
static bool lock_fault(const struct api_call *call, const struct sm_result *result,
                       struct http_response *response)
{
    if (result->reason == SM_SESSION_UNKNOWN) {
        answer_error(response, 500, ERROR_INVALID_SESSION, "invalid session ");
        answer_append_quoted(&response->body, call->parameters.acquire);
        return true;
    }
    if (result->reason == SM_LOCK_HELD && result->body.size == RK_UUID_SIZE) {
        struct rk_uuid holder;
        char text[RK_UUID_TEXT_SIZE];
        memcpy(holder.bytes, result->body.data, RK_UUID_SIZE);
        rk_uuid_format(&holder, text);
        answer_text_begin(response, HTTP_STATUS_CONFLICT);
        rk_buf_printf(&response->body, LOCK_ADVICE, text);
        return true;
    }
    if (result->reason == SM_TOO_MANY_LOCKS) {
        answer_text(response, 500, "the session holds too many keys");
        return true;
    }
    if (result->reason == SM_QUEUE_FULL) {
        answer_text(response, HTTP_STATUS_TOO_MANY_REQUESTS, "Too many sessions wait for locks");
        http_response_header_static(response, "Retry-After", "1");
        return true;
    }
    return false;
}

/* Why a key keeps its name, but for a cas that did not hold. True: it is answered. */
static bool rename_fault(const struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    if (call->parameters.rename.size == 0 || result->accepted || result->reason == SM_STALE_INDEX) {
        return false;
    }
    answer_text(response, 409,
                result->reason == SM_KEY_MISSING ? "there is no such key"
                : result->reason == SM_LOCK_HELD ? "the key is locked"
                                                 : "the new key exists");
    return true;
}

/* `true` or `false`, and in X-Consul-Index the key's modify index: what the next cas needs. */
static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    struct rk_json json;

    RK_ASSERT(result->index > 0);
    if (lock_fault(call, result, response) || rename_fault(call, result, response)) {
        return;
    }
    if (api_write_lost_race(call, result)) {
        answer_text(response, HTTP_STATUS_TOO_MANY_REQUESTS,
                    "The key kept changing while this request was evaluated. Retry the request");
        http_response_header_static(response, "Retry-After", "1");
        return;
    }
    if (result->accepted && call->written_hash != 0) {
        char etag[KV_ETAG_SIZE];
        kv_etag_format(result->modify_index, call->written_hash, etag);
        http_response_header(response, "ETag", etag);
    }
    /* Without this index, the session's next acquire would first be taken for a late copy. */
    if (call->parameters.release != NULL &&
        http_request_header(call->request, PROXY_HEADER) != NULL) {
        http_response_header_u64(response, PROXY_QUEUE_HEADER, result->index);
    }
    if (result->fence > 0) {
        http_response_header_u64(response, "X-Raftkv-Fence", result->fence);
    }
    http_response_header_u64(response, "X-Consul-Index",
                             result->modify_index > 0 ? result->modify_index : result->index);
    answer_json_begin(call, response, &json);
    rk_json_bool(&json, result->accepted);
}

static void ttl_render(struct rk_json *json, uint64_t ttl_ms)
{
    struct rk_buf text;

    rk_buf_init(&text, 32);
    rk_duration_append(ttl_ms, &text);
    rk_json_name(json, "TTL");
    rk_json_bytes(json, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

void kv_key_render(struct rk_json *json, struct rk_bytes key)
{
    rk_json_name(json, "Key");
    const bool is_exact = rk_json_bytes(json, key);
    if (!is_exact || (key.size > 0 && *key.data == '/')) {
        rk_json_name(json, "KeyBytes");
        rk_json_base64(json, key);
    }
}

void kv_entry_render(struct rk_json *json, const struct sm_kv_entry *entry)
{
    rk_json_object_begin(json);
    rk_json_name(json, "LockIndex");
    rk_json_u64(json, entry->lock_index);
    kv_key_render(json, entry->key);
    rk_json_name(json, "Flags");
    rk_json_u64(json, entry->flags);
    rk_json_name(json, "Value");
    rk_json_base64(json, entry->value);
    if (entry->is_locked) {
        char session[RK_UUID_TEXT_SIZE];
        rk_uuid_format(&entry->session, session);
        rk_json_name(json, "Session");
        rk_json_text(json, session);
    }
    if (entry->ttl_ms > 0) {
        ttl_render(json, entry->ttl_ms);
    }
    rk_json_name(json, "CreateIndex");
    rk_json_u64(json, entry->create_index);
    rk_json_name(json, "ModifyIndex");
    rk_json_u64(json, entry->modify_index);
    rk_json_object_end(json);
}

static void entry_render(struct api_call *call, const struct sm_root *root,
                         const struct sm_kv_entry *entry, struct http_response *response)
{
    struct rk_json json;

    if (call->parameters.pointer != NULL) {
        const struct settings_source source =
            key_format_source(call, root, request_key(call), entry->value);
        setting_render(call, &source, response);
        return;
    }
    if (call->parameters.raw) {
        answer_raw(response, entry->value);
        return;
    }
    rk_buf_reserve(&response->body, entry->key.size + entry->value.size / 3 * 4 + ENTRY_FIXED_SIZE);
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    kv_entry_render(&json, entry);
    rk_json_array_end(&json);
}

static void entry_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, const struct sm_kv_entry *entry,
                         struct http_response *response)
{
    char etag[KV_ETAG_SIZE];

    entry_render(call, root, entry, response); /* a 304 response needs the body for its length */
    if (response->status != HTTP_STATUS_OK || call->is_deferred) {
        return;
    }
    kv_etag_format(entry->modify_index, kv_etag_hash(root, node, entry), etag);
    if (!call->has_conditions || conditions_hold(call, etag, response) ||
        response->status == HTTP_STATUS_NOT_MODIFIED) {
        http_response_header(response, "ETag", etag);
    }
}

/* As in Consul, the 404 for a missing key is empty, and clients rely on that. The hint is not an X-Raftkv-Warning,
 * which the CLI would print for a correct request such as that of `raftkv lock`. */
static void missing_key_finish(const struct api_call *call, const struct sm_root *root,
                               struct http_response *response)
{
    response->status = HTTP_STATUS_NOT_FOUND;
    response->code = ERROR_KEY_NOT_FOUND;
    if (call->parameters.at == NULL && !call->parameters.raw && has_keys_below(call, root)) {
        http_response_header_static(
            response, "X-Raftkv-Hint",
            "This is a folder, not a key. Add ?keys to list its keys, or ?recurse to read "
            "them with their values");
    }
}

static raft_index current_index(const struct api_call *call, const struct sm_root *root)
{
    return lists(call) ? access_index(call->access, root, SM_TOPIC_PREFIX, request_key(call))
                       : sm_kv_index_of_key(root, request_key(call));
}

/* Renders the keys as they were after `at`, or as they are if that is 0. Returns the value of X-Consul-Index. */
static raft_index keys_finish(struct api_call *call, const struct sm_root *root,
                              const struct node_view *node, raft_index at,
                              struct http_response *response, bool *ret_streams)
{
    struct sm_kv_entry entry;

    if (lists(call)) {
        if (!kv_list_finish(call, root, at, response, ret_streams)) {
            response->status = 404;
            response->code = ERROR_KEY_NOT_FOUND;
        }
    } else if (at == 0 ? sm_kv_get(root, request_key(call), &entry)
                       : sm_versions_get(root, request_key(call), at, &entry)) {
        entry_finish(call, root, node, &entry, response);
        return entry.modify_index;
    } else {
        missing_key_finish(call, root, response);
    }
    return at == 0 ? current_index(call, root) : at;
}

/* One entry, its raw value, a listing, a history, or a 404; the headers are there in each case. */
static void get_finish(struct api_call *call, const struct sm_root *root,
                       const struct node_view *node, struct http_response *response,
                       bool *ret_streams)
{
    raft_index index = 0;
    raft_index at = 0;

    if (call->parameters.at != NULL) {
        if (!history_point_resolve(call, root, API_PARAMETER_at, &at, response)) {
            return;
        }
        http_response_header_u64(response, "X-Raftkv-At", at);
    }
    if (call->parameters.history) {
        history_log_finish(call, root, response, ret_streams);
        index = current_index(call, root);
    } else {
        index = keys_finish(call, root, node, at, response, ret_streams);
    }
    if (lists(call)) {
        readable_header_listing(call, ACL_KEY, response);
        api_name_cluster(response, node);
    }
    answer_read_headers(response, node, index);
}

const struct api_route kv_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/kv/",
     .needs = NEEDS_TO_READ(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters = PARAMETERS_READ | PARAMETER(raw) | PARAMETER(recurse) | PARAMETER(keys) |
                   PARAMETER(separator) | PARAMETER(seperator) | PARAMETER(limit) |
                   PARAMETER(cursor) | PARAMETER(object) | PARAMETER(start_after) |
                   PARAMETER(history) | PARAMETER(since) | PARAMETER(at) | PARAMETER(skip_erased) |
                   PARAMETER(pointer) | PARAMETER(document),
     .takes_conditions = true,
     .data = API_DATA_KEYS,
     .begin = get_begin,
     .finish_read = get_finish},
    {.method = HTTP_PUT,
     .path = "/v1/kv/",
     .needs = NEEDS_TO_WRITE(KEY),
     .body_limit = BODY_OF_VALUE,
     .rest = "key",
     .rest_is_key = true,
     .rest_missing = key_missing,
     .parameters = PARAMETERS_READ | PARAMETER(flags) | PARAMETER(cas) | PARAMETER(acquire) |
                   PARAMETER(release) | PARAMETER(ttl_ns) | PARAMETER(rename) |
                   PARAMETER(queue_ns) | PARAMETER(strict) | PARAMETER(expose_secrets),
     .has_raw_body = true,
     .takes_message = true,
     .takes_conditions = true,
     .begin = put_begin,
     .finish_write = write_finish},
    {.method = HTTP_PUT,
     .path = "/v1/locks/",
     .needs = NEEDS_TO_WRITE(KEY),
     .body_limit = BODY_OF_VALUE,
     .rest = "key",
     .rest_is_key = true,
     .rest_missing = key_missing,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(flags) | PARAMETER(acquire) |
                   PARAMETER(queue_ns),
     .has_raw_body = true,
     .takes_message = true,
     .begin = queue_begin,
     .finish_write = write_finish},
    {.method = HTTP_PATCH,
     .path = "/v1/kv/",
     .needs = NEEDS_TO_WRITE(KEY),
     .body_limit = BODY_OF_VALUE,
     .rest = "key",
     .rest_is_key = true,
     .rest_missing = key_missing,
     .parameters = PARAMETERS_LOCAL | PARAMETERS_NAMESPACE | PARAMETER(pretty) | PARAMETER(cas) |
                   PARAMETER(document),
     .has_raw_body = true,
     .takes_message = true,
     .takes_conditions = true,
     .begin = patch_begin,
     .finish_write = write_finish},
    {.method = HTTP_DELETE,
     .path = "/v1/kv/",
     .needs = NEEDS_TO_WRITE(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters =
         PARAMETERS_READ | PARAMETER(recurse) | PARAMETER(cas) | PARAMETER(all) | PARAMETER(strict),
     .takes_message = true,
     .takes_conditions = true,
     .begin = delete_begin,
     .finish_write = write_finish},
    {.path = NULL},
};
