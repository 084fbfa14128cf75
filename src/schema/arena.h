/* arena.h -- memory that is allocated in small pieces and freed all at once. */
#ifndef RK_SCHEMA_ARENA_H
#define RK_SCHEMA_ARENA_H

#include <stddef.h>

#include "base/bytes.h"

/* Zero-initialize before the first use. */
struct arena {
    struct arena_block *blocks;
    uint8_t *next;
    size_t free_size;
    size_t size; /* total size of all blocks */
};

/* Returns uninitialized memory that is aligned to 8 bytes. */
void *arena_alloc(struct arena *arena, size_t size) __attribute__((returns_nonnull));
/* The result's `data` is never NULL. */
struct rk_bytes arena_copy(struct arena *arena, struct rk_bytes bytes);
void arena_done(struct arena *arena);

#endif
