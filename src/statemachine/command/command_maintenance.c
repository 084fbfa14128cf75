/* command_maintenance.c -- starts or ends service-wide maintenance.
 *
 *     4 service, check record (empty to end it): each u32 size and its bytes */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    uint8_t head[SM_COMMAND_HEAD_SIZE];

    sm_command_head(head, command->type, 0);
    rk_buf_append(buf, head, sizeof(head));
    registry_part_put(buf, command->maintenance.service);
    registry_part_put(buf, command->maintenance.record);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct rk_bytes rest =
        sm_command_part(bytes, SM_COMMAND_HEAD_SIZE, bytes.size - SM_COMMAND_HEAD_SIZE);
    struct registry_maintenance it;
    struct registry_record record;

    if (!registry_part_take(&rest, &it.service) || !registry_part_take(&rest, &it.record) ||
        rest.size > 0 || !registry_name_is_legal(it.service) ||
        !registry_record_read(REGISTRY_CHECK, it.record, &record)) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_command){.type = SM_COMMAND_MAINTENANCE, .maintenance = it};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    enum registry_refusal refusal = REGISTRY_TOO_MANY;

    if (!registry_maintain(&sm->registry, place->index, place->time_ms, &command->maintenance,
                           &refusal)) {
        ret->reason = refusal == REGISTRY_TOO_MANY ? SM_TOO_MANY_SERVICES : SM_SERVICE_UNKNOWN;
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "service", command->maintenance.service);
    rk_json_member_bool(json, "enable", command->maintenance.record.size > 0);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_write(auth, ACL_SERVICE, command->maintenance.service);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, command->maintenance.record.size > 0 ? "maintenance" : "maintenance-end",
             command->maintenance.service);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    struct registry_key key;

    if (command->maintenance.record.size > 0) {
        registry_key_begin(&key, REGISTRY_ROW_MAINTENANCE);
        registry_key_add(&key, command->maintenance.service);
        sm_growth_write(growth, SM_IMAGE_REGISTRY, registry_key_bytes(&key),
                        command->maintenance.record.size);
    }
}

const struct sm_command_kind sm_kind_maintenance = {
    .name = "maintenance",
    .may_be_once = true,
    .cause = SM_CAUSE_CHECK,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = authorize,
    .audit = audit,
    .measure = measure,
};
