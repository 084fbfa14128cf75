/* description.h -- describes for the user what `app run --metrics` counts, or why it counts nothing.
 *
 * Thread: any. */
#ifndef RK_CLI_APP_METRICS_DESCRIPTION_H
#define RK_CLI_APP_METRICS_DESCRIPTION_H

#include "base/buf.h"
#include "cli/app/metrics/scrape.h"

/* The outcome of one attempt to read the endpoint. */
struct reading {
    const char *failure; /* of the request; if it is set, the other fields are not */
    enum scrape_status status;
    struct scrape scrape;
    bool is_per_worker;
    bool subtracts_scrapes;
};

enum description_kind {
    DESCRIPTION_COUNTING,
    DESCRIPTION_INEXACT, /* counts are sent, but need a warning */
    DESCRIPTION_IDLE,    /* there is nothing to count yet */
    DESCRIPTION_PROBLEM, /* there are no counts */
};

struct description {
    enum description_kind kind;
    const char *text;
};

/* Replaces the contents of `buf`, which has no size limit, with the text. It contains no counts, so it stays the same
 * while the set-up does. Of the response, it quotes only metric names. */
struct description description_make(const struct scrape_rules *rules, const struct reading *reading,
                                    struct rk_buf *buf);

#endif
