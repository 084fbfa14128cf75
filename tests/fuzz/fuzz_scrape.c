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
    RK_ASSERT(tally_add(&tally, &scrape) != TALLY_PER_WORKER);
    RK_ASSERT(tally.pending.errors <= tally.pending.requests);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes path = {.data = (const uint8_t *)"/a/up", .size = 5};
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    struct scrape_rules rules = {.probe_paths = &path, .probe_paths_count = 1};

    scrape_try(&rules, (struct rk_bytes){.data = data, .size = (uint32_t)size});
    if (end != NULL) {
        const struct rk_bytes first = {.data = data, .size = (uint32_t)(end - data)};
        if (selector_parse(&rules.requests, first) == NULL) {
            scrape_try(&rules, (struct rk_bytes){.data = end, .size = (uint32_t)size - first.size});
        }
        selector_done(&rules.requests);
    }
    return 0;
}
