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
struct sm_key_visitor;

/* The effect of a client's command on keys. The history records the author of a command that deletes or
 * stores them. */
enum sm_key_effect { SM_KEYS_UNTOUCHED = 1, SM_KEYS_DELETED, SM_KEYS_STORED };

/* A released command must not change, because every member applies it again at each startup. */
struct sm_command_kind {
    const char *name; /* shown by `raftkv inspect` */
    uint16_t options; /* the option bits allowed in its header */
    bool may_be_once; /* may be wrapped in SM_COMMAND_ONCE */
    uint8_t cause;    /* the enum sm_cause of its events */

    /* Appends the whole command, including the header. */
    void (*encode)(const struct sm_command *command, struct rk_buf *buf);
    /* The caller has validated the header and that there are at least SM_COMMAND_SIZE_MIN bytes. *ret
     * points into `bytes`. Errors: RK_CORRUPT; *ret is then untouched. */
    enum rk_status (*decode)(struct rk_bytes bytes, struct sm_command *ret);
    /* The caller has initialized *ret and set its index. */
    void (*apply)(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret);
    /* Renders the command's fields into an open JSON object. */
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
    /* Unless SM_KEYS_UNTOUCHED: reports the keys that it may store or delete, for schemas and apps (key_visitor.h). */
    bool (*visit_keys)(const struct sm_key_visitor *visitor, const struct sm_command *command);
};

/* Returns NULL for a type that this version does not know. */
const struct sm_command_kind *sm_command_kind(uint8_t type);
const struct sm_command_kind *sm_kind_of(const struct sm_command *command); /* never NULL */

/* Every command starts with this header: u8 type, u8 version, u16 options. */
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

/* command_show.c: renders JSON fields that several commands share. */
void sm_show_bytes(struct rk_json *json, const char *name, struct rk_bytes bytes); /* truncated */
void sm_show_key(struct rk_json *json, struct rk_bytes key); /* not truncated */
void sm_show_value(struct rk_json *json, struct rk_bytes value);
void sm_show_session(struct rk_json *json, const struct rk_uuid *id);
void sm_kv_op_show(const struct sm_kv_op *op, struct rk_json *json);

/* kv_op.c: key operations, used by the lock command and by transactions. */
/* Consumes one operation from *rest. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_kv_op_decode(struct rk_bytes *rest, struct sm_kv_op *ret);
bool sm_kv_op_is_tree(enum sm_kv_verb verb);

#endif
