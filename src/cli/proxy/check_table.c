#include "cli/proxy/check_table.h"

#include <string.h>

#include "base/assert.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/utf8.h"
#include "registry/report.h"

enum {
    PAUSE_MS = 250,  /* between two runs of a check that keeps changing */
    RETRY_MS = 3000, /* after a run whose result is useless, or has not reached the catalog */
    REPORT_SIZE = 256 << 10, /* at which a report is full; a member reads 512 KiB of this request */
};

#define GONE_TEXT "The target is no longer on this machine: "

static void check_free(struct proxy_check *check)
{
    rk_buf_done(&check->bytes);
    rk_buf_done(&check->news);
    rk_heap_free(check);
}

static void check_remove(struct proxy_check *check)
{
    check->is_removed = true;
    if (!check->is_running) {
        check_free(check);
    }
}

static void hurry(struct proxy_check *check, uint64_t after_ms)
{
    check->due_ms = rk_min_u64(check->due_ms, check->started_ms + after_ms);
}

/* `bytes` is the encoding of one valid check. */
static void check_follow(struct proxy_check *check, struct rk_bytes bytes)
{
    struct registry_local_check *listed = &check->listed;

    if (rk_bytes_equal(bytes, rk_buf_bytes(&check->bytes))) {
        if (check->status != registry_check_status(&listed->item) || listed->is_awaited ||
            check_is_new(&listed->item)) {
            hurry(check, RETRY_MS);
        }
        return;
    }
    const uint64_t definition = check_definition_hash(&listed->item);
    rk_buf_reset(&check->bytes);
    rk_buf_append(&check->bytes, bytes.data, bytes.size);
    bytes = rk_buf_bytes(&check->bytes);
    const bool is_valid = registry_local_check_next(&bytes, listed);
    RK_ASSERT(is_valid);
    if (listed->url.size > 0) {
        listed->item.record.fields[REGISTRY_CHECK_HTTP] = listed->url;
    }
    const bool is_redefined = definition != check_definition_hash(&listed->item);
    if (is_redefined) {
        check->streak = (struct check_streak){.failures = 0};
        check->output_due_ms = 0;
        check->has_run = false;
    }
    if (is_redefined || check->status != registry_check_status(&listed->item) ||
        check->news.size > 0 || listed->is_awaited || check_is_new(&listed->item)) {
        hurry(check, PAUSE_MS);
    }
    rk_buf_reset(&check->news);
    check->is_outdated = true;
}

static struct proxy_check *check_new(uint64_t now_ms)
{
    struct proxy_check *check = rk_heap_zalloc(1, sizeof(*check));

    rk_buf_init(&check->bytes, UINT32_MAX);
    rk_buf_init(&check->news, REGISTRY_TEXT_SIZE_MAX);
    check->due_ms = check->started_ms = now_ms;
    return check;
}

void proxy_check_table_follow(struct proxy_check_table *table, struct rk_bytes listing,
                              uint64_t now_ms)
{
    const struct proxy_check_table old = *table;
    struct registry_local_check listed;
    uint32_t at = 0;

    table->count = 0;
    for (struct rk_bytes rest = listing;
         table->count < REGISTRY_LOCAL_CHECKS_MAX && registry_local_check_next(&rest, &listed);
         listing = rest) {
        while (at < old.count && rk_bytes_compare(old.at[at]->listed.item.id, listed.item.id) < 0) {
            check_remove(old.at[at++]);
        }
        const bool is_known =
            at < old.count && rk_bytes_equal(old.at[at]->listed.item.id, listed.item.id);
        struct proxy_check *check = is_known ? old.at[at++] : check_new(now_ms);
        check_follow(check, (struct rk_bytes){listing.data, listing.size - rest.size});
        table->at[table->count++] = check;
    }
    while (at < old.count) {
        check_remove(old.at[at++]);
    }
}

struct proxy_check *proxy_check_table_next(const struct proxy_check_table *table)
{
    struct proxy_check *next = NULL;

    for (uint32_t i = 0; i < table->count; i++) {
        if (!table->at[i]->is_running && (next == NULL || table->at[i]->due_ms < next->due_ms)) {
            next = table->at[i];
        }
    }
    return next;
}

void proxy_check_table_report(struct proxy_check_table *table, struct rk_bytes node,
                              struct rk_buf *items)
{
    for (uint32_t i = 0, count = 0;
         i < table->count && count < REGISTRY_REPORT_ITEMS_MAX && items->size < REPORT_SIZE; i++) {
        struct proxy_check *check = table->at[i];
        if (check->news.size > 0) {
            registry_report_put(
                items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                 .node = node,
                                                 .id = check->listed.item.id,
                                                 .modify_index = check->listed.item.modify_index,
                                                 .status = check->status,
                                                 .output = rk_buf_bytes(&check->news)});
            rk_buf_reset(&check->news);
            count++;
        }
    }
}

void proxy_check_begin(struct proxy_check *check, uint64_t now_ms)
{
    check->is_running = true;
    check->is_outdated = false;
    check->started_ms = now_ms;
    check->due_ms = now_ms + check_interval_ms(&check->listed.item);
}

/* An address that the check has used becomes forbidden when it leaves the machine, as a container's does with its bridge. That is
 * a failure of the target. The stored output carries the finding across a restart of the proxy. Returns what precedes the output. */
static const char *result_judge(struct proxy_check *check, const struct probe_result *result)
{
    const struct rk_bytes stored = registry_check_output(&check->listed.item.record);
    const struct rk_bytes gone = rk_bytes_of(GONE_TEXT);

    if (result->connection != PROBE_FORBIDDEN && result->connection != PROBE_INVALID) {
        check->has_run = true;
        check->address = result->address;
        return "";
    }
    const bool was_here = check->has_run
                              ? memcmp(check->address.bytes, result->address.bytes, RK_IP_SIZE) == 0
                              : rk_bytes_has_prefix(stored, gone) &&
                                    rk_bytes_equal((struct rk_bytes){stored.data + gone.size,
                                                                     stored.size - gone.size},
                                                   result->output);
    return was_here && result->connection == PROBE_FORBIDDEN ? GONE_TEXT : REGISTRY_NOT_RUN_TEXT;
}

/* These are the rules of checks/results.c, without the confirmation by a second member. */
static bool result_take(struct proxy_check *check, const struct probe_result *result,
                        uint64_t now_ms)
{
    const struct registry_item *item = &check->listed.item;
    const char *preface = result_judge(check, result);
    enum registry_status status = result->status;
    const bool is_awaited = check->listed.is_awaited && status != REGISTRY_CRITICAL;

    if (!check_streak_add(&check->streak, item, &status)) {
        check->status = check->news.size > 0 ? check->status : registry_check_status(item);
        return false;
    }
    check->status = status;
    rk_buf_reset(&check->news);
    rk_buf_append_text(&check->news, preface);
    rk_buf_append(&check->news, result->output.data,
                  rk_utf8_prefix_size(result->output.data, result->output.size,
                                      REGISTRY_TEXT_SIZE_MAX - (uint32_t)check->news.size));
    const struct rk_bytes output = rk_buf_bytes(&check->news);
    if (is_awaited || check_result_is_urgent(item, status, output)) {
        return true;
    }
    if (now_ms >= check->output_due_ms &&
        !rk_bytes_equal(output, registry_check_output(&item->record))) {
        check->output_due_ms = now_ms + CHECK_OUTPUT_EVERY_MS;
        return true;
    }
    rk_buf_reset(&check->news);
    return false;
}

bool proxy_check_end(struct proxy_check *check, const struct probe_result *result, uint64_t now_ms)
{
    check->is_running = false;
    if (check->is_removed) {
        check_free(check);
        return false;
    }
    if (result == NULL || check->is_outdated) {
        hurry(check, result == NULL ? RETRY_MS : PAUSE_MS);
        return false;
    }
    /* If a probe took longer than the interval, the target gets a full interval to recover. */
    if (check->due_ms <= now_ms) {
        check->due_ms = now_ms + check_interval_ms(&check->listed.item);
    }
    return result_take(check, result, now_ms);
}
