#include "base/heap.h"

#include <malloc.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/assert.h"
#include "base/log.h"

enum {
    TOP_KEPT = 1 << 20, /* threads that come and go between a few sizes make glibc grow and trim */
    TOP_TRIMMED = 4 << 20, /* its arenas many times a second: a margin at the top stops that */
    MAPPED_SIZE = 4 << 20, /* what is larger is the system's own business */
};

/* glibc maps 128 MiB for a moment to create or extend a secondary arena. If RLIMIT_AS prevents
 * that, it maps a whole page for each allocation, however small. */
static bool is_address_space_scarce(void)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < UINT64_C(2) << 30;
}

/* By itself glibc maps each buffer of 128 KiB or more anew, and the system clears and enters it page by
 * page: of a value of 500 KB, copied a few times on its way, that was three quarters of the cost. */
void rk_heap_tune(void)
{
    (void)mallopt(M_ARENA_MAX, is_address_space_scarce() ? 1 : RK_HEAP_ARENAS);
    (void)mallopt(M_TOP_PAD, TOP_KEPT);
    (void)mallopt(M_TRIM_THRESHOLD, TOP_TRIMMED);
    (void)mallopt(M_MMAP_THRESHOLD, MAPPED_SIZE);
}

/* malloc(0) and realloc(p, 0) may answer NULL, which would read as a failure. */
static size_t at_least_one(size_t size)
{
    return size == 0 ? 1 : size;
}

_Noreturn void rk_heap_exhausted(const char *detail)
{
    char text[128];

    (void)snprintf(text, sizeof(text), "out of memory: %s", detail);
    rk_log_last_words(text);
    abort();
}

static void *checked(void *memory, size_t size)
{
    if (memory == NULL) {
        char text[64];
        (void)snprintf(text, sizeof(text), "%zu bytes were wanted", size);
        rk_heap_exhausted(text);
    }
    return memory;
}

void *rk_heap_alloc(size_t size)
{
    return checked(malloc(at_least_one(size)), size);
}

void *rk_heap_zalloc(size_t count, size_t size)
{
    RK_ASSERT(size == 0 || count <= SIZE_MAX / size);
    return checked(calloc(1, at_least_one(count * size)), count * size);
}

void *rk_heap_realloc(void *memory, size_t size)
{
    return checked(realloc(memory, at_least_one(size)), size);
}

char *rk_heap_text(const char *text)
{
    const size_t size = strlen(text) + 1;
    return memcpy(rk_heap_alloc(size), text, size);
}

void rk_heap_free(void *memory)
{
    free(memory);
}
