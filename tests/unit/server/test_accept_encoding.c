#include "server/accept_encoding.h"

#include "support/run.h"

static const struct {
    const char *value;
    bool is_accepted;
} negotiations[] = {
    {"gzip", true},
    {"GZip", true},
    {"x-gzip", true},
    {"deflate, gzip, br, zstd", true},
    {" ,,gzip ; Q=0.001 ,", true},
    {"gzip;q=1.000, identity;q=1", true},
    {"*", true},
    {"gzip;q=0.5, identity;q=0.4", true},
    {"gzip;q=0.5, *;q=0", true},
    {"", false},
    {"identity", false},
    {"gzip2, agzip, br", false},
    {"gzip;q=0", false},
    {"gzip;q=0.000, *", false},
    {"*;q=0", false},
    {"gzip;q=0.5, identity", false},
    {"gzip;q=0.5, *", false},
    {"gzip;q=", false},
    {"gzip;q=1.5", false},
    {"gzip;q=0.5x", false},
    {"gzip;", true},
    {";", false},
};

START_TEST(accept_encoding_is_negotiated)
{
    const struct http_field headers[] = {{"Accept-Encoding", "br"},
                                         {"accept-encoding", negotiations[_i].value}};
    const struct http_request request = {.headers = headers, .headers_count = 2};

    ck_assert_msg(accept_encoding_has_gzip(&request) == negotiations[_i].is_accepted, "%s",
                  negotiations[_i].value);
}
END_TEST

TEST_SUITE(accept_encoding)
{
    tcase_add_loop_test(tcase, accept_encoding_is_negotiated, 0,
                        sizeof(negotiations) / sizeof(negotiations[0]));
}
