/* backup_disk.h -- reads backup files at any offset, and creates them atomically.
 *
 * Pipes, devices and "-" (standard input or output) cannot be reread or replaced. Their data is spooled to
 * an unnamed, encrypted file in TMPDIR or /tmp: input is read completely first, and output is written only when the
 * backup is complete.
 *
 * Thread: the main one. */
#ifndef RK_CLI_BACKUP_DISK_H
#define RK_CLI_BACKUP_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/status.h"

struct backup_disk {
    int fd;              /* the regular file, or -1 */
    struct spool *spool; /* used instead of `fd`, or NULL */
    FILE *through;       /* destination of the spooled output, or NULL */
    bool is_ours;        /* this module opened `through` */
    uint64_t size;
    char path[4096];      /* with symbolic links resolved */
    char temporary[4128]; /* name until backup_disk_publish(); "" when reading */
};

/* Errors of the functions below, with details in errno: RK_IO, RK_FULL, RK_INVALID (the path is too long
 * or is a directory). `in` and `out` are the borrowed streams to use for "-". */
RK_MUST_USE enum rk_status backup_disk_open(struct backup_disk *disk, const char *path, FILE *in);

/* Creates a temporary file next to `path`, readable only by its owner because backups contain secrets. If
 * `path` is a symbolic link, the link's target will be replaced. */
RK_MUST_USE enum rk_status backup_disk_create(struct backup_disk *disk, const char *path,
                                              FILE *out);
RK_MUST_USE enum rk_status backup_disk_append(struct backup_disk *disk, struct rk_bytes bytes);
/* Syncs the file, renames it to its final name and syncs the directory; or writes out the spool. */
RK_MUST_USE enum rk_status backup_disk_publish(struct backup_disk *disk);

/* A snap_read callback whose context is a struct backup_disk. */
enum rk_status backup_disk_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                                size_t *ret_size);

/* Also deletes a file that was created but not published. */
void backup_disk_close(struct backup_disk *disk);

#endif
