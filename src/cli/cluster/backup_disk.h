/* backup_disk.h -- backups as files: read anywhere in them, or made so that the name never stands for
 * half of one.
 *
 * What is no plain file (a pipe, a device, standard input and output as "-") can neither be read twice
 * nor be replaced: it is read to its end first, or written through once the backup is whole. Meanwhile
 * the bytes lie in a file without a name, in TMPDIR or /tmp.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_CLUSTER_BACKUP_DISK_H
#define RK_CLI_CLUSTER_BACKUP_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/status.h"

struct backup_disk {
    int fd;              /* of a plain file; -1: there is none */
    struct spool *spool; /* instead of one; NULL: there is none */
    FILE *through;       /* where the spool goes when it is published; NULL: nowhere */
    bool is_ours;        /* `through` was opened here */
    uint64_t size;
    char path[4096];      /* where links lead to */
    char temporary[4128]; /* the name until backup_disk_publish(); "": the file is only read */
};

/* Errors of these: RK_IO, RK_FULL, RK_INVALID (the name is too long, or that of a directory); errno says
 * which. `in` and `out` are what "-" means; they are borrowed. */
RK_MUST_USE enum rk_status backup_disk_open(struct backup_disk *disk, const char *path, FILE *in);

/* Makes an empty file beside `path`, readable by its owner only: a backup holds every secret. A link
 * stays one: the file that it leads to is replaced. */
RK_MUST_USE enum rk_status backup_disk_create(struct backup_disk *disk, const char *path,
                                              FILE *out);
RK_MUST_USE enum rk_status backup_disk_append(struct backup_disk *disk, struct rk_bytes bytes);
/* Synced, renamed to its name, the directory synced; or written to what is no plain file. */
RK_MUST_USE enum rk_status backup_disk_publish(struct backup_disk *disk);

/* A snap_read; the context is the disk. */
enum rk_status backup_disk_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                                size_t *ret_size);

/* What was not published is removed. */
void backup_disk_close(struct backup_disk *disk);

#endif
