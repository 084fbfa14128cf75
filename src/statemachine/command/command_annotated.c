/* command_annotated.c -- wraps a write with the author, message and time that the key history, apps and the journal record.
 *
 *    4 u64 wall_ms              20 the author: see sm_author_encode()
 *   12 u64 validated_index         the other command
 */
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

enum { AUTHOR_OFFSET = 20, AUTHOR_FIXED_SIZE = 6 };
enum { HAS_ACCESSOR = 1, IS_OUTSIDE_SYNC = 2 };

_Static_assert(AUTHOR_OFFSET + AUTHOR_FIXED_SIZE + RK_UUID_SIZE == SM_ANNOTATED_FIXED_SIZE,
               "the wrapper's size without its strings");

uint32_t sm_author_size(const struct sm_author *author)
{
    return AUTHOR_FIXED_SIZE + (author->has_accessor ? (uint32_t)RK_UUID_SIZE : 0U) +
           author->address.size + author->description.size + author->message.size;
}

/*    0 u8  flags             2 u16 description_size      6 [accessor], address, description, message
 *    1 u8  address_size      4 u16 message_size */
void sm_author_encode(const struct sm_author *author, struct rk_buf *buf)
{
    const int flags =
        (author->has_accessor ? HAS_ACCESSOR : 0) | (author->is_outside_sync ? IS_OUTSIDE_SYNC : 0);
    uint8_t fixed[AUTHOR_FIXED_SIZE] = {(uint8_t)flags, (uint8_t)author->address.size};

    RK_ASSERT(author->address.size <= SM_AUTHOR_ADDRESS_SIZE_MAX);
    RK_ASSERT(author->description.size <= SM_AUTHOR_DESCRIPTION_SIZE_MAX);
    RK_ASSERT(author->message.size <= SM_AUTHOR_MESSAGE_SIZE_MAX);
    rk_le_put_u16(&fixed[2], (uint16_t)author->description.size);
    rk_le_put_u16(&fixed[4], (uint16_t)author->message.size);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, author->accessor.bytes, author->has_accessor ? (uint32_t)RK_UUID_SIZE : 0U);
    rk_buf_append(buf, author->address.data, author->address.size);
    rk_buf_append(buf, author->description.data, author->description.size);
    rk_buf_append(buf, author->message.data, author->message.size);
}

enum rk_status sm_author_decode(struct rk_bytes bytes, struct sm_author *ret)
{
    if (bytes.size < AUTHOR_FIXED_SIZE || bytes.data[0] > (HAS_ACCESSOR | IS_OUTSIDE_SYNC)) {
        return RK_CORRUPT;
    }
    const bool has_accessor = (bytes.data[0] & HAS_ACCESSOR) != 0;
    const uint32_t address_at = AUTHOR_FIXED_SIZE + (has_accessor ? (uint32_t)RK_UUID_SIZE : 0U);
    const uint32_t address_size = bytes.data[1];
    const uint32_t description_size = rk_le_u16(&bytes.data[2]);
    const uint32_t message_size = rk_le_u16(&bytes.data[4]);
    const uint32_t message_at = address_at + address_size + description_size;
    if (address_size > SM_AUTHOR_ADDRESS_SIZE_MAX ||
        description_size > SM_AUTHOR_DESCRIPTION_SIZE_MAX ||
        message_size > SM_AUTHOR_MESSAGE_SIZE_MAX || bytes.size < message_at + message_size) {
        return RK_CORRUPT;
    }
    *ret = (struct sm_author){
        .has_accessor = has_accessor,
        .is_outside_sync = (bytes.data[0] & IS_OUTSIDE_SYNC) != 0,
        .address = sm_command_part(bytes, address_at, address_size),
        .description = sm_command_part(bytes, address_at + address_size, description_size),
        .message = sm_command_part(bytes, message_at, message_size),
    };
    if (has_accessor) {
        memcpy(ret->accessor.bytes, &bytes.data[AUTHOR_FIXED_SIZE], RK_UUID_SIZE);
    }
    return RK_OK;
}

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_annotated *it = &command->annotated;
    uint8_t fixed[AUTHOR_OFFSET];

    sm_command_head(fixed, command->type, 0);
    rk_le_put_u64(&fixed[4], it->wall_ms);
    rk_le_put_u64(&fixed[12], it->validated_index);
    rk_buf_append(buf, fixed, sizeof(fixed));
    sm_author_encode(&it->author, buf);
    rk_buf_append(buf, it->command.data, it->command.size);
}

/* Returns false unless `bytes` has a valid wrapper and at least one more byte. */
static bool decode_wrapper(struct rk_bytes bytes, struct sm_command_annotated *ret)
{
    if (bytes.size < AUTHOR_OFFSET ||
        sm_author_decode(sm_command_part(bytes, AUTHOR_OFFSET, bytes.size - AUTHOR_OFFSET),
                         &ret->author) != RK_OK) {
        return false;
    }
    const uint32_t command_at = AUTHOR_OFFSET + sm_author_size(&ret->author);
    ret->wall_ms = rk_le_u64(&bytes.data[4]);
    ret->validated_index = rk_le_u64(&bytes.data[12]);
    ret->command = sm_command_part(bytes, command_at, bytes.size - command_at);
    return ret->command.size > 0;
}

struct rk_bytes sm_command_unannotated(struct rk_bytes command)
{
    struct sm_command_annotated wrapper;

    return command.size > 0 && *command.data == SM_COMMAND_ANNOTATED &&
                   decode_wrapper(command, &wrapper)
               ? wrapper.command
               : command;
}

bool sm_annotation_correct_time(uint8_t *command, uint64_t wall_ms, uint64_t skew_max_ms)
{
    const uint64_t stated_ms = rk_le_u64(&command[4]);
    const bool is_wrong = stated_ms > wall_ms + skew_max_ms || stated_ms + skew_max_ms < wall_ms;

    if (is_wrong) {
        rk_le_put_u64(&command[4], wall_ms);
    }
    return is_wrong;
}

bool sm_command_changes_keys(enum sm_command_type type)
{
    const struct sm_command_kind *kind = sm_command_kind((uint8_t)type);

    return kind != NULL && (kind->keys == SM_KEYS_DELETED || kind->keys == SM_KEYS_STORED);
}

/* The node routes a bootstrap by its type, and does not expect a wrapper around it. */
bool sm_command_may_be_annotated(const struct sm_command *command)
{
    return sm_command_changes_keys(command->type) ||
           (command->type != SM_COMMAND_ACL_BOOTSTRAP &&
            journal_action_of(command) != JOURNAL_NO_ACTION);
}

static bool may_be_inside(struct rk_bytes bytes)
{
    struct sm_command inner;

    if (*bytes.data == SM_COMMAND_ANNOTATED || sm_command_decode(bytes, &inner) != RK_OK) {
        return false;
    }
    const struct rk_bytes unguarded = sm_command_unguarded(bytes);
    if (*unguarded.data == SM_COMMAND_ONCE ||
        sm_command_changes_keys((enum sm_command_type)unguarded.data[0])) {
        return true; /* this spares each put another decoding */
    }
    return sm_command_decode(unguarded, &inner) == RK_OK && sm_command_may_be_annotated(&inner);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command_annotated it;

    if (!decode_wrapper(bytes, &it) || it.wall_ms > SM_WALL_MS_MAX || !may_be_inside(it.command)) {
        return RK_CORRUPT;
    }
    ret->type = SM_COMMAND_ANNOTATED;
    ret->annotated = it;
    return RK_OK;
}

static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct sm_command inner;
    const enum rk_status status = sm_command_decode(command->annotated.command, &inner);

    RK_ASSERT(status == RK_OK); /* checked when the wrapper was decoded */
    sm_versions_annotate(&sm->versions, &command->annotated);
    sm_apps_annotate(&sm->apps, &command->annotated);
    sm->validated_index = command->annotated.validated_index;
    sm_apply_command(sm, place, &inner, ret);
    sm->validated_index = 0;
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    const struct sm_command_annotated *it = &command->annotated;

    rk_json_member_u64(json, "wall_ms", it->wall_ms);
    if (it->validated_index != 0) {
        rk_json_member_u64(json, "validated_index", it->validated_index);
    }
    rk_json_member_bytes(json, "address", "address_bytes", it->author.address);
    rk_json_member_bytes(json, "description", "description_bytes", it->author.description);
    rk_json_member_bytes(json, "message", "message_bytes", it->author.message);
    rk_json_name(json, "command");
    sm_command_show(it->command, json);
}

const struct sm_command_kind sm_kind_annotated = {
    .name = "annotated",
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
