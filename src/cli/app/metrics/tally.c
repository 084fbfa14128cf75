#include "cli/app/metrics/tally.h"

#include "base/min.h"

/* This many scrapes in a row without a new request prove that the program does not count scrapes. */
enum { STILL_SCRAPES = 3 };

/* No program serves this much between two scrapes, so its counter was set or corrupted. */
#define GROWTH_MAX    (UINT64_C(1) << 32)
#define GROWTH_MAX_US (UINT64_C(1) << 52)
/* The cluster accepts counts below 2^53, and times up to 10^12 seconds. */
#define REQUESTS_MAX (UINT64_C(1) << 52)
#define TIME_MAX_US  (UINT64_C(1) << 59)

void tally_restart(struct tally *tally)
{
    /* A program rarely changes its kind of counters, and might pass a new probation by luck. */
    const uint32_t jumps_count = tally->jumps_count > TALLY_JUMPS_MAX ? tally->jumps_count : 0;

    *tally = (struct tally){
        .trusted = tally->trusted, .pending = tally->trusted, .jumps_count = jumps_count};
}

/* -- growth -- */

bool tally_subtracts_scrapes(const struct tally *tally)
{
    return !tally->last.shows_scrapes && tally->still_count < STILL_SCRAPES;
}

/* Returns how many of the `mixed` new requests were RaftKV's. A request may show up a little earlier or later than
 * expected, but a program that does not count it at all must not build up a debt. */
static uint64_t own_take(struct tally *tally, const struct scrape *scrape, struct own_requests own,
                         uint64_t mixed)
{
    const double round = scrape->mixed_checks;

    if (tally->still_count < STILL_SCRAPES) {
        tally->still_count = mixed == 0 ? tally->still_count + 1 : 0;
    }
    const uint32_t scrapes_due = tally_subtracts_scrapes(tally) && !scrape->shows_scrapes
                                     ? tally->scrapes_due + own.scrapes
                                     : 0;
    const uint32_t scrapes = (uint32_t)rk_min_u64(scrapes_due, mixed);
    tally->scrapes_due = (uint32_t)rk_min_u64(scrapes_due - scrapes, own.scrapes);

    /* The phase of the checks is unknown, so one round may be taken in advance. */
    tally->checks_due += own.check_rounds * round;
    const double allowed = tally->checks_due + round;
    const uint64_t checks = rk_min_u64(allowed > 0 ? (uint64_t)allowed : 0, mixed - scrapes);
    tally->checks_due -= (double)checks;
    tally->checks_due = tally->checks_due < round ? tally->checks_due : round;
    return scrapes + checks;
}

/* Returns how many of RaftKV's own requests were redirected: all but the last one of the scrape, and any others that the
 * successes cannot account for. */
static uint64_t own_redirects(const struct tally *tally, const uint64_t *growth,
                              struct own_requests own, uint64_t own_count)
{
    const uint64_t redirects = growth[SCRAPE_MIXED_DECLINED];
    const uint64_t successes = growth[SCRAPE_MIXED] - rk_min_u64(redirects, growth[SCRAPE_MIXED]);
    const uint64_t of_scrape =
        tally_subtracts_scrapes(tally) && own.scrapes > 0 ? own.scrapes - 1 : 0;

    return rk_min_u64(rk_min_u64(redirects, own_count),
                      rk_max_u64(of_scrape, own_count - rk_min_u64(successes, own_count)));
}

static void growth_add(struct tally *tally, const struct scrape *scrape, struct own_requests own)
{
    struct request_counts *counts = &tally->pending;
    uint64_t growth[SCRAPE_SUMS];

    for (uint32_t i = 0; i < SCRAPE_SUMS; i++) {
        growth[i] = scrape->sums[i] - tally->last.sums[i];
    }
    uint64_t requests = growth[SCRAPE_REQUESTS];
    uint64_t time_us = growth[SCRAPE_MICROSECONDS];
    if (requests > GROWTH_MAX || time_us > GROWTH_MAX_US) {
        return;
    }
    const uint64_t errors = rk_min_u64(growth[SCRAPE_ERRORS], requests);
    const uint64_t mixed = rk_min_u64(growth[SCRAPE_MIXED], requests - errors);
    const uint64_t own_count = own_take(tally, scrape, own, mixed);
    const uint64_t declined =
        growth[SCRAPE_DECLINED] -
        rk_min_u64(own_redirects(tally, growth, own, own_count), growth[SCRAPE_DECLINED]);

    /* Django times a request twice if it raises an exception. */
    if (growth[SCRAPE_TIMED] > requests) {
        time_us = time_us / growth[SCRAPE_TIMED] * requests;
    }
    if (own_count > 0) {
        time_us -= rk_min_u64(growth[SCRAPE_MIXED_MICROSECONDS] / mixed * own_count, time_us);
        requests -= own_count;
        time_us = requests > 0 ? time_us : 0;
    }
    if (counts->requests > REQUESTS_MAX || counts->microseconds > TIME_MAX_US) {
        *counts = (struct request_counts){0};
    }
    counts->requests += requests;
    counts->errors += errors;
    counts->declined += rk_min_u64(declined, requests - errors);
    counts->microseconds += time_us;
}

/* -- resets -- */

static uint64_t total(const struct scrape *scrape)
{
    return scrape->sums[SCRAPE_REQUESTS] + scrape->sums[SCRAPE_PROBES];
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

static void probation_begin(struct tally *tally, bool is_jump)
{
    tally->pending = tally->trusted;
    tally->steady_count = 0;
    if (is_jump) {
        tally->quiet_count = 0;
        tally->jumps_count += tally->jumps_count <= TALLY_JUMPS_MAX;
    }
}

static void change_add(struct tally *tally, const struct scrape *scrape, struct own_requests own)
{
    const bool is_per_worker = tally->jumps_count > TALLY_JUMPS_MAX;
    const bool is_on_probation = !is_per_worker && tally->steady_count < TALLY_PROBATION_SCRAPES;
    const uint64_t before = total(&tally->last);
    const uint64_t now = total(scrape);

    if (is_reset(&tally->last, scrape)) {
        const bool is_shallow = now > before / 2;
        probation_begin(tally, is_on_probation || tally->has_leapt || is_shallow);
        tally->peak = now < before ? before : 0;
        tally->climb_max = (is_shallow && now < before ? before - now : before) / 2;
        tally->has_leapt = false;
        return;
    }
    if (tally->peak > 0 && now >= tally->peak) {
        tally->has_leapt = now - before > tally->climb_max;
        tally->peak = 0;
        if (tally->has_leapt) {
            probation_begin(tally, true);
            return;
        }
    }
    /* Growth soon after a jump may be another one, to a busier worker. */
    if (!is_per_worker && !(is_on_probation && tally->jumps_count > 0)) {
        growth_add(tally, scrape, own);
    }
    tally->steady_count += scrape->family != 0;
    tally->quiet_count += scrape->family != 0;
}

enum tally_state tally_add(struct tally *tally, const struct scrape *scrape,
                           struct own_requests own)
{
    if (tally->has_last) {
        change_add(tally, scrape, own);
    }
    tally->last = *scrape;
    tally->has_last = true;
    if (tally->quiet_count >= TALLY_QUIET_SCRAPES) {
        tally->jumps_count = 0;
    }
    if (tally->jumps_count > TALLY_JUMPS_MAX) {
        return TALLY_PER_WORKER;
    }
    if (scrape->family != 0 && tally->steady_count < TALLY_PROBATION_SCRAPES) {
        return TALLY_PROBATION;
    }
    tally->trusted = tally->pending;
    return TALLY_TRUSTED;
}
