#include "base/codec.h"
#include "support/run.h"

static const uint8_t record[] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 0xff, 'a', 'b'};

START_TEST(integers_are_written_little_endian_until_the_buffer_is_full)
{
    struct rk_buf out;

    rk_buf_init(&out, 15);
    rk_write_u16(&out, 0x0302);
    rk_write_u32(&out, 0x07060504);
    rk_write_u64(&out, 0xff0e0d0c0b0a0908);
    ck_assert_int_eq(rk_buf_status(&out), RK_OK);
    rk_write_u16(&out, 0);
    ck_assert_int_eq(rk_buf_status(&out), RK_TOO_LARGE);
    ck_assert_uint_eq(out.size, 14);
    ck_assert_mem_eq(out.data, &record[1], out.size);
    rk_buf_done(&out);
}
END_TEST

/* The record has 16 bytes, and the input has _i. */
START_TEST(only_input_of_the_exact_size_is_accepted)
{
    struct rk_reader in = {.rest = {_i > 0 ? record : NULL, (uint32_t)_i}};

    ck_assert_uint_eq(rk_read_bytes(&in, 0).size, 0);
    ck_assert_uint_eq(rk_read_u8(&in, 0, UINT8_MAX), _i >= 1 ? 1 : 0);
    ck_assert_uint_eq(rk_read_u16(&in, 0, UINT16_MAX), _i >= 3 ? 0x0302 : 0);
    ck_assert_uint_eq(rk_read_u32(&in, 0, UINT32_MAX), _i >= 7 ? 0x07060504 : 0);
    ck_assert_uint_eq(rk_read_u64(&in, 0, UINT64_MAX), _i >= 15 ? 0xff0e0d0c0b0a0908 : 0);
    ck_assert_ptr_eq(rk_read_bytes(&in, 1).data, _i >= 16 ? &record[15] : NULL);
    ck_assert_int_eq(rk_read_end(&in), _i == 16 ? RK_OK : RK_CORRUPT);
}
END_TEST

/* One of three fields is just below or just above its range. */
START_TEST(a_value_out_of_range_fails_all_later_reads)
{
    struct rk_reader in = {.rest = {record, 3}};
    const int bad = _i / 2;
    const int shift = _i % 2 == 0 ? 1 : -1;

    for (int i = 0; i < 3; i++) {
        const uint8_t allowed = (uint8_t)(record[i] + (i == bad ? shift : 0));
        ck_assert_uint_eq(rk_read_u8(&in, allowed, allowed), i < bad ? record[i] : 0);
    }
    ck_assert_int_eq(rk_read_end(&in), RK_CORRUPT);
}
END_TEST

TEST_SUITE(codec)
{
    tcase_add_test(tcase, integers_are_written_little_endian_until_the_buffer_is_full);
    tcase_add_loop_test(tcase, only_input_of_the_exact_size_is_accepted, 0, sizeof(record) + 1);
    tcase_add_loop_test(tcase, a_value_out_of_range_fails_all_later_reads, 0, 6);
}
