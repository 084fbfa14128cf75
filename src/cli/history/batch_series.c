#include "cli/history/batch_series.h"

#include <string.h>

#include "base/text/rfc3339.h"

enum { GAP_MS_MAX = 60 * 1000, PAGE_VERSIONS_MAX = 1000 };

struct series {
    const json_t *last;
    json_t *indexes;  /* of the batch that wrote each key so far */
    uint64_t start;   /* the oldest batch that is known to belong to the series */
    uint64_t current; /* the batch whose keys are being compared */
    uint64_t time_ms; /* of the current batch */
};

static bool is_alike(const json_t *a, const json_t *b)
{
    static const char *const names[] = {"Cause", "OutsideSync", "Author", "Message", NULL};
    bool is_equal = true;

    for (size_t i = 0; names[i] != NULL; i++) {
        const json_t *left = json_object_get(a, names[i]);
        const json_t *right = json_object_get(b, names[i]);
        is_equal = is_equal && (left == right || json_equal(left, right));
    }
    return is_equal;
}

/* Takes the next older version in the folder, and returns whether more are needed. */
static bool version_take(struct series *series, const json_t *version)
{
    const uint64_t index = reply_take_number(version, "Index");
    uint64_t time_ms = 0;
    struct rk_buf key;

    if (index == 0 || !rk_rfc3339_parse(reply_text(version, "Time"), &time_ms) ||
        time_ms + GAP_MS_MAX < series->time_ms) {
        return false;
    }
    /* Other clients can write between two batches. */
    if (!is_alike(version, series->last)) {
        return true;
    }
    if (index != series->current) {
        series->start = series->current;
        series->current = index;
    }
    series->time_ms = time_ms;
    history_key_take(version, &key);
    rk_buf_append_byte(&key, '\0');
    const json_t *known = json_object_get(series->indexes, (const char *)key.data);
    const bool is_repeated = known != NULL && (uint64_t)json_integer_value(known) != index;
    (void)json_object_set_new_nocheck(series->indexes, (const char *)key.data,
                                      json_integer((json_int_t)index));
    rk_buf_done(&key);
    series->current = is_repeated ? series->start : index;
    return !is_repeated;
}

uint64_t batch_series_start(struct history_call *call, const json_t *last)
{
    struct series series = {
        .last = last, .indexes = json_object(), .current = reply_take_number(last, "Index")};
    const char *cause = reply_text(last, "Cause");
    bool continues = strcmp(cause, "transaction") == 0 || strcmp(cause, "revert") == 0;

    while (continues) {
        continues = history_call_versions(call, NULL, PAGE_VERSIONS_MAX);
        series.current = continues ? series.current : 0;
        for (size_t i = 0; continues && i < json_array_size(call->http.json); i++) {
            continues = version_take(&series, json_array_get(call->http.json, i));
        }
        continues = continues && call->http.cursor.size > 0;
    }
    rk_buf_reset(&call->http.cursor);
    json_decref(series.indexes);
    return series.current;
}
