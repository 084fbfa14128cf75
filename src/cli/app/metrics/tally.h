/* tally.h -- turns successive scrapes into request counts that never decrease.
 *
 * If each worker process of a server has its own counters, a scrape sees only one of them, and the values jump up and down.
 * New or reset counters are therefore trusted only after a quick succession of scrapes without a decrease.
 *
 * A zeroed struct is ready for use. Thread: the owner's. */
#ifndef RK_CLI_APP_METRICS_TALLY_H
#define RK_CLI_APP_METRICS_TALLY_H

#include "cli/app/metrics/scrape.h"

enum {
    TALLY_PROBATION_SCRAPES = 12,
    TALLY_RESETS_MAX = 2,     /* more resets in a row mean counters per worker */
    TALLY_QUIET_SCRAPES = 60, /* resets are forgotten after this many scrapes without one */
};

struct request_counts {
    uint64_t requests;
    uint64_t errors;
    uint64_t microseconds;
};

enum tally_state {
    TALLY_PROBATION, /* the caller should scrape again at once */
    TALLY_TRUSTED,
    TALLY_PER_WORKER,
};

struct tally {
    struct request_counts trusted;
    struct request_counts pending; /* `trusted` plus the growth during the probation */
    struct scrape last;
    bool has_last;
    uint64_t steady_count; /* consecutive scrapes with series and without a reset */
    uint32_t resets_count;
};

/* Announces a start or reload. The next scrape is only a baseline, because counters may or may not survive either. */
void tally_restart(struct tally *tally);
/* tally->trusted is up to date if the result is TALLY_TRUSTED. */
enum tally_state tally_add(struct tally *tally, const struct scrape *scrape);

#endif
