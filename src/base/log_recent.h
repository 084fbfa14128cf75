/* log_recent.h -- keeps the latest log lines in a form that is safe to attach to a bug report.
 *
 * Numbers are kept. A text field is kept only if the table in log_recent.c lists it, and otherwise reads "(omitted)", so
 * a new log line cannot disclose anything by default. Debug lines and audit records are never kept.
 *
 * Thread: any. */
#ifndef RK_BASE_LOG_RECENT_H
#define RK_BASE_LOG_RECENT_H

#include "base/buf.h"
#include "base/log.h"

enum { LOG_RECENT_SIZE = 128 << 10 }; /* bytes; about 700 lines */

/* For log.c. It never allocates. */
void log_recent_write(enum rk_log_level level, const char *subsystem, const char *event,
                      const struct rk_log_field *fields);

/* Appends the lines in logfmt, oldest first and each with its newline: at most LOG_RECENT_SIZE bytes. */
void log_recent_read(struct rk_buf *buf);

#endif
