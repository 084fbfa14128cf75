/* command_schema.c -- sets or deletes the schema of a prefix (statemachine/schemas.h).
 *
 *    2 u16 options; bit 0: has_cas; bits 1 to 3: format
 *    4 u32 prefix_size      8 u64 cas      16 prefix, then the schema; empty for a deletion
 */
#include "statemachine/access/authorize.h"
#include "statemachine/access/subjects.h"
#include "statemachine/command_kind.h"
#include "statemachine/growth.h"
#include "statemachine/schemas.h"
#include "statemachine/sm_internal.h"

enum { FIXED_SIZE = 16, OPTION_FORMAT = 14 };

static uint8_t format_of(struct rk_bytes bytes)
{
    return (bytes.data[2] & OPTION_FORMAT) >> 1;
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_schema *it = &command->schema;
    uint8_t fixed[FIXED_SIZE];

    sm_command_head(fixed, command->type,
                    (uint16_t)((it->has_cas ? SM_OPTION_HAS_CAS : 0) | it->format << 1));
    rk_le_put_u32(&fixed[4], it->prefix.size);
    rk_le_put_u64(&fixed[8], it->cas);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, it->prefix.data, it->prefix.size);
    rk_buf_append(buf, it->text.data, it->text.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum sm_command_type type = (enum sm_command_type)bytes.data[0];
    const uint32_t size_max =
        type == SM_COMMAND_SCHEMA ? SM_SCHEMA_BASIC_SIZE_MAX : SM_SCHEMA_SIZE_MAX;
    const uint32_t prefix_size = rk_le_u32(&bytes.data[4]);

    if (format_of(bytes) >= SM_SCHEMA_FORMATS_COUNT || prefix_size == 0 ||
        prefix_size > SM_SCHEMA_PREFIX_SIZE_MAX || bytes.size < FIXED_SIZE + prefix_size ||
        bytes.size - FIXED_SIZE - prefix_size > size_max) {
        return RK_CORRUPT;
    }
    const uint32_t text_at = FIXED_SIZE + prefix_size;
    ret->type = type;
    ret->schema =
        (struct sm_command_schema){.prefix = sm_command_part(bytes, FIXED_SIZE, prefix_size),
                                   .text = sm_command_part(bytes, text_at, bytes.size - text_at),
                                   .format = format_of(bytes),
                                   .has_cas = (bytes.data[2] & SM_OPTION_HAS_CAS) != 0,
                                   .cas = rk_le_u64(&bytes.data[8])};
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    const struct sm_command_schema *it = &command->schema;
    const struct sm_root root = sm_view(sm);
    struct sm_schema old = {.create_index = place->index};
    const bool exists = sm_schema_get(&root, it->prefix, &old);

    if (it->has_cas && it->cas != old.modify_index) {
        ret->reason = SM_STALE_INDEX;
    } else if (it->text.size == 0) {
        ret->reason = omap_delete(&sm->schemas, it->prefix) ? SM_DONE : SM_KEY_MISSING;
    } else if (!exists && omap_total(root.schemas).count >= SM_SCHEMAS_MAX) {
        ret->reason = SM_TOO_MANY_SERVICES;
    } else {
        omap_put(&sm->schemas, &(struct omap_entry){.key = it->prefix,
                                                    .value = it->text,
                                                    .flags = it->format,
                                                    .create_index = old.create_index,
                                                    .modify_index = place->index});
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    sm_show_bytes(json, "prefix", command->schema.prefix);
    sm_show_value(json, command->schema.text);
}

static void audit(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, command->schema.text.size > 0 ? "schema-set" : "schema-delete",
             command->schema.prefix);
}

static void measure(struct sm_growth *growth, const struct sm_command *command)
{
    if (command->schema.text.size > 0) {
        sm_growth_write(growth, SM_IMAGE_SCHEMAS, command->schema.prefix,
                        command->schema.text.size);
    }
}

#define KIND                                                                                     \
    .name = "schema", .options = SM_OPTION_HAS_CAS | OPTION_FORMAT, .may_be_once = true,         \
    .encode = encode, .decode = decode, .apply = apply, .show = show, .keys = SM_KEYS_UNTOUCHED, \
    .authorize = sm_authorize_operator, .audit = audit, .measure = measure

const struct sm_command_kind sm_kind_schema = {KIND};
/* It allows a larger schema. */
const struct sm_command_kind sm_kind_schema_extended = {KIND};
