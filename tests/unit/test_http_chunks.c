/* Where blanks are taken out of a body in chunks, and that nothing else is touched. */
#include "http/chunks.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "support/run.h"

static const char *passed(const char *body)
{
    static char text[256];
    struct http_chunks chunks = {0};

    (void)snprintf(text, sizeof(text), "%s", body);
    http_chunks_pass(&chunks, text, strlen(text));
    return text;
}

START_TEST(blanks_before_an_extension_become_semicolons)
{
    ck_assert_str_eq(passed("3 ;x\r\nabc\r\n0\t ;y\r\n\r\n"), "3;;x\r\nabc\r\n0;;;y\r\n\r\n");
}
END_TEST

/* Should the two ever come apart, what was changed may have been data. */
START_TEST(body_that_had_another_size_for_others_does_not_agree)
{
    char text[] = "3 ;x\r\nabc\r\n0\r\n\r\n";
    struct http_chunks chunks = {0};

    ck_assert(http_chunks_agree(&chunks, 7));
    http_chunks_pass(&chunks, text, sizeof(text) - 1);
    ck_assert(http_chunks_agree(&chunks, 3));
    ck_assert(!http_chunks_agree(&chunks, 4));
}
END_TEST

START_TEST(data_that_looks_like_a_size_stays)
{
    ck_assert_str_eq(passed("6\r\n\r\n3 ;x\r\n0\r\n"), "6\r\n\r\n3 ;x\r\n0\r\n");
}
END_TEST

/* The next request, or what the library refuses. */
START_TEST(nothing_is_touched_behind_the_last_chunk_or_a_fault)
{
    ck_assert_str_eq(passed("0\r\n\r\n3 ;"), "0\r\n\r\n3 ;");
    ck_assert_str_eq(passed("x\r\n3 ;"), "x\r\n3 ;");
    ck_assert_str_eq(passed(" 3 ;"), " 3 ;");
    ck_assert_str_eq(passed("1\r\nab\r\n3 ;"), "1\r\nab\r\n3 ;");
    ck_assert_str_eq(passed("11111111111111111\r\n3 ;"), "11111111111111111\r\n3 ;");
}
END_TEST

enum { BODY_SIZE = 4096, CHUNK_SIZE_MAX = 40 };

struct body {
    char sent[BODY_SIZE];
    char expected[BODY_SIZE];
    size_t size;
};

static void add(struct body *body, const char *sent, const char *expected, size_t size)
{
    memcpy(body->sent + body->size, sent, size);
    memcpy(body->expected + body->size, expected, size);
    body->size += size;
}

/* Of bytes that mean something where sizes stand. */
static void add_chunk(struct body *body, struct rk_prng *prng)
{
    static const char bytes[] = "3 ;\t\r\n0f";
    const size_t size = 1 + rk_prng_below(prng, CHUNK_SIZE_MAX);
    const int has_blank = rk_prng_chance(prng, 500);
    char data[CHUNK_SIZE_MAX];
    char line[16];

    const int line_size = snprintf(line, sizeof(line), "%zx", size);
    add(body, line, line, (size_t)line_size);
    add(body, has_blank ? " ;x\r\n" : ";x \r\n", has_blank ? ";;x\r\n" : ";x \r\n", 5);
    for (size_t i = 0; i < size; i++) {
        data[i] = bytes[rk_prng_below(prng, sizeof(bytes) - 1)];
    }
    add(body, data, data, size);
    add(body, "\r\n", "\r\n", 2);
}

START_TEST(body_may_come_in_pieces_of_any_size)
{
    struct http_chunks chunks = {0};
    struct body body = {.size = 0};
    struct rk_prng prng;

    rk_prng_seed(&prng, (uint64_t)_i);
    for (uint32_t i = 0; i < 20; i++) {
        add_chunk(&body, &prng);
    }
    for (size_t at = 0; at < body.size;) {
        const size_t piece = 1 + rk_prng_below(&prng, 30);
        const size_t size = piece < body.size - at ? piece : body.size - at;
        http_chunks_pass(&chunks, body.sent + at, size);
        at += size;
    }
    ck_assert_mem_eq(body.sent, body.expected, body.size);
    ck_assert_int_eq(chunks.place, CHUNKS_SIZE);
}
END_TEST

TEST_SUITE(http_chunks)
{
    tcase_add_test(tcase, blanks_before_an_extension_become_semicolons);
    tcase_add_test(tcase, body_that_had_another_size_for_others_does_not_agree);
    tcase_add_test(tcase, data_that_looks_like_a_size_stays);
    tcase_add_test(tcase, nothing_is_touched_behind_the_last_chunk_or_a_fault);
    tcase_add_loop_test(tcase, body_may_come_in_pieces_of_any_size, 0, 20);
}
