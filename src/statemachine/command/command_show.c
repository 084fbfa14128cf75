#include "statemachine/command_kind.h"

void sm_show_bytes(struct rk_json *json, const char *name, struct rk_bytes bytes)
{
    struct rk_bytes shown = bytes;

    shown.size = shown.size > SM_SHOWN_SIZE_MAX ? SM_SHOWN_SIZE_MAX : shown.size;
    rk_json_name(json, name);
    (void)rk_json_bytes(json, shown);
}

void sm_show_key(struct rk_json *json, struct rk_bytes key)
{
    rk_json_member_bytes(json, "key", "key_bytes", key);
}

void sm_show_value(struct rk_json *json, struct rk_bytes value)
{
    sm_show_bytes(json, "value", value);
    rk_json_member_u64(json, "value_size", value.size);
}

void sm_show_session(struct rk_json *json, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    rk_json_member_text(json, "session", text);
}

void sm_command_show(struct rk_bytes body, struct rk_json *json)
{
    struct sm_command command;

    rk_json_object_begin(json);
    if (sm_command_decode(body, &command) != RK_OK) {
        rk_json_member_text(json, "type", "not known to this version");
        rk_json_member_u64(json, "size", body.size);
    } else {
        const struct sm_command_kind *kind = sm_command_kind((uint8_t)command.type);
        RK_ASSERT(kind != NULL);
        rk_json_member_text(json, "type", kind->name);
        kind->show(&command, json);
    }
    rk_json_object_end(json);
}

static const char *verb_name(enum sm_kv_verb verb)
{
    static const char *const names[] = {
        [SM_KV_SET] = "set",
        [SM_KV_CAS] = "cas",
        [SM_KV_LOCK] = "lock",
        [SM_KV_UNLOCK] = "unlock",
        [SM_KV_GET] = "get",
        [SM_KV_GET_OR_EMPTY] = "get-or-empty",
        [SM_KV_GET_TREE] = "get-tree",
        [SM_KV_CHECK_INDEX] = "check-index",
        [SM_KV_CHECK_SESSION] = "check-session",
        [SM_KV_CHECK_NOT_EXISTS] = "check-not-exists",
        [SM_KV_DELETE] = "delete",
        [SM_KV_DELETE_TREE] = "delete-tree",
        [SM_KV_DELETE_CAS] = "delete-cas",
        [SM_REGISTRY_GET] = "registry-get",
        [SM_REGISTRY_SET] = "registry-set",
        [SM_REGISTRY_CAS] = "registry-cas",
        [SM_REGISTRY_DELETE] = "registry-delete",
        [SM_REGISTRY_DELETE_CAS] = "registry-delete-cas",
    };

    return names[verb];
}

void sm_kv_op_show(const struct sm_kv_op *op, struct rk_json *json)
{
    rk_json_member_text(json, "verb", verb_name(op->verb));
    sm_show_key(json, op->key);
    sm_show_value(json, op->value);
    rk_json_member_u64(json, "flags", op->flags);
    rk_json_member_u64(json, "index", op->index);
    if (op->has_session) {
        sm_show_session(json, &op->session);
    }
}
