/* Parsing of user-typed durations and sizes. Ambiguous input is rejected. */
#include "base/text/typed.h"

#include <string.h>

#include "support/run.h"

#define COUNT(cases) ((int)(sizeof(cases) / sizeof((cases)[0])))

enum { UNTOUCHED = 4711 };

#define MS(count) ((int64_t)(count) * 1000000)

static const struct duration_case {
    const char *text;
    enum rk_status status;
    int64_t ns;
} duration_cases[] = {
    {"400ms", RK_OK, MS(400)},
    {"1m30s", RK_OK, MS(90000)},
    {"0", RK_OK, 0},
    {"10 s", RK_OK, MS(10000)},
    {"10\xc2\xa0s", RK_OK, MS(10000)},
    {"10S", RK_OK, MS(10000)},
    {"250 MS", RK_OK, MS(250)},
    {"5min", RK_OK, MS(300000)},
    {"1h 30 min", RK_OK, MS(5400000)},
    {"1.5 seconds", RK_OK, MS(1500)},
    {"2 days", RK_OK, MS(172800000)},
    {" 3s ", RK_OK, MS(3000)},
    {"", RK_INVALID, 0},
    {"10", RK_INVALID, 0},
    {"s", RK_INVALID, 0},
    {"10 parsecs", RK_INVALID, 0},
    {"10 s, 5 ms", RK_INVALID, 0},
    {"1 .5s", RK_INVALID, 0},
    {"1,5s", RK_INVALID, 0},
    {"106752 d", RK_TOO_LARGE, 0},
};

START_TEST(duration_is_what_people_mean)
{
    const struct duration_case *c = &duration_cases[_i];
    int64_t ns = UNTOUCHED;
    ck_assert_msg(rk_typed_duration(c->text, &ns) == c->status, "status of \"%s\"", c->text);
    ck_assert_int_eq(ns, c->status == RK_OK ? c->ns : UNTOUCHED);
}
END_TEST

static const struct size_case {
    const char *text;
    enum rk_status status;
    uint64_t bytes;
} size_cases[] = {
    {"4096", RK_OK, 4096},
    {"0", RK_OK, 0},
    {"512KiB", RK_OK, 512 * 1024},
    {"512 KiB", RK_OK, 512 * 1024},
    {"512K", RK_OK, 512 * 1024},
    {"512k", RK_OK, 512 * 1024},
    {"512 kB", RK_OK, 512 * 1024},
    {"8mib", RK_OK, 8 * 1024 * 1024},
    {"1GiB", RK_OK, 1024 * 1024 * 1024},
    {"1.5 MiB", RK_OK, 1536 * 1024},
    {"100 bytes", RK_OK, 100},
    {"17179869182GiB", RK_OK, (uint64_t)17179869182 << 30},
    {"17179869184GiB", RK_TOO_LARGE, 0},
    {"18446744073709551616", RK_TOO_LARGE, 0},
    {"", RK_INVALID, 0},
    {"KiB", RK_INVALID, 0},
    {"8MiBs", RK_INVALID, 0},
    {"-1", RK_INVALID, 0},
    {"1.5", RK_INVALID, 0},
    {"1.0001KiB", RK_INVALID, 0},
    {"1.2.3MiB", RK_INVALID, 0},
    {"1,024", RK_INVALID, 0},
};

START_TEST(size_is_what_people_mean)
{
    const struct size_case *c = &size_cases[_i];
    uint64_t bytes = UNTOUCHED;
    ck_assert_msg(rk_typed_size(c->text, &bytes) == c->status, "status of \"%s\"", c->text);
    ck_assert_uint_eq(bytes, c->status == RK_OK ? c->bytes : UNTOUCHED);
}
END_TEST

START_TEST(number_alone_lacks_its_unit)
{
    ck_assert(rk_typed_lacks_unit("10"));
    ck_assert(rk_typed_lacks_unit(" 1.5 "));
    ck_assert(!rk_typed_lacks_unit("10s"));
    ck_assert(!rk_typed_lacks_unit("0"));
    ck_assert(!rk_typed_lacks_unit("ten"));
    ck_assert(!rk_typed_lacks_unit(""));
}
END_TEST

START_TEST(distance_counts_slips_of_the_finger)
{
    ck_assert_uint_eq(rk_typed_distance("node-id", "node-id"), 0);
    ck_assert_uint_eq(rk_typed_distance("timeot", "timeout"), 1);
    ck_assert_uint_eq(rk_typed_distance("jion", "join"), 1);
    ck_assert_uint_eq(rk_typed_distance("datadirr", "data-dir"), 2);
    ck_assert_uint_eq(rk_typed_distance("", "join"), 4);
    ck_assert_uint_eq(rk_typed_distance("join", ""), 4);
}
END_TEST

START_TEST(distance_of_long_texts_stays_inside_them)
{
    char text[201] = "";

    memset(text, 'a', sizeof(text) - 1);
    ck_assert_uint_eq(rk_typed_distance(text, "a"), 199);
    ck_assert_uint_ge(rk_typed_distance("b", text), 199);
}
END_TEST

TEST_SUITE(typed)
{
    tcase_add_loop_test(tcase, duration_is_what_people_mean, 0, COUNT(duration_cases));
    tcase_add_loop_test(tcase, size_is_what_people_mean, 0, COUNT(size_cases));
    tcase_add_test(tcase, number_alone_lacks_its_unit);
    tcase_add_test(tcase, distance_counts_slips_of_the_finger);
    tcase_add_test(tcase, distance_of_long_texts_stays_inside_them);
}
