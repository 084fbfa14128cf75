/* snap_file.h -- the snapshot file format: a header, the records of the serialized state, and a trailer.
 *
 * Each of these is a frame with a checksum. The trailer holds the frame count and the file digest, a hash
 * of all frame checksums in order. One record holds the state digest, which verifies the loaded state. The
 * hashes detect corruption and are not cryptographic: peers are trusted, and TLS protects transfers.
 *
 * Equal states at the same entry produce identical files on all nodes, so a new leader can resume the
 * previous leader's transfer.
 *
 * The byte layout is at the top of snap_file.c. Thread: any; no state. */
#ifndef RK_STORAGE_SNAP_FILE_H
#define RK_STORAGE_SNAP_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"
#include "raft/types.h"

enum {
    SNAP_BODY_SIZE_MAX = 1 << 20,
    SNAP_FRAME_EXTRA_SIZE = 12, /* bytes per frame in addition to the body */
    SNAP_TYPE_MAX = 0xef,       /* highest frame type available for state records */
};

/* The file header. */
struct snap_head {
    struct raft_entry_id id; /* the last entry in it */
    uint64_t chain;          /* hash chain value at that entry */
    raft_index config_index; /* index of the entry with `config` */
    struct rk_bytes config;  /* encoded configuration as of `id`; opaque here */
};

/* Formats a snapshot's file name, without the directory. */
enum { SNAP_FILE_NAME_SIZE = 48 };
void snap_file_name(struct raft_entry_id id, char name[SNAP_FILE_NAME_SIZE]);

/* The running count and digest of the frames so far. */
struct snap_sum {
    uint64_t frames_count;
    uint64_t digest;
};

/* Appends the magic number and the header, and initializes `sum`. */
void snap_file_begin(const struct snap_head *head, struct snap_sum *sum, struct rk_buf *buf);

/* Starts a frame at the end of `buf`; the caller appends the body, at most SNAP_BODY_SIZE_MAX bytes,
 * and calls snap_frame_end() with the offset this returns. */
size_t snap_frame_begin(struct rk_buf *buf);
void snap_frame_end(struct rk_buf *buf, size_t offset, uint8_t type, struct snap_sum *sum);

/* Appends the trailer. sum->digest is then the file digest. */
void snap_file_end(struct snap_sum *sum, struct rk_buf *buf);

/* Input callback: reads `size` bytes at `offset`, or fewer at the end of the file. The reader passes its
 * errors on unchanged. */
typedef enum rk_status snap_read(void *context, uint64_t offset, uint8_t *to, size_t size,
                                 size_t *ret_size);

struct snap_reader;

/* Reads the head. Errors: RK_CORRUPT, those of `read`; *ret is then untouched. */
RK_MUST_USE enum rk_status snap_reader_open(snap_read *read, void *context,
                                            struct snap_reader **ret);
void snap_reader_free(struct snap_reader *reader); /* NULL is allowed */

/* Returns the header, valid until snap_reader_free(). */
const struct snap_head *snap_reader_head(const struct snap_reader *reader);

/* Reads the next record, whose body is valid until the next call. Returns RK_NOT_FOUND at the end of an
 * intact file (correct count and digest, no trailing data). Errors: RK_CORRUPT, those of `read`. */
RK_MUST_USE enum rk_status snap_reader_next(struct snap_reader *reader, uint8_t *ret_type,
                                            struct rk_bytes *ret_body);

/* Whether snap_reader_next() has reached the end of an intact file. */
bool snap_reader_is_over(const struct snap_reader *reader);

/* Whether the last error was caused by data after the trailer. */
bool snap_reader_goes_on(const struct snap_reader *reader);

/* Identifies a snapshot file and its contents. */
struct snap_ref {
    struct raft_entry_id id;
    uint64_t size; /* bytes */
    uint64_t digest;
};
bool snap_ref_equal(const struct snap_ref *a, const struct snap_ref *b);
/* Returns the file's ID, size and digest. Requires snap_reader_is_over() (asserted). */
struct snap_ref snap_reader_ref(const struct snap_reader *reader);

#endif
