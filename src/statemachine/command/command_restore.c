/* command_restore.c -- the parts of a restore (restore.h). What becomes of them: sm_restore.c.
 *
 *   begin                        record                    end
 *    4 u64 id                     4 u64 id                  4 u64 id
 *   12 u64 count of records      12 u64 number             12 with bit 0 of the options: an event
 *   20 u64 digest                20 u32 type, 24 body
 *   28 u32 feature level
 *
 * Only RESTORE_BEGIN_N and RESTORE_BEGIN_N_KEEP have the level, and an enum sm_restore_option in the header's options.
 */
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

enum {
    BEGIN_SIZE = 28,
    BEGIN_N_SIZE = 32,
    RECORD_FIXED_SIZE = 24,
    END_SIZE = 12,
    OPTION_HAS_EVENT = 1,
};

static uint32_t begin_size(enum sm_command_type type)
{
    return sm_restore_carries_level(type) ? BEGIN_N_SIZE : BEGIN_SIZE;
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_restore *restore = &command->restore;
    uint8_t fixed[BEGIN_N_SIZE];

    sm_command_head(fixed, command->type,
                    restore->event.size > 0 ? OPTION_HAS_EVENT : restore->options);
    rk_le_put_u64(&fixed[4], restore->id);
    if (command->type == SM_COMMAND_RESTORE_END) {
        rk_buf_append(buf, fixed, END_SIZE);
        rk_buf_append(buf, restore->event.data, restore->event.size);
        return;
    }
    rk_le_put_u64(&fixed[12], restore->number);
    if (sm_command_begins_restore(command->type)) {
        rk_le_put_u64(&fixed[20], restore->digest);
        rk_le_put_u32(&fixed[28], restore->level);
        rk_buf_append(buf, fixed, begin_size(command->type));
        return;
    }
    rk_le_put_u32(&fixed[20], restore->record_type);
    rk_buf_append(buf, fixed, RECORD_FIXED_SIZE);
    rk_buf_append(buf, restore->body.data, restore->body.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum sm_command_type type = (enum sm_command_type)bytes.data[0];
    const bool is_record = type == SM_COMMAND_RESTORE_RECORD;
    struct sm_command_restore restore = {.options = rk_le_u16(&bytes.data[2])};

    if (type == SM_COMMAND_RESTORE_END && restore.options != 0 && bytes.size > END_SIZE) {
        struct rk_reader in = {.rest = sm_command_part(bytes, END_SIZE, bytes.size - END_SIZE)};
        restore = (struct sm_command_restore){.event = in.rest};
        (void)journal_event_read(&in);
        bytes.size = rk_read_end(&in) == RK_OK ? END_SIZE : 0;
    }
    if (type == SM_COMMAND_RESTORE_END ? restore.options != 0 || bytes.size != END_SIZE
        : is_record                    ? bytes.size < RECORD_FIXED_SIZE
                                       : bytes.size != begin_size(type)) {
        return RK_CORRUPT;
    }
    restore.id = rk_le_u64(&bytes.data[4]);
    restore.number = type == SM_COMMAND_RESTORE_END ? 0 : rk_le_u64(&bytes.data[12]);
    restore.digest = sm_command_begins_restore(type) ? rk_le_u64(&bytes.data[20]) : 0;
    restore.level = sm_restore_carries_level(type) ? rk_le_u32(&bytes.data[28]) : 0;
    if (restore.number > SM_RESTORE_RECORDS_MAX) {
        return RK_CORRUPT;
    }
    if (is_record) {
        const uint32_t record_type = rk_le_u32(&bytes.data[20]);
        if (record_type == 0 || record_type > SM_RESTORE_TYPE_MAX) {
            return RK_CORRUPT;
        }
        restore.record_type = (uint8_t)record_type;
        restore.body = (struct rk_bytes){.data = bytes.data + RECORD_FIXED_SIZE,
                                         .size = bytes.size - RECORD_FIXED_SIZE};
    }
    *ret = (struct sm_command){.type = type};
    ret->restore = restore;
    return RK_OK;
}

static void begin(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    (void)ret;
    sm_restore_apply_begin(sm, place, command);
}

static void record(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                   struct sm_result *ret)
{
    sm_restore_apply_record(sm, place, &command->restore, ret);
}

static void end(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                struct sm_result *ret)
{
    sm_restore_apply_end(sm, place, ret);
    if (ret->reason == SM_DONE && command->restore.event.size > 0) {
        journal_add_action(&sm->successor->journal, place,
                           journal_event_read(&(struct rk_reader){.rest = command->restore.event}));
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    rk_json_name(json, "id");
    rk_json_hex64(json, command->restore.id);
    if (sm_restore_keeps_tokens(command->type)) {
        rk_json_member_bool(json, "keep_tokens", true);
    }
    if (sm_restore_carries_level(command->type)) {
        rk_json_member_u64(json, "level", command->restore.level);
        rk_json_member_u64(json, "options", command->restore.options);
    }
    rk_json_member_u64(json, "number", command->restore.number);
    rk_json_member_u64(json, "record_type", command->restore.record_type);
    rk_json_member_u64(json, "record_size", command->restore.body.size);
}

/* They make no events: the history begins anew. */
#define RESTORE(part, options_) \
    {.name = "restore-" #part,  \
     .cause = SM_CAUSE_EXPIRE,  \
     .encode = encode,          \
     .decode = decode,          \
     .apply = (part),           \
     .show = show,              \
     .is_internal = true,       \
     .options = (options_)}
const struct sm_command_kind sm_kind_restore_begin = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_registry = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_keep_tokens = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_6 = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_6_keep = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_7 = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_7_keep = RESTORE(begin, 0);
const struct sm_command_kind sm_kind_restore_begin_n = RESTORE(begin, SM_RESTORE_OPTIONS);
const struct sm_command_kind sm_kind_restore_begin_n_keep = RESTORE(begin, SM_RESTORE_OPTIONS);
const struct sm_command_kind sm_kind_restore_record = RESTORE(record, 0);
const struct sm_command_kind sm_kind_restore_end = RESTORE(end, OPTION_HAS_EVENT);
