#include "fuzz/api_try.h"

#include <string.h>

#include "api/api.h"
#include "api/request.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/text/json_read.h"
#include "statemachine/apps/apps.h"
#include "statemachine/command_kind.h"
#include "statemachine/sm.h"
#include "support/bytes.h"

static const struct api_options options = {.key_size_max = 64,
                                           .value_size_max = 64,
                                           .session_ttl_min_ms = 1000,
                                           .txn_ops_max = 8,
                                           .election_timeout_ms = 400,
                                           .datacenter = "dc1"};

/* A few keys, so that reads find something; made once and kept. */
static struct sm *store;
static raft_index store_index;

static void store_apply(const struct sm_command *command)
{
    struct sm_result result;
    struct rk_buf buf;

    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &buf);
    const struct sm_place place = {.term = 1, .index = ++store_index};
    RK_ASSERT(sm_apply(store, &place, rk_buf_bytes(&buf), &result) == RK_OK && result.accepted);
    sm_result_done(&result);
    rk_buf_done(&buf);
}

static void store_put(const char *key, const char *value)
{
    store_apply(&(struct sm_command){.type = SM_COMMAND_KV_PUT,
                                     .put = {.key = bytes_of(key), .value = bytes_of(value)}});
}

/* A heartbeat's Service is parsed only if its app exists. */
static void store_define_app(void)
{
    const struct sm_app_definition app = {
        .name = bytes_of("fuzzed"),
        .service = bytes_of("fuzzed"),
        .layers = {.count = 1, .items = {{.name = bytes_of("fuzzed/")}}}};
    struct rk_buf record;

    rk_buf_init(&record, RK_COMMAND_SIZE_MAX);
    sm_app_definition_encode(&app, &record);
    store_apply(
        &(struct sm_command){.type = SM_COMMAND_APP_SET,
                             .app_set = {.name = app.name, .record = rk_buf_bytes(&record)}});
    rk_buf_done(&record);
}

static void store_make(void)
{
    store = sm_new();
    store_apply(&(struct sm_command){
        .type = SM_COMMAND_VERSIONS_CONFIG,
        .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED, .is_enabled = true}});
    store_put("a/x/1", "one");
    store_put("a/y", "");
    store_put("a\xff\xff", "<&>");
    store_put("b", "two");
    store_apply(&(struct sm_command){
        .type = SM_COMMAND_SCHEMA, .schema = {.prefix = bytes_of("a/x"), .text = bytes_of("{}")}});
    store_define_app();
}

static const char *header(const struct http_response *response, const char *name)
{
    for (uint32_t i = 0; i < response->headers_count; i++) {
        if (strcmp(response->headers[i].name, name) == 0) {
            return response->headers[i].value;
        }
    }
    return NULL;
}

/* What says that it is JSON is one document, whole. */
static void check_json(const struct http_response *response)
{
    const char *type = header(response, "Content-Type");
    struct rk_json_value value;
    struct rk_json_fault fault;

    if (type != NULL && strcmp(type, "application/json") == 0 && response->stream == NULL &&
        response->body.size > 0) {
        RK_ASSERT(rk_json_read(rk_buf_bytes(&response->body), &value, &fault) == RK_OK);
    }
}

static void check_answer(const struct http_request *request, const struct http_response *response)
{
    const bool reads = request->method == HTTP_GET || request->method == HTTP_HEAD ||
                       request->method == HTTP_OPTIONS;

    RK_ASSERT(response->status >= 200 && response->status <= 503);
    RK_ASSERT(rk_buf_status(&response->body) == RK_OK);
    RK_ASSERT(header(response, "Vary") != NULL);
    RK_ASSERT(header(response, "X-Consul-Default-Acl-Policy") != NULL);
    RK_ASSERT((header(response, "X-Raftkv-Outcome") != NULL) ==
              (response->status >= 400 && !reads));
    check_json(response);
}

static void check_key(struct rk_bytes key)
{
    RK_ASSERT(key.size <= options.key_size_max);
    for (uint32_t i = 0; i < key.size; i++) {
        RK_ASSERT(key.data[i] >= 0x20 && key.data[i] != 0x7f);
    }
    RK_ASSERT(key.size == 0 || key.data[0] != '/');
}

static void check_txn(const struct sm_command_txn *txn)
{
    struct rk_bytes rest = txn->ops;
    struct sm_kv_op op;
    uint32_t count = 0;

    while (sm_kv_op_next(&rest, &op)) {
        RK_ASSERT(op.key.size <= options.key_size_max && op.value.size <= options.value_size_max);
        count++;
    }
    RK_ASSERT(count == txn->count && count <= options.txn_ops_max);
}

static void check_command(const struct sm_command *command)
{
    /* No request here has a token; what cannot have one is for the leader itself alone. */
    RK_ASSERT(sm_command_kind((uint8_t)command->type)->may_be_once ||
              command->type == SM_COMMAND_APP_HEARTBEAT); /* its route ignores the token */
    switch ((uint8_t)command->type) {
    case SM_COMMAND_KV_PUT:
    case SM_COMMAND_KV_PUT_TTL:
        check_key(command->put.key);
        RK_ASSERT(command->put.key.size > 0);
        RK_ASSERT(command->put.value.size <= options.value_size_max);
        break;
    case SM_COMMAND_KV_DELETE:
        check_key(command->delete.key);
        RK_ASSERT(command->delete.key.size > 0);
        break;
    case SM_COMMAND_KV_DELETE_PREFIX:
        check_key(command->delete_prefix.prefix);
        break;
    case SM_COMMAND_KV_OP:
        check_key(command->op.key);
        RK_ASSERT(command->op.key.size > 0);
        RK_ASSERT(command->op.value.size <= options.value_size_max);
        break;
    case SM_COMMAND_SESSION_CREATE:
        RK_ASSERT(command->session.record.node.size > 0);
        break;
    case SM_COMMAND_TXN:
        check_txn(&command->txn);
        break;
    default:
        break;
    }
}

static void finish_write(struct api_call *call, const struct node_view *node,
                         struct http_response *response)
{
    struct sm_result result;
    struct sm_command command;
    struct rk_frame frame;
    uint32_t size = 0;

    RK_ASSERT(rk_frame_seal(call->frame.data, (uint32_t)call->frame.size,
                            &(struct rk_frame_place){.term = 1, .index = 9}) != 0);
    RK_ASSERT(rk_frame_read(rk_buf_bytes(&call->frame), &frame, &size) == RK_OK);
    RK_ASSERT(size == call->frame.size);
    RK_ASSERT(sm_command_decode(sm_command_unannotated(frame.body), &command) == RK_OK);
    check_command(&command);
    struct sm *fresh = sm_new();
    RK_ASSERT(sm_apply(fresh, &(struct sm_place){.term = 1, .index = 9}, frame.body, &result) ==
              RK_OK);
    api_finish_write(call, RK_OK, &result, node, response);
    RK_ASSERT(response->status == 200 || !result.accepted);
    sm_result_done(&result);
    sm_free(fresh);
}

/* Consul clients do not send these reads, so their statuses and headers may differ from Consul's. */
static bool is_extension(const struct api_call *call)
{
    return strncmp(call->route->path, "/v1/schema", 10) == 0 ||
           strncmp(call->route->path, "/v1/secret-", 11) == 0 ||
           strncmp(call->route->path, "/v1/app", 7) == 0 ||
           strncmp(call->route->path, "/v1/history/", 12) == 0 ||
           strcmp(call->route->path, "/v1/log") == 0 ||
           strncmp(call->route->path, "/v1/dns/", 8) == 0 ||
           strncmp(call->route->path, "/v1/du", 6) == 0 ||
           strncmp(call->route->path, "/v1/quota", 9) == 0 ||
           (call->parameters.given & (PARAMETER(history) | PARAMETER(at))) != 0;
}

static void finish_read(struct api_call *call, const struct node_view *node,
                        struct http_response *response)
{
    const struct sm_root root = sm_publish(store);
    const bool has_index = strncmp(call->route->path, "/v1/agent/", 10) != 0 &&
                           strcmp(call->route->path, "/v1/locks") != 0;
    bool streams = true;

    if (!call->route->rest_is_name) { /* a name is the whole rest of the path, slashes too */
        check_key(request_key(call));
    }
    api_finish_read(call, &root, node, response, &streams);
    RK_ASSERT(!streams); /* the store is small */
    if (is_extension(call)) {
        RK_ASSERT(response->status < 500);
        return;
    }
    RK_ASSERT(response->status == 200 || response->status == 404 || response->status == 409);
    RK_ASSERT((header(response, "X-Consul-Index") != NULL) ==
              (call->route->method == HTTP_GET && has_index));
    RK_ASSERT(header(response, "X-Consul-Knownleader") != NULL);
    RK_ASSERT(header(response, "X-Consul-Lastcontact") != NULL);
}

static void try_request(const struct http_request *request)
{
    static struct node_view node = {.node_name = "n1", .role = "leader", .has_leader = true};
    struct http_response response;
    struct api_call call;

    if (node.meters == NULL) {
        node.meters = rk_meters_new(1, 0);
    }
    const struct sm_root root = sm_publish(store);
    switch (api_begin_at(&call, &root, true, &options, request, &node, &response)) {
    case API_PROPOSE:
        finish_write(&call, &node, &response);
        break;
    case API_READ:
        finish_read(&call, &node, &response);
        break;
    case API_RESTORE:
        RK_ASSERT(false); /* no request here has a sink */
        break;
    case API_ADMIN:
        RK_ASSERT(call.admin != NULL);
        api_finish_admin(&call, &(struct admin_outcome){.status = RK_OK}, &node, &response);
        break;
    case API_RESPOND:
        break;
    }
    check_answer(request, &response);
    api_end(&call);
    http_response_done(&response);
}

void api_try(enum http_method method, const char *target, struct rk_bytes body)
{
    static const char *const names[] = {"GET",  "PUT",     "DELETE", "POST",
                                        "HEAD", "OPTIONS", "PATCH",  "PROPFIND"};
    const size_t size = strlen(target) + 1;
    char *copy = rk_heap_alloc(size);

    if (store == NULL) {
        store_make();
    }
    memcpy(copy, target, size);
    try_request(&(struct http_request){
        .method = method, .method_name = names[method], .target = copy, .body = body});
    rk_heap_free(copy);
}
