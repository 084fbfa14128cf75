/* Paging through the history takes linear time in total. The tests count searches and pauses instead of measuring time. */
#include <inttypes.h>
#include <string.h>

#include "api/kv/history_lookahead.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

enum { KEYS = 1000, ROUNDS = 4, PAGE = 5 };

static struct api_call call;
static struct sm_versions_query query;
static char after_key[32];

/* Each call stores other flags, because a write that changes nothing creates no version. */
static void keys_put(const char *prefix, int count)
{
    static int calls;
    struct rk_buf body;

    calls++;
    rk_buf_init(&body, 1 << 20);
    for (int i = 0; i < count; i++) {
        rk_buf_append_text(
            &body, formatted("%c{\"KV\":{\"Verb\":\"set\",\"Key\":\"%s%d/%d\",\"Flags\":%d}}",
                             i % 50 == 0 ? '[' : ',', prefix, i % 3, i * 7919 % count, calls));
        if (i % 50 == 49) {
            rk_buf_append_byte(&body, ']');
            ck_assert_uint_eq(send_bytes("PUT", "/v1/txn", rk_buf_bytes(&body))->status, 200);
            rk_buf_reset(&body);
        }
    }
    rk_buf_done(&body);
}

static void setup(void)
{
    secured_open();
    secured_do("PUT history/config", "{'Enabled':true}");
    for (int round = 0; round < ROUNDS; round++) {
        keys_put("k/", KEYS);
    }
    call = (struct api_call){.lookaheads = history_lookaheads_new()};
    query = (struct sm_versions_query){.scope.is_prefix = true};
}

static void teardown(void)
{
    history_lookaheads_free(call.lookaheads);
    secured_close();
}

/* Compares the page at `page_query` with a search that has no lookahead. Returns the number of its versions. */
static uint32_t page_check(const struct sm_versions_query *page_query, struct sm_version *page)
{
    const struct sm_root root = sm_publish(harness.sm);
    struct sm_version expected[PAGE + 1];
    const uint32_t count = history_lookahead_log(&call, &root, page_query, page, PAGE + 1);

    ck_assert_uint_eq(count, sm_versions_log(&root, page_query, expected, PAGE + 1));
    for (uint32_t i = 0; i < count; i++) {
        ck_assert(page[i].position == expected[i].position &&
                  page[i].key.data == expected[i].key.data &&
                  page[i].has_value == expected[i].has_value);
    }
    return count;
}

/* Returns false after the last page. */
static bool page_next(void)
{
    struct sm_version page[PAGE + 1];

    if (page_check(&query, page) <= PAGE) {
        return false;
    }
    rk_bytes_copy((uint8_t *)after_key, page[PAGE - 1].key);
    query.after_position = page[PAGE - 1].position;
    query.after_key = (struct rk_bytes){(const uint8_t *)after_key, page[PAGE - 1].key.size};
    return true;
}

START_TEST(number_of_searches_does_not_grow_with_the_number_of_pages)
{
    uint32_t pages = 1;

    while (page_next()) {
        pages++;
    }
    ck_assert_uint_eq(pages, KEYS * ROUNDS / PAGE);
    ck_assert_uint_gt(history_lookaheads_searches(call.lookaheads), 0);
    ck_assert_uint_le(history_lookaheads_searches(call.lookaheads), 70);
}
END_TEST

START_TEST(later_pages_omit_versions_that_were_forgotten_meanwhile)
{
    ck_assert(page_next() && page_next());
    secured_do(formatted("DELETE history/kv/k/%d/?recurse", _i), "");
    keys_put("k/", 50);
    while (page_next()) {
    }
}
END_TEST

START_TEST(listings_with_the_same_cursor_do_not_share_versions)
{
    struct sm_version page[PAGE + 1];

    ck_assert(page_next() && page_next());
    struct sm_versions_query other = query;
    other.scope.key = (struct rk_bytes){(const uint8_t *)"k/1/", 4};
    (void)page_check(&other, page);
    other = query;
    other.since_index = harness.index;
    ck_assert_uint_eq(page_check(&other, page), 0);
    struct api_access nobody = {.secret = NULL};
    call.access = &nobody;
    other = query;
    other.reader = &nobody.token.rights;
    ck_assert_uint_eq(page_check(&other, page), 0);
}
END_TEST

/* The keys under a/ are newer than the index, and skipping them takes several slices. */
START_TEST(later_page_at_an_index_does_not_skip_the_earlier_keys_again)
{
    put("/v1/kv/z/1", "");
    put("/v1/kv/z/2", "");
    const uint64_t at = harness.index;
    keys_put("a/", 5 * KEYS);

    ck_assert_uint_gt(get(formatted("/v1/kv/?keys&at=%" PRIu64 "&limit=1", at))->pauses, 0);
    expect("GET", formatted("/v1/kv/?keys&at=%" PRIu64 "&limit=1&start-after=z/1", at), "", 200,
           "[\"z/2\"]");
    ck_assert_uint_eq(harness.answer.pauses, 0);
    expect("GET", formatted("/v1/kv/z/?keys&at=%" PRIu64 "&limit=1&start-after=z/2", at), "", 200,
           "[]");
    expect("GET", formatted("/v1/kv/a/?keys&at=%" PRIu64 "&limit=1&start-after=a/1", at), "", 404,
           "");
}
END_TEST

TEST_SUITE(api_paging)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, number_of_searches_does_not_grow_with_the_number_of_pages);
    tcase_add_loop_test(tcase, later_pages_omit_versions_that_were_forgotten_meanwhile, 0, 3);
    tcase_add_test(tcase, listings_with_the_same_cursor_do_not_share_versions);
    tcase_add_test(tcase, later_page_at_an_index_does_not_skip_the_earlier_keys_again);
}
