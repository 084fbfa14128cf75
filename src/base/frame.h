/* frame.h -- the format of a log entry, both on disk and on the wire.
 *
 * The node that receives a write encodes its payload once and reserves space for the header. The header is
 * written ("sealed") when Raft has assigned the term and index. The same bytes are stored in SQLite and
 * sent in /raft/append. All integers are little-endian.
 *
 *    header, 40 bytes                            payload, payload_size bytes
 *     0  u32 payload_size                         0  u8  type (enum raft_entry_type)
 *     4  u32 header_crc: CRC-32C of bytes         1  u8  format version (2)
 *            0..3 and 8..39                       2  u16 zero
 *     8  u64 term                                 4  body
 *    16  u64 index                               -4  u32 CRC-32C of all payload bytes before it
 *    24  u64 chain
 *    32  u64 time_ms: cluster time, set by the leader; never decreases along the log
 *
 * `chain` is a hash chain that starts at 0: chain_i = rk_frame_chain(chain_{i-1}, term, index, time,
 * payload CRC). Two logs with the same chain at an index are identical up to that index. */
#ifndef RK_BASE_FRAME_H
#define RK_BASE_FRAME_H

#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"

enum {
    RK_FRAME_HEADER_SIZE = 40,
    RK_FRAME_PREFIX_SIZE = 4, /* payload bytes before the body */
    RK_FRAME_CHECK_SIZE = 4,  /* payload CRC after the body */
    RK_FRAME_PAYLOAD_SIZE_MIN = RK_FRAME_PREFIX_SIZE + RK_FRAME_CHECK_SIZE,
    RK_FRAME_VERSION = 2,
};

/* A decoded frame. */
struct rk_frame {
    uint64_t term;
    uint64_t index;
    uint64_t chain;
    uint64_t time_ms; /* cluster time */
    uint32_t payload_crc;
    uint8_t type;
    struct rk_bytes payload; /* type, version, body and CRC; points into the frame */
    struct rk_bytes body;    /* the encoded command; points into the frame */
};

/* An entry's position in the log, as input to rk_frame_seal(). */
struct rk_frame_place {
    uint64_t term;
    uint64_t index;
    uint64_t time_ms;
    uint64_t chain_previous;
};

/* Starts a frame at the end of `buf`: room for the header, then the payload's prefix. The caller
 * appends the body and calls rk_frame_end() with the offset this returns. */
size_t rk_frame_begin(struct rk_buf *buf, uint8_t type);

/* Completes the frame that begins at `offset` by appending the payload CRC. */
void rk_frame_end(struct rk_buf *buf, size_t offset);

/* Returns a slice of the body of a frame completed by rk_frame_end(), without verifying it. */
struct rk_bytes rk_frame_body(struct rk_bytes frame);

/* Writes the header of a frame completed by rk_frame_end(). `size` includes the header. Returns the new
 * chain value. */
uint64_t rk_frame_seal(uint8_t *frame, uint32_t size, const struct rk_frame_place *place);

/* Hashes `chain_previous` with the entry's term, index, time_ms and payload_crc. Never returns 0. */
uint64_t rk_frame_chain(uint64_t chain_previous, const struct rk_frame *entry);

/* Decodes the first frame in `bytes` and verifies its size (RK_FRAME_SIZE_MAX), CRCs and version, but not
 * its chain. *ret_size is the frame's total size. Errors: RK_CORRUPT; the outputs are then unchanged. */
RK_MUST_USE enum rk_status rk_frame_read(struct rk_bytes bytes, struct rk_frame *ret,
                                         uint32_t *ret_size);

/* Checks a payload without a header (a forwarded write): size, version, CRC. Fills type,
 * payload_crc, payload and body of *ret. Errors: RK_CORRUPT; *ret is then untouched. */
RK_MUST_USE enum rk_status rk_frame_read_payload(struct rk_bytes payload, struct rk_frame *ret);

#endif
