/* log_line.h -- formats log lines. Private to base/log*.c. Thread: any, after log_line_setup(). */
#ifndef RK_BASE_LOG_LINE_H
#define RK_BASE_LOG_LINE_H

#include <stddef.h>

#include "base/log.h"

enum { LOG_LINE_SIZE_MAX = 4096 }; /* PIPE_BUF, so that each line is written to a pipe atomically */

/* Once at start. */
void log_line_setup(enum rk_log_format format, const char *node_name);
void log_line_set_priorities(bool is_on);

/* Formats a line into `text` (LOG_LINE_SIZE_MAX bytes). Returns its size including the newline. */
size_t log_line_make(char *text, enum rk_log_level level, const char *subsystem, const char *event,
                     const struct rk_log_field *fields);
/* Like log_line_make(), but in the given format and without a syslog priority. */
size_t log_line_make_as(char *text, enum rk_log_format format, enum rk_log_level level,
                        const char *subsystem, const char *event,
                        const struct rk_log_field *fields);

/* Like log_line_make(), for a plain message without fields, which is truncated to fit. */
size_t log_line_plain(char *text, const char *words);

#endif
