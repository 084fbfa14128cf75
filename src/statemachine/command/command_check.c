/* command_check.c -- updates the status of a TTL check.
 *
 *     4 u8 status, u8[3] 0
 *     8 node, ID, output: each u32 size and its bytes
 *       an optional sequence number (apps/sequence.h) */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/apps/sequence.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 8 };

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_check *check = &command->check;
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type, check->sequence != 0 ? SM_OPTION_HAS_SEQUENCE : 0);
    rk_le_put_u32(&fixed[4], check->status);
    rk_buf_append(buf, fixed, sizeof(fixed));
    registry_part_put(buf, check->node);
    registry_part_put(buf, check->id);
    registry_part_put(buf, check->output);
    sm_sequence_append(buf, check->sequence);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const uint32_t status = rk_le_u32(&bytes.data[4]);
    struct sm_command_check check;

    if (!sm_sequence_take(&bytes, &check.sequence)) {
        return RK_CORRUPT;
    }
    struct rk_bytes rest = sm_command_part(bytes, FIXED_SIZE, bytes.size - FIXED_SIZE);
    if (status < REGISTRY_PASSING || status > REGISTRY_CRITICAL ||
        !registry_part_take(&rest, &check.node) || !registry_part_take(&rest, &check.id) ||
        !registry_part_take(&rest, &check.output) || rest.size > 0 ||
        !registry_name_is_legal(check.node) || !registry_id_is_legal(REGISTRY_CHECK, check.id) ||
        check.output.size > REGISTRY_TEXT_SIZE_MAX) {
        return RK_CORRUPT;
    }
    check.status = (enum registry_status)status;
    *ret = (struct sm_command){.type = SM_COMMAND_CHECK_SET};
    ret->check = check;
    return RK_OK;
}

static void status_set(struct sm *sm, raft_index index, const struct sm_command_check *update,
                       const struct registry_item *check, struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    const struct rk_bytes service_id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    const enum sm_sequence_order order =
        sm_sequence_compare(&root, update->node, service_id, update->sequence, ret);

    if (order == SM_SEQUENCE_LATE) {
        return;
    }
    registry_check_set(&sm->registry, index, check, update->status, update->output);
    sm_sequence_store(&sm->apps, update->node, service_id, update->sequence);
    if (order == SM_SEQUENCE_NEW && update->status == REGISTRY_CRITICAL) {
        sm_apps_reset_probes(&sm->apps, update->node, service_id);
    }
    sm_apps_follow_check(&sm->apps, check, update->status);
    ret->modify_index = index;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_check *check = &command->check;
    const struct sm_root root = sm_view(sm);
    struct registry_item found;

    if (!registry_get(&root.registry, REGISTRY_CHECK, check->node, check->id, &found)) {
        ret->reason = SM_CHECK_UNKNOWN;
    } else if (registry_text(&found.record, REGISTRY_CHECK_TTL).data == NULL) {
        ret->reason = SM_CHECK_HAS_NO_TTL;
    } else {
        status_set(sm, place->index, check, &found, ret);
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "node", command->check.node);
    sm_show_bytes(json, "check", command->check.id);
    rk_json_member_u64(json, "status", command->check.status);
    sm_show_bytes(json, "output", command->check.output);
}

static bool authorize(const struct sm_authorizer *auth, const struct sm_command *command)
{
    return sm_authorize_registered(auth, REGISTRY_CHECK, command->check.node, command->check.id);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit_on(texts, "check-set", command->check.id, command->check.node);
}

const struct sm_command_kind sm_kind_check_set = {
    .name = "check-set",
    .options = SM_OPTION_HAS_SEQUENCE,
    .may_be_once = true,
    .cause = SM_CAUSE_CHECK,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .keys = SM_KEYS_UNTOUCHED,
    .authorize = authorize,
    .audit = audit,
    .measure = sm_measure_nothing,
};
