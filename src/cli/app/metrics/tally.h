/* tally.h -- turns successive scrapes into cumulative request counts, without RaftKV's own requests.
 *
 * If each worker process of a server has its own counters, a scrape sees only one of them, and the values jump up and down.
 * New or reset counters are therefore trusted only after a quick succession of scrapes without a decrease.
 * The counters of a single worker that is replaced look different: they fall far, and then climb gradually.
 *
 * A zeroed struct is ready for use. Thread: the owner's. */
#ifndef RK_CLI_APP_METRICS_TALLY_H
#define RK_CLI_APP_METRICS_TALLY_H

#include "cli/app/metrics/scrape.h"

enum {
    TALLY_PROBATION_SCRAPES = 12,
    TALLY_JUMPS_MAX = 2,      /* more jumps in a row mean counters per worker */
    TALLY_QUIET_SCRAPES = 60, /* jumps are forgotten after this many scrapes without one */
};

struct request_counts {
    uint64_t requests;
    uint64_t errors;
    uint64_t declined;
    uint64_t microseconds;
};

/* RaftKV's own requests since the previous scrape. */
struct own_requests {
    uint32_t scrapes;    /* more than one after a redirect */
    double check_rounds; /* estimated from the time, because the cluster runs the checks */
};

enum tally_state {
    TALLY_PROBATION, /* the caller should scrape again at once */
    TALLY_TRUSTED,
    TALLY_PER_WORKER,
};

struct tally {
    struct request_counts trusted;
    struct request_counts pending; /* `trusted` plus the growth during the probation */
    struct scrape last;            /* its names are no longer valid */
    bool has_last;
    uint64_t steady_count; /* consecutive scrapes with series and without a reset */
    uint64_t quiet_count;  /* consecutive scrapes with series and without a jump */
    uint32_t jumps_count;  /* changes of the counters that a replaced worker does not explain */
    uint64_t peak;         /* the requests and probes before the last reset, until regained */
    uint64_t climb_max;    /* a larger step to the peak is a leap */
    bool has_leapt;        /* back to the peak */
    double checks_due;     /* negative after a check that came early */
    uint32_t scrapes_due;
    uint32_t still_count; /* consecutive scrapes that did not raise SCRAPE_MIXED */
};

/* Announces a start or reload. The next scrape is only a baseline, because counters may or may not survive either. */
void tally_restart(struct tally *tally);
/* tally->trusted is up to date if the result is TALLY_TRUSTED. It decreases only to stay in the range of a heartbeat. */
enum tally_state tally_add(struct tally *tally, const struct scrape *scrape,
                           struct own_requests own);
/* Whether the program seems to count RaftKV's scrapes among its other requests. */
bool tally_subtracts_scrapes(const struct tally *tally);

#endif
