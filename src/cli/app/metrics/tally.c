#include "cli/app/metrics/tally.h"

#include "base/min.h"

void tally_restart(struct tally *tally)
{
    tally->pending = tally->trusted;
    tally->has_last = false;
    tally->steady_count = 0;
    /* A program rarely changes its kind of counters, and might pass a new probation by luck. */
    if (tally->resets_count <= TALLY_RESETS_MAX) {
        tally->resets_count = 0;
    }
}

static bool is_reset(const struct scrape *last, const struct scrape *scrape)
{
    for (uint32_t i = 0; i < SCRAPE_SUMS; i++) {
        if (scrape->sums[i] < last->sums[i]) {
            return true;
        }
    }
    return last->family != 0 && last->family != scrape->family;
}

static void growth_add(struct request_counts *counts, const uint64_t *before, const uint64_t *now)
{
    const uint64_t requests = now[SCRAPE_REQUESTS] - before[SCRAPE_REQUESTS];
    const uint64_t timed = now[SCRAPE_TIMED] - before[SCRAPE_TIMED];
    const uint64_t time_us = now[SCRAPE_MICROSECONDS] - before[SCRAPE_MICROSECONDS];

    counts->requests += requests;
    counts->errors += rk_min_u64(now[SCRAPE_ERRORS] - before[SCRAPE_ERRORS], requests);
    /* Django times a request twice if it raises an exception. */
    counts->microseconds += timed > requests ? time_us / timed * requests : time_us;
}

enum tally_state tally_add(struct tally *tally, const struct scrape *scrape)
{
    const bool is_suspect =
        tally->resets_count > TALLY_RESETS_MAX ||
        (tally->resets_count > 0 && tally->steady_count < TALLY_PROBATION_SCRAPES);

    if (tally->has_last && is_reset(&tally->last, scrape)) {
        tally->pending = tally->trusted;
        tally->steady_count = 0;
        tally->resets_count += tally->resets_count <= TALLY_RESETS_MAX;
    } else if (tally->has_last) {
        /* Growth soon after a reset may be a jump back to a busier worker. */
        if (!is_suspect) {
            growth_add(&tally->pending, tally->last.sums, scrape->sums);
        }
        tally->steady_count += scrape->family != 0;
    }
    tally->last = *scrape;
    tally->has_last = true;
    if (tally->steady_count >= TALLY_QUIET_SCRAPES) {
        tally->resets_count = 0;
    }
    if (tally->resets_count > TALLY_RESETS_MAX) {
        return TALLY_PER_WORKER;
    }
    if (scrape->family != 0 && tally->steady_count < TALLY_PROBATION_SCRAPES) {
        return TALLY_PROBATION;
    }
    tally->trusted = tally->pending;
    return TALLY_TRUSTED;
}
