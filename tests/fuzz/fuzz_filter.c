/* fuzz_filter.c -- a filter is either rejected with a position inside the input, or it evaluates
 * deterministically and its negation gives the opposite result. */
#include <string.h>

#include "base/assert.h"
#include "base/buf.h"
#include "filter/filter.h"
#include "fuzz/fuzz.h"
#include "support/bytes.h"

static const char shape[] =
    "{\"Node\":\"\",\"Port\":0,\"Up\":false,\"Tags\":[\"\"],\"Meta\":{\"*\":\"\"},"
    "\"Checks\":[{\"Status\":\"\",\"Port\":0}]}";
static const char item[] =
    "{\"Node\":\"n1\",\"Port\":80,\"Tags\":[\"a\",\"\\u0041\"],\"Meta\":{\"k\":\"v\"},"
    "\"Checks\":[{\"Status\":\"passing\",\"Port\":1},{\"Status\":\"\"}]}";

static bool negated_takes(struct rk_bytes text)
{
    struct filter_fault fault;
    struct rk_buf negated;

    rk_buf_init(&negated, FILTER_SIZE_MAX + 8);
    rk_buf_append_text(&negated, "not (");
    rk_buf_append(&negated, text.data, text.size);
    rk_buf_append_text(&negated, ")");
    struct filter *filter = filter_new(rk_buf_bytes(&negated), shape, &fault);
    RK_ASSERT(filter != NULL);
    const bool is_taken = filter_takes(filter, bytes_of(item));
    filter_free(filter);
    rk_buf_done(&negated);
    return is_taken;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes text = {.data = data, .size = (uint32_t)size};
    struct filter_fault fault = {.at = 0};
    struct filter *filter = filter_new(text, shape, &fault);

    if (filter == NULL) {
        RK_ASSERT(fault.reason != NULL && fault.at >= 1 && fault.at <= size + 1);
        return 0;
    }
    const bool is_taken = filter_takes(filter, bytes_of(item));
    RK_ASSERT(filter_takes(filter, bytes_of(item)) == is_taken);
    if (size < FILTER_SIZE_MAX - 8 && memchr(data, '(', size) == NULL) {
        /* Negating stays within the nesting limit. */
        RK_ASSERT(negated_takes(text) != is_taken);
    }
    filter_free(filter);
    return 0;
}
