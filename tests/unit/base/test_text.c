#include <ctype.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/equal.h"
#include "base/hex.h"
#include "base/net/origin.h"
#include "base/utf8.h"
#include "support/run.h"

#define BYTES(text) ((struct rk_bytes){(const uint8_t *)(text), sizeof(text) - 1})

START_TEST(every_character_survives_encoding_and_no_surrogate_does)
{
    uint32_t wrong_count = 0;

    for (uint32_t code = 0; code <= 0x10ffff; code++) {
        uint8_t bytes[RK_UTF8_SIZE_MAX];
        uint32_t decoded = 0;
        const uint32_t size = rk_utf8_encode(code, bytes);
        const uint32_t taken = rk_utf8_decode((struct rk_bytes){bytes, size}, &decoded);
        wrong_count +=
            code >= 0xd800 && code < 0xe000 ? taken != 0 : taken != size || decoded != code;
        wrong_count += rk_utf8_size(bytes, size - 1) != 0;
    }
    ck_assert_uint_eq(wrong_count, 0);
}
END_TEST

START_TEST(text_ends_at_the_first_nul_or_invalid_byte)
{
    ck_assert_uint_eq(rk_utf8_text_size((struct rk_bytes){0}), 0);
    ck_assert_uint_eq(rk_utf8_text_size(BYTES("x\xc3\xa9")), 3);
    ck_assert_uint_eq(rk_utf8_text_size(BYTES("x\0\xff")), 1);
    ck_assert_uint_eq(rk_utf8_text_size(BYTES("x\xe9y\0")), 1);
    ck_assert_uint_eq(rk_utf8_text_size(BYTES("x\xc0\x80")), 1);
    ck_assert_uint_eq(rk_utf8_text_size(BYTES("x\xed\xa0\x80")), 1);
    ck_assert_uint_eq(rk_utf8_text_size(BYTES("x\xf4\x90\x80\x80")), 1);
}
END_TEST

START_TEST(only_one_whole_mark_is_skipped)
{
    ck_assert_uint_eq(rk_utf8_skip_mark((struct rk_bytes){0}).size, 0);
    ck_assert_uint_eq(rk_utf8_skip_mark(BYTES("\xef\xbb")).size, 2);
    ck_assert(rk_bytes_equal_text(rk_utf8_skip_mark(BYTES(RK_UTF8_MARK RK_UTF8_MARK "x")),
                                  RK_UTF8_MARK "x"));
}
END_TEST

START_TEST(hex_digits_agree_with_the_c_library)
{
    for (int byte = 0; byte < 256; byte++) {
        const char text[] = {(char)byte, '\0'};
        ck_assert_uint_eq(rk_hex_value((uint8_t)byte),
                          isxdigit(byte) ? strtoul(text, NULL, 16) : RK_HEX_NONE);
    }
}
END_TEST

static const struct {
    const char *address;
    const char *bare_host;
    const char *suffix;
    int32_t port;
} addresses[] = {
    {"a:80", "a", ":80", 80},
    {"a", "a", "", -1},
    {"", "", "", -1},
    {":0", "", ":0", 0},
    {"a:", "a", ":", -1},
    {"a:65536", "a", ":65536", -1},
    {"[::1]", "::1", "", -1},
    {"[:1", "[", ":1", 1},
    {"[fe80::1%eth0]:65535", "fe80::1%eth0", ":65535", 65535},
};

START_TEST(address_is_split_at_its_port)
{
    const struct rk_address_parts parts = rk_address_split(addresses[_i].address);

    ck_assert(rk_bytes_equal_text(parts.bare_host, addresses[_i].bare_host));
    ck_assert_str_eq(parts.suffix, addresses[_i].suffix);
    ck_assert_ptr_eq(parts.suffix, addresses[_i].address + parts.host.size);
    ck_assert_int_eq(parts.port, addresses[_i].port);
}
END_TEST

TEST_SUITE(text)
{
    tcase_add_test(tcase, every_character_survives_encoding_and_no_surrogate_does);
    tcase_add_test(tcase, text_ends_at_the_first_nul_or_invalid_byte);
    tcase_add_test(tcase, only_one_whole_mark_is_skipped);
    tcase_add_test(tcase, hex_digits_agree_with_the_c_library);
    tcase_add_loop_test(tcase, address_is_split_at_its_port, 0, RK_COUNT_OF(addresses));
}
