#include "api/txn/api_txn.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/catalog/host.h"
#include "api/kv/api_kv.h"
#include "api/kv/kv_scope.h"
#include "api/request.h"
#include "api/router.h"
#include "api/schema/validator.h"
#include "api/txn/api_txn_registry.h"
#include "base/assert.h"
#include "base/text/lock_advice.h"
#include "statemachine/access/authorize.h"
#include "statemachine/txn.h"

enum {
    ANSWER_SIZE_MAX = 8 << 20, /* twice what the entries of an answer may cost */
    ERRORS_SIZE_MAX = 4 << 20, /* what is said of failed operations; past it they are not listed */
    WHAT_SIZE_MAX = 64 * 1024,
};

/* -- the request -- */

struct txn_reading {
    struct txn_parser parser;
    struct rk_buf ops;
    uint64_t size; /* of all operations, encoded or not */
    uint32_t count;
    uint32_t trees;
    bool is_read_only;
    uint32_t unknown_count; /* verbs that nobody knows */
    bool has_registered;    /* an operation on a node, a service or a check */
    bool has_checks;
    bool has_nodes;
    bool deletes_all;
};

static enum api_action too_many(struct http_response *response, const char *what, uint64_t count,
                                uint64_t count_max)
{
    answer_error(response, 413, ERROR_TRANSACTION_TOO_LARGE, "");
    rk_buf_append_text(&response->body, "Transaction contains too many ");
    rk_buf_append_text(&response->body, what);
    rk_buf_append_text(&response->body, " (");
    rk_buf_append_u64(&response->body, count);
    rk_buf_append_text(&response->body, " > ");
    rk_buf_append_u64(&response->body, count_max);
    rk_buf_append_text(&response->body, ")");
    return API_RESPOND;
}

static enum api_action too_large(struct http_response *response, uint64_t size)
{
    answer_error(response, 413, ERROR_TRANSACTION_TOO_LARGE, "");
    rk_buf_append_text(&response->body, "Transaction is too large (");
    rk_buf_append_u64(&response->body, size);
    rk_buf_append_text(&response->body, " > ");
    rk_buf_append_u64(&response->body, SM_TXN_SIZE_MAX);
    rk_buf_append_text(&response->body,
                       " bytes): the size counts keys, values and 20 to 44 bytes per operation");
    return API_RESPOND;
}

static bool is_tree(enum sm_kv_verb verb)
{
    return verb == SM_KV_GET_TREE || verb == SM_KV_DELETE_TREE;
}

static void op_take(struct txn_reading *reading, const struct txn_op *op)
{
    reading->count++;
    if (reading->parser.is_unknown_verb) {
        reading->unknown_count++;
        return;
    }
    reading->has_registered |= op->kind != NULL;
    reading->has_nodes |= op->kind != NULL && *op->op.key.data == REGISTRY_ROW_NODE;
    reading->has_checks |= op->kind != NULL && *op->op.key.data == REGISTRY_ROW_CHECK;
    reading->deletes_all |= op->op.verb == SM_KV_DELETE_TREE && op->op.key.size == 0;
    reading->trees += is_tree(op->op.verb) ? 1 : 0;
    reading->is_read_only = reading->is_read_only && sm_kv_verb_reads(op->op.verb);
    reading->size += sm_kv_op_size(&op->op);
    sm_kv_op_append(&op->op, &reading->ops);
}

/* What nobody knows is an operation that failed: nothing is done. */
static enum api_action unknown_verbs(struct api_call *call, struct http_response *response)
{
    struct txn_parser parser;
    struct txn_op op;
    struct rk_json json;
    struct rk_buf what;

    rk_buf_init(&what, WHAT_SIZE_MAX);
    txn_parser_init(&parser, call->options);
    answer_json_begin(call, response, &json);
    response->status = 409;
    rk_json_object_begin(&json);
    rk_json_name(&json, "Results");
    rk_json_null(&json);
    rk_json_name(&json, "Errors");
    rk_json_array_begin(&json);
    bool goes_on = txn_parser_begin(&parser, call->request->body);
    while (goes_on && txn_parser_next(&parser, &op) && response->body.size < WHAT_SIZE_MAX) {
        if (!parser.is_unknown_verb) {
            continue;
        }
        rk_buf_reset(&what);
        rk_buf_append_text(&what, "unknown ");
        rk_buf_append_text(&what, op.kind != NULL ? op.kind : "KV");
        rk_buf_append_text(&what, " verb \"");
        rk_buf_append(&what, op.verb.data, op.verb.size);
        rk_buf_append_text(&what, "\"");
        rk_json_object_begin(&json);
        rk_json_name(&json, "OpIndex");
        rk_json_u64(&json, parser.op - 1);
        rk_json_name(&json, "What");
        rk_json_bytes(&json, rk_buf_bytes(&what));
        rk_json_object_end(&json);
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
    txn_parser_done(&parser);
    rk_buf_done(&what);
    return API_RESPOND;
}

static enum api_action txn_take(struct api_call *call, struct txn_reading *reading,
                                struct http_response *response)
{
    struct txn_op op;

    if (txn_parser_begin(&reading->parser, call->request->body)) {
        while (txn_parser_next(&reading->parser, &op)) {
            op_take(reading, &op);
        }
    }
    if (reading->parser.fault.size > 0) {
        answer_text_begin(response, reading->parser.fault_status);
        rk_buf_append(&response->body, reading->parser.fault.data, reading->parser.fault.size);
        return API_RESPOND;
    }
    if (reading->count > call->options->txn_ops_max) {
        return too_many(response, "operations", reading->count, call->options->txn_ops_max);
    }
    if (reading->trees > SM_TXN_TREES_MAX) {
        return too_many(response, "trees", reading->trees, SM_TXN_TREES_MAX);
    }
    if (reading->ops.overflowed) {
        return too_large(response, reading->size);
    }
    return reading->unknown_count > 0 ? unknown_verbs(call, response) : API_PROPOSE;
}

static void trees_note(struct api_access *access, struct rk_bytes ops)
{
    struct sm_kv_op op;

    while (access != NULL && sm_kv_op_next(&ops, &op)) {
        if (op.verb == SM_KV_GET_TREE) {
            access_note_prefix(access, ACL_KEY, op.key);
        }
    }
}

static enum api_action command_make(struct api_call *call, const struct txn_reading *reading,
                                    struct http_response *response)
{
    const struct sm_command command = {
        .type = reading->has_nodes        ? SM_COMMAND_TXN_NODES
                : reading->has_registered ? SM_COMMAND_TXN_REGISTRY
                                          : SM_COMMAND_TXN,
        .txn = {.count = reading->count, .ops = rk_buf_bytes(&reading->ops)},
    };

    if (!reading->is_read_only) {
        if (reading->has_checks) {
            if (api_waits_for_refresh(call)) {
                return API_READ;
            }
            txn_services_collect(call->access, &call->root->registry, command.txn.ops,
                                 &call->prepared_body);
        }
        trees_note(call->access, command.txn.ops);
        return reading->deletes_all
                   ? kv_scope_propose_delete_all(call, &command, reading->ops.size, response)
                   : validator_propose(call, &command, reading->ops.size, response);
    }
    sm_command_encode(&command, &call->frame); /* kept for the read */
    return API_READ;
}

/* Proposed; or, when no operation can change anything, a read. */
static enum api_action txn_begin(struct api_call *call, const struct node_view *node,
                                 struct http_response *response)
{
    struct txn_reading reading = {.is_read_only = true};

    txn_parser_init(&reading.parser, call->options);
    reading.parser.usage = call->body_usage;
    host_origin(call, node, reading.parser.origin);
    rk_buf_init(&reading.ops, SM_TXN_SIZE_MAX);
    rk_buf_reserve(&reading.ops, call->request->body.size); /* the encoding is usually shorter */
    enum api_action action = txn_take(call, &reading, response);
    if (action == API_PROPOSE && reading.ops.size + call->message.size > SM_TXN_SIZE_MAX) {
        action = too_large(response, reading.ops.size + call->message.size);
        rk_buf_append_text(&response->body, ", and the message");
    }
    if (action == API_PROPOSE) {
        action = command_make(call, &reading, response);
    }
    txn_parser_done(&reading.parser);
    rk_buf_done(&reading.ops);
    return action;
}

/* -- the answer -- */

static void key_append(struct rk_buf *what, const char *before, struct rk_bytes key,
                       const char *after)
{
    rk_buf_append_text(what, before);
    rk_buf_append_text(what, "key \"");
    rk_buf_append(what, key.data, key.size);
    rk_buf_append_text(what, "\"");
    rk_buf_append_text(what, after);
}

static void missing_key_append(struct rk_buf *what, const struct txn_op *op)
{
    const char *before = "";

    if (op->op.verb == SM_KV_CHECK_INDEX) {
        before = "failed to check index, ";
    } else if (op->op.verb == SM_KV_CHECK_SESSION) {
        before = "failed to check session, ";
    }
    key_append(what, before, op->op.key, " doesn't exist");
}

static void index_append(struct rk_buf *what, const struct txn_op *op,
                         const struct sm_txn_error *error)
{
    key_append(what, "failed index check for ", op->op.key, ", current modify index ");
    rk_buf_append_u64(what, error->modify_index);
    rk_buf_append_text(what, " != ");
    rk_buf_append_u64(what, op->op.index);
}

static void session_append(struct rk_buf *what, const struct txn_op *op,
                           const struct sm_txn_error *error)
{
    const struct rk_uuid nobody = {.bytes = {0}};
    char holder[RK_UUID_TEXT_SIZE] = "";

    if (!rk_uuid_equal(&error->session, &nobody)) {
        rk_uuid_format(&error->session, holder);
    }
    key_append(what, "failed session check for ", op->op.key, ", current session \"");
    rk_buf_append_text(what, holder);
    rk_buf_append_text(what, "\" != \"");
    rk_buf_append(what, op->session.data, op->session.size);
    rk_buf_append_text(what, "\"");
}

static void held_append(struct rk_buf *what, const struct txn_op *op,
                        const struct sm_txn_error *error)
{
    char holder[RK_UUID_TEXT_SIZE];

    if (op->op.verb != SM_KV_DELETE) {
        key_append(what, "failed to lock ", op->op.key, ", lock is already held");
        return;
    }
    rk_uuid_format(&error->session, holder);
    key_append(what, "failed to delete ", op->op.key, ", ");
    rk_buf_printf(what, LOCK_ADVICE, holder);
}

static void what_make(struct rk_buf *what, const struct txn_op *op,
                      const struct sm_txn_error *error)
{
    switch (error->reason) {
    case SM_STALE_INDEX:
        key_append(what, op->op.verb == SM_KV_DELETE_CAS ? "failed to delete " : "failed to set ",
                   op->op.key, ", index is stale");
        break;
    case SM_LOCK_HELD:
        held_append(what, op, error);
        break;
    case SM_LOCK_DELAYED:
        key_append(what, "failed to lock ", op->op.key, " due to lock delay");
        break;
    case SM_TOO_MANY_LOCKS:
        key_append(what, "failed to lock ", op->op.key, ", the session holds too many keys");
        break;
    case SM_SESSION_UNKNOWN:
        rk_buf_append_text(what, "invalid session \"");
        rk_buf_append(what, op->session.data, op->session.size);
        rk_buf_append_text(what, "\"");
        break;
    case SM_SESSION_MISSING:
        rk_buf_append_text(what, "missing session");
        break;
    case SM_NOT_HOLDER:
        key_append(what, "failed to unlock ", op->op.key,
                   ", lock isn't held, or is held by another session");
        break;
    case SM_KEY_MISSING:
        missing_key_append(what, op);
        break;
    case SM_INDEX_DIFFERS:
        index_append(what, op, error);
        break;
    case SM_SESSION_DIFFERS:
        session_append(what, op, error);
        break;
    case SM_KEY_EXISTS:
        key_append(what, "", op->op.key, " exists");
        break;
    case SM_RESULT_TOO_LARGE:
        rk_buf_append_text(what, "the response would be too large");
        break;
    case SM_DONE:
    case SM_TOO_MANY_SESSIONS:
    case SM_CHECK_IS_CRITICAL:
    case SM_ROLLED_BACK:
    case SM_TOKEN_REUSED:
    case SM_TOO_MANY_TOKENS:
    case SM_RESTORE_BROKEN:
    case SM_NODE_UNKNOWN:
    case SM_SERVICE_UNKNOWN:
    case SM_CHECK_UNKNOWN:
    case SM_TOO_MANY_SERVICES:
    case SM_CHECK_HAS_NO_TTL:
    case SM_DENIED:
    case SM_HISTORY_DISABLED:
    case SM_HISTORY_GONE:
    case SM_VALIDATION_OUTDATED:
    case SM_INVALID_CHAIN:
    case SM_QUEUE_FULL:
    case SM_CHECK_TAKEN:
    case SM_QUOTA_EXCEEDED:
    case SM_REASONS_COUNT:
        rk_buf_append_text(what, "failed"); /* said by a node of another version */
        break;
    }
}

static void error_render(struct rk_json *json, const struct txn_op *op,
                         const struct sm_txn_error *error)
{
    struct rk_buf what;

    rk_buf_init(&what, WHAT_SIZE_MAX + RK_TARGET_SIZE_MAX);
    if (op->kind != NULL) {
        txn_registered_what(&what, op, error);
    } else {
        what_make(&what, op, error);
    }
    rk_json_object_begin(json);
    rk_json_name(json, "OpIndex");
    rk_json_u64(json, error->op);
    rk_json_name(json, "What");
    rk_json_bytes(json, rk_buf_bytes(&what));
    rk_json_object_end(json);
    rk_buf_done(&what);
}

/* Key and session stand in the request, which is read again: errors come in the order of the
 * operations. */
static void errors_render(struct api_call *call, struct rk_json *json, struct rk_bytes rest)
{
    struct txn_parser parser;
    struct txn_op op;
    struct sm_txn_error error;
    bool has_op = false;

    txn_parser_init(&parser, call->options);
    bool goes_on = txn_parser_begin(&parser, call->request->body);
    while (goes_on && sm_txn_error_next(&rest, &error) && json->buf->size < ERRORS_SIZE_MAX) {
        while (goes_on && (!has_op || parser.op <= error.op)) {
            has_op = true;
            goes_on = txn_parser_next(&parser, &op);
        }
        if (goes_on) {
            error_render(json, &op, &error);
        }
    }
    txn_parser_done(&parser);
}

static void results_render(struct api_call *call, struct rk_json *json, struct rk_bytes rest)
{
    struct sm_kv_entry entry;
    bool has_value = false;

    while (rest.size > 0) {
        const bool is_registered = sm_txn_next_is_registered(rest);
        if (!sm_txn_entry_next(&rest, &entry, &has_value)) {
            return;
        }
        if (is_registered) {
            txn_registered_render(json, call->options->datacenter, &entry, &call->prepared_body);
            continue;
        }
        rk_json_object_begin(json);
        rk_json_name(json, "KV");
        kv_entry_render(json, &entry);
        rk_json_object_end(json);
    }
}

static void txn_render(struct api_call *call, const struct sm_result *result,
                       struct http_response *response)
{
    struct rk_json json;

    response->body.size_max = ANSWER_SIZE_MAX;
    rk_buf_reserve(&response->body, result->body.size / 2 * 3);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_name(&json, "Results");
    if (result->accepted) {
        rk_json_array_begin(&json);
        results_render(call, &json, rk_buf_bytes(&result->body));
        rk_json_array_end(&json);
        rk_json_name(&json, "Errors");
        rk_json_null(&json);
    } else {
        response->status = 409;
        rk_json_null(&json);
        rk_json_name(&json, "Errors");
        rk_json_array_begin(&json);
        errors_render(call, &json, rk_buf_bytes(&result->body));
        rk_json_array_end(&json);
    }
    rk_json_object_end(&json);
}

static void txn_write_finish(struct api_call *call, const struct sm_result *result,
                             struct http_response *response)
{
    if (result->accepted) {
        http_response_header_u64(response, "X-Consul-Index", result->index);
    }
    txn_render(call, result, response);
    if (call->access != NULL) {
        access_conclude(call->access, response);
    }
}

static void txn_read_finish(struct api_call *call, const struct sm_root *root,
                            const struct node_view *node, struct http_response *response,
                            bool *ret_streams)
{
    struct sm_command command;
    struct sm_result result;
    const enum rk_status status = sm_command_decode(rk_buf_bytes(&call->frame), &command);

    (void)ret_streams;
    RK_ASSERT(status == RK_OK);
    if (!access_may_do(call->access, root, &command)) {
        return;
    }
    sm_result_init(&result);
    sm_txn_read(root, &command.txn, &result);
    txn_services_collect(call->access, &root->registry, command.txn.ops, &call->prepared_body);
    if (call->access != NULL) {
        sm_authorize_result(&call->access->token.rights, &result);
        trees_note(call->access, command.txn.ops);
    }
    answer_standing_headers(response, node);
    txn_render(call, &result, response);
    sm_result_done(&result);
}

/* Both finishes answer the results, or 409 with every operation that failed: nothing was changed then. */
const struct api_route txn_routes[] = {
    {.method = HTTP_PUT,
     .path = "/v1/txn",
     .needs = NEEDS_TO_WRITE(KEY),
     .body_limit = RK_REQUEST_SIZE_MAX,
     .parameters = PARAMETERS_READ | PARAMETER(all) | PARAMETER(strict),
     .takes_message = true,
     .begin = txn_begin,
     .finish_write = txn_write_finish,
     .finish_read = txn_read_finish},
    {.path = NULL},
};
