#include "api/txn/api_txn_registry.h"

#include <string.h>

#include "api/access.h"
#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "api/catalog/registration.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/equal.h"

static const char *const kinds[REGISTRY_KINDS_COUNT] = {
    [REGISTRY_NODE] = "Node", [REGISTRY_SERVICE] = "Service", [REGISTRY_CHECK] = "Check"};

static enum registry_kind kind_of(const char *name)
{
    return strcmp(name, kinds[REGISTRY_NODE]) == 0      ? REGISTRY_NODE
           : strcmp(name, kinds[REGISTRY_SERVICE]) == 0 ? REGISTRY_SERVICE
                                                        : REGISTRY_CHECK;
}

/* Null fields are skipped, because the Go client sends null for the unused kinds. */
const char *txn_registered_kind(const struct rk_json_value *element, struct rk_json_value *ret)
{
    const char *found = NULL;
    struct rk_json_walk walk;
    struct rk_json_value value;
    struct rk_bytes name;

    rk_json_walk_begin(&walk, element);
    while (rk_json_walk_member(&walk, &name, &value)) {
        const char *kind = NULL;
        for (int i = 0; i < REGISTRY_KINDS_COUNT; i++) {
            kind = rk_json_name_is(name, kinds[i]) ? kinds[i] : kind;
        }
        if (value.kind == RK_JSON_NULL) {
            continue;
        }
        if (kind == NULL || found != NULL || value.kind != RK_JSON_OBJECT) {
            return NULL;
        }
        found = kind;
        *ret = value;
    }
    return found;
}

/* --- an operation --- */

static void verb_find(struct txn_op *op)
{
    static const struct {
        const char *name;
        enum sm_kv_verb verb;
    } verbs[] = {
        {"get", SM_REGISTRY_GET},
        {"set", SM_REGISTRY_SET},
        {"cas", SM_REGISTRY_CAS},
        {"delete", SM_REGISTRY_DELETE},
        {"delete-cas", SM_REGISTRY_DELETE_CAS},
    };

    op->op.verb = SM_KV_SET;
    for (size_t i = 0; i < RK_COUNT_OF(verbs); i++) {
        if (rk_bytes_equal_text(op->verb, verbs[i].name)) {
            op->op.verb = verbs[i].verb;
        }
    }
}

static bool sets(enum sm_kv_verb verb)
{
    return verb == SM_REGISTRY_SET || verb == SM_REGISTRY_CAS;
}

static bool text_take(const struct rk_json_value *object, const char *name, struct rk_buf *texts,
                      struct rk_bytes *ret, struct http_response *response)
{
    const struct rk_json_value value = record_pick(object, name, NULL);
    const size_t begin = texts->size;

    if (!record_text_take(&value, name, texts, response)) {
        return false;
    }
    *ret = (struct rk_bytes){.data = texts->data + begin, .size = (uint32_t)(texts->size - begin)};
    return true;
}

/* Encodes the record to be stored into parser->value, and its ID into *ret_id. */
static bool record_make(enum registry_kind kind, const struct rk_json_value *object,
                        struct txn_parser *parser, struct rk_buf *ret_id,
                        struct http_response *response)
{
    const struct rk_json_value definition = record_pick(object, "Definition", NULL);
    const struct registration_check with = {.definition = &definition, .shows_definition = true};
    struct registration registration;
    struct rk_bytes record = {.data = NULL, .size = 0};
    struct rk_bytes id = {.data = NULL, .size = 0};
    bool is_good = false;

    registration_init(&registration, response);
    registration.is_of_catalog = true;
    memcpy(registration.origin, parser->origin, sizeof(registration.origin));
    if (kind == REGISTRY_NODE) {
        is_good = registration_take_node(&registration, object, false);
        record = rk_buf_bytes(&registration.node_record);
    } else if (kind == REGISTRY_SERVICE) {
        is_good = registration_take_service(&registration, object, "Service");
        record = rk_buf_bytes(&registration.service_record);
        id = rk_buf_bytes(&registration.service_id);
    } else if (registration_take_check(&registration, object, &with)) {
        struct rk_bytes rest = rk_buf_bytes(&registration.checks);
        is_good = registry_check_next(&rest, &id, &record);
    }
    if (is_good) {
        rk_buf_append(&parser->value, record.data, record.size);
        rk_buf_append(ret_id, id.data, id.size);
    }
    registration_done(&registration);
    return is_good;
}

/* Reads the ID for an operation that stores nothing. The ID defaults to the name. */
static bool id_take(enum registry_kind kind, const struct rk_json_value *object, struct rk_buf *id,
                    struct http_response *response)
{
    if (kind == REGISTRY_NODE) {
        return true;
    }
    const struct rk_json_value given = kind == REGISTRY_CHECK ? record_pick(object, "CheckID", "ID")
                                                              : record_pick(object, "ID", NULL);
    const struct rk_json_value name =
        record_pick(object, kind == REGISTRY_CHECK ? "Name" : "Service", NULL);

    return record_text_take(&given, "ID", id, response) &&
           (id->size > 0 || record_text_take(&name, "Name", id, response));
}

static bool index_take(const struct rk_json_value *object, uint64_t *ret,
                       struct http_response *response)
{
    const struct rk_json_value index = record_pick(object, "ModifyIndex", NULL);

    return index.kind == RK_JSON_NULL || rk_json_read_u64(&index, ret) == RK_OK ||
           record_fault(response, "ModifyIndex", "is not an unsigned integer");
}

/* Builds the row's key in `texts`. */
static bool key_make(enum registry_kind kind, struct rk_bytes node, struct rk_bytes id,
                     struct rk_buf *texts, struct txn_op *ret, struct http_response *response)
{
    const size_t begin = texts->size;
    struct registry_key key;

    if (!record_name_check(REGISTRY_NODE, "Node", node, response)) {
        return false;
    }
    if (kind != REGISTRY_NODE && !registry_id_is_legal(kind, id)) {
        return record_fault(response, "ID", "is missing, or too long");
    }
    registry_key_of(&key, kind, node, id);
    rk_buf_append(texts, key.bytes, key.size);
    ret->op.key = (struct rk_bytes){.data = texts->data + begin, .size = key.size};
    return !texts->overflowed || record_fault(response, "the operation", "is too long");
}

bool txn_registered_take(const char *kind_name, const struct rk_json_value *operation,
                         struct txn_parser *parser, struct txn_op *ret,
                         struct http_response *response)
{
    enum { ID_SIZE_MAX = 1024 };
    const enum registry_kind kind = kind_of(kind_name);
    const struct rk_json_value object = record_pick(operation, kind_name, NULL);
    struct rk_buf *texts = &parser->texts;
    struct rk_bytes node;
    struct rk_buf id;

    ret->kind = kind_name;
    /* For a service, "Node" is a field of the operation instead of the object. */
    if (!text_take(operation, "Verb", texts, &ret->verb, response) ||
        !text_take(kind == REGISTRY_SERVICE ? operation : &object, "Node", texts, &node,
                   response)) {
        return false;
    }
    verb_find(ret);
    /* The state machine looks a node up by ID if no node has that name. */
    if (kind == REGISTRY_NODE && ret->op.verb == SM_REGISTRY_GET && node.size == 0 &&
        !text_take(&object, "ID", texts, &node, response)) {
        return false;
    }
    if (ret->op.verb == SM_KV_SET) {
        return true;
    }
    rk_buf_init(&id, ID_SIZE_MAX);
    const bool is_good = index_take(&object, &ret->op.index, response) &&
                         (sets(ret->op.verb) ? record_make(kind, &object, parser, &id, response)
                                             : id_take(kind, &object, &id, response)) &&
                         key_make(kind, node, rk_buf_bytes(&id), texts, ret, response);
    rk_buf_done(&id);
    ret->op.value = rk_buf_bytes(&parser->value);
    return is_good;
}

/* --- the response --- */

/* `node "n"`, `service "id" on node "n"` */
static void name_append(struct rk_buf *what, const struct txn_op *op)
{
    struct rk_bytes rest = {.data = op->op.key.data + 1, .size = op->op.key.size - 1};
    const struct rk_bytes node = registry_key_take(&rest);

    if (kind_of(op->kind) != REGISTRY_NODE) {
        rk_buf_append_text(what, kind_of(op->kind) == REGISTRY_CHECK ? "check \"" : "service \"");
        rk_buf_append(what, rest.data, rest.size);
        rk_buf_append_text(what, "\" on ");
    }
    rk_buf_append_text(what, "node \"");
    rk_buf_append(what, node.data, node.size);
    rk_buf_append_text(what, "\"");
}

void txn_registered_what(struct rk_buf *what, const struct txn_op *op,
                         const struct sm_txn_error *error)
{
    if (error->reason == SM_KEY_MISSING) {
        name_append(what, op);
        rk_buf_append_text(what, " doesn't exist");
    } else if (error->reason == SM_STALE_INDEX) {
        rk_buf_append_text(what, sets(op->op.verb) ? "failed to set " : "failed to delete ");
        name_append(what, op);
        rk_buf_append_text(what, ", index is stale");
    } else if (error->reason == SM_KEY_EXISTS) {
        rk_buf_append_text(what, REGISTRATION_NAME_RESERVED);
    } else if (error->reason == SM_CHECK_TAKEN) {
        name_append(what, op);
        rk_buf_append_text(what, " has another ServiceID; to move it, delete it first");
    } else if (error->reason == SM_TOO_MANY_SERVICES) {
        rk_buf_append_text(what, "Too many services or checks");
    } else if (error->reason == SM_RESULT_TOO_LARGE) {
        rk_buf_append_text(what, "the response would be too large");
    } else {
        rk_buf_append_text(what, error->reason == SM_SERVICE_UNKNOWN
                                     ? "Missing service registration"
                                     : "Missing node registration");
    }
}

static void service_append(const struct registry_item *service, struct rk_buf *services)
{
    const struct rk_bytes *fields = service->record.fields;
    struct registry_key key;

    registry_key_of(&key, REGISTRY_SERVICE, service->node, service->id);
    rk_list_put(services, registry_key_bytes(&key));
    rk_list_put(services, fields[REGISTRY_SERVICE_NAME]);
    rk_list_put(services, fields[REGISTRY_SERVICE_TAGS]);
}

/* Sets only the name and the tags of *ret. The last entry for an instance is its latest state. Returns whether the check,
 * whose key is `row`, has an entry of its own, which marks it as unmasked. */
static bool service_find(struct rk_bytes services, struct rk_bytes row,
                         const struct registry_item *check, struct registry_item *ret)
{
    bool is_unmasked = false;
    struct registry_key wanted;
    struct rk_bytes key;
    struct rk_bytes name;
    struct rk_bytes tags;

    registry_key_of(&wanted, REGISTRY_SERVICE, check->node,
                    registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID));
    while (rk_list_next(&services, &key) && rk_list_next(&services, &name) &&
           rk_list_next(&services, &tags)) {
        if (rk_bytes_compare(key, registry_key_bytes(&wanted)) == 0) {
            ret->record.fields[REGISTRY_SERVICE_NAME] = name;
            ret->record.fields[REGISTRY_SERVICE_TAGS] = tags;
        }
        is_unmasked |= rk_bytes_equal(key, row);
    }
    return is_unmasked;
}

void txn_services_collect(const struct api_access *access, const struct registry_root *root,
                          struct rk_bytes ops, struct rk_buf *services)
{
    struct registry_item check;
    struct registry_item service;
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        if (op.verb < SM_REGISTRY_GET || *op.key.data != REGISTRY_ROW_CHECK) {
            continue;
        }
        struct rk_bytes id = {.data = op.key.data + 1, .size = op.key.size - 1};
        const struct rk_bytes node = registry_key_take(&id);
        const bool is_known = sets(op.verb)
                                  ? registry_record_read(REGISTRY_CHECK, op.value, &check.record)
                                  : registry_get(root, REGISTRY_CHECK, node, id, &check);
        if (is_known && (sets(op.verb) || !access_masks_check(access, root, &check))) {
            rk_list_put(services, op.key);
            rk_list_put(services, rk_bytes_of(""));
            rk_list_put(services, rk_bytes_of(""));
        }
        if (is_known &&
            registry_get(root, REGISTRY_SERVICE, node,
                         registry_text(&check.record, REGISTRY_CHECK_SERVICE_ID), &service)) {
            service_append(&service, services);
        }
    }
}

void txn_registered_render(struct rk_json *json, const char *datacenter,
                           const struct sm_kv_entry *entry, struct rk_buf *services)
{
    const struct omap_entry row = {.key = entry->key,
                                   .value = entry->value,
                                   .create_index = entry->create_index,
                                   .modify_index = entry->modify_index};
    struct catalog_node node = {.is_member = false};

    if (!registry_item_read(&row, &node.item)) {
        return; /* the result came from a node of another version */
    }
    const enum registry_kind kind = node.item.record.kind;
    rk_json_object_begin(json);
    rk_json_name(json, kinds[kind]);
    if (kind == REGISTRY_NODE) {
        catalog_node_render(json, datacenter, &node);
    } else if (kind == REGISTRY_SERVICE) {
        catalog_service_render(json, &node.item);
        service_append(&node.item, services);
    } else {
        struct registry_item service = {.record.kind = REGISTRY_SERVICE};
        const bool is_unmasked =
            service_find(rk_buf_bytes(services), entry->key, &node.item, &service);
        /* The state machine's limit on the results does not include the tags. */
        catalog_check_render(json, &node.item,
                             json->buf->size < SM_TXN_COST_MAX / 2 ? &service : NULL, !is_unmasked);
    }
    rk_json_object_end(json);
}
