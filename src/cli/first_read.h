/* first_read.h -- the --timeout of `env` and the watch commands, which limits the attempts at their first read.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_FIRST_READ_H
#define RK_CLI_FIRST_READ_H

#include "cli/client.h"

/* Returns the time at which the attempts end. Unless `timeout_ms` is 0, sets the client's deadline, which the
 * caller clears after the last attempt. */
uint64_t first_read_begin(uint64_t timeout_ms);

/* Whether the failure is temporary and there is time left. */
bool first_read_may_retry(uint64_t until_ms, const struct client_response *failure);

/* Waits before the next attempt. False: the time is over, or one of `interrupts` can be read. */
bool first_read_pause(uint64_t until_ms, const int interrupts[CLIENT_INTERRUPTS_MAX]);

#endif
