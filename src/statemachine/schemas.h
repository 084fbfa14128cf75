/* schemas.h -- the replicated table of schemas, and the values that they apply to.
 *
 * The state machine never parses a schema or a value, because replicas with different parser versions could disagree.
 * The node that receives a write validates it, and records in the command the index of the state that it used. The
 * state machine only rejects a write whose validation is outdated.
 *
 * Thread: any, on a held root. Returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_SCHEMAS_H
#define RK_STATEMACHINE_SCHEMAS_H

#include "statemachine/command.h"

enum {
    SM_SCHEMAS_MAX = 256,
    SM_SCHEMA_PREFIX_SIZE_MAX = 512,
    SM_SCHEMA_SIZE_MAX = 768 << 10,
    SM_SCHEMA_BASIC_SIZE_MAX = 256 << 10, /* a larger schema needs SM_COMMAND_SCHEMA_EXTENDED */
};

/* Stored. The formats after YAML need feature level 12. */
enum sm_schema_format {
    SM_SCHEMA_JSON,
    SM_SCHEMA_YAML,
    SM_SCHEMA_JSONC,
    SM_SCHEMA_ENV,
    SM_SCHEMA_PROPERTIES,
    SM_SCHEMA_FORMATS_COUNT
};

const char *sm_schema_format_name(enum sm_schema_format format);
/* Returns SM_SCHEMA_FORMATS_COUNT for an unknown name. */
enum sm_schema_format sm_schema_format_parse(const char *name);

struct sm_schema {
    struct rk_bytes prefix;
    struct rk_bytes text;
    enum sm_schema_format format; /* of the values, not of `text` */
    raft_index create_index;
    raft_index modify_index;
};

bool sm_schema_get(const struct sm_root *root, struct rk_bytes prefix, struct sm_schema *ret);
/* Returns the schema that follows the prefix `after`, or the first one if `after` is empty. */
bool sm_schema_next(const struct sm_root *root, struct rk_bytes after, struct sm_schema *ret);

/* A value that a key has or is about to get. */
struct sm_schema_value {
    struct rk_bytes key;
    struct rk_bytes value;
    /* The index at which a reverted value was first written. Older schemas have already accepted the
     * value. */
    raft_index written_index;
};

/* A folder is an empty key whose name ends with a slash. No schema applies to it. */
bool sm_schema_value_is_folder(const struct sm_schema_value *value);

/* These iterate over the schemas that apply to a value, from the longest prefix to the shortest. */
bool sm_schema_first_of(const struct sm_root *root, const struct sm_schema_value *value,
                        struct sm_schema *ret);
bool sm_schema_next_of(const struct sm_root *root, const struct sm_schema_value *value,
                       struct sm_schema *schema);

/* Calls `visit` for each value that the command may store, until `visit` returns false. Returns false in that case. */
bool sm_command_visit_values(const struct sm_root *root, const struct sm_command *command,
                             bool (*visit)(void *context, const struct sm_schema_value *value),
                             void *context);

/* Whether a command that was validated at `validated_index`, or not at all if that is 0, must be validated again. */
bool sm_validation_is_outdated(const struct sm_root *root, const struct sm_command *command,
                               raft_index validated_index);

#endif
