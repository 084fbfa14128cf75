/* files.h -- file system helpers for error messages and durable file operations.
 *
 * Thread: any; no state. */
#ifndef RK_STORAGE_FILES_H
#define RK_STORAGE_FILES_H

#include <stdbool.h>
#include <stddef.h>

#include "base/status.h"

/* A buffer for an error message about `path`. All pointers are borrowed. */
struct complaint {
    const char *path;
    char *text;
    size_t text_size;
};

/* Formats "path: reason" and returns `status`. */
__attribute__((format(printf, 3, 4))) RK_MUST_USE enum rk_status
complaint_refuse(const struct complaint *complaint, enum rk_status status, const char *format, ...);

/* Formats "path: doing: strerror(errno)" and returns files_status(errno). */
RK_MUST_USE enum rk_status complaint_refuse_errno(const struct complaint *complaint,
                                                  const char *doing);

/* RK_FULL for a full disk or quota, else RK_IO. Ends the process for ENOMEM (base/heap.h). */
enum rk_status files_status(int error);

/* Copies the current contents of a file. Errors: RK_IO, RK_FULL, with errno set. */
RK_MUST_USE enum rk_status files_copy(const char *from, const char *to);

bool files_exists(const char *path);

/* Durably creates an empty file. On false, errno is set. */
RK_MUST_USE bool files_set_marker(const char *path);

/* Syncs the parent directory of `path`, which makes a creation or rename durable. On false, errno is set. */
RK_MUST_USE bool files_sync_directory_of(const char *path);

#endif
