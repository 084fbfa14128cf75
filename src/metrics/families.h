/* families.h -- iterates over metric families and their series for the output formats. Thread: any. */
#ifndef RK_METRICS_FAMILIES_H
#define RK_METRICS_FAMILIES_H

#include "metrics/port.h"

enum metrics_type { METRICS_GAUGE, METRICS_COUNTER, METRICS_HISTOGRAM };

/* The divisor that converts a raw value to the unit in the metric's name. */
enum metrics_scale { METRICS_WHOLE = 1, METRICS_MILLI = 1000, METRICS_MICRO = 1000000 };

enum { METRICS_LABELS_MAX = 3 };

struct metrics_family {
    const char *name;
    enum metrics_type type;
    enum metrics_scale scale;
    const char *help; /* one line, without a backslash */
};

struct metrics_label {
    const char *name; /* NULL ends the list */
    const char *value;
};

struct metrics_series {
    struct metrics_label labels[METRICS_LABELS_MAX + 1];
    uint64_t value;
    const struct rk_histogram_values *histogram; /* replaces `value` in a histogram family */
};

/* A row without a family name adds a series to the preceding family. */
struct metrics_row {
    struct metrics_family family;
    struct metrics_label label;
};
extern const struct metrics_row metrics_rows[METRICS_COUNT];
extern const struct metrics_row metrics_peer_rows[PEER_METRICS_COUNT];

/* The callbacks of an output format. Their arguments are valid only during the call. */
struct metrics_format {
    void *context;
    void (*family)(void *context, const struct metrics_family *family); /* may be NULL */
    void (*series)(void *context, const struct metrics_family *family,
                   const struct metrics_series *series);
};

/* Calls `format` once for each family, and then for each series of that family. */
void metrics_walk(const struct metrics_reading *reading, const struct metrics_format *format);

#endif
