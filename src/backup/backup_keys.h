/* backup_keys.h -- reads the keys of a backup without restoring it.
 *
 * Thread: any. Memory does not depend on the size of the backup.
 */
#ifndef RK_BACKUP_BACKUP_KEYS_H
#define RK_BACKUP_BACKUP_KEYS_H

#include "base/bytes.h"
#include "base/status.h"
#include "storage/snap_file.h"

/* The bytes are valid during the call, and `ttl_ms` is 0 for a permanent key.
 * A status other than RK_OK stops the reader, which returns it. */
typedef enum rk_status backup_key_visit(void *context, struct rk_bytes key, struct rk_bytes value,
                                        uint64_t flags, uint64_t ttl_ms);

/* Verifies the whole backup, and then passes each key to `visit`, in key order.
 * Errors: those of backup_verify(), with the cause in *ret_why, and those of `visit`. */
RK_MUST_USE enum rk_status backup_keys_read(snap_read *read, void *read_context,
                                            backup_key_visit *visit, void *visit_context,
                                            const char **ret_why);

#endif
