/* buf.h -- a growable byte buffer with a mandatory size limit.
 *
 * An append that would exceed the limit fails, and so do all later appends until rk_buf_reset(). Callers
 * can therefore append freely and check rk_buf_status() once at the end.
 *
 * Thread: the owner's. Memory: allocated with rk_heap and freed by rk_buf_done(). */
#ifndef RK_BASE_BUF_H
#define RK_BASE_BUF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { RK_U64_DIGITS_MAX = 20 };

struct rk_buf {
    uint8_t *data;   /* NULL while capacity is 0 */
    size_t size;     /* bytes in use */
    size_t capacity; /* bytes allocated, <= size_max */
    size_t size_max;
    bool overflowed; /* an append failed; earlier data is intact */
    bool is_lent;    /* `data` is borrowed; see rk_buf_lend() */
};

/* Makes an empty buffer; nothing is allocated yet. */
void rk_buf_init(struct rk_buf *buf, size_t size_max);

/* Provides initial storage to a buffer that has none (asserted). The buffer allocates only when it
 * outgrows `size`. `memory` must outlive the contents. Check is_lent before taking ownership of `data`. */
void rk_buf_lend(struct rk_buf *buf, void *memory, size_t size);

/* Frees the bytes; the buffer may be initialised again. */
void rk_buf_done(struct rk_buf *buf);

/* Empties the buffer and clears its overflow flag, but keeps its memory. */
void rk_buf_reset(struct rk_buf *buf);

/* RK_OK, or RK_TOO_LARGE once an append was refused. */
RK_MUST_USE enum rk_status rk_buf_status(const struct rk_buf *buf);

/* Allocates room for `size` more bytes, or up to the ceiling, so that appending them in pieces does not move the data. */
void rk_buf_reserve(struct rk_buf *buf, size_t size);

/* Appends `size` bytes; `data` may be NULL when size is 0. */
void rk_buf_append(struct rk_buf *buf, const void *data, size_t size);
void rk_buf_append_byte(struct rk_buf *buf, uint8_t byte);
void rk_buf_append_text(struct rk_buf *buf, const char *text); /* without its NUL */
void rk_buf_append_u64(struct rk_buf *buf, uint64_t value);    /* decimal */
void rk_buf_append_i64(struct rk_buf *buf, int64_t value);     /* decimal */
void rk_buf_append_hex64(struct rk_buf *buf, uint64_t value);  /* 16 lower-case digits */

/* Appends formatted text, without its NUL. Like every append, it adds all of the text or none of it.
 * Use the other appends on hot paths, in deterministic code, and for bytes that can contain NUL. */
void rk_buf_printf(struct rk_buf *buf, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Writes `value` in decimal at `text`, without a NUL; returns how many digits it has. */
uint32_t rk_u64_write(uint64_t value, char text[RK_U64_DIGITS_MAX]);

/* Grows the buffer by `size` bytes and returns a pointer to them, valid until the next call on `buf`.
 * Returns NULL and sets `overflowed` if they do not fit. */
uint8_t *rk_buf_extend(struct rk_buf *buf, size_t size);

/* Copies up to `size` bytes from *offset and advances *offset. Returns the count, or 0 at the end. */
size_t rk_buf_read(const struct rk_buf *buf, size_t *offset, uint8_t *data, size_t size);

/* Returns the contents, valid until the next call on `buf`. Asserts size <= UINT32_MAX. */
struct rk_bytes rk_buf_bytes(const struct rk_buf *buf);

#endif
