/* prometheus.c -- the text format. Numbers are written from integers, so none is rounded. */
#include "metrics/families.h"
#include "metrics/metrics.h"

/* Bucket bounds are powers of two, as in the internal histograms, so all counts are exact. */
struct bounds {
    uint64_t first;
    uint64_t last;
    uint64_t factor;
    uint64_t less; /* subtracted from each bound: for integers, < 8 means <= 7 */
};
static const struct bounds time_bounds = {.first = 16, .last = 1 << 24, .factor = 2};
static const struct bounds size_bounds = {.first = 2, .last = 1 << 25, .factor = 4, .less = 1};

static void append_number(struct rk_buf *buf, uint64_t value, uint64_t scale)
{
    rk_buf_append_u64(buf, value / scale);
    if (value % scale != 0) {
        rk_buf_append_byte(buf, '.');
    }
    for (; scale >= 10 && value % scale != 0; scale /= 10) {
        rk_buf_append_byte(buf, (uint8_t)('0' + value % scale * 10 / scale));
    }
}

static void append_label(struct rk_buf *buf, const struct metrics_label *label)
{
    rk_buf_append_text(buf, label->name);
    rk_buf_append_text(buf, "=\"");
    for (const char *at = label->value; *at != '\0'; at++) {
        if (*at == '\\' || *at == '"' || *at == '\n') {
            rk_buf_append_byte(buf, '\\');
        }
        rk_buf_append_byte(buf, *at == '\n' ? 'n' : (uint8_t)*at);
    }
    rk_buf_append_byte(buf, '"');
}

struct lines {
    struct rk_buf *buf;
    const struct metrics_family *family;
    const struct metrics_series *series;
};

/* Writes the name and labels. Returns true if there are labels, whose brace is left open. */
static bool line_begin(const struct lines *lines, const char *suffix)
{
    const struct metrics_label *labels = lines->series->labels;

    rk_buf_append_text(lines->buf, lines->family->name);
    rk_buf_append_text(lines->buf, suffix);
    for (uint32_t i = 0; labels[i].name != NULL; i++) {
        rk_buf_append_byte(lines->buf, i == 0 ? '{' : ',');
        append_label(lines->buf, &labels[i]);
    }
    return labels[0].name != NULL;
}

static void write_line(const struct lines *lines, const char *suffix, uint64_t value,
                       enum metrics_scale scale)
{
    rk_buf_append_text(lines->buf, line_begin(lines, suffix) ? "} " : " ");
    append_number(lines->buf, value, scale);
    rk_buf_append_byte(lines->buf, '\n');
}

static void write_bucket(const struct lines *lines, uint64_t bound, uint64_t count)
{
    rk_buf_append_text(lines->buf, line_begin(lines, "_bucket") ? ",le=\"" : "{le=\"");
    if (bound == UINT64_MAX) {
        rk_buf_append_text(lines->buf, "+Inf");
    } else {
        append_number(lines->buf, bound, lines->family->scale);
    }
    rk_buf_append_text(lines->buf, "\"} ");
    rk_buf_append_u64(lines->buf, count);
    rk_buf_append_byte(lines->buf, '\n');
}

static void write_histogram(const struct lines *lines, const struct rk_histogram_values *values)
{
    const struct bounds *bounds =
        lines->family->scale == METRICS_WHOLE ? &size_bounds : &time_bounds;

    for (uint64_t end = bounds->first; end <= bounds->last; end *= bounds->factor) {
        write_bucket(lines, end - bounds->less, rk_histogram_count_below(values, end));
    }
    write_bucket(lines, UINT64_MAX, values->count);
    write_line(lines, "_sum", values->sum, lines->family->scale);
    write_line(lines, "_count", values->count, METRICS_WHOLE);
}

static void write_series(void *buf, const struct metrics_family *family,
                         const struct metrics_series *series)
{
    const struct lines lines = {buf, family, series};

    if (family->type == METRICS_HISTOGRAM) {
        write_histogram(&lines, series->histogram);
    } else {
        write_line(&lines, "", series->value, family->scale);
    }
}

static void write_comment(struct rk_buf *buf, const char *start, const char *name, const char *text)
{
    rk_buf_append_text(buf, start);
    rk_buf_append_text(buf, name);
    rk_buf_append_byte(buf, ' ');
    rk_buf_append_text(buf, text);
    rk_buf_append_byte(buf, '\n');
}

static void write_family(void *buf, const struct metrics_family *family)
{
    static const char *const types[] = {[METRICS_GAUGE] = "gauge",
                                        [METRICS_COUNTER] = "counter",
                                        [METRICS_HISTOGRAM] = "histogram"};

    write_comment(buf, "# HELP ", family->name, family->help);
    write_comment(buf, "# TYPE ", family->name, types[family->type]);
}

void metrics_write_prometheus(const struct metrics_reading *reading, struct rk_buf *buf)
{
    metrics_walk(reading, &(struct metrics_format){buf, write_family, write_series});
}
