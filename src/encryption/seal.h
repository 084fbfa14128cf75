/* seal.h -- encrypts and authenticates one record with AES-256-GCM.
 *
 * Each record has its own key, derived from a key of the keyring and a random salt, and a random nonce. No counter is
 * involved, so restarts, truncation and copied directories cannot cause a nonce to be reused.
 * docs/internals/on-disk-format.md has the layout.
 *
 * Thread: any.
 */
#ifndef RK_ENCRYPTION_SEAL_H
#define RK_ENCRYPTION_SEAL_H

#include "encryption/keyring.h"

enum { SEAL_HEADER_SIZE = 60, SEAL_OVERHEAD = SEAL_HEADER_SIZE + 16 };

/* Stored values. */
enum seal_kind { SEAL_LOG_ROW = 1, SEAL_FILE_BLOCK, SEAL_BACKUP_BLOCK };

/* The authenticated header. It binds a record to its place. */
struct seal {
    enum seal_kind kind;
    struct key_id key;
    uint64_t container; /* identifies the log, file or backup */
    uint64_t position;
};

/* Appends the record. Its key must be loaded, `plain` must not be empty, and `out` must have room. */
void seal_append(const struct seal *seal, struct rk_bytes plain, struct rk_buf *out);

/* Reads the header without verifying it. Returns false if `record` does not start with one. */
bool seal_peek(struct rk_bytes record, struct seal *ret);

/* Replaces the contents of `out` with the plaintext. Errors: RK_CORRUPT, which leaves `out` empty (the record was modified,
 * its header differs from `expected`, its key is not loaded, or it is too large for `out`). */
RK_MUST_USE enum rk_status seal_open(const struct seal *expected, struct rk_bytes record,
                                     struct rk_buf *out);

#endif
