/* validator.h -- runs the shell command of `raftkv env --validate` while the supervised command keeps running.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_PROCESS_VALIDATOR_H
#define RK_CLI_PROCESS_VALIDATOR_H

#include "cli/process/child.h"

/* Runs args->validate with `environment` and no input. Returns true if it exits with status 0 within the timeout.
 * Otherwise reports the cause, unless a stop signal ended it (child->stop_signal). Signals that arrive in the
 * meantime are passed to `child`, if it is running. */
RK_MUST_USE bool validator_run(struct child *child, const struct args *args, char **environment);

#endif
