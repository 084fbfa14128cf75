/* What all commands have in common. Layout, integers little-endian, nothing behind the last byte:
 *
 *    0 u8  type
 *    1 u8  version (1)
 *    2 u16 options; bit 0: has_cas. 0 where a command has none
 *    4 the command's own: see its file
 */
#include "statemachine/command.h"

#include "base/assert.h"
#include "statemachine/command_kind.h"

#define KIND_DECLARE(type, value, kind) extern const struct sm_command_kind kind;
SM_COMMAND_TABLE(KIND_DECLARE)
#undef KIND_DECLARE

#define KIND_PLACE(type, value, kind) [type] = &(kind),
static const struct sm_command_kind *const kinds[] = {SM_COMMAND_TABLE(KIND_PLACE)};
#undef KIND_PLACE

const char *sm_cause_text(uint8_t cause)
{
#define CAUSE_TEXT(cause, text) [cause] = (text),
    static const char *const texts[] = {SM_CAUSE_TABLE(CAUSE_TEXT)};
#undef CAUSE_TEXT

    RK_ASSERT(cause > SM_CAUSE_NONE && cause < SM_CAUSES_END);
    return texts[cause];
}

const struct sm_command_kind *sm_command_kind(uint8_t type)
{
    return type < sizeof(kinds) / sizeof(kinds[0]) ? kinds[type] : NULL;
}

const struct sm_command_kind *sm_kind_of(const struct sm_command *command)
{
    const struct sm_command_kind *kind = sm_command_kind((uint8_t)command->type);

    RK_ASSERT(kind != NULL);
    return kind;
}

void sm_command_encode(const struct sm_command *command, struct rk_buf *buf)
{
    sm_kind_of(command)->encode(command, buf);
}

enum rk_status sm_command_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    if (bytes.size < SM_COMMAND_SIZE_MIN || bytes.data[1] != SM_COMMAND_VERSION) {
        return RK_CORRUPT;
    }
    const struct sm_command_kind *kind = sm_command_kind(bytes.data[0]);
    if (kind == NULL || (rk_le_u16(&bytes.data[2]) & ~kind->options) != 0) {
        return RK_CORRUPT;
    }
    return kind->decode(bytes, ret);
}
