/* subjects.h -- the names of the items that a command changes, for the audit log. Values and secrets are left out.
 *
 * Thread: any; no state.
 */
#ifndef RK_STATEMACHINE_ACCESS_SUBJECTS_H
#define RK_STATEMACHINE_ACCESS_SUBJECTS_H

#include "statemachine/command.h"

/* Appends three NUL-terminated strings for each item: the operation, the item's name and its node. The last two may
 * be empty, and are truncated to SM_SUBJECT_SIZE_MAX bytes. `command` is a valid encoding. */
enum { SM_SUBJECT_SIZE_MAX = 512 };
void sm_subjects_append(struct rk_bytes command, struct rk_buf *texts);

/* For sm_command_kind.audit: each appends one item, except for an `op` that only reads. */
void sm_audit(struct rk_buf *texts, const char *what, struct rk_bytes name);
void sm_audit_on(struct rk_buf *texts, const char *what, struct rk_bytes name,
                 struct rk_bytes node);
void sm_audit_id(struct rk_buf *texts, const char *what, const struct rk_uuid *id,
                 struct rk_bytes node);
void sm_audit_op(struct rk_buf *texts, const struct sm_kv_op *op);
/* Only the kind's name. */
void sm_audit_kind(const struct sm_command *command, struct rk_buf *texts);

#endif
