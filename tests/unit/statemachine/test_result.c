/* Encoding of command results for transfer between nodes. */
#include <check.h>
#include <stdlib.h>

#include "statemachine/result.h"
#include "support/run.h"

static struct rk_buf buf;

static void setup(void)
{
    rk_buf_init(&buf, SM_RESULT_SIZE_MAX);
}

static void teardown(void)
{
    rk_buf_done(&buf);
}

START_TEST(result_is_encoded_as_in_version_2)
{
    static const uint8_t expected[] = {2, 2, 0, 0, 1, 2, 0, 0, 0, 0, 0, 0, 7, 0,   0,
                                       0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 104, 105};
    struct sm_result result = {
        .reason = SM_LOCK_HELD, .index = 513, .modify_index = 7, .fence = 256};
    rk_buf_init(&result.body, 16);
    rk_buf_append_text(&result.body, "hi");
    sm_result_encode(&result, &buf);
    sm_result_done(&result);
    ck_assert_uint_eq(buf.size, sizeof(expected));
    ck_assert_mem_eq(buf.data, expected, sizeof(expected));
}
END_TEST

START_TEST(result_comes_back_whole)
{
    struct sm_result result;
    sm_result_init(&result);
    result.index = UINT64_MAX;
    result.modify_index = 3;
    result.fence = 2;
    rk_buf_append_text(&result.body, "body");
    sm_result_encode(&result, &buf);
    sm_result_done(&result);
    sm_result_init(&result);
    ck_assert_int_eq(sm_result_decode(rk_buf_bytes(&buf), &result), RK_OK);
    ck_assert(result.accepted);
    ck_assert_uint_eq(result.index, UINT64_MAX);
    ck_assert_uint_eq(result.modify_index, 3);
    ck_assert_uint_eq(result.fence, 2);
    ck_assert_uint_eq(result.body.size, 4);
    ck_assert_mem_eq(result.body.data, "body", 4);
    sm_result_done(&result);
}
END_TEST

START_TEST(result_of_wrong_size_or_content_is_corrupt)
{
    struct sm_result result = {.index = 5};
    sm_result_encode(&(struct sm_result){.accepted = true}, &buf);
    const struct rk_bytes short_by_one = {.data = buf.data, .size = SM_RESULT_FIXED_SIZE - 1};
    ck_assert_int_eq(sm_result_decode(short_by_one, &result), RK_CORRUPT);
    for (uint32_t i = 0; i < 4; i++) {
        buf.data[i] ^= 0x82;
        ck_assert_int_eq(sm_result_decode(rk_buf_bytes(&buf), &result), RK_CORRUPT);
        buf.data[i] ^= 0x82;
    }
    ck_assert_uint_eq(result.index, 5);
}
END_TEST

TEST_SUITE(result)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, result_is_encoded_as_in_version_2);
    tcase_add_test(tcase, result_comes_back_whole);
    tcase_add_test(tcase, result_of_wrong_size_or_content_is_corrupt);
}
