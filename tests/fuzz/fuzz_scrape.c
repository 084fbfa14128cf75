/* fuzz_scrape.c -- no response of a Prometheus endpoint yields more errors than requests. The first line is also tried as
 * a selector. */
#include "base/assert.h"
#include "cli/app/metrics/tally.h"
#include "fuzz/fuzz.h"

static void scrape_try(const struct scrape_rules *rules, struct rk_bytes text)
{
    struct tally tally = {.has_last = true};
    struct scrape scrape;

    if (scrape_parse(rules, text, &scrape) != SCRAPE_OK) {
        RK_ASSERT(scrape.family == 0 && scrape.sums[SCRAPE_REQUESTS] == 0);
    }
    RK_ASSERT(tally_add(&tally, &scrape, (struct own_requests){1, 1}) != TALLY_PER_WORKER);
    RK_ASSERT(tally.pending.errors <= tally.pending.requests);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes path = {.data = (const uint8_t *)"/a/up", .size = 5};
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    struct scrape_rules rules = {.paths = {.checks = &path, .checks_count = 1}, .other_checks = 1};

    scrape_try(&rules, (struct rk_bytes){.data = data, .size = (uint32_t)size});
    if (end != NULL) {
        const struct rk_bytes first = {.data = data, .size = (uint32_t)(end - data)};
        const struct rk_bytes rest = {.data = end, .size = (uint32_t)size - first.size};
        const bool is_valid = selector_parse(&rules.requests, first) == NULL;
        if (is_valid) {
            scrape_try(&rules, rest);
        }
        rules.errors = rules.requests;
        rules.requests = (struct selector){0};
        if (is_valid) {
            scrape_try(&rules, rest);
        }
        selector_done(&rules.errors);
    }
    return 0;
}
