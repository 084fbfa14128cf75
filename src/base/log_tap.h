/* log_tap.h -- copies of the log for readers other than standard error.
 *
 * Each tap has its own level, format and bounded queue, so a slow reader never blocks a thread that logs. If the
 * queue is full, lines are dropped, and the reader gets a `lines_lost` line in their place.
 *
 * Thread: any. Only one thread at a time reads a given tap.
 */
#ifndef RK_BASE_LOG_TAP_H
#define RK_BASE_LOG_TAP_H

#include "base/buf.h"
#include "base/log.h"

enum { LOG_TAPS_MAX = 16, LOG_TAP_READ_SIZE_MAX = 32 * 1024 };

struct log_tap;

/* Returns NULL if LOG_TAPS_MAX taps are open. `wake` may run on any thread and with a lock held, so it must not
 * block, log or call this module. */
struct log_tap *log_tap_open(enum rk_log_level level, enum rk_log_format format,
                             void (*wake)(void *context), void *context);
void log_tap_close(struct log_tap *tap); /* `wake` is not called afterwards */

/* Moves complete lines to `lines`, which is empty and may grow to LOG_TAP_READ_SIZE_MAX bytes. */
void log_tap_read(struct log_tap *tap, struct rk_buf *lines);
/* Appends a line in the tap's format that tells the reader why the tap ends. */
void log_tap_end_line(const struct log_tap *tap, const char *reason, struct rk_buf *lines);

/* Requests exactly one call of `wake`: when the tap has a line, or at the next of the three calls below. */
void log_tap_wait(struct log_tap *tap);
void log_tap_wake(struct log_tap *tap);
void log_taps_wake(void);
/* At shutdown: wakes all taps, and makes later waits end immediately. */
void log_taps_stop(void);
bool log_taps_are_stopped(void);

/* For log.c. log_taps_want() takes no lock. */
bool log_taps_want(enum rk_log_level level);
void log_taps_write(enum rk_log_level level, const char *subsystem, const char *event,
                    const struct rk_log_field *fields);

#endif
