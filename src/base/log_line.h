/* log_line.h -- what a line of the log looks like: inside base/log*.c only. Thread: any, after the setup. */
#ifndef RK_BASE_LOG_LINE_H
#define RK_BASE_LOG_LINE_H

#include <stddef.h>

#include "base/log.h"

enum {
    LOG_LINE_SIZE_MAX = 4096
}; /* PIPE_BUF: up to here lines of several programs do not mix in a pipe */

/* Once at start. */
void log_line_setup(enum rk_log_format format, const char *node_name);
void log_line_set_priorities(bool is_on);

/* Makes the line in `text`, of LOG_LINE_SIZE_MAX bytes; returns its size, that of its newline too. */
size_t log_line_make(char *text, enum rk_log_level level, const char *subsystem, const char *event,
                     const struct rk_log_field *fields);
/* Like log_line_make(), but in the given format and without a syslog priority. */
size_t log_line_make_as(char *text, enum rk_log_format format, enum rk_log_level level,
                        const char *subsystem, const char *event,
                        const struct rk_log_field *fields);

/* The same for `words` alone, without any field: they end before they would not fit. */
size_t log_line_plain(char *text, const char *words);

#endif
