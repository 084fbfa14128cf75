#include "cli/migrate/key_listing.h"

#include <string.h>

#include "base/text/parse.h"
#include "cli/kv/kv_file.h"

enum {
    ELEMENT_SIZE_MAX = 64 << 20, /* Consul's limit on values is configurable */
    SILENCE_S = 120,             /* Consul encodes the entire listing before it sends a byte */
};

static const char listing_url[] = "/v1/kv/?recurse&consistent";

struct listing {
    struct endpoint *endpoint;
    struct key_spool *spool;
    bool want_report;
    bool has_failed; /* the report has the error */
    struct kv_split split;
    struct rk_buf text;
    struct rk_buf key;
    struct rk_buf value;
};

/* Go writes an invalid byte as the escape \ufffd, and a real U+FFFD without an escape. */
static bool has_replacement_escape(struct rk_bytes text)
{
    for (uint32_t i = 0; i + 6 <= text.size; i += text.data[i] == '\\' ? 2 : 1) {
        if (text.data[i] == '\\' && memcmp(text.data + i, "\\ufffd", 6) == 0) {
            return true;
        }
    }
    return false;
}

static bool base64_read(struct listing *listing, const struct rk_json_value *value,
                        struct rk_buf *ret)
{
    rk_buf_reset(&listing->text);
    return value->kind == RK_JSON_NULL ||
           (rk_json_read_text(value, &listing->text) == RK_OK &&
            rk_base64_decode(rk_buf_bytes(&listing->text), ret) == RK_OK);
}

static bool number_read(const struct rk_json_value *value, uint64_t *ret)
{
    return value->kind == RK_JSON_NULL || rk_json_read_u64(value, ret) == RK_OK;
}

static bool element_parse(struct listing *listing, struct rk_bytes element, struct key_record *ret,
                          bool *ret_is_exact)
{
    enum { KEY, VALUE, FLAGS, MODIFY_INDEX, SESSION, KEY_BYTES, COUNT };
    static const char *const names[COUNT] = {"Key",         "Value",   "Flags",
                                             "ModifyIndex", "Session", "KeyBytes"};
    struct rk_json_value members[COUNT];
    struct rk_json_value object;
    struct rk_json_fault fault;

    if (rk_json_read(element, &object, &fault) != RK_OK || object.kind != RK_JSON_OBJECT) {
        return false;
    }
    rk_json_pick(&object, names, COUNT, members);
    rk_buf_reset(&listing->key);
    rk_buf_reset(&listing->value);
    const bool has_bytes = members[KEY_BYTES].kind != RK_JSON_NULL;
    if (!(has_bytes ? base64_read(listing, &members[KEY_BYTES], &listing->key)
                    : rk_json_read_text(&members[KEY], &listing->key) == RK_OK) ||
        !base64_read(listing, &members[VALUE], &listing->value)) {
        return false;
    }
    *ret_is_exact = has_bytes || !has_replacement_escape(members[KEY].text);
    *ret = (struct key_record){.key = rk_buf_bytes(&listing->key),
                               .value = rk_buf_bytes(&listing->value),
                               .is_locked = members[SESSION].kind == RK_JSON_TEXT &&
                                            members[SESSION].text.size > sizeof("\"\"") - 1};
    return number_read(&members[FLAGS], &ret->flags) &&
           number_read(&members[MODIFY_INDEX], &ret->modify_index);
}

static bool on_element(void *context, struct rk_bytes element)
{
    struct listing *listing = context;
    struct report *report = listing->endpoint->report;
    struct key_record record;
    bool is_exact = true;

    if (!element_parse(listing, element, &record, &is_exact)) {
        listing->has_failed = true;
        return report_error(report, "the %s's listing of keys has an invalid entry",
                            endpoint_name(listing->endpoint));
    }
    if (is_exact) {
        listing->has_failed = !key_spool_add(listing->spool, &record);
    } else if (listing->want_report) {
        report_item(report, ITEM_KEY, OUTCOME_FAILED, record.key,
                    "the name is not UTF-8, so Consul's API alters it; migrate from a snapshot");
    }
    return !listing->has_failed;
}

static bool on_bytes(void *context, struct rk_bytes bytes)
{
    struct listing *listing = context;

    progress_show(&listing->endpoint->report->progress, listing->spool->count);
    return kv_split_take(&listing->split, bytes);
}

static bool listing_check(const struct listing *listing)
{
    struct endpoint *endpoint = listing->endpoint;
    const struct client_response *response = &endpoint->response;
    /* A 404 without an index comes from something else, such as a proxy, and does not mean "no keys". */
    const bool is_empty = response->status == HTTP_STATUS_NOT_FOUND && response->index > 0;

    if (listing->has_failed) {
        return false;
    }
    if (response->error[0] != '\0' || (response->status != HTTP_STATUS_OK && !is_empty)) {
        return endpoint_fail(endpoint, listing_url);
    }
    if (!is_empty && !listing->split.is_closed) {
        return report_error(endpoint->report, "the %s's listing of keys is incomplete",
                            endpoint_name(endpoint));
    }
    return endpoint_check_unfiltered(endpoint, listing_url);
}

bool key_listing_fetch(struct endpoint *endpoint, bool want_report, struct key_spool *spool)
{
    struct report *report = endpoint->report;
    struct listing listing = {.endpoint = endpoint, .spool = spool, .want_report = want_report};

    if (!key_spool_clear(spool)) {
        return false;
    }
    listing.split = (struct kv_split){.on_element = on_element, .context = &listing};
    rk_buf_init(&listing.split.element, ELEMENT_SIZE_MAX);
    rk_buf_init(&listing.text, ELEMENT_SIZE_MAX);
    rk_buf_init(&listing.key, ELEMENT_SIZE_MAX);
    rk_buf_init(&listing.value, ELEMENT_SIZE_MAX);
    progress_begin(&report->progress, report->cli->err,
                   endpoint->is_source ? "reading the source" : "reading the target", "keys", 0);
    progress_show(&report->progress, 0);
    endpoint_stream(endpoint, &(struct client_stream){.url = listing_url,
                                                      .last_event_id = "",
                                                      .silence_s = SILENCE_S,
                                                      .on_bytes = on_bytes,
                                                      .context = &listing});
    progress_end(&report->progress);
    spool->index = endpoint->response.index;
    const bool is_complete = listing_check(&listing);
    kv_split_done(&listing.split);
    rk_buf_done(&listing.text);
    rk_buf_done(&listing.key);
    rk_buf_done(&listing.value);
    return is_complete;
}
