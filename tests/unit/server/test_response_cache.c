#include <stdio.h>
#include <string.h>

#include "server/response_cache.h"
#include "support/bytes.h"
#include "support/run.h"

enum { CACHE_SIZE = 1 << 20, BODY_SIZE = CACHE_SIZE / 4 - 4096 }; /* four bodies fit */

static struct response_cache cache;

static void setup(void)
{
    response_cache_init(&cache, CACHE_SIZE);
}

static void teardown(void)
{
    response_cache_done(&cache);
}

static bool has(const char *identity)
{
    return response_cache_find(&cache, bytes_of(identity)) != NULL;
}

static struct cached_response *add(const char *identity, bool is_expected_to_fit)
{
    struct cached_response *entry = response_cache_add(&cache, bytes_of(identity));

    ck_assert_ptr_nonnull(rk_buf_extend(&entry->body, BODY_SIZE));
    ck_assert(response_cache_fit(entry) == is_expected_to_fit);
    return entry;
}

START_TEST(least_recently_used_entry_is_evicted)
{
    static const char *const names[] = {"a", "b", "c", "d"};

    for (int i = 0; i < 4; i++) {
        response_cache_release(add(names[i], true));
    }
    ck_assert(has("a"));
    response_cache_release(add("e", true));
    ck_assert(!has("b"));
    ck_assert(has("a") && has("c") && has("d") && has("e") && !has("ee"));
}
END_TEST

START_TEST(replaced_entries_count_until_they_are_released)
{
    struct cached_response *sending[4];

    for (int i = 0; i < 4; i++) {
        sending[i] = add("a", true);
    }
    ck_assert_ptr_eq(response_cache_find(&cache, bytes_of("a")), sending[3]);
    struct cached_response *private = add("", false);
    ck_assert(has("a"));
    response_cache_release(sending[0]);
    ck_assert(response_cache_fit(private));
    response_cache_release(private);
    for (int i = 1; i < 4; i++) {
        response_cache_release(sending[i]);
    }
    ck_assert_uint_lt(cache.size, 2 * BODY_SIZE);
}
END_TEST

START_TEST(number_of_entries_is_limited)
{
    char name[16];

    cache.size_max = SIZE_MAX;
    for (int i = 0; i <= RESPONSE_CACHE_ENTRIES_MAX; i++) {
        (void)snprintf(name, sizeof(name), "%d", i);
        response_cache_release(response_cache_add(&cache, bytes_of(name)));
    }
    ck_assert_uint_eq(cache.count, RESPONSE_CACHE_ENTRIES_MAX);
    ck_assert(!has("0") && has("1"));
}
END_TEST

TEST_SUITE(response_cache)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, least_recently_used_entry_is_evicted);
    tcase_add_test(tcase, replaced_entries_count_until_they_are_released);
    tcase_add_test(tcase, number_of_entries_is_limited);
}
