/* block.h -- a reference-counted buffer: the body of an append request, or the frames of proposals. The
 * log cache (tail.h) and disk jobs hold references. The count is not atomic, because only the node thread
 * changes it.
 *
 * Thread: the node thread. The disk thread reads the blocks that a job refers to. */
#ifndef RK_NODE_LOG_BLOCK_H
#define RK_NODE_LOG_BLOCK_H

#include <stdint.h>

#include "base/buf.h"

struct block {
    uint32_t refs;
    uint32_t cached_count; /* the number of log cache entries in this block */
    size_t size;
    size_t capacity; /* the bytes allocated for `data` */
    uint8_t *data;
};

/* Takes over the buffer's memory and leaves the buffer empty. The new block has one reference. */
struct block *block_take(struct rk_buf *buf);
/* Returns an empty block with one reference, to be filled with block_append(). */
struct block *block_new(size_t capacity);
/* Copies `bytes`, which must fit, to the end of the block and returns the copy. The earlier bytes do not move. */
struct rk_bytes block_append(struct block *block, struct rk_bytes bytes);
struct block *block_ref(struct block *block); /* returns its argument */
void block_unref(struct block *block);        /* NULL is allowed */

#endif
