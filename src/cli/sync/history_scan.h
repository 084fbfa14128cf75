/* history_scan.h -- reads the history of a sync's keys, newest version first, for as long as the caller needs it.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_HISTORY_SCAN_H
#define RK_CLI_SYNC_HISTORY_SCAN_H

#include "cli/call.h"

/* With more keys, reading the history of the whole folder takes fewer requests. */
enum { HISTORY_SCAN_KEYS_MAX = 32 };

/* Prepares a call for any number of scans. Free it with call_done(). */
struct call history_scan_begin(const struct cli *cli);

/* Visits the versions of a key or folder until `visit` returns false. Returns false after a failure, and reports nothing. */
RK_MUST_USE bool history_scan(struct call *call, struct rk_bytes key, bool is_folder,
                              bool (*visit)(void *context, json_t *version), void *context);

/* Call this after a failed scan for the flag `protection`. Returns true, and reports nothing, if the sync may go on without the
 * protection, because the history is off and the flag is only the default. */
RK_MUST_USE bool history_scan_failure_report(const struct call *call, const struct args *args,
                                             enum args_flag protection);

bool history_has_cause(const json_t *version, const char *cause);

#endif
