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

#endif
