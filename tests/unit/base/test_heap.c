/* The allocator under a limit on the address space. */
#include "base/heap.h"

#include <sys/resource.h>

#include "base/thread.h"
#include "support/run.h"

enum { LIMIT_BYTES = 64 << 20, BLOCKS_COUNT = 50000 };

static void *allocate_small_blocks(void *context)
{
    static void *volatile blocks[BLOCKS_COUNT];

    for (uint32_t i = 0; i < BLOCKS_COUNT; i++) {
        blocks[i] = rk_heap_alloc(16);
    }
    for (uint32_t i = 0; i < BLOCKS_COUNT; i++) {
        rk_heap_free(blocks[i]);
    }
    return context;
}

/* At a page each, the blocks would exceed the limit and abort the process. */
START_TEST(small_blocks_share_pages_when_no_second_arena_fits)
{
    pthread_t thread;

    ck_assert_int_eq(setrlimit(RLIMIT_AS, &(struct rlimit){LIMIT_BYTES, LIMIT_BYTES}), 0);
    rk_heap_tune();
    ck_assert_int_eq(rk_thread_start(&thread, "test", allocate_small_blocks, NULL), RK_OK);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
}
END_TEST

TEST_SUITE(heap)
{
    /* A sanitizer has its own allocator, and cannot run under such a limit. */
    if (!TEST_IS_SANITIZED) {
        tcase_add_test(tcase, small_blocks_share_pages_when_no_second_arena_fits);
    }
}
