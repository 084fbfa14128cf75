/* series.h -- parses one sample of the Prometheus text format, and selectors in PromQL syntax.
 *
 * The results point into the parsed text. Thread: any. */
#ifndef RK_CLI_APP_METRICS_SERIES_H
#define RK_CLI_APP_METRICS_SERIES_H

#include "filter/regexp.h"

enum { SERIES_LABELS_MAX = 64 };

struct series_label {
    struct rk_bytes name;
    struct rk_bytes value; /* with its backslash escapes */
    bool is_negated;       /* this and is_pattern are only set in selectors */
    bool is_pattern;
};

struct series {
    struct rk_bytes name;
    struct series_label labels[SERIES_LABELS_MAX];
    uint32_t labels_count;
};

/* A zeroed selector has no name and matches all labels. */
struct selector {
    struct series series;
    struct regexp *patterns[SERIES_LABELS_MAX];
};

/* Removes leading whitespace and a name from *text. Returns the name, which may be empty. */
struct rk_bytes series_name_take(struct rk_bytes *text);
/* Returns false if the line is malformed. Ignores a timestamp or exemplar after the value. */
bool series_parse(struct rk_bytes line, struct series *ret, double *ret_value);
/* Returns the value of a label. As in Prometheus, a missing label is empty. */
struct rk_bytes series_label(const struct series *series, struct rk_bytes name);

/* Parses NAME, {MATCHERS} or both. Returns a static error message, or NULL. Call selector_done() in either case. */
const char *selector_parse(struct selector *selector, struct rk_bytes text);
void selector_done(struct selector *selector);
/* Compares only labels. With `skips_missing`, a matcher passes if the series lacks its label. */
bool selector_matches(const struct selector *selector, const struct series *series,
                      bool skips_missing);

#endif
