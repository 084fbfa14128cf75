/* coverage.h -- finds out whether a selector could ever match a metric, from the series that the metric has so far.
 *
 * A zeroed struct is ready for use. Thread: any. */
#ifndef RK_CLI_APP_METRICS_COVERAGE_H
#define RK_CLI_APP_METRICS_COVERAGE_H

#include "cli/app/metrics/series.h"

/* Each mask has one bit for each matcher of the selector. */
struct coverage {
    bool has_series;
    uint64_t present; /* some series has the label */
    uint64_t matched; /* some series satisfies the matcher */
    uint64_t codes;   /* the label has held an HTTP status such as "200" */
    uint64_t classes; /* the label has held a class such as "2xx" */
};

void coverage_add(struct coverage *coverage, const struct selector *selector,
                  const struct series *series);
/* Returns the label of a matcher that no future series can satisfy, or an empty string. */
struct rk_bytes coverage_impossible(const struct coverage *coverage,
                                    const struct selector *selector);
/* Returns the first label of a selector that cannot tell the series apart, because they have none of its labels.
 * Otherwise it returns an empty string. */
struct rk_bytes coverage_blind(const struct coverage *coverage, const struct selector *selector);

#endif
