/* A page has all versions of its folder between two indexes. The oldest version of each key on it therefore replaced the value
 * that the key had at the start of the page, and one listing has many of those values. */
#include "cli/history/log_previous.h"

#include <stdlib.h>

#include "base/heap.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "cli/key_record.h"

enum {
    LISTED_ROWS_MIN = 8,      /* for fewer, a listing saves little */
    BYTES_PER_REQUEST = 8192, /* listing this much costs about as much as one more request */
    /* A listing has the values of unrelated keys too, which may be large, so the first one is short. */
    FIRST_LIMIT = 8,
    LIMIT_FACTOR = 16,
};

enum step {
    STEP_DONE,
    STEP_BEFORE_PAGE, /* the version has the page's lowest index */
    STEP_AT_START,    /* it has a higher one */
    STEP_CREATION,    /* the listing lacks the key, which is new or had an unrecorded write */
    STEP_ALONE,
};

struct row {
    struct rk_buf key;
    struct rk_buf value; /* the result */
    uint64_t index;
    enum step step;
};

struct log_previous {
    size_t count;
    size_t limit; /* of the next listing */
    struct row rows[];
};

static void value_keep(struct row *row, struct rk_bytes value)
{
    rk_buf_init(&row->value, value.size);
    rk_buf_append(&row->value, value.data, value.size);
}

/* `entry` is the row's key in the listing of its step, or NULL if that lacks it. */
static void row_advance(struct row *row, const struct key_record *entry)
{
    if (row->step == STEP_CREATION) {
        row->step = entry != NULL && entry->create_index == row->index ? STEP_DONE : STEP_ALONE;
    } else if (entry != NULL) {
        value_keep(row, entry->value);
        row->step = STEP_DONE;
    } else {
        row->step = row->step == STEP_AT_START ? STEP_CREATION : STEP_DONE;
    }
}

/* Lists the folder from the key of the first row on. Returns how many of the sorted rows that covers. */
static size_t listing_read(struct history_call *read, uint64_t index, size_t limit,
                           struct row **rows, size_t count)
{
    const struct rk_bytes first = rk_buf_bytes(&rows[0]->key);
    const uint8_t just_before[] = {(uint8_t)(first.data[first.size - 1] - 1), UINT8_MAX};
    struct key_record entry;
    struct key_list list;
    size_t done = 0;

    history_call_url(read, "/v1/kv/");
    url_number(&read->http.url, "at", index);
    url_number(&read->http.url, "limit", limit);
    url_query(&read->http.url, "start-after=");
    rk_percent_encode((struct rk_bytes){first.data, first.size - 1}, "/", &read->http.url);
    rk_percent_encode((struct rk_bytes){just_before, sizeof(just_before)}, "", &read->http.url);
    const bool has_entries = history_call_send_raw(read, "GET");
    if (!has_entries && !history_call_is_empty(read)) {
        return 0;
    }
    key_list_init(&list, has_entries ? rk_buf_bytes(&read->http.response.body) : rk_bytes_of("[]"));
    while (done < count && key_list_next(&list, &entry)) {
        for (int order = 0;
             done < count &&
             (order = rk_bytes_compare(rk_buf_bytes(&rows[done]->key), entry.key)) <= 0;) {
            row_advance(rows[done++], order == 0 ? &entry : NULL);
        }
    }
    while (done < count && !list.is_invalid && !read->http.response.has_more) {
        row_advance(rows[done++], NULL);
    }
    key_list_done(&list);
    return done;
}

static int row_compare(const void *left, const void *right)
{
    return rk_bytes_compare(rk_buf_bytes(&(*(struct row *const *)left)->key),
                            rk_buf_bytes(&(*(struct row *const *)right)->key));
}

/* Advances the rows of `step` with listings at `index`, unless too much lies between their keys. */
static void step_run(struct log_previous *previous, struct history_call *read, enum step step,
                     uint64_t index)
{
    struct row **rows = rk_heap_zalloc(previous->count, sizeof(struct row *));
    size_t count = 0;

    for (size_t i = 0; i < previous->count; i++) {
        if (previous->rows[i].step == step) {
            rows[count++] = &previous->rows[i];
        }
    }
    qsort(rows, count, sizeof(struct row *), row_compare);
    for (size_t done = 0; count - done >= LISTED_ROWS_MIN;) {
        const size_t limit = rk_min_u64(previous->limit, 2 * count);
        const size_t covered = listing_read(read, index, limit, rows + done, count - done);
        if (read->http.response.body.size >= covered * BYTES_PER_REQUEST) {
            break;
        }
        previous->limit = rk_max_u64(previous->limit, limit * LIMIT_FACTOR);
        done += covered;
    }
    rk_heap_free(rows);
}

static void row_read(struct row *row, struct call *read)
{
    struct key_record entry;
    struct key_list list;

    call_next(read, "GET", "/v1/kv/", NULL);
    rk_percent_encode(rk_buf_bytes(&row->key), "/", &read->url);
    url_number(&read->url, "at", row->index - 1);
    if (call_send(read)) {
        key_list_init(&list, rk_buf_bytes(&read->response.body));
        if (key_list_next(&list, &entry)) {
            value_keep(row, entry.value);
        }
        key_list_done(&list);
    }
}

/* Fills the rows from the page, and returns its lowest index. A version from a restored backup has none. */
static uint64_t page_take(struct log_previous *previous, const json_t *page, const bool *is_wanted)
{
    json_t *older = json_object(); /* the newest version so far of each key */
    uint64_t lowest = 0;

    for (size_t i = previous->count; i-- > 0;) {
        json_t *version = json_array_get(page, i);
        struct row *row = &previous->rows[i];
        history_key_take(version, &row->key);
        row->index = reply_take_number(version, "Index");
        lowest = lowest > 0 ? lowest : row->index;
        const char *name = (const char *)row->key.data;
        const json_t *replaced = json_object_getn(older, name, row->key.size);
        if (is_wanted[i] && replaced != NULL) {
            history_value_take(replaced, &row->value);
        } else if (is_wanted[i] && row->index > 1 && row->key.size > 0) {
            row->step = row->index == lowest ? STEP_BEFORE_PAGE : STEP_AT_START;
        }
        (void)json_object_setn_nocheck(older, name, row->key.size, version);
    }
    json_decref(older);
    return lowest;
}

struct log_previous *log_previous_find(const struct history_call *call, const bool *is_wanted)
{
    const size_t count = json_array_size(call->http.json);
    struct log_previous *previous =
        rk_heap_zalloc(1, sizeof(*previous) + count * sizeof(struct row));
    struct history_call read = *call;

    previous->count = count;
    previous->limit = FIRST_LIMIT;
    read.http = call_begin(call->http.cli, "GET", "", NULL);
    read.http.is_paced = true;
    read.http.request.keeps_connection = true;
    const uint64_t lowest = page_take(previous, call->http.json, is_wanted);
    /* The next page may have more versions of the lowest index, so the state before it holds only for that index. */
    step_run(previous, &read, STEP_BEFORE_PAGE, lowest - 1);
    step_run(previous, &read, STEP_AT_START, lowest);
    step_run(previous, &read, STEP_CREATION, previous->rows[0].index);
    for (size_t i = 0; i < count; i++) {
        if (previous->rows[i].step != STEP_DONE) {
            row_read(&previous->rows[i], &read.http);
        }
    }
    call_done(&read.http);
    return previous;
}

void log_previous_free(struct log_previous *previous)
{
    for (size_t i = 0; i < previous->count; i++) {
        rk_buf_done(&previous->rows[i].key);
        rk_buf_done(&previous->rows[i].value);
    }
    rk_heap_free(previous);
}

struct rk_bytes log_previous_value(const struct log_previous *previous, size_t place)
{
    return rk_buf_bytes(&previous->rows[place].value);
}
