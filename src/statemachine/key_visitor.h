/* key_visitor.h -- lists the keys that a command would store or delete, for validation against schemas and apps.
 *
 * Thread: any, on a held root. The reported bytes belong to the root or the command.
 */
#ifndef RK_STATEMACHINE_KEY_VISITOR_H
#define RK_STATEMACHINE_KEY_VISITOR_H

#include "statemachine/schemas.h"

enum sm_deletion {
    SM_DELETION_KEY,
    SM_DELETION_PREFIX,
};

/* The callbacks on_store and on_delete return false to end the visit. */
struct sm_key_visitor {
    const struct sm_root *root;
    void *context;
    bool (*on_store)(void *context, const struct sm_schema_value *value);
    /* Optional. */
    bool (*on_delete)(void *context, struct rk_bytes key, enum sm_deletion deletion);
    /* Optional: lets a command skip the search for changes under a key or prefix that is of no interest. */
    bool (*is_relevant)(const struct sm_root *root, struct rk_bytes key, bool is_prefix);
    /* Omits the changes of a revert batch that would be skipped in `root`. Schemas must see them, because the batch may be
     * applied to another state. */
    bool omits_skipped;
};

/* Reports the changes in order, assuming that the command's conditions hold. Returns false if a callback ended the visit. */
bool sm_command_visit_keys(const struct sm_key_visitor *visitor, const struct sm_command *command);

/* For sm_command_kind.visit_keys. These return false if the visit is to end. */
bool sm_visit_value(const struct sm_key_visitor *visitor, struct rk_bytes key,
                    struct rk_bytes value);
bool sm_visit_deletion(const struct sm_key_visitor *visitor, struct rk_bytes key,
                       enum sm_deletion deletion);
bool sm_visit_op(const struct sm_key_visitor *visitor, const struct sm_kv_op *op);

#endif
