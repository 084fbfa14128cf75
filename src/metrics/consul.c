/* consul.c -- the JSON of /v1/agent/metrics. Consul's interval is ten seconds; ours is the life of the process. */
#include <stdio.h>
#include <time.h>

#include "metrics/families.h"
#include "metrics/metrics.h"

struct list {
    struct rk_json *json;
    enum metrics_type type; /* type of the metrics in this list */
    double span_s;
};

struct sample {
    uint64_t count;
    uint64_t sum;
    uint64_t min;
    uint64_t max;
    uint64_t deviation;
};

static void write_number(struct rk_json *json, const char *name, double value)
{
    char text[32];
    const int size = snprintf(text, sizeof(text), "%.15g", value);

    rk_json_name(json, name);
    rk_json_number(json, (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)size});
}

/* A counter is reported as a single increment by its total value. */
static struct sample sample_of(const struct metrics_series *series)
{
    const struct rk_histogram_values *values = series->histogram;

    if (values == NULL) {
        return (struct sample){1, series->value, series->value, series->value, 0};
    }
    return (struct sample){values->count, values->sum, rk_histogram_least(values), values->max,
                           rk_histogram_deviation(values)};
}

static void write_sample(const struct list *list, struct sample sample, double scale)
{
    const double sum = (double)sample.sum / scale;

    rk_json_member_u64(list->json, "Count", sample.count);
    write_number(list->json, "Rate", list->span_s > 0 ? sum / list->span_s : 0);
    write_number(list->json, "Sum", sum);
    write_number(list->json, "Min", (double)sample.min / scale);
    write_number(list->json, "Max", (double)sample.max / scale);
    write_number(list->json, "Mean", sample.count > 0 ? sum / (double)sample.count : 0);
    write_number(list->json, "Stddev", (double)sample.deviation / scale);
}

static void write_labels(struct rk_json *json, const struct metrics_label *label)
{
    rk_json_member_object_begin(json, "Labels");
    for (; label->name != NULL; label++) {
        rk_json_member_text(json, label->name, label->value);
    }
    rk_json_object_end(json);
}

static void write_series(void *context, const struct metrics_family *family,
                         const struct metrics_series *series)
{
    const struct list *list = context;

    if (family->type != list->type) {
        return;
    }
    rk_json_object_begin(list->json);
    rk_json_member_text(list->json, "Name", family->name);
    if (family->type == METRICS_GAUGE) {
        write_number(list->json, "Value", (double)series->value / (double)family->scale);
    } else {
        write_sample(list, sample_of(series), (double)family->scale);
    }
    write_labels(list->json, series->labels);
    rk_json_object_end(list->json);
}

static void write_list(const struct metrics_reading *reading, const char *name,
                       enum metrics_type type, struct rk_json *json)
{
    struct list list = {json, type, (double)reading->meters.span_us / 1e6};

    rk_json_member_array_begin(json, name);
    metrics_walk(reading, &(struct metrics_format){.context = &list, .series = write_series});
    rk_json_array_end(json);
}

static void write_timestamp(struct rk_json *json, uint64_t wall_ms)
{
    const time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts = {0};
    char text[64] = "";

    (void)gmtime_r(&seconds, &parts);
    (void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S +0000 UTC", &parts);
    rk_json_member_text(json, "Timestamp", text);
}

void metrics_write_consul(const struct metrics_reading *reading, struct rk_json *json)
{
    rk_json_object_begin(json);
    write_timestamp(json, reading->wall_ms);
    write_list(reading, "Gauges", METRICS_GAUGE, json);
    rk_json_member_array_begin(json, "Points");
    rk_json_array_end(json);
    write_list(reading, "Counters", METRICS_COUNTER, json);
    write_list(reading, "Samples", METRICS_HISTOGRAM, json);
    rk_json_object_end(json);
}
