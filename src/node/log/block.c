#include "node/log/block.h"

#include "base/assert.h"
#include "base/heap.h"

struct block *block_take(struct rk_buf *buf)
{
    struct block *block = rk_heap_alloc(sizeof(*block));

    RK_ASSERT(!buf->is_lent);
    *block =
        (struct block){.refs = 1, .size = buf->size, .capacity = buf->capacity, .data = buf->data};
    rk_buf_init(buf, buf->size_max);
    return block;
}

struct block *block_new(size_t capacity)
{
    struct block *block = rk_heap_alloc(sizeof(*block));

    *block = (struct block){.refs = 1, .capacity = capacity, .data = rk_heap_alloc(capacity)};
    return block;
}

struct rk_bytes block_append(struct block *block, struct rk_bytes bytes)
{
    uint8_t *copy = block->data + block->size;

    RK_ASSERT(bytes.size <= block->capacity - block->size);
    rk_bytes_copy(copy, bytes);
    block->size += bytes.size;
    return (struct rk_bytes){.data = copy, .size = bytes.size};
}

struct block *block_ref(struct block *block)
{
    RK_ASSERT(block->refs > 0);
    block->refs++;
    return block;
}

void block_unref(struct block *block)
{
    if (block == NULL) {
        return;
    }
    RK_ASSERT(block->refs > 0);
    block->refs--;
    if (block->refs == 0) {
        rk_heap_free(block->data);
        rk_heap_free(block);
    }
}
