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
        rk_json_member_text(json, "type", kind->name);
        kind->show(&command, json);
    }
    rk_json_object_end(json);
}
