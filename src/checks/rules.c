#include "checks/rules.h"

#include "base/time_units.h"
#include "checks/probe.h"
#include "checks/roster.h"
#include "registry/probed.h"

enum {
    INTERVAL_MIN_MS = 1000,
    INTERVAL_DEFAULT_MS = 10000, /* catalog/register does not require an interval */
    TIMEOUT_MAX_MS = 60000,      /* limits how long a probe occupies a slot */
    ALIAS_INTERVAL_MS = 500,
    HOST_INTERVAL_MS = 5000,
    HOST_TIMEOUT_MS = 2000,
    HOST_SILENCES = 3,
};

static bool has(const struct registry_item *check, uint8_t tag)
{
    return registry_text(&check->record, tag).size > 0;
}

enum check_kind check_kind_of(const struct registry_item *check)
{
    if (has(check, REGISTRY_CHECK_TTL) || registry_check_is_script(&check->record)) {
        return CHECK_NOT_RUN;
    }
    if (registry_check_connects(&check->record)) {
        return CHECK_PROBED;
    }
    if (has(check, REGISTRY_CHECK_ALIAS_NODE) || has(check, REGISTRY_CHECK_ALIAS_SERVICE)) {
        return CHECK_ALIAS;
    }
    return registry_check_is_of_host(check) ? CHECK_HOST : CHECK_NOT_RUN;
}

static uint64_t time_ms(const struct registry_item *check, uint8_t tag, uint64_t default_ms)
{
    const uint64_t ns = registry_number(&check->record, tag);

    return ns == 0 ? default_ms : (ns + NS_PER_MS - 1) / NS_PER_MS;
}

uint64_t check_interval_ms(const struct registry_item *check)
{
    const enum check_kind kind = check_kind_of(check);

    if (kind != CHECK_PROBED) {
        return kind == CHECK_HOST ? HOST_INTERVAL_MS : ALIAS_INTERVAL_MS;
    }
    const uint64_t ms = time_ms(check, REGISTRY_CHECK_INTERVAL, INTERVAL_DEFAULT_MS);
    return ms < INTERVAL_MIN_MS ? INTERVAL_MIN_MS : ms;
}

uint64_t check_timeout_ms(const struct registry_item *check)
{
    if (check_kind_of(check) == CHECK_HOST) {
        return HOST_TIMEOUT_MS;
    }
    const uint64_t ms = time_ms(check, REGISTRY_CHECK_TIMEOUT, PROBE_TIMEOUT_DEFAULT_MS);
    return ms > TIMEOUT_MAX_MS ? TIMEOUT_MAX_MS : ms;
}

uint64_t check_definition_hash(const struct registry_item *check)
{
    uint64_t hash = check->create_index;

    for (uint32_t tag = 0; tag < REGISTRY_FIELDS_MAX; tag++) {
        if (tag != REGISTRY_CHECK_STATUS && tag != REGISTRY_CHECK_OUTPUT) {
            hash = roster_hash(hash, check->record.fields[tag]);
        }
    }
    return hash;
}

/* Results always have an output, and catalog/register clears it on replacement. A probed check of the agent API has none before its
 * first result, so its indexes, which a restore makes equal, do not count. */
bool check_is_new(const struct registry_item *check)
{
    const bool may_start_with_output =
        check_kind_of(check) != CHECK_PROBED ||
        registry_number(&check->record, REGISTRY_CHECK_SHOWS_DEFINITION) != 0;

    return !has(check, REGISTRY_CHECK_OUTPUT) ||
           (may_start_with_output && check->modify_index == check->create_index);
}

bool check_result_is_urgent(const struct registry_item *check, enum registry_status status,
                            struct rk_bytes output)
{
    return status != registry_check_status(check) || check_is_new(check) ||
           (registry_output_kind(output) == REGISTRY_OUTPUT_NOT_RUN) !=
               registry_check_is_declined(&check->record) ||
           (status == REGISTRY_CRITICAL &&
            registry_output_read(output).cause != registry_check_cause(check));
}

static uint64_t failures_before_critical(const struct registry_item *check)
{
    return check_kind_of(check) == CHECK_HOST
               ? HOST_SILENCES
               : registry_number(&check->record, REGISTRY_CHECK_FAILURES_BEFORE_CRITICAL);
}

uint64_t check_failures_needed(const struct registry_item *check)
{
    const uint64_t warning =
        registry_number(&check->record, REGISTRY_CHECK_FAILURES_BEFORE_WARNING);
    const uint64_t critical = failures_before_critical(check);
    const uint64_t needed = warning > 0 && warning < critical ? warning : critical;

    return needed > 0 ? needed : 1;
}

static bool failures_evaluate(uint64_t failures, const struct registry_item *check,
                              enum registry_status *status)
{
    const uint64_t warning =
        registry_number(&check->record, REGISTRY_CHECK_FAILURES_BEFORE_WARNING);
    const uint64_t critical = failures_before_critical(check);

    /* A new owner counts from 0. Its first failures must not improve a critical check to warning. */
    if (failures >= critical || registry_check_status(check) == REGISTRY_CRITICAL) {
        return true;
    }
    *status = REGISTRY_WARNING;
    return warning > 0 && failures >= warning;
}

bool check_streak_add(struct check_streak *streak, const struct registry_item *check,
                      enum registry_status *status)
{
    if (*status == REGISTRY_CRITICAL) {
        *streak = (struct check_streak){.failures = streak->failures + 1};
        return check_is_new(check) || failures_evaluate(streak->failures, check, status);
    }
    *streak = (struct check_streak){.successes = streak->successes + 1};
    return check_is_new(check) ||
           streak->successes >=
               registry_number(&check->record, REGISTRY_CHECK_SUCCESS_BEFORE_PASSING);
}
