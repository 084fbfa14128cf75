/* Memory is returned to the operating system after the state shrinks. */
#include "server/heap_trim.h"

#include <dirent.h>
#include <malloc.h>
#include <poll.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "support/run.h"

enum { MIB = 1 << 20, ITEMS = 200 * 1000, ITEM_SIZE = 300, PATIENCE_MS = 20000 };

static struct heap_trim trim;

START_TEST(what_was_deleted_is_told_once_and_when_all_is_gone)
{
    ck_assert_uint_eq(heap_trim_due(&trim, 300 * (uint64_t)MIB), 0);
    ck_assert_uint_eq(heap_trim_due(&trim, 200 * (uint64_t)MIB), 0);
    ck_assert_uint_eq(heap_trim_due(&trim, 100 * (uint64_t)MIB), 0);
    ck_assert_uint_eq(heap_trim_due(&trim, 100 * (uint64_t)MIB), 200 * (uint64_t)MIB);
    ck_assert_uint_eq(heap_trim_due(&trim, 100 * (uint64_t)MIB), 0);
}
END_TEST

START_TEST(little_that_was_deleted_is_not_worth_it)
{
    ck_assert_uint_eq(heap_trim_due(&trim, 30 * MIB), 0);
    ck_assert_uint_eq(heap_trim_due(&trim, 15 * MIB), 0);
    ck_assert_uint_eq(heap_trim_due(&trim, 15 * MIB), 0);
}
END_TEST

static uint64_t resident_bytes(void)
{
    unsigned long pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");

    ck_assert_ptr_nonnull(file);
    /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the kernel wrote it */
    ck_assert_int_eq(fscanf(file, "%*u %lu", &pages), 1);
    (void)fclose(file);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* The last item stays allocated, which prevents glibc from releasing the memory below it. */
START_TEST(memory_between_what_is_in_use_goes_back)
{
    static char *items[ITEMS];
    const uint64_t until_ms = rk_monotonic_ms() + PATIENCE_MS;

    rk_heap_tune();
    for (int i = 0; i < ITEMS; i++) {
        items[i] = rk_heap_alloc(ITEM_SIZE);
        for (int j = 0; j < ITEM_SIZE; j++) {
            items[i][j] = 'x';
        }
    }
    for (int i = 0; i + 1 < ITEMS; i++) {
        rk_heap_free(items[i]);
    }
    const uint64_t before = resident_bytes();
    if (mallinfo2().fordblks >= (size_t)ITEMS * ITEM_SIZE) { /* false under a sanitizer */
        heap_trim_start((uint64_t)ITEMS * ITEM_SIZE);
        while (resident_bytes() > before / 2 && rk_monotonic_ms() < until_ms) {
            (void)poll(NULL, 0, 1);
        }
        ck_assert_uint_le(resident_bytes(), before / 2);
    }
    ck_assert_int_eq(items[ITEMS - 1][ITEM_SIZE - 1], 'x');
    rk_heap_free(items[ITEMS - 1]);
}
END_TEST

static uint32_t threads_count(void)
{
    DIR *tasks = opendir("/proc/self/task");
    uint32_t count = 0;

    ck_assert_ptr_nonnull(tasks);
    while (readdir(tasks) != NULL) {
        count++;
    }
    (void)closedir(tasks);
    return count - 2; /* . and .. */
}

/* Trimming allocates temporarily, and must cope with an address space limit. */
START_TEST(process_that_may_not_grow_keeps_its_memory_and_goes_on)
{
    const struct rlimit little = {.rlim_cur = 256 * MIB, .rlim_max = RLIM_INFINITY};
    const uint64_t until_ms = rk_monotonic_ms() + PATIENCE_MS;

    rk_heap_tune();
    rk_heap_free(rk_heap_alloc(MIB));
    if (mallinfo2().arena > 0) { /* false under a sanitizer, which needs far more memory */
        const uint32_t threads_before = threads_count(); /* qemu-user has one of its own */
        ck_assert_int_eq(setrlimit(RLIMIT_AS, &little), 0);
        heap_trim_start(1024 * (uint64_t)MIB);
        while (threads_count() > threads_before && rk_monotonic_ms() < until_ms) {
            (void)poll(NULL, 0, 1);
        }
        ck_assert_uint_eq(threads_count(), threads_before);
    }
}
END_TEST

static void set_up(void)
{
    trim = (struct heap_trim){0};
}

TEST_SUITE(heap_trim)
{
    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_test(tcase, what_was_deleted_is_told_once_and_when_all_is_gone);
    tcase_add_test(tcase, little_that_was_deleted_is_not_worth_it);
    tcase_add_test(tcase, memory_between_what_is_in_use_goes_back);
    tcase_add_test(tcase, process_that_may_not_grow_keeps_its_memory_and_goes_on);
}
