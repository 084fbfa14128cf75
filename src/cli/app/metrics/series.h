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
    struct rk_bytes text;
    struct series series;
    struct regexp *patterns[SERIES_LABELS_MAX];
};

/* Returns the text without its first `size` bytes, which must exist. */
struct rk_bytes series_text_skip(struct rk_bytes text, uint32_t size);
/* Returns the text without the suffix, if it has it. */
struct rk_bytes series_text_trim(struct rk_bytes text, const char *suffix);

/* Removes leading whitespace and a name from *text. Returns the name, which may be empty. */
struct rk_bytes series_name_take(struct rk_bytes *text);
/* Returns false if the line is malformed. Ignores a timestamp or exemplar after the value. */
bool series_parse(struct rk_bytes line, struct series *ret, double *ret_value);
/* Returns NULL if the series lacks the label. */
const struct series_label *series_label_find(const struct series *series, struct rk_bytes name);
/* Returns the value of a label. As in Prometheus, a missing label is empty. */
struct rk_bytes series_label(const struct series *series, struct rk_bytes name);

/* Parses NAME, {MATCHERS} or both. Returns a static error message, or NULL. Call selector_done() in either case. */
const char *selector_parse(struct selector *selector, struct rk_bytes text);
void selector_done(struct selector *selector);
bool selector_is_given(const struct selector *selector);
/* Whether a value satisfies the matcher at that index. */
bool selector_accepts(const struct selector *selector, uint32_t index, struct rk_bytes value);
/* Compares only labels. With `skips_missing`, a matcher passes if the series lacks its label. */
bool selector_matches(const struct selector *selector, const struct series *series,
                      bool skips_missing);

#endif
