/* command_kind.h -- the description of a type of command. Each is defined in the command's file in command/, and is
 * listed in SM_COMMAND_TABLE (command.h). test_command_kind.c fails if a member is missing.
 */
#ifndef RK_STATEMACHINE_COMMAND_KIND_H
#define RK_STATEMACHINE_COMMAND_KIND_H

#include "base/assert.h"
#include "base/le.h"
#include "base/text/json_write.h"
#include "statemachine/command.h"
#include "statemachine/result.h"
#include "statemachine/sm.h"

struct sm_authorizer;
struct sm_growth;
struct sm_value_visitor;

/* What a client's command does to keys. The history records the author of a command that deletes or stores them. */
enum sm_key_effect { SM_KEYS_UNTOUCHED = 1, SM_KEYS_DELETED, SM_KEYS_STORED };

/* A released command must not change, because every member applies it again at each startup. */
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

    /* Marks wrappers and the commands that only the cluster proposes, which have none of the members below. */
    bool is_internal;
    enum sm_key_effect keys;
    /* Returns whether the token may run the command (access/authorize.h). */
    bool (*authorize)(const struct sm_authorizer *auth, const struct sm_command *command);
    /* Appends the items that it changes, for the audit log (access/subjects.h). */
    void (*audit)(const struct sm_command *command, struct rk_buf *texts);
    /* Reports the rows that it writes and removes, for max-state-size (growth.h). */
    void (*measure)(struct sm_growth *growth, const struct sm_command *command);
    /* Only with SM_KEYS_STORED: visits each value that it may store, for validation (schemas.h). */
    bool (*visit_values)(const struct sm_value_visitor *visitor, const struct sm_command *command);
};

/* NULL: no type that this version knows. */
const struct sm_command_kind *sm_command_kind(uint8_t type);
const struct sm_command_kind *sm_kind_of(const struct sm_command *command); /* never NULL */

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
