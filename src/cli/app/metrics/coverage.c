#include "cli/app/metrics/coverage.h"

#include "cli/app/metrics/labels.h"

enum { STATUS_MIN = 100, STATUS_END = 600, STATUSES_IN_CLASS = 100 };

void coverage_add(struct coverage *coverage, const struct selector *selector,
                  const struct series *series)
{
    const struct series_label *status = labels_http_status(series);

    coverage->has_series = true;
    for (uint32_t i = 0; i < selector->series.labels_count; i++) {
        const struct rk_bytes name = selector->series.labels[i].name;
        const struct series_label *label = series_label_find(series, name);
        const uint64_t bit = UINT64_C(1) << i;

        coverage->present |= label != NULL ? bit : 0;
        coverage->matched |= selector_accepts(selector, i, series_label(series, name)) ? bit : 0;
        if (label != NULL && label == status) {
            *(label->value.data[2] > '9' ? &coverage->classes : &coverage->codes) |= bit;
        }
    }
}

static bool accepts_a_status(const struct selector *selector, uint32_t matcher, bool is_class)
{
    for (uint32_t code = STATUS_MIN; code < STATUS_END; code += is_class ? STATUSES_IN_CLASS : 1) {
        const uint8_t text[] = {(uint8_t)('0' + code / STATUSES_IN_CLASS),
                                (uint8_t)(is_class ? 'x' : '0' + code / 10 % 10),
                                (uint8_t)(is_class ? 'x' : '0' + code % 10)};
        if (selector_accepts(selector, matcher,
                             (struct rk_bytes){.data = text, .size = sizeof(text)})) {
            return true;
        }
    }
    return false;
}

static bool is_possible(const struct coverage *coverage, const struct selector *selector,
                        uint32_t matcher)
{
    const uint64_t bit = UINT64_C(1) << matcher;
    const bool has_codes = (coverage->codes & bit) != 0;
    const bool has_classes = (coverage->classes & bit) != 0;
    const struct rk_bytes empty = {.data = (const uint8_t *)""};

    if ((coverage->matched & bit) != 0 || selector_accepts(selector, matcher, empty)) {
        return true;
    }
    if (has_codes || has_classes) {
        return (has_codes && accepts_a_status(selector, matcher, false)) ||
               (has_classes && accepts_a_status(selector, matcher, true));
    }
    return (coverage->present & bit) != 0 ||
           label_is_optional(selector->series.labels[matcher].name);
}

struct rk_bytes coverage_impossible(const struct coverage *coverage,
                                    const struct selector *selector)
{
    for (uint32_t i = 0; coverage->has_series && i < selector->series.labels_count; i++) {
        if (!is_possible(coverage, selector, i)) {
            return selector->series.labels[i].name;
        }
    }
    return (struct rk_bytes){0};
}

struct rk_bytes coverage_blind(const struct coverage *coverage, const struct selector *selector)
{
    bool is_blind =
        coverage->has_series && coverage->present == 0 && selector->series.labels_count > 0;

    for (uint32_t i = 0; i < selector->series.labels_count; i++) {
        is_blind &= !label_is_optional(selector->series.labels[i].name);
    }
    return is_blind ? selector->series.labels[0].name : (struct rk_bytes){0};
}
