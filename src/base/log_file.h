/* log_file.h -- a separate log file, in the format of log.h, with its own writer thread.
 *
 * Callers never block: up to 1 MiB of lines are queued. Lines that do not fit or cannot be written are
 * dropped. An event=lines_lost line with their count marks the gap, and the main log is notified.
 *
 * Thread: the owner's for open and close; any for the others. */
#ifndef RK_BASE_LOG_FILE_H
#define RK_BASE_LOG_FILE_H

#include "base/log.h"

struct rk_log_file;

/* `path` and `subsystem` are borrowed. A new file gets mode 0600. Returns NULL and sets errno on failure.
 * The file is rotated at `size_max` (log_rotation.h), unless that is 0. */
struct rk_log_file *rk_log_file_open(const char *path, const char *subsystem, uint64_t size_max);
/* Flushes the queue and closes the file. NULL is allowed. */
void rk_log_file_close(struct rk_log_file *file);

/* `fields` as for rk_log_write(). In a file that is rotated, minor lines may take half of the room, and then only as
 * much as the other lines. They never fill the file. Returns false for one beyond that. */
bool rk_log_file_write(struct rk_log_file *file, const char *event,
                       const struct rk_log_field *fields, bool is_minor);
/* Whether the queue is a quarter full. Callers should then skip less important lines. */
bool rk_log_file_is_behind(struct rk_log_file *file);
/* Returns the number of all lost lines if the latest write failed or a line was lost in the last 10 minutes, else 0. */
uint64_t rk_log_file_recent_losses(const struct rk_log_file *file);
/* Reopens the path, for log rotation. On failure, it logs the error and keeps the old file. */
void rk_log_file_reopen(struct rk_log_file *file);

#endif
