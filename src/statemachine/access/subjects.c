#include "statemachine/access/subjects.h"

#include "statemachine/command_kind.h"
#include "statemachine/txn.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static void name_append(struct rk_buf *texts, struct rk_bytes name)
{
    const uint8_t *nul = name.size > 0 ? memchr(name.data, 0, name.size) : NULL;
    const size_t size = nul != NULL ? (size_t)(nul - name.data) : name.size;

    rk_buf_append(texts, name.data, size < SM_SUBJECT_SIZE_MAX ? size : SM_SUBJECT_SIZE_MAX);
    rk_buf_append_byte(texts, 0);
}

static void add(struct rk_buf *texts, const char *what, struct rk_bytes name, struct rk_bytes node)
{
    rk_buf_append(texts, what, strlen(what) + 1);
    name_append(texts, name);
    name_append(texts, node);
}

static void id_add(struct rk_buf *texts, const char *what, const struct rk_uuid *id,
                   struct rk_bytes node)
{
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    add(texts, what, (struct rk_bytes){.data = (const uint8_t *)text, .size = sizeof(text) - 1},
        node);
}

static void op_add(struct rk_buf *texts, const struct sm_kv_op *op)
{
    static const char *const words[] = {
        [SM_KV_SET] = "put",
        [SM_KV_CAS] = "put",
        [SM_KV_LOCK] = "acquire",
        [SM_KV_UNLOCK] = "release",
        [SM_KV_DELETE] = "delete",
        [SM_KV_DELETE_CAS] = "delete",
        [SM_KV_DELETE_TREE] = "delete-prefix",
        [SM_REGISTRY_SET] = "register",
        [SM_REGISTRY_CAS] = "register",
        [SM_REGISTRY_DELETE] = "deregister",
        [SM_REGISTRY_DELETE_CAS] = "deregister",
    };
    struct rk_bytes name = op->key;
    struct rk_bytes node = nothing;

    if (op->verb >= SM_REGISTRY_GET) {
        name = sm_command_part(name, 1, name.size - 1);
        node = registry_key_take(&name);
    }
    if (!sm_kv_verb_reads(op->verb)) {
        add(texts, words[op->verb], name, node);
    }
}

static void txn_add(struct rk_buf *texts, struct rk_bytes ops)
{
    struct sm_kv_op op;

    while (sm_kv_op_next(&ops, &op)) {
        op_add(texts, &op);
    }
}

static void registration_add(struct rk_buf *texts, struct registry_registration it)
{
    struct rk_bytes id;
    struct rk_bytes record;

    if (it.service_id.size > 0 || it.checks.size == 0) {
        add(texts, "register", it.service_id, it.node);
    }
    if (it.sidecar.id.size > 0) {
        add(texts, "register", it.sidecar.id, it.node);
    }
    while (registry_check_next(&it.checks, &id, &record)) {
        add(texts, "register-check", id, it.node);
    }
}

static struct rk_bytes event_name(struct rk_bytes record)
{
    struct registry_record event;

    return registry_record_read(REGISTRY_EVENT, record, &event)
               ? registry_text(&event, REGISTRY_EVENT_NAME)
               : nothing;
}

/* The name in the audit log must not depend on the feature level. */
static const char *acl_operation(enum sm_command_type type, const char *name)
{
    if (type == SM_COMMAND_ACL_PUT_BASIC || type == SM_COMMAND_ACL_PUT ||
        type == SM_COMMAND_ACL_PUT_TEMPLATED) {
        return "acl-set";
    }
    return type == SM_COMMAND_ACL_REMOVE ? "acl-delete" : name;
}

/* Returns false unless the command is a write to keys outside a transaction. */
static bool key_command_add(struct rk_buf *texts, const struct sm_command *it)
{
    switch ((uint8_t)it->type) {
    case SM_COMMAND_KV_PUT:
    case SM_COMMAND_KV_PUT_TTL:
        add(texts, "put", it->put.key, nothing);
        break;
    case SM_COMMAND_KV_DELETE:
        add(texts, "delete", it->delete.key, nothing);
        break;
    case SM_COMMAND_KV_DELETE_PREFIX:
        add(texts, "delete-prefix", it->delete_prefix.prefix, nothing);
        break;
    case SM_COMMAND_KV_RENAME:
        add(texts, "rename-from", it->rename.key, nothing);
        add(texts, "rename-to", it->rename.new_key, nothing);
        break;
    case SM_COMMAND_SCHEMA:
        add(texts, it->schema.text.size > 0 ? "schema-set" : "schema-delete", it->schema.prefix,
            nothing);
        break;
    case SM_COMMAND_KV_FORGET:
        add(texts, it->forget.is_prefix ? "forget-prefix" : "forget", it->forget.key, nothing);
        break;
    case SM_COMMAND_KV_REVERT:
    case SM_COMMAND_KV_REVERT_BATCH:
        add(texts, it->revert.is_prefix ? "revert-prefix" : "revert", it->revert.key, nothing);
        break;
    case SM_COMMAND_KV_OP:
        op_add(texts, &it->op);
        break;
    default:
        return false;
    }
    return true;
}

static void command_add(struct rk_buf *texts, const char *what, const struct sm_command *it)
{
    switch ((uint8_t)it->type) {
    case SM_COMMAND_TXN:
    case SM_COMMAND_TXN_REGISTRY:
    case SM_COMMAND_TXN_NODES:
        txn_add(texts, it->txn.ops);
        break;
    case SM_COMMAND_SESSION_CREATE:
    case SM_COMMAND_SESSION_CREATE_TIED:
    case SM_COMMAND_SESSION_CREATE_REMOTE:
        id_add(texts, "session-create", &it->session.id, it->session.record.node);
        break;
    case SM_COMMAND_SESSION_DESTROY:
    case SM_COMMAND_SESSION_RENEW:
        id_add(texts, what, &it->session.id, nothing);
        break;
    case SM_COMMAND_REGISTER:
    case SM_COMMAND_REGISTER_DISPLACING:
    case SM_COMMAND_CATALOG_REGISTER:
        registration_add(texts, it->registration);
        break;
    case SM_COMMAND_DEREGISTER:
    case SM_COMMAND_DEREGISTER_IF:
    case SM_COMMAND_CATALOG_DEREGISTER:
        add(texts, it->deregister.kind == REGISTRY_CHECK ? "deregister-check" : "deregister",
            it->deregister.id, it->deregister.node);
        break;
    case SM_COMMAND_CHECK_SET:
        add(texts, what, it->check.id, it->check.node);
        break;
    case SM_COMMAND_MAINTENANCE:
        add(texts, it->maintenance.record.size > 0 ? what : "maintenance-end",
            it->maintenance.service, nothing);
        break;
    case SM_COMMAND_EVENT_FIRE:
        add(texts, what, event_name(it->extra.record), nothing);
        break;
    case SM_COMMAND_COORDINATE_SET:
    case SM_COMMAND_QUERY_CREATE:
    case SM_COMMAND_QUERY_UPDATE:
    case SM_COMMAND_QUERY_CREATE_EXTENDED:
    case SM_COMMAND_QUERY_UPDATE_EXTENDED:
    case SM_COMMAND_QUERY_DELETE:
        add(texts, what, it->extra.name, nothing);
        break;
    case SM_COMMAND_ACL_BOOTSTRAP:
    case SM_COMMAND_ACL_LOGIN:
    case SM_COMMAND_ACL_SET:
    case SM_COMMAND_ACL_DELETE:
    case SM_COMMAND_ACL_PUT_BASIC:
    case SM_COMMAND_ACL_PUT:
    case SM_COMMAND_ACL_PUT_TEMPLATED:
    case SM_COMMAND_ACL_REMOVE:
        id_add(texts, acl_operation(it->type, what), &it->acl.id, nothing);
        break;
    default:
        if (!key_command_add(texts, it)) {
            add(texts, what, nothing, nothing);
        }
    }
}

void sm_subjects_append(struct rk_bytes command, struct rk_buf *texts)
{
    struct sm_command it;
    const enum rk_status status = sm_command_decode(sm_command_unguarded(command), &it);

    RK_ASSERT(status == RK_OK);
    if (it.type == SM_COMMAND_ONCE) {
        sm_subjects_append(it.once.command, texts);
    } else {
        const struct sm_command_kind *kind = sm_command_kind((uint8_t)it.type);
        RK_ASSERT(kind != NULL);
        command_add(texts, kind->name, &it);
    }
}
