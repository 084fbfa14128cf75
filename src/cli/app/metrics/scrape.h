/* scrape.h -- finds the request metrics in one response of a Prometheus endpoint, and adds up their series.
 *
 * Thread: any. */
#ifndef RK_CLI_APP_METRICS_SCRAPE_H
#define RK_CLI_APP_METRICS_SCRAPE_H

#include "cli/app/metrics/labels.h"

/* Zeroed rules recognize the common libraries. */
struct scrape_rules {
    struct selector requests; /* --metrics-select */
    struct selector errors;   /* --metrics-errors */
    struct own_paths paths;
    uint32_t root_checks;  /* the requests for "/" in one round of checks */
    uint32_t other_checks; /* the other requests in such a round */
};

enum scrape_sum {
    SCRAPE_REQUESTS,
    SCRAPE_ERRORS,
    SCRAPE_MICROSECONDS,
    SCRAPE_TIMED,  /* the number of observations in SCRAPE_MICROSECONDS */
    SCRAPE_PROBES, /* not part of any other sum */
    SCRAPE_MIXED,  /* the successful requests that no label tells from checks and scrapes */
    SCRAPE_MIXED_MICROSECONDS,
    SCRAPE_DECLINED,       /* redirects and client errors that are not in SCRAPE_ERRORS */
    SCRAPE_MIXED_DECLINED, /* those of them that are in SCRAPE_MIXED */
    SCRAPE_SUMS,
};

/* The names point into the rules, the response or static memory. */
struct scrape {
    uint32_t family; /* identifies the metric that was read; 0 if it has no series yet */
    uint64_t sums[SCRAPE_SUMS];
    bool has_active;
    uint64_t active;       /* the requests in progress, without the scrape */
    uint32_t mixed_checks; /* the requests in one round of checks that may be in SCRAPE_MIXED */
    bool shows_scrapes;    /* they are in SCRAPE_PROBES */
    bool shows_routes;     /* a label tells checks from other requests */
    bool has_http_status;
    bool has_grpc_code;
    bool lacks_error_metric; /* the one that --metrics-errors names */
    struct rk_bytes metric;  /* that counts the requests, or that the status is about */
    struct rk_bytes timer;   /* the metric with their durations, or empty */
    struct rk_bytes label;   /* for the two statuses of impossible selectors */
    uint32_t line;           /* for SCRAPE_MALFORMED */
};

enum scrape_status {
    SCRAPE_OK,
    SCRAPE_NO_SERIES,           /* some libraries export nothing before their first request */
    SCRAPE_UNMATCHED,           /* another metric or series shows that there have been requests */
    SCRAPE_IMPOSSIBLE_REQUESTS, /* --metrics-select can never match */
    SCRAPE_IMPOSSIBLE_ERRORS,   /* --metrics-errors matches either never or always */
    SCRAPE_NO_STATUS,           /* errors cannot be told from successes */
    SCRAPE_MALFORMED,           /* the lines of other metrics are not validated */
    SCRAPE_OTHER_FORMAT,        /* such as HTML or JSON */
};

/* Unless the result is SCRAPE_OK, the family and the sums are 0. */
enum scrape_status scrape_parse(const struct scrape_rules *rules, struct rk_bytes text,
                                struct scrape *ret);

/* Whether exceptions count as failures. They do unless --metrics-errors names a metric or tests for them itself. */
bool scrape_counts_exceptions(const struct scrape_rules *rules);

#endif
