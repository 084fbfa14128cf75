#include "server/heap_trim.h"

#include <pthread.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/heap.h"
#include "base/thread.h"

enum {
    WORTH_BYTES = 16 << 20,
    BLOCK_SIZE = 256 << 10,
    NICENESS = 19,
};

struct block {
    struct block *next;
};

uint64_t heap_trim_due(struct heap_trim *trim, uint64_t state_bytes)
{
    const bool is_shrinking = state_bytes < trim->last;

    trim->last = state_bytes;
    if (state_bytes > trim->greatest) {
        trim->greatest = state_bytes;
    }
    if (is_shrinking || trim->greatest - state_bytes < WORTH_BYTES) {
        return 0;
    }
    const uint64_t found = trim->greatest - state_bytes;
    trim->greatest = state_bytes;
    return found;
}

/* Releases the block's pages, except those that hold its link or are shared with neighbouring chunks. */
static void drop_pages(struct block *block)
{
    const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    const uintptr_t begin = ((uintptr_t)(block + 1) + page - 1) & ~(page - 1);
    const uintptr_t end = ((uintptr_t)block + BLOCK_SIZE) & ~(page - 1);

    (void)madvise((void *)begin, end - begin, MADV_DONTNEED);
}

/* Frees the blocks only at the end, so that the allocator cannot return the same block twice. */
static void sweep(uint64_t left)
{
    struct block *held = NULL;

    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), NICENESS);
    for (; left >= BLOCK_SIZE; left -= BLOCK_SIZE) {
        struct block *block = rk_heap_alloc(BLOCK_SIZE);
        drop_pages(block);
        block->next = held;
        held = block;
    }
    while (held != NULL) {
        struct block *next = held->next;
        rk_heap_free(held);
        held = next;
    }
}

struct sweeps {
    uint64_t bytes;
    uint32_t left_count;
};

/* Sweeps one malloc arena per thread. New threads get arenas round-robin, but reuse an exited thread's
 * first, so each thread stays alive until its successors finish. The last one frees `context`. */
static void *sweep_and_pass_on(void *context)
{
    struct sweeps *sweeps = context;
    pthread_t next;

    sweep(sweeps->bytes);
    sweeps->left_count--;
    if (sweeps->left_count > 0 &&
        rk_thread_start(&next, "rk-trim", sweep_and_pass_on, sweeps) == RK_OK) {
        (void)pthread_join(next, NULL);
    } else {
        rk_heap_free(sweeps);
    }
    return NULL;
}

/* A sweep temporarily grows an arena that has less free memory, and a failed allocation is fatal. */
static bool may_grow(uint64_t bytes)
{
    void *room = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    return room != MAP_FAILED && munmap(room, bytes) == 0;
}

/* Skips the trim if no thread can be created. */
void heap_trim_start(uint64_t bytes)
{
    if (bytes < BLOCK_SIZE || !may_grow(RK_HEAP_ARENAS * bytes)) {
        return;
    }
    struct sweeps *sweeps = rk_heap_alloc(sizeof(*sweeps));
    pthread_t thread;
    *sweeps = (struct sweeps){.bytes = bytes, .left_count = RK_HEAP_ARENAS};
    if (rk_thread_start(&thread, "rk-trim", sweep_and_pass_on, sweeps) == RK_OK) {
        (void)pthread_detach(thread);
    } else {
        rk_heap_free(sweeps);
    }
}
