#include "schema/arena.h"

#include "base/heap.h"

enum { BLOCK_SIZE = 16 << 10 };

struct arena_block {
    struct arena_block *next;
    uint64_t data[];
};

static void *add_block(struct arena *arena, size_t size)
{
    struct arena_block *block = rk_heap_alloc(sizeof(*block) + size);

    block->next = arena->blocks;
    arena->blocks = block;
    arena->size += size;
    return block->data;
}

void *arena_alloc(struct arena *arena, size_t size)
{
    size = (size + 7) / 8 * 8;
    if (size > BLOCK_SIZE / 4) {
        return add_block(arena, size);
    }
    if (arena->next == NULL || size > arena->free_size) {
        arena->next = add_block(arena, BLOCK_SIZE);
        arena->free_size = BLOCK_SIZE;
    }
    void *memory = arena->next;
    arena->next += size;
    arena->free_size -= size;
    return memory;
}

struct rk_bytes arena_copy(struct arena *arena, struct rk_bytes bytes)
{
    uint8_t *data = arena_alloc(arena, bytes.size);

    rk_bytes_copy(data, bytes);
    return (struct rk_bytes){.data = data, .size = bytes.size};
}

void arena_done(struct arena *arena)
{
    while (arena->blocks != NULL) {
        struct arena_block *next = arena->blocks->next;
        rk_heap_free(arena->blocks);
        arena->blocks = next;
    }
    *arena = (struct arena){0};
}
