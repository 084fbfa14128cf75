/* heap_trim.h -- returns memory to the operating system after the state has shrunk.
 *
 * Freed chunks lie between chunks in use, so the allocator keeps them. malloc_trim() would release them, but it holds
 * the heap's lock throughout: 0.4 s of processor time for 300 MB, during which no Raft heartbeat is sent. This module
 * instead allocates the free memory in blocks, drops their pages and frees the blocks again. Another thread that
 * allocates waits for one block at most.
 *
 * Thread: the owner of the struct, which polls once a second.
 */
#ifndef RK_SERVER_HEAP_TRIM_H
#define RK_SERVER_HEAP_TRIM_H

#include <stdint.h>

struct heap_trim {
    uint64_t greatest; /* largest size of the state since the last trim, in bytes */
    uint64_t last;
};

/* Takes the current size of the state. Once the state has stopped shrinking, returns by how much it shrank, one time.
 * Returns 0 if a trim is not worthwhile. */
uint64_t heap_trim_due(struct heap_trim *trim, uint64_t state_bytes);

/* Releases up to `bytes` from each of the heap's arenas, in threads of the lowest priority. Returns at once. */
void heap_trim_start(uint64_t bytes);

#endif
