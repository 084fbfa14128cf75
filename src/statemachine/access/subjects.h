/* subjects.h -- what a client's command would change, by name: for the audit log. Never a value or a secret.
 *
 * Thread: any; no state.
 */
#ifndef RK_STATEMACHINE_ACCESS_SUBJECTS_H
#define RK_STATEMACHINE_ACCESS_SUBJECTS_H

#include "base/buf.h"

/* For each thing, appends three texts, each with a NUL: what is done, to which name, on which node. The last
 * two may be empty, and are cut at SM_SUBJECT_SIZE_MAX bytes. `command` is a legal encoding. */
enum { SM_SUBJECT_SIZE_MAX = 512 };
void sm_subjects_append(struct rk_bytes command, struct rk_buf *texts);

#endif
