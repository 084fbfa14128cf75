#include "cli/migrate/key_listing.h"

#include <string.h>

#include "base/net/http_status.h"
#include "base/text/json_read.h"
#include "base/text/slice.h"
#include "cli/kv/kv_file.h"

enum {
    ELEMENT_SIZE_MAX = 64 << 20, /* Consul's limit on values is configurable */
    SILENCE_S = 120,             /* Consul encodes the entire listing before it sends a byte */
};

static const char listing_url[] = "/v1/kv/?recurse&consistent";

struct listing {
    struct endpoint *endpoint;
    struct key_spool *spool;
    struct inventory *inventory;
    bool want_report;
    bool has_failed; /* the report has the error */
    struct kv_split split;
    struct key_decoder decoder;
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

/* The contents of a JSON string. The names of namespaces and partitions need no escapes. */
static struct rk_bytes scope_name(const struct rk_json_value *value)
{
    return value->kind == RK_JSON_TEXT
               ? (struct rk_bytes){.data = value->text.data + 1, .size = value->text.size - 2}
               : (struct rk_bytes){.size = 0};
}

/* An agent of Consul Enterprise lists the keys of its own partition, which need not be the default one. */
static bool count_if_foreign(struct inventory *inventory, struct rk_bytes element)
{
    static const char *const names[] = {"Namespace", "Partition"};
    struct rk_json_value members[2];
    struct rk_json_value object;
    struct rk_json_fault fault;

    /* The search spares other editions a second parse of every key. */
    if ((!text_contains(element, "\"Namespace\"") && !text_contains(element, "\"Partition\"")) ||
        rk_json_read(element, &object, &fault) != RK_OK) {
        return false;
    }
    rk_json_pick(&object, names, 2, members);
    return inventory_count_if_foreign(inventory, ITEM_KEY, scope_name(&members[0]),
                                      scope_name(&members[1]));
}

static bool on_element(void *context, struct rk_bytes element)
{
    struct listing *listing = context;
    struct report *report = listing->endpoint->report;
    struct key_record record;

    if (!key_decode(&listing->decoder, element, &record)) {
        listing->has_failed = true;
        return report_error(report, "the %s's listing of keys has an invalid entry",
                            endpoint_name(listing->endpoint));
    }
    if (listing->inventory != NULL && count_if_foreign(listing->inventory, element)) {
        return true;
    }
    if (!has_replacement_escape(listing->decoder.key_json)) {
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

bool key_listing_fetch(struct endpoint *endpoint, bool want_report, struct key_spool *spool,
                       struct inventory *inventory)
{
    struct report *report = endpoint->report;
    struct listing listing = {
        .endpoint = endpoint, .spool = spool, .inventory = inventory, .want_report = want_report};

    if (!key_spool_clear(spool)) {
        return false;
    }
    listing.split = (struct kv_split){.on_element = on_element, .context = &listing};
    rk_buf_init(&listing.split.element, ELEMENT_SIZE_MAX);
    key_decoder_init(&listing.decoder, ELEMENT_SIZE_MAX);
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
    key_decoder_done(&listing.decoder);
    return is_complete;
}
