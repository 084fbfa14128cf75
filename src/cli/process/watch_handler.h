/* watch_handler.h -- `raftkv kv watch` and `raftkv service watch` with a command: runs the command at once and after
 * changes, one run at a time, with the listing as JSON on its standard input and its index in RAFTKV_INDEX.
 * A run that fails or exceeds --command-timeout is retried with exponential backoff.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_PROCESS_WATCH_HANDLER_H
#define RK_CLI_PROCESS_WATCH_HANDLER_H

#include "cli/process/listing_watch.h"

/* Runs until a signal arrives, and returns the exit status for it. Returns CLI_USAGE or CLI_REFUSED after
 * printing an error, and 126 or 127 if the first run cannot be started. */
enum cli_exit watch_handler_run(struct cli *cli, const struct args *args,
                                struct listing_source source);

enum { WATCH_TIMED_OUT = -1, WATCH_NOT_EXECUTABLE = 126, WATCH_NOT_FOUND = 127 };

/* Runs the command once, with `input` and a newline on its standard input. A timeout of 0 is none. Returns the command's exit
 * status, or WATCH_TIMED_OUT. */
int watch_command_run(struct child *child, struct rk_bytes input, uint64_t timeout_ms);

#endif
