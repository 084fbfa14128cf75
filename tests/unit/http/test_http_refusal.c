/* Which heads an HTTP server refuses. Section numbers are those of the parser seam (pitfall F6):
 * each row of its table is a test. */
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "http/compat.h"
#include "http/fields.h"
#include "http/self_test.h"
#include "support/run.h"
#include "unit/http/http_session.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* A head that the seam refuses: it says `status`, closes, and no handler hears of it. */
static void assert_refused(const char *request, size_t size, const char *status)
{
    open_all();
    raw_send(client, request, size);
    await_text(&fixture, client, status);
    ck_assert_msg(raw_has(client, "Connection: close\r\n"), "%s", client->in);
    await_closed(&fixture, client);
    ck_assert(!raw_has(client, "200 OK"));
    ck_assert_uint_eq(fixture.requests_count, 0);
}

#define REFUSED(request, status) assert_refused((request), sizeof(request) - 1, (status))

/* ---- 4.1: what is refused ---- */

START_TEST(length_and_coding_together_are_refused)
{
    REFUSED("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n"
            "0\r\n\r\nGET /smuggled HTTP/1.1\r\nHost: x\r\n\r\n",
            "HTTP/1.1 400 ");
}
END_TEST

START_TEST(length_and_coding_together_on_a_get_are_refused)
{
    REFUSED("GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n"
            "0\r\n\r\nGET /smuggled HTTP/1.1\r\nHost: x\r\n\r\n",
            "HTTP/1.1 400 ");
}
END_TEST

START_TEST(two_equal_lengths_are_refused)
{
    REFUSED("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 5\r\n\r\nhello",
            "HTTP/1.1 400 ");
}
END_TEST

START_TEST(two_different_lengths_are_refused)
{
    REFUSED("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\ncontent-length: 39\r\n\r\n"
            "GET /smuggled HTTP/1.1\r\nHost: x\r\n\r\n",
            "HTTP/1.1 400 ");
}
END_TEST

static const char *const other_codings[] = {"xchunked", "gzip, chunked", "chunked, identity",
                                            "chunked\r\nTransfer-Encoding: chunked", "identity"};

START_TEST(coding_other_than_chunked_is_not_implemented)
{
    char request[256];

    const int size =
        snprintf(request, sizeof request,
                 "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: %s\r\n\r\n", other_codings[_i]);
    assert_refused(request, (size_t)size, "HTTP/1.1 ");
    ck_assert(raw_has(client, "HTTP/1.1 501 ") ||
              (!http_compat_is_legacy() && raw_has(client, "HTTP/1.1 400 ")));
}
END_TEST

static const char *const odd_lengths[] = {"+4",  "4x",  "-1", "18446744073709551620",
                                          "0x4", "4,4", "4 4"};

START_TEST(length_that_is_not_a_number_is_refused)
{
    char request[256];

    const int size =
        snprintf(request, sizeof request,
                 "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: %s\r\n\r\nbody", odd_lengths[_i]);
    assert_refused(request, (size_t)size, "HTTP/1.1 4");
}
END_TEST

START_TEST(chunk_size_past_64_bits_ends_the_connection)
{
    open_all();
    raw_text(client, "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                     "10000000000000001\r\na\r\n0\r\n\r\n");
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(http_1_0_with_a_coding_is_refused)
{
    REFUSED("PUT / HTTP/1.0\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
            "HTTP/1.1 400 ");
}
END_TEST

START_TEST(request_without_a_host_is_refused)
{
    REFUSED("GET / HTTP/1.1\r\n\r\n", "HTTP/1.1 400 ");
}
END_TEST

START_TEST(two_hosts_are_refused)
{
    REFUSED("GET / HTTP/1.1\r\nHost: x\r\nHost: x\r\n\r\n", "HTTP/1.1 400 ");
}
END_TEST

static const char *const odd_hosts[] = {"a, b", "a b", "a/b", "user@a", "a?b"};

START_TEST(host_that_is_none_is_refused)
{
    char request[128];

    const int size =
        snprintf(request, sizeof request, "GET / HTTP/1.1\r\nHost: %s\r\n\r\n", odd_hosts[_i]);
    assert_refused(request, (size_t)size, "HTTP/1.1 400 ");
}
END_TEST

START_TEST(control_character_in_a_field_is_refused)
{
    REFUSED("GET / HTTP/1.1\r\nHost: x\r\nX-Consul-Token: a\001b\r\n\r\n", "HTTP/1.1 400 ");
}
END_TEST

/* libmicrohttpd takes it for a field of no meaning, and the body for another request. */
START_TEST(field_name_with_a_blank_is_refused)
{
    REFUSED("PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding : chunked\r\n\r\n1\r\na\r\n0\r\n\r\n",
            "HTTP/1.1 400 ");
}
END_TEST

#define BYTES(text) {(text), sizeof(text) - 1}

/* libmicrohttpd hangs the folded text onto the field's name, and reads on behind a NUL as if it were not
 * there: a length that is hidden so leaves the body to be carried out as a request. */
static const struct {
    const char *bytes;
    size_t size;
} gaps[] = {
    BYTES("Content-Length:\r\n 5\r\n"),
    BYTES("Content-Length:\r\n\t5\r\n"),
    BYTES("Transfer-Encoding:\r\n chunked\r\n"),
    BYTES("X-Other: a\r\n Content-Length: 5\r\n"),
    BYTES("X-Other: a\n\tTransfer-Encoding: chunked\n"),
    BYTES("X-Other: a\0Content-Length: 5\r\n"),
    BYTES("X-Other: a\0Content-Length: 5\r\nX-More: c\r\n"),
    BYTES("X-Other\0: a\r\n"),
    BYTES("X-Other: a\r\n\0Content-Length: 5\r\n"),
};

START_TEST(head_with_a_fold_or_a_nul_is_refused)
{
    char request[256] = "PUT /a HTTP/1.1\r\nHost: x\r\n";
    const size_t begin = strlen(request);
    static const char body[] = "\r\nGET /smuggled HTTP/1.1\r\nHost: x\r\n\r\n";

    memcpy(request + begin, gaps[_i].bytes, gaps[_i].size);
    memcpy(request + begin + gaps[_i].size, body, sizeof(body));
    assert_refused(request, begin + gaps[_i].size + sizeof(body) - 1, "HTTP/1.1 400 ");
}
END_TEST

static const char *const harmless_folds[] = {
    "X-Other: a\r\n \r\n",
    "X-Other:      a\r\n b\r\n",
    "X-Other: a\r\n b\r\nX-More: c\r\n",
    "X-Other: a\n b\n",
};

/* RFC 9112 5.2 allows both. */
START_TEST(harmless_fold_is_unfolded_by_0_9_77_and_otherwise_refused)
{
    const bool unfolds = strcmp(http_library_version(), "0.9.77") == 0;

    open_all();
    raw_text(client, "GET /a HTTP/1.1\r\nHost: x\r\n");
    raw_text(client, harmless_folds[_i]);
    raw_text(client, "\r\n");
    await_text(&fixture, client, unfolds ? "GET /a 0" : "HTTP/1.1 400 ");
    ck_assert_uint_eq(fixture.requests_count, unfolds);
}
END_TEST

START_TEST(trailers_with_a_fold_are_refused)
{
    REFUSED("PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n"
            "X-Other: a\r\n b: c\r\nX-More: c\r\n\r\n",
            "HTTP/1.1 400 ");
}
END_TEST

START_TEST(request_line_with_a_doubled_blank_is_refused)
{
    REFUSED("GET  /a HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 400 ");
}
END_TEST

static const char *const legal_heads[] = {
    "GET /a HTTP/1.1\r\nHost: x\r\n\r\n",
    "\r\nGET /a HTTP/1.1\r\nHost:x\r\nX-Empty:\r\nX-Blank: \t \r\n\r\n",
    "GET /a HTTP/1.1\r\nHost: x \r\nX-Other: \t a b\t \r\n\r\n",
    "GET /a HTTP/1.0\r\n\r\n",
};

START_TEST(legal_head_is_taken_whole_and_byte_by_byte)
{
    const char *head = legal_heads[_i];

    open_all();
    raw_text(client, head);
    await_text(&fixture, client, "GET /a 0");
    hang_up();
    client = raw_open(&fixture);
    for (const char *at = head; *at != '\0'; at++) {
        raw_send(client, at, 1);
        fixture_turn(&fixture);
    }
    await_text(&fixture, client, "GET /a 0");
}
END_TEST

static const char *const bare_line_feeds[] = {
    "GET /a HTTP/1.1\nHost: x\n\n",
    "GET /a HTTP/1.1\nHost: x\r\nX-Other: y\n\r\n",
};

/* RFC 9112 2.2 allows both. */
START_TEST(bare_line_feed_is_accepted_by_0_9_and_rejected_by_1_0)
{
    open_all();
    raw_text(client, bare_line_feeds[_i]);
    await_text(&fixture, client, http_compat_is_legacy() ? "GET /a 0" : "HTTP/1.1 400 ");
}
END_TEST

START_TEST(refusal_has_the_headers_of_the_side)
{
    fixture.options.on_refusal = add_refusal_header;
    REFUSED("PUT /a%00b HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n", "X-Refused: 1\r\n");
    ck_assert_uint_eq(http_server_counts(fixture.server).refused, 1);
}
END_TEST

START_TEST(nul_in_the_target_is_refused)
{
    static const char request[] = "GET /v1/kv/a\0b HTTP/1.1\r\nHost: x\r\n\r\n";

    open_all();
    raw_send(client, request, sizeof request - 1);
    await_closed(&fixture, client);
    ck_assert(raw_has(client, "HTTP/1.1 400 ") || !http_compat_is_legacy()); /* 1.0 just closes */
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(escaped_nul_in_the_target_is_refused)
{
    REFUSED("PUT /v1/kv/a%00b HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv", "HTTP/1.1 400 ");
}
END_TEST

static const char *const odd_targets[] = {"*",        "v1/kv/a",    "/a\tb", "/a\177",
                                          "ftp://h/", "https://h/", "?x"};

START_TEST(target_that_is_no_path_is_refused)
{
    char request[128];

    const int size =
        snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", odd_targets[_i]);
    assert_refused(request, (size_t)size, "HTTP/1.1 400 ");
}
END_TEST

/* libmicrohttpd hangs up without a word here. */
static const char *const blank_targets[] = {"/a b", "/a HTTP/1.1 b"};

START_TEST(target_with_a_blank_ends_the_connection)
{
    char request[128];

    open_all();
    (void)snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n",
                   blank_targets[_i]);
    raw_text(client, request);
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

START_TEST(absolute_form_is_refused_on_the_peer_side)
{
    fixture.options.origin_form_only = true;
    REFUSED("GET http://evil/raft/append HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 400 ");
}
END_TEST

START_TEST(header_of_50_kilobytes_is_refused)
{
    open_all();
    raw_text(client, "GET / HTTP/1.1\r\nHost: x\r\nX-Long: ");
    send_repeated("0123456789", 5120);
    await_text(&fixture, client, "HTTP/1.1 431 ");
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

static bool is_answered_or_closed(struct fixture *f)
{
    (void)f;
    return raw_has(client, "HTTP/1.1 ") || client->is_closed;
}

/* libmicrohttpd builds the head of an answer in what the request has left of its memory, and hangs up
 * where that is too little. What takes of it: empty lines before the request, its fields, trailers. */
static const struct {
    const char *begin; /* repeated */
    size_t begin_count;
    const char *field; /* repeated, and then longer with each request */
    const char *end;
} memory_eaters[] = {
    {"\r\n", 0, "X-Long", "\r\n\r\n0\r\n\r\n"},
    {"\r\n", 0, "Cookie", "\r\n\r\n0\r\n\r\n"},
    {"\r\n", 4000, "X-Long", "\r\n\r\n0\r\n\r\n"},
    {"\r\n", 0, "X-Long",
     "\r\n\r\n0\r\nX-A: 1\r\nX-B: 1\r\nX-C: 1\r\nX-D: 1\r\nX-E: 1\r\nX-F: 1\r\nX-G: 1\r\nX-H: 1\r\n"
     "X-I: 1\r\nX-J: 1\r\nX-K: 1\r\nX-L: 1\r\nX-M: 1\r\nX-N: 1\r\nX-O: 1\r\nX-P: 1\r\nX-Q: "
     "1\r\nX-R: 1\r\n"
     "X-S: 1\r\nX-T: 1\r\nX-U: 1\r\nX-V: 1\r\nX-W: 1\r\nX-X: 1\r\nX-Y: 1\r\nX-Z: 1\r\nX-1: "
     "1\r\nX-2: 1\r\n"
     "X-3: 1\r\nX-4: 1\r\nX-5: 1\r\nX-6: 1\r\nX-7: 1\r\nX-8: 1\r\nX-9: 1\r\nX-0: 1\r\n\r\n"},
};

START_TEST(no_head_is_so_large_that_what_was_done_is_not_answered)
{
    uint32_t answers_count = 0;
    uint32_t rejected_count = 0;

    fixture_open(&fixture);
    for (size_t size = 10 * 1024; size < http_fields_memory_size() + 64; size += 64) {
        client = raw_open(&fixture);
        if (http_compat_is_legacy()) { /* 1.0 rejects repeated empty lines */
            send_repeated(memory_eaters[_i].begin, memory_eaters[_i].begin_count);
        }
        raw_text(client, "PUT /long HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n");
        raw_text(client, memory_eaters[_i].field);
        raw_text(client, ": ");
        send_repeated("0123456789abcdef0123456789abcdef", size / 32);
        raw_text(client, memory_eaters[_i].end);
        await_true(&fixture, is_answered_or_closed);
        /* 0.9 may close without a response, and without executing, when its memory is completely full. */
        const bool may_close = http_compat_is_legacy() && size + 1024 > http_fields_memory_size();
        ck_assert_msg(raw_has(client, "HTTP/1.1 200 ") || raw_has(client, "HTTP/1.1 431 ") ||
                          may_close,
                      "a field of %zu bytes: %s", size, client->in);
        answers_count += raw_has(client, "HTTP/1.1 200 ");
        rejected_count += raw_has(client, "HTTP/1.1 431 ");
        hang_up();
    }
    ck_assert_uint_gt(answers_count, 0);
    ck_assert_uint_eq(answers_count, fixture.requests_count);
    ck_assert_uint_gt(rejected_count, 0);
}
END_TEST

/* The library reads ahead into the memory that it needs for the response head. */
START_TEST(executed_request_gets_its_response_despite_pipelined_data)
{
    fixture.mode = FIXTURE_LONG_HEADER;
    fixture.options.connections_max = 600; /* each one waits for the rest of its second request */
    fixture_open(&fixture);
    for (size_t size = 8 * 1024; size < http_fields_memory_size() - 9 * 1024; size += 64) {
        client = raw_open(&fixture);
        raw_text(client, "PUT /a HTTP/1.1\r\nHost: x\r\nX-Long: ");
        send_repeated("x", size);
        raw_text(client, "\r\n\r\nGET /");
        send_repeated("x", 8 * 1024);
        await_text(&fixture, client, "\r\n\r\nPUT /a 0 .\n");
        ck_assert_uint_eq(raw_count(client, "HTTP/1.1 200 "), 1);
        ck_assert(raw_has(client, "X-Test: yes\r\n") && raw_has(client, "Content-Length: 11\r\n"));
        hang_up();
    }
}
END_TEST

/* Whitespace before a trailer's value takes memory that the library does not report. */
START_TEST(executed_request_gets_its_response_despite_padded_trailers)
{
    fixture.mode = FIXTURE_LONG_HEADER;
    open_all();
    raw_text(
        client,
        "PUT /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX-A: 1\r\nX-Padded:");
    send_repeated(" ", http_fields_memory_size() - 4096);
    raw_text(client, "x\r\n\r\n");
    await_closed(&fixture, client);
    ck_assert_msg(raw_count(client, "HTTP/1.1 200 ") == 1, "%u executed: %.200s",
                  fixture.requests_count, client->in);
    ck_assert(raw_has(client, "Content-Length: 11\r\n\r\nPUT /a 0 .\n"));
}
END_TEST

/* libmicrohttpd 1.0.1 crashes if such a request ends close to the end of its read buffer. */
START_TEST(long_query_without_header_fields_gets_a_response)
{
    fixture_open(&fixture);
    for (size_t size = 500; size < http_fields_memory_size(); size += 500) {
        client = raw_open(&fixture);
        raw_text(client, "GET /?");
        send_repeated("a", size);
        raw_text(client, " HTTP/1.0\r\n\r\n\r\n");
        await_text(&fixture, client, size < RK_TARGET_SIZE_MAX ? "HTTP/1.1 200 " : "HTTP/1.1 414 ");
        hang_up();
    }
}
END_TEST

START_TEST(head_that_leaves_no_room_for_a_long_answer_is_told_so)
{
    fixture.mode = FIXTURE_LONG_HEADER;
    open_all();
    raw_text(client, "GET /short HTTP/1.1\r\nHost: x\r\n\r\n");
    await_text(&fixture, client, "GET /short 0");
    raw_text(client, "GET /long HTTP/1.1\r\nHost: x\r\nX-Long: ");
    send_repeated("x", http_fields_memory_size() - 7000);
    raw_text(client, "\r\n\r\n");
    await_text(&fixture, client, "HTTP/1.1 431 ");
    await_closed(&fixture, client);
}
END_TEST

/* libmicrohttpd 1.0 parses the cookies into the memory of the connection, which limits their number. */
static const struct {
    const char *cookie;
    size_t count;
    bool is_too_many_for_1_0;
} cookies[] = {
    {"0123456789", 1024, false},
    {"name=0123456789012345678901234567890123456789012345678901234567890123456789012; ", 128,
     false},
    {"a=b; ", 280, false},
    {"a=b; ", 2000, true},
    {"session=0123456789abcdef; ", 400, true},
    {"a; ", 5000, false},
};

START_TEST(cookies_are_a_field_like_any_other)
{
    open_all();
    raw_text(client, "PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nCookie: ");
    send_repeated(cookies[_i].cookie, cookies[_i].count);
    raw_text(client, "\r\n\r\nhi");
    const bool is_rejected = cookies[_i].is_too_many_for_1_0 && !http_compat_is_legacy();
    await_text(&fixture, client, is_rejected ? "HTTP/1.1 431 " : "PUT /a 2 hi");
}
END_TEST

START_TEST(as_many_cookies_as_a_browser_keeps_fit_beside_a_large_body)
{
    fixture.options.body_size_max = 30000;
    open_all();
    raw_text(client, "PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 30000\r\n");
    send_repeated("X-Browser: a  (http://b)\r\n", 16);
    raw_text(client, "Cookie: ");
    send_repeated("name=01234567890123456789012345678901234567890123456789; ", 180);
    raw_text(client, "\r\n\r\n");
    send_repeated("v", 30000);
    await_text(&fixture, client, "PUT /a 30000 v");
}
END_TEST

START_TEST(as_many_fields_as_allowed_are_taken)
{
    open_all();
    raw_text(client, "GET /many HTTP/1.1\r\nHost: x\r\n");
    send_repeated("X-F: v\r\n", RK_HEADERS_MAX - 1);
    raw_text(client, "\r\n");
    await_text(&fixture, client, "GET /many 0");
}
END_TEST

START_TEST(one_field_too_many_is_refused)
{
    open_all();
    raw_text(client, "GET / HTTP/1.1\r\nHost: x\r\n");
    send_repeated("X-F: v\r\n", RK_HEADERS_MAX);
    raw_text(client, "\r\n");
    await_text(&fixture, client, "HTTP/1.1 431 ");
    await_closed(&fixture, client);
}
END_TEST

static void send_target_of(size_t size)
{
    raw_text(client, "GET /");
    send_repeated("a", size - 1);
    raw_text(client, " HTTP/1.1\r\nHost: x\r\n");
    send_repeated("X-Field: 0123456789012345678901234567890123456789\r\n", 20);
    raw_text(client, "\r\n");
}

/* Contract 1.11: a fully escaped key of 4 KiB fits. */
START_TEST(longest_target_is_taken)
{
    open_all();
    send_target_of(RK_TARGET_SIZE_MAX);
    await_text(&fixture, client, "aaa 0 .\n");
    ck_assert_uint_ge(client->in_size, RK_TARGET_SIZE_MAX);
}
END_TEST

START_TEST(target_of_one_byte_more_is_refused)
{
    open_all();
    send_target_of(RK_TARGET_SIZE_MAX + 1);
    await_text(&fixture, client, "HTTP/1.1 414 ");
    await_closed(&fixture, client);
    ck_assert_uint_eq(fixture.requests_count, 0);
}
END_TEST

/* It is handed on whole: who takes it apart says what is too many. From 1.0.10 on the library
 * parses the query too, and runs out of memory first. */
START_TEST(target_of_thousands_of_parameters_is_taken)
{
    open_all();
    raw_text(client, "GET /?");
    send_repeated("a&", 5000);
    raw_text(client, "z HTTP/1.1\r\nHost: x\r\n\r\n");
    if (strverscmp(http_library_version(), "1.0.10") >= 0) {
        await_text(&fixture, client, "HTTP/1.1 431 ");
        return;
    }
    await_text(&fixture, client, "a&z 0 .\n");
    ck_assert_uint_ge(client->in_size, 10003);
}
END_TEST

TEST_SUITE(http_refusal)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_test(tcase, length_and_coding_together_are_refused);
    tcase_add_test(tcase, length_and_coding_together_on_a_get_are_refused);
    tcase_add_test(tcase, two_equal_lengths_are_refused);
    tcase_add_test(tcase, two_different_lengths_are_refused);
    tcase_add_loop_test(tcase, coding_other_than_chunked_is_not_implemented, 0,
                        COUNT(other_codings));
    tcase_add_loop_test(tcase, length_that_is_not_a_number_is_refused, 0, COUNT(odd_lengths));
    tcase_add_test(tcase, chunk_size_past_64_bits_ends_the_connection);
    tcase_add_test(tcase, http_1_0_with_a_coding_is_refused);
    tcase_add_test(tcase, request_without_a_host_is_refused);
    tcase_add_test(tcase, two_hosts_are_refused);
    tcase_add_loop_test(tcase, host_that_is_none_is_refused, 0, COUNT(odd_hosts));
    tcase_add_test(tcase, control_character_in_a_field_is_refused);
    tcase_add_test(tcase, field_name_with_a_blank_is_refused);
    tcase_add_loop_test(tcase, head_with_a_fold_or_a_nul_is_refused, 0, COUNT(gaps));
    tcase_add_loop_test(tcase, harmless_fold_is_unfolded_by_0_9_77_and_otherwise_refused, 0,
                        COUNT(harmless_folds));
    tcase_add_test(tcase, trailers_with_a_fold_are_refused);
    tcase_add_test(tcase, request_line_with_a_doubled_blank_is_refused);
    tcase_add_loop_test(tcase, legal_head_is_taken_whole_and_byte_by_byte, 0, COUNT(legal_heads));
    tcase_add_loop_test(tcase, bare_line_feed_is_accepted_by_0_9_and_rejected_by_1_0, 0,
                        COUNT(bare_line_feeds));
    tcase_add_test(tcase, refusal_has_the_headers_of_the_side);
    tcase_add_test(tcase, nul_in_the_target_is_refused);
    tcase_add_test(tcase, escaped_nul_in_the_target_is_refused);
    tcase_add_loop_test(tcase, target_that_is_no_path_is_refused, 0, COUNT(odd_targets));
    tcase_add_loop_test(tcase, target_with_a_blank_ends_the_connection, 0, COUNT(blank_targets));
    tcase_add_test(tcase, absolute_form_is_refused_on_the_peer_side);
    tcase_add_test(tcase, header_of_50_kilobytes_is_refused);
    tcase_add_loop_test(tcase, no_head_is_so_large_that_what_was_done_is_not_answered, 0,
                        COUNT(memory_eaters));
    tcase_add_test(tcase, executed_request_gets_its_response_despite_pipelined_data);
    tcase_add_test(tcase, executed_request_gets_its_response_despite_padded_trailers);
    tcase_add_test(tcase, long_query_without_header_fields_gets_a_response);
    tcase_add_test(tcase, head_that_leaves_no_room_for_a_long_answer_is_told_so);
    tcase_add_loop_test(tcase, cookies_are_a_field_like_any_other, 0, COUNT(cookies));
    tcase_add_test(tcase, as_many_cookies_as_a_browser_keeps_fit_beside_a_large_body);
    tcase_add_test(tcase, as_many_fields_as_allowed_are_taken);
    tcase_add_test(tcase, one_field_too_many_is_refused);
    tcase_add_test(tcase, longest_target_is_taken);
    tcase_add_test(tcase, target_of_one_byte_more_is_refused);
    tcase_add_test(tcase, target_of_thousands_of_parameters_is_taken);
}
