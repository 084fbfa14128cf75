/* fuzz_proxy_header.c -- parsing a PROXY header finishes within the size limit, and the result does not
 * depend on how the bytes are split or on what follows them.
 *
 * Input: the first bytes of a connection. */
#include "base/assert.h"
#include "fuzz/fuzz.h"
#include "http/proxy_header.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct http_proxy_header whole;
    struct http_proxy_header early;
    struct rk_bytes part = {data, 0};
    const enum http_proxy_verdict verdict =
        http_proxy_header_parse((struct rk_bytes){data, (uint32_t)size}, &whole);

    while (part.size < size && http_proxy_header_parse(part, &early) == HTTP_PROXY_INCOMPLETE) {
        RK_ASSERT(part.size < HTTP_PROXY_HEADER_SIZE_MAX);
        part.size++;
    }
    RK_ASSERT(http_proxy_header_parse(part, &early) == verdict);
    RK_ASSERT(verdict != HTTP_PROXY_ABSENT || (whole.size == 0 && !whole.has_source));
    if (verdict == HTTP_PROXY_PRESENT) {
        RK_ASSERT(whole.size == part.size && whole.has_source == early.has_source);
        RK_ASSERT(memcmp(whole.source, early.source, RK_IP_SIZE) == 0);
    }
    return 0;
}
