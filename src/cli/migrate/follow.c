#include "cli/migrate/follow.h"

#include <string.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/backoff.h"
#include "cli/signals.h"

enum {
    WAIT_S = 30,
    WAIT_TIMEOUT_MS = 45 * 1000,
    REST_MIN_MS = 200,
    RETRY_MS = 1000,
    URL_SIZE = 128
};

struct follower {
    struct migration *migration;
    int interrupts[CLIENT_INTERRUPTS_MAX];
    /* A listing is partly applied. It must be completed before the next one is read, or the keys that it wrote
     * would look like the writes of another client. */
    bool is_applying;
    char last_error[REPORT_TEXT_SIZE]; /* "": the last attempt succeeded */
};

static bool is_interrupted(const struct follower *follower)
{
    return !client_rest(follower->interrupts, 0);
}

/* Blocks until the keys change or the wait ends. The separator keeps the response small. */
static bool change_wait(const struct follower *follower, bool *ret_has_changed)
{
    struct endpoint *source = &follower->migration->source;
    const uint64_t index = follower->migration->baseline_keys.index;
    char url[URL_SIZE];

    (void)snprintf(url, sizeof(url), "/v1/kv/?keys&separator=/&index=%llu&wait=%ds",
                   (unsigned long long)index, WAIT_S);
    endpoint_call(source, &(struct client_request){.method = "GET",
                                                   .url = url,
                                                   .timeout_ms = WAIT_TIMEOUT_MS,
                                                   .is_blocking = true,
                                                   .interrupts = {follower->interrupts[0]}});
    *ret_has_changed = source->response.index != index;
    return source->response.status == HTTP_STATUS_OK ||
           source->response.status == HTTP_STATUS_NOT_FOUND || endpoint_fail(source, url);
}

static bool changes_apply(struct follower *follower)
{
    struct migration *migration = follower->migration;
    struct report *report = &migration->report;
    const uint64_t *counts = report->counts[ITEM_KEY];

    if (!follower->is_applying && !migration_read(migration, false)) {
        return false;
    }
    follower->is_applying = !migration_apply(migration, false);
    if (follower->is_applying) {
        return false;
    }
    cli_note(report->cli, "at index %llu: keys copied: %llu, deleted: %llu",
             (unsigned long long)migration->baseline_keys.index,
             (unsigned long long)counts[OUTCOME_COPIED],
             (unsigned long long)counts[OUTCOME_DELETED]);
    memset(report->counts, 0, sizeof(report->counts));
    return true;
}

/* Returns the time to rest before the next step. */
static uint64_t step(struct follower *follower)
{
    struct report *report = &follower->migration->report;
    bool has_changed = true; /* after a failure, a pass shows whether both sides work again */
    bool is_good = follower->last_error[0] != '\0' || change_wait(follower, &has_changed);
    const uint64_t began_ms = rk_monotonic_ms();

    if (is_interrupted(follower)) {
        return 0;
    }
    is_good = is_good && (!has_changed || changes_apply(follower));
    if (is_good) {
        follower->last_error[0] = '\0';
        /* Each pass lists all keys on both sides, so the passes get at most half of the time. */
        return REST_MIN_MS + rk_monotonic_ms() - began_ms;
    }
    if (!follower->migration->has_source_regressed &&
        strcmp(follower->last_error, report->error) != 0) {
        report_error_print(report, "; retrying");
        memcpy(follower->last_error, report->error, sizeof(follower->last_error));
    }
    return jitter_ms(RETRY_MS);
}

static enum cli_exit final_pass(struct follower *follower)
{
    struct migration *migration = follower->migration;

    cli_note(migration->report.cli, "making the final pass");
    if ((!follower->is_applying || changes_apply(follower)) && migration_read(migration, true) &&
        migration_apply(migration, true)) {
        return report_totals(&migration->report);
    }
    report_error_print(&migration->report,
                       "; the final pass failed, so the target may be out of date");
    return CLI_REFUSED;
}

enum cli_exit follow_run(struct migration *migration)
{
    struct report *report = &migration->report;
    struct follower follower = {.migration = migration};
    struct signals signals;
    bool is_typed = false;

    if (signals_take(&signals) != RK_OK) {
        return cli_fail(report->cli, CLI_REFUSED, "cannot wait for signals");
    }
    follower.interrupts[0] = signals.fd;
    /* From now on, a difference in the target was written by a client that has already migrated. */
    migration->want_overwrite = false;
    cli_note(report->cli, "following the source; press Ctrl-C for the final pass");
    uint64_t rest_ms = 0;
    while (!migration->has_source_regressed && client_rest(follower.interrupts, rest_ms)) {
        rest_ms = step(&follower);
    }
    while (signals_next(&signals, &is_typed) != 0) {
    }
    signals_give_back(&signals); /* another signal ends the final pass */
    if (migration->has_source_regressed) {
        report_error_print(report, "; the target keeps its keys");
        return CLI_REFUSED;
    }
    return final_pass(&follower);
}
