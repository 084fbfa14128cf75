/* backup_file.h -- reads, writes and verifies backups, which hold the whole replicated state at one index.
 *
 * A backup is a gzip-compressed snapshot file (storage/snap_file.h): a header, the state's records, and a
 * trailer with the file's digest. In place of the Raft configuration, it describes its origin in JSON. It
 * has no log hash chain or log position, because it is restored into another log, possibly in another
 * cluster.
 *
 * A backup can also be wrapped in Consul's snapshot archive (backup_wrap.h). The reader accepts both.
 *
 * gzip's CRC, a checksum per frame, the file's digest and the state's digest detect corruption. They do
 * not prevent tampering: anyone who can restore a backup can already write every key.
 *
 * Thread: any, one at a time. Memory: a few records and gzip's windows, regardless of the state's size. */
#ifndef RK_BACKUP_BACKUP_FILE_H
#define RK_BACKUP_BACKUP_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/limits.h"
#include "base/status.h"
#include "encryption/keyring.h"
#include "raft/types.h"
#include "statemachine/query.h"
#include "statemachine/sm.h"
#include "storage/snap_file.h"

enum { BACKUP_CLUSTER_SIZE = 33 }; /* cluster ID as a string, including the NUL */

struct backup_about {
    struct raft_entry_id id;              /* last log entry included */
    char cluster_id[BACKUP_CLUSTER_SIZE]; /* "" if unknown */
    char node[RK_NODE_NAME_SIZE_MAX + 1]; /* node that wrote the backup */
    uint64_t made_ms;                     /* Unix time on that node */
    bool is_wrapped;                      /* in Consul's archive */
    struct key_id key;                    /* that encrypts the contents (backup_seal.h) */
    /* It was taken before a restore that replaced the ACL objects, or the machines, so it brings them back. */
    bool undoes_tokens;
    bool undoes_services;
};

static inline bool backup_is_of_cluster(const struct backup_about *about, const char *cluster_id)
{
    return cluster_id[0] != '\0' && strcmp(about->cluster_id, cluster_id) == 0;
}

/* --- writing --- */

struct backup_writer;

/* The caller must keep `root` alive until backup_writer_free(). */
struct backup_writer *backup_writer_new(const struct sm_root *root,
                                        const struct backup_about *about);
void backup_writer_free(struct backup_writer *writer); /* NULL is allowed */

/* Produces the next 1 to `size` bytes and returns their number, or 0 at the end. The work per call is
 * bounded, however well the state compresses. */
size_t backup_write(struct backup_writer *writer, uint8_t *to, size_t size);
/* Whether the writer has detected memory corruption in the state that it has serialized so far. */
bool backup_is_damaged(const struct backup_writer *writer);

/* --- reading --- */

struct backup_reader;

/* Opens the backup whose compressed bytes `read` supplies. `unpacked_max` limits the uncompressed size. On
 * error, *ret_why is a static string and *ret is unchanged. Errors: RK_INVALID (not gzip, not a backup, a
 * Consul snapshot, or an unsupported version), RK_CORRUPT (corrupt or truncated), RK_TOO_LARGE, RK_CONFLICT
 * (the keyring lacks the backup's key), those of `read`. */
RK_MUST_USE enum rk_status backup_open(snap_read *read, void *context, uint64_t unpacked_max,
                                       struct backup_reader **ret, const char **ret_why);
void backup_reader_free(struct backup_reader *reader); /* NULL is allowed */

/* The result is valid until backup_reader_free(). */
const struct backup_about *backup_reader_about(const struct backup_reader *reader);

/* Reads the next record. Its body is valid until the next call. Errors: RK_NOT_FOUND (the end was reached
 * and the file is intact), and those of backup_open(). */
RK_MUST_USE enum rk_status backup_next(struct backup_reader *reader, uint8_t *ret_type,
                                       struct rk_bytes *ret_body, const char **ret_why);

/* Opens an encrypted backup for backup_decrypt() instead of backup_next(). Errors: those of backup_open(). */
RK_MUST_USE enum rk_status backup_open_sealed(snap_read *read, void *context,
                                              struct backup_reader **ret, const char **ret_why);
/* A snap_read that cannot seek, whose context is such a reader. It yields the ordinary backup inside. */
enum rk_status backup_decrypt(void *context, uint64_t offset, uint8_t *to, size_t size,
                              size_t *ret_size);

/* Call these only after backup_next() has reached the end. */
struct snap_ref backup_reader_ref(const struct backup_reader *reader);
uint64_t backup_reader_packed_size(const struct backup_reader *reader);
/* The size of the backup inside an encrypted one; otherwise 0. */
uint64_t backup_reader_decrypted_size(const struct backup_reader *reader);

struct backup_summary {
    struct backup_about about;
    bool is_opaque; /* records not read: only `about`, the sizes and the file digest are known */
    uint64_t packed_size;
    uint64_t unpacked_size;
    uint64_t decrypted_size;
    uint64_t file_digest;
    uint64_t state_digest;
    uint64_t state_size; /* after a restore, as max-state-size counts it */
    uint64_t keys_count;
    uint64_t sessions_count;
    uint64_t locks_count;
    uint64_t delays_count;
    uint64_t tokens_count;
    uint64_t ttls_count;     /* keys with a TTL */
    uint64_t services_count; /* instances */
    bool has_acls;
    uint32_t feature_level; /* level of the cluster that was saved */
    uint64_t tombstones_count;
    uint64_t records_count;
    uint64_t restored_count;  /* number of records that a restore applies */
    uint64_t restored_digest; /* digest of those records */
};

/* Reads the whole backup and checks that it holds a valid state. Locks and keys with a TTL need extra
 * passes. Errors: those of backup_open(), which set *ret_why and leave *ret unchanged. On success,
 * *ret_why is NULL. */
RK_MUST_USE enum rk_status backup_verify(snap_read *read, void *context, uint64_t unpacked_max,
                                         struct backup_summary *ret, const char **ret_why);

/* Whether the backup has intact checksums, and a feature level that this version does not know. If so, *ret is an opaque summary
 * with that level. */
bool backup_is_from_newer_version(snap_read *read, void *context, struct backup_summary *ret);

/* Verifies the checksums of an encrypted backup without decrypting it. Errors: as above. */
RK_MUST_USE enum rk_status backup_verify_opaque(snap_read *read, void *context,
                                                struct backup_summary *ret, const char **ret_why);

#endif
