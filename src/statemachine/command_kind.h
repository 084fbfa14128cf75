/* command_kind.h -- all that a type of command is, in one struct. Each stands at the end of the file that
 * has the command's layout and what it does, command_*.c; SM_COMMAND_TABLE in command.h lists them.
 */
#ifndef RK_STATEMACHINE_COMMAND_KIND_H
#define RK_STATEMACHINE_COMMAND_KIND_H

#include "base/assert.h"
#include "base/le.h"
#include "base/text/json_write.h"
#include "statemachine/command.h"
#include "statemachine/result.h"
#include "statemachine/sm.h"

/* What is released stays as it is: a command is applied again at every start, and by every member. */
struct sm_command_kind {
    const char *name;      /* in `raftkv inspect` */
    uint8_t feature_level; /* that its reader needs (feature.h) */
    uint16_t options;      /* the bits that its head may have */
    bool may_be_once;      /* inside a command with a token */
    uint8_t fallback;      /* an older type with the same encoding, for mixed versions; 0: none */
    uint8_t cause;         /* of the events that it makes */

    /* Appends all of it, the head included. */
    void (*encode)(const struct sm_command *command, struct rk_buf *buf);
    /* The head is checked, and there are SM_COMMAND_SIZE_MIN bytes. Bytes in *ret are lent. Errors:
     * RK_CORRUPT; *ret is then untouched. */
    enum rk_status (*decode)(struct rk_bytes bytes, struct sm_command *ret);
    /* *ret is initialised, and has the entry's index. */
    void (*apply)(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret);
    /* Adds members to the object that shows it. */
    void (*show)(const struct sm_command *command, struct rk_json *json);
};

/* NULL: no type that this version knows. */
const struct sm_command_kind *sm_command_kind(uint8_t type);

/* The head that all have: u8 type, u8 version, u16 options. */
enum { SM_COMMAND_VERSION = 1, SM_COMMAND_HEAD_SIZE = 4, SM_COMMAND_SIZE_MIN = 8 };
enum { SM_OPTION_HAS_CAS = 1 };

static inline void sm_command_head(uint8_t *to, enum sm_command_type type, uint16_t options)
{
    to[0] = (uint8_t)type;
    to[1] = SM_COMMAND_VERSION;
    rk_le_put_u16(&to[2], options);
}

static inline struct rk_bytes sm_command_part(struct rk_bytes bytes, uint32_t offset, uint32_t size)
{
    RK_ASSERT(offset <= bytes.size && size <= bytes.size - offset);
    return (struct rk_bytes){.data = &bytes.data[offset], .size = size};
}

/* command_show.c: members that several commands have. */
void sm_show_bytes(struct rk_json *json, const char *name,
                   struct rk_bytes bytes);                   /* its beginning */
void sm_show_key(struct rk_json *json, struct rk_bytes key); /* whole */
void sm_show_value(struct rk_json *json, struct rk_bytes value);
void sm_show_session(struct rk_json *json, const struct rk_uuid *id);
void sm_kv_op_show(const struct sm_kv_op *op, struct rk_json *json);

/* kv_op.c: operations on a key, which a command has one of and a transaction many. */
/* Takes one off the front of `rest`. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_kv_op_decode(struct rk_bytes *rest, struct sm_kv_op *ret);
bool sm_kv_op_is_tree(enum sm_kv_verb verb);

#endif
