#include "base/text/rfc3339.h"
#include "support/run.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

static const struct {
    const char *text;
    uint64_t time_ms;
} valid[] = {
    {"2030-01-01T00:00:00Z", 1893456000000},      {"2030-01-01T01:30:00+01:30", 1893456000000},
    {"2029-12-31T19:00:00-05:00", 1893456000000}, {"2029-12-31T23:59:60Z", 1893456000000},
    {"2030-01-01T00:00:00.5Z", 1893456000500},    {"2030-01-01T00:00:00.123999999Z", 1893456000123},
    {"2028-02-29T00:00:00Z", 1835395200000},
};

static const char *const invalid[] = {
    "",
    "1893456000",
    "2030-01-01",
    "2030-01-01T00:00:00",
    "2030-01-01T00:00:00Z and more",
    "2030-02-30T00:00:00Z",
    "2030-01-01T24:00:00Z",
    "0001-01-01T00:00:00Z",
};

START_TEST(valid_time_is_converted_to_milliseconds)
{
    uint64_t time_ms = 0;

    ck_assert(rk_rfc3339_parse(valid[_i].text, &time_ms));
    ck_assert_uint_eq(time_ms, valid[_i].time_ms);
}
END_TEST

START_TEST(invalid_time_leaves_the_result_untouched)
{
    uint64_t time_ms = 7;

    ck_assert(!rk_rfc3339_parse(invalid[_i], &time_ms));
    ck_assert_uint_eq(time_ms, 7);
}
END_TEST

TEST_SUITE(rfc3339)
{
    tcase_add_loop_test(tcase, valid_time_is_converted_to_milliseconds, 0, COUNT(valid));
    tcase_add_loop_test(tcase, invalid_time_leaves_the_result_untouched, 0, COUNT(invalid));
}
