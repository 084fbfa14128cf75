#include "schema/cache.h"

#include <pthread.h>

#include "support/run.h"

static const struct schema *add(uint64_t version, const char *text)
{
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;

    ck_assert_int_eq(schema_compile(rk_bytes_of(text), NULL, &budget, &schema, &violation), RK_OK);
    schema_cache_add(schema_cache_begin(), version, rk_bytes_of(text), schema);
    return schema;
}

static const struct schema *find(uint64_t version, const char *text)
{
    return schema_cache_find(schema_cache_begin(), version, rk_bytes_of(text));
}

/* After a restore, another schema can have the same index, size and address. */
START_TEST(entry_is_found_only_by_its_text)
{
    char text[] = "const: 1";
    const struct schema *first = add(7, text);

    text[strlen(text) - 1] = '2';
    ck_assert_ptr_null(find(7, text));
    const struct schema *second = add(7, text);
    ck_assert_ptr_eq(find(7, "const: 1"), first);
    ck_assert_ptr_eq(find(7, "const: 2"), second);
}
END_TEST

START_TEST(least_recently_used_entry_is_evicted)
{
    for (uint64_t version = 0; version <= SCHEMA_CACHE_ENTRIES_MAX; version++) {
        (void)add(version, "{}");
        ck_assert_ptr_nonnull(find(0, "{}"));
    }
    ck_assert_ptr_null(find(1, "{}"));
    ck_assert_ptr_nonnull(find(2, "{}"));
}
END_TEST

START_TEST(memory_of_compiled_patterns_counts_towards_the_limit)
{
    static const char text[] = "allOf: [&a {pattern: '(a{999}){4}'}, *a, *a, *a]";
    const uint64_t count = SCHEMA_CACHE_SIZE_MAX / schema_size(add(0, text));

    ck_assert_uint_lt(count, SCHEMA_CACHE_ENTRIES_MAX / 2);
    for (uint64_t version = 1; version <= count; version++) {
        (void)add(version, text);
    }
    ck_assert_ptr_null(find(0, text));
    ck_assert_ptr_nonnull(find(2, text));
}
END_TEST

static void *add_in_thread(void *text)
{
    (void)add(1, text);
    return NULL;
}

START_TEST(each_thread_has_its_own_cache)
{
    char text[] = "false";
    pthread_t thread;

    ck_assert_int_eq(pthread_create(&thread, NULL, add_in_thread, text), 0);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert_ptr_null(find(1, text));
}
END_TEST

TEST_SUITE(cache)
{
    tcase_add_test(tcase, entry_is_found_only_by_its_text);
    tcase_add_test(tcase, least_recently_used_entry_is_evicted);
    tcase_add_test(tcase, memory_of_compiled_patterns_counts_towards_the_limit);
    tcase_add_test(tcase, each_thread_has_its_own_cache);
}
