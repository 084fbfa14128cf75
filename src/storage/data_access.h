/* data_access.h -- restricts write access to the data directory to the node's user, where possible.
 *
 * Anyone with write access can forge entries and votes. Loose permissions are common, though: Kubernetes
 * grants them to `fsGroup` on each mount, and a umask of 002 does so too. The node therefore tightens the
 * permissions at each start. A shared directory with unrelated files, such as /tmp, is left unchanged and
 * rejected.
 *
 * Thread: any. */
#ifndef RK_STORAGE_DATA_ACCESS_H
#define RK_STORAGE_DATA_ACCESS_H

#include "base/status.h"
#include "storage/files.h"

enum data_access {
    DATA_ACCESS_OWN = 0, /* already writable only by its owner */
    DATA_ACCESS_CLOSED,  /* group and world access has just been removed */
    DATA_ACCESS_GROUP,   /* group-writable, and this process cannot change that */
};

/* Removes other users' write access to directory `fd`. Errors: RK_IO, RK_INVALID (the owner is neither
 * this user nor root; it remains world-writable; it is writable by others and has unrelated files).
 * `complaint` then has the reason, and *ret is unchanged. */
RK_MUST_USE enum rk_status data_access_close(const struct complaint *complaint, int fd,
                                             enum data_access *ret);

/* Does the same for the node's files, on a best-effort basis. The caller must hold the directory lock. */
void data_access_close_files(int directory);

#endif
