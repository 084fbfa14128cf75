/* validator.h -- runs the shell command of --validate while the supervised command keeps running.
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

/* The steps of validator_run(), for a caller that has other work in the meantime. */

enum { VALIDATOR_FAILURE_SIZE = 64 };

/* On failure, prints an error and returns false. On success, the caller must call validator_end(). */
RK_MUST_USE bool validator_start(struct supervisor *supervisor, const struct child *child,
                                 const struct args *args, char **environment);
/* Makes the command time out now. */
void validator_stop(const struct supervisor *supervisor);
/* Waits for the command. Returns false with the cause, which never includes the command's output. */
bool validator_end(struct supervisor *supervisor, char ret_failure[VALIDATOR_FAILURE_SIZE]);

/* The same steps for another shell command. Messages call it "the `purpose` command". */
RK_MUST_USE bool validator_start_as(struct supervisor *supervisor, const struct child *child,
                                    const char *purpose, const char *text, uint64_t timeout_ms,
                                    char **environment);
bool validator_end_as(struct supervisor *supervisor, const char *purpose,
                      char ret_failure[VALIDATOR_FAILURE_SIZE]);

#endif
