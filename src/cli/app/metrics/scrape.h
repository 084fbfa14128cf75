/* scrape.h -- finds the request metrics in one response of a Prometheus endpoint, and adds up their series.
 *
 * Thread: any. */
#ifndef RK_CLI_APP_METRICS_SCRAPE_H
#define RK_CLI_APP_METRICS_SCRAPE_H

#include "cli/app/metrics/series.h"

/* Zeroed rules recognize the common libraries. */
struct scrape_rules {
    struct selector requests;           /* --metrics-select */
    struct selector errors;             /* --metrics-errors */
    const struct rk_bytes *probe_paths; /* borrowed; requests for these paths are not traffic */
    uint32_t probe_paths_count;
};

enum scrape_sum {
    SCRAPE_REQUESTS,
    SCRAPE_ERRORS,
    SCRAPE_MICROSECONDS,
    SCRAPE_TIMED,  /* the number of observations in SCRAPE_MICROSECONDS */
    SCRAPE_PROBES, /* counts and times of probes together; only good for detecting a reset */
    SCRAPE_SUMS,
};

struct scrape {
    uint32_t family; /* identifies the metric that was read; 0 if it has no series yet */
    uint64_t sums[SCRAPE_SUMS];
    uint32_t line; /* for SCRAPE_MALFORMED */
};

enum scrape_status {
    SCRAPE_OK,
    SCRAPE_UNRECOGNIZED, /* some libraries export nothing before their first request */
    SCRAPE_NO_STATUS,    /* errors cannot be told from successes */
    SCRAPE_MALFORMED,    /* the lines of other metrics are not validated */
};

/* Unless the result is SCRAPE_OK, the family and the sums are 0. */
enum scrape_status scrape_parse(const struct scrape_rules *rules, struct rk_bytes text,
                                struct scrape *ret);

#endif
