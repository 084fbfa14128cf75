#include <string.h>

#include "api/body.h"
#include "api/request.h"
#include "api/txn/api_txn.h"
#include "api/txn/api_txn_registry.h"
#include "base/assert.h"
#include "base/text/json_usage.h"
#include "base/text/parse.h"

enum { TEXTS_SIZE_MAX = 64 * 1024, FAULT_SIZE_MAX = 64 * 1024 };

static const struct {
    const char *name;
    enum sm_kv_verb verb;
} verbs[] = {
    {"set", SM_KV_SET},
    {"cas", SM_KV_CAS},
    {"lock", SM_KV_LOCK},
    {"unlock", SM_KV_UNLOCK},
    {"get", SM_KV_GET},
    {"get-or-empty", SM_KV_GET_OR_EMPTY},
    {"get-tree", SM_KV_GET_TREE},
    {"check-index", SM_KV_CHECK_INDEX},
    {"check-session", SM_KV_CHECK_SESSION},
    {"check-not-exists", SM_KV_CHECK_NOT_EXISTS},
    {"delete", SM_KV_DELETE},
    {"delete-tree", SM_KV_DELETE_TREE},
    {"delete-cas", SM_KV_DELETE_CAS},
};

void txn_parser_init(struct txn_parser *parser, const struct api_options *options)
{
    *parser = (struct txn_parser){.options = options};
    rk_buf_init(&parser->texts, TEXTS_SIZE_MAX);
    rk_buf_init(&parser->value, RK_REQUEST_SIZE_MAX);
    rk_buf_init(&parser->fault, FAULT_SIZE_MAX);
}

void txn_parser_done(struct txn_parser *parser)
{
    rk_buf_done(&parser->texts);
    rk_buf_done(&parser->value);
    rk_buf_done(&parser->fault);
}

/* Returns false. */
static bool fault_begin(struct txn_parser *parser)
{
    parser->fault_status = 400;
    rk_buf_append_text(&parser->fault, "Failed to parse body: ");
    return false;
}

static bool op_fault(struct txn_parser *parser, const char *what)
{
    (void)fault_begin(parser);
    rk_buf_append_text(&parser->fault, "operation ");
    rk_buf_append_u64(&parser->fault, parser->op);
    rk_buf_append_text(&parser->fault, ": ");
    rk_buf_append_text(&parser->fault, what);
    return false;
}

/* The operation that it is in goes before the reason. */
static bool json_fault(struct txn_parser *parser, const struct rk_json_fault *fault)
{
    if (fault->element > 0) {
        parser->op = fault->element - 1;
        (void)op_fault(parser, "");
    } else {
        (void)fault_begin(parser);
    }
    body_append_fault(fault, &parser->fault);
    return false;
}

bool txn_parser_begin(struct txn_parser *parser, struct rk_bytes body)
{
    struct rk_json_value value;
    struct rk_json_fault fault;

    if (rk_json_read(body, &value, &fault) != RK_OK) {
        return json_fault(parser, &fault);
    }
    if (value.kind != RK_JSON_ARRAY) {
        (void)fault_begin(parser);
        rk_buf_append_text(&parser->fault, "expected a JSON array of operations");
        return false;
    }
    if (parser->usage != NULL) {
        rk_json_usage_begin(parser->usage, &value);
    }
    rk_json_walk_begin(&parser->walk, &value);
    return true;
}

/* -- members -- */

static bool text_take(struct txn_parser *parser, const struct rk_json_value *value,
                      const char *what, struct rk_bytes *ret)
{
    const size_t begin = parser->texts.size;

    if (value->kind == RK_JSON_NULL) {
        return true;
    }
    if (rk_json_read_text(value, &parser->texts) != RK_OK) {
        return op_fault(parser, what);
    }
    *ret = (struct rk_bytes){.data = parser->texts.data + begin,
                             .size = (uint32_t)(parser->texts.size - begin)};
    return true;
}

static bool number_take(struct txn_parser *parser, const struct rk_json_value *value,
                        const char *what, uint64_t *ret)
{
    return value->kind == RK_JSON_NULL || rk_json_read_u64(value, ret) == RK_OK ||
           op_fault(parser, what);
}

static bool value_too_large(struct txn_parser *parser, struct rk_bytes key)
{
    parser->fault_status = 413;
    rk_buf_append_text(&parser->fault, "Value for key \"");
    rk_buf_append(&parser->fault, key.data, key.size);
    rk_buf_append_text(&parser->fault, "\" is too large (");
    rk_buf_append_u64(&parser->fault, parser->value.size);
    rk_buf_append_text(&parser->fault, " > ");
    rk_buf_append_u64(&parser->fault, parser->options->value_size_max);
    rk_buf_append_text(&parser->fault, " bytes)");
    return false;
}

static bool base64_take(const struct rk_json_value *value, struct rk_buf *ret)
{
    struct rk_buf text;

    /* Base64 has no backslash, so a string with escapes fails here and is unescaped below. */
    if (value->kind == RK_JSON_TEXT &&
        rk_base64_decode((struct rk_bytes){value->text.data + 1, value->text.size - 2}, ret) ==
            RK_OK) {
        return true;
    }
    rk_buf_init(&text, value->text.size + 1);
    const bool is_good = rk_json_read_text(value, &text) == RK_OK &&
                         rk_base64_decode(rk_buf_bytes(&text), ret) == RK_OK;
    rk_buf_done(&text);
    return is_good;
}

static bool value_take(struct txn_parser *parser, const struct rk_json_value *value)
{
    rk_buf_reset(&parser->value);
    return value->kind == RK_JSON_NULL || base64_take(value, &parser->value) ||
           op_fault(parser, "Value is not base64, or too large");
}

/* As a text it follows the rule of paths; as bytes it is any key that there is. */
static bool key_take(struct txn_parser *parser, const struct rk_json_value *text,
                     const struct rk_json_value *bytes, struct rk_bytes *ret)
{
    const size_t begin = parser->texts.size;

    if (bytes->kind != RK_JSON_NULL) {
        if (!base64_take(bytes, &parser->texts)) {
            return op_fault(parser, "KeyBytes is not base64, or too long");
        }
        *ret = (struct rk_bytes){.data = parser->texts.data + begin,
                                 .size = (uint32_t)(parser->texts.size - begin)};
    }
    /* An empty KeyBytes must not turn the prefix in Key into the whole store. */
    if (ret->size > 0) {
        return true;
    }
    if (!text_take(parser, text, "Key is not a string, or too long", ret)) {
        return false;
    }
    const bool is_given = ret->size > 0;
    *ret = request_strip_slashes(*ret);
    return !is_given || ret->size > 0 || op_fault(parser, "Key must not consist only of slashes");
}

enum { VERB, KEY, KEY_BYTES, VALUE, FLAGS, INDEX, SESSION, TTL, MODIFIED, CREATED, MEMBERS_COUNT };

static const char *const member_names[MEMBERS_COUNT] = {
    "Verb",  "Key",     "KeyBytes", "Value",       "Flags",
    "Index", "Session", "TTL",      "ModifyIndex", "CreateIndex"};

/* A verb that ignores an Index or a Session would write unconditionally. */
static void mark_unused_by_verb(const struct rk_json_value values[MEMBERS_COUNT],
                                const struct txn_op *op)
{
    static const char index_fault[] =
        "guards nothing here: use the field Index with the verb cas, delete-cas or check-index";
    const enum sm_kv_verb verb = op->op.verb;
    const bool locks = verb == SM_KV_LOCK || verb == SM_KV_UNLOCK;

    if (!locks && verb != SM_KV_SET && verb != SM_KV_CAS) {
        rk_json_mark_ignored(&values[VALUE]);
        rk_json_mark_ignored(&values[FLAGS]);
    }
    if (op->op.index != 0 && verb != SM_KV_CAS && verb != SM_KV_DELETE_CAS &&
        verb != SM_KV_CHECK_INDEX) {
        rk_json_mark_invalid(&values[INDEX], index_fault);
    }
    /* With a CreateIndex, it is part of an entry that the client has read and sends back. */
    if (op->op.index == 0 && !rk_json_is_given(&values[CREATED])) {
        rk_json_mark_invalid(&values[MODIFIED], index_fault);
    }
    if (op->op.has_session && !locks && verb != SM_KV_CHECK_SESSION) {
        rk_json_mark_invalid(&values[SESSION],
                             "guards nothing here: add an operation with the verb check-session");
    }
}

static bool members_take(struct txn_parser *parser,
                         const struct rk_json_value values[MEMBERS_COUNT], struct txn_op *op)
{
    if (values[TTL].kind != RK_JSON_NULL) {
        return op_fault(parser, "TTL is not supported in a transaction");
    }
    return text_take(parser, &values[VERB], "Verb must be a string", &op->verb) &&
           key_take(parser, &values[KEY], &values[KEY_BYTES], &op->op.key) &&
           value_take(parser, &values[VALUE]) &&
           number_take(parser, &values[FLAGS], "Flags is not an unsigned integer", &op->op.flags) &&
           number_take(parser, &values[INDEX], "Index is not an unsigned integer", &op->op.index) &&
           text_take(parser, &values[SESSION], "Session must be a string", &op->session);
}

/* -- what an operation must have -- */

static bool verb_find(struct txn_op *op)
{
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        if (op->verb.size == strlen(verbs[i].name) &&
            memcmp(op->verb.data, verbs[i].name, op->verb.size) == 0) {
            op->op.verb = verbs[i].verb;
            return true;
        }
    }
    return false;
}

static bool is_legal_key(const struct txn_parser *parser, struct rk_bytes key)
{
    for (uint32_t i = 0; i < key.size; i++) {
        if (key.data[i] < 0x20 || key.data[i] == 0x7f) {
            return false;
        }
    }
    return key.size <= parser->options->key_size_max;
}

static bool op_finish(struct txn_parser *parser, struct txn_op *op)
{
    parser->is_unknown_verb = !verb_find(op);
    const bool is_tree = op->op.verb == SM_KV_GET_TREE || op->op.verb == SM_KV_DELETE_TREE;
    if (op->op.key.size == 0 && !is_tree && !parser->is_unknown_verb) {
        return op_fault(parser, "Key is missing");
    }
    if (!is_legal_key(parser, op->op.key)) {
        return op_fault(parser, "Key is too long or contains control characters");
    }
    if (parser->value.size > parser->options->value_size_max) {
        return value_too_large(parser, op->op.key);
    }
    op->op.value = rk_buf_bytes(&parser->value);
    op->op.has_session = op->session.size > 0;
    if (op->op.has_session) {
        request_session_id(op->session, &op->op.session);
    }
    return true;
}

/* The operation on a key. What Go's client says of other kinds is null; anything else in there would be
 * left out in silence. */
static bool kv_take(const struct rk_json_value *element, struct rk_json_value *ret)
{
    struct rk_json_walk walk;
    struct rk_json_value value;
    struct rk_bytes name;

    ret->kind = RK_JSON_NULL;
    rk_json_walk_begin(&walk, element);
    while (rk_json_walk_member(&walk, &name, &value)) {
        if (rk_json_name_is(name, "KV")) {
            *ret = value;
        } else if (value.kind != RK_JSON_NULL) {
            return false;
        }
    }
    return ret->kind == RK_JSON_OBJECT;
}

static bool registered_take(struct txn_parser *parser, const char *kind,
                            const struct rk_json_value *operation, struct txn_op *ret)
{
    struct http_response response; /* only for what it says */

    http_response_init(&response, FAULT_SIZE_MAX / 2);
    const bool is_good = txn_registered_take(kind, operation, parser, ret, &response);
    if (!is_good) {
        rk_buf_append_byte(&response.body, '\0');
        (void)op_fault(parser, response.body.overflowed ? "" : (const char *)response.body.data);
    }
    http_response_done(&response);
    parser->is_unknown_verb = ret->op.verb == SM_KV_SET;
    parser->op += is_good;
    return is_good;
}

bool txn_parser_next(struct txn_parser *parser, struct txn_op *ret)
{
    struct rk_json_value element;
    struct rk_json_value inner;
    struct rk_json_value values[MEMBERS_COUNT];

    *ret = (struct txn_op){.op = {.verb = SM_KV_GET}};
    rk_buf_reset(&parser->texts);
    rk_buf_reset(&parser->value);
    if (parser->texts.data == NULL) { /* slices into it must not move */
        (void)rk_buf_extend(&parser->texts, TEXTS_SIZE_MAX);
        rk_buf_reset(&parser->texts);
    }
    if (!rk_json_walk_element(&parser->walk, &element)) {
        return false;
    }
    if (element.kind != RK_JSON_OBJECT) {
        return op_fault(parser, "expected a JSON object");
    }
    if (!kv_take(&element, &inner)) {
        const char *kind = txn_registered_kind(&element, &inner);
        return kind != NULL
                   ? registered_take(parser, kind, &inner, ret)
                   : op_fault(parser, "only KV, Node, Service and Check operations are supported");
    }
    rk_json_pick(&inner, member_names, MEMBERS_COUNT, values);
    if (!members_take(parser, values, ret) || !op_finish(parser, ret)) {
        return false;
    }
    mark_unused_by_verb(values, ret);
    parser->op++;
    return true;
}
