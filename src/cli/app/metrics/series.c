#include "cli/app/metrics/series.h"

#include <stdlib.h>

#include "base/buf.h"
#include "base/equal.h"

enum { NUMBER_SIZE = 64 };

static struct rk_bytes take(struct rk_bytes *text, uint32_t size)
{
    const struct rk_bytes taken = {.data = text->data, .size = size};

    text->data += size;
    text->size -= size;
    return taken;
}

static bool is_space(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static bool is_in_name(uint8_t byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '_' || byte == ':';
}

static bool is_in_word(uint8_t byte)
{
    return !is_space(byte);
}

static struct rk_bytes take_while(struct rk_bytes *text, bool (*accepts)(uint8_t))
{
    uint32_t size = 0;

    while (size < text->size && accepts(text->data[size])) {
        size++;
    }
    return take(text, size);
}

static bool symbol_take(struct rk_bytes *text, uint8_t symbol)
{
    (void)take_while(text, is_space);
    return take(text, text->size > 0 && text->data[0] == symbol).size > 0;
}

struct rk_bytes series_name_take(struct rk_bytes *text)
{
    (void)take_while(text, is_space);
    return take_while(text, is_in_name);
}

static bool label_take(struct rk_bytes *text, bool is_matcher, struct series_label *ret)
{
    ret->name = series_name_take(text);
    ret->is_negated = is_matcher && symbol_take(text, '!');
    const bool has_equals = symbol_take(text, '=');
    ret->is_pattern = is_matcher && has_equals != ret->is_negated && symbol_take(text, '~');
    const uint8_t quote = is_matcher && symbol_take(text, '\'') ? '\'' : '"';

    if (ret->name.size == 0 || (!has_equals && !ret->is_pattern) ||
        (quote == '"' && !symbol_take(text, quote))) {
        return false;
    }
    for (uint32_t size = 0; size < text->size; size += text->data[size] == '\\' ? 2 : 1) {
        if (text->data[size] == quote) {
            ret->value = take(text, size);
            return symbol_take(text, quote);
        }
    }
    return false;
}

static bool series_take(struct rk_bytes *text, bool is_selector, struct series *ret)
{
    ret->name = series_name_take(text);
    ret->labels_count = 0;
    if (!symbol_take(text, '{')) {
        return ret->name.size > 0;
    }
    while (!symbol_take(text, '}')) {
        if (ret->labels_count == SERIES_LABELS_MAX ||
            !label_take(text, is_selector, &ret->labels[ret->labels_count++])) {
            return false;
        }
        if (!symbol_take(text, ',')) {
            return symbol_take(text, '}');
        }
    }
    return true;
}

bool series_parse(struct rk_bytes line, struct series *ret, double *ret_value)
{
    char number[NUMBER_SIZE] = "";
    char *end = NULL;

    if (!series_take(&line, false, ret)) {
        return false;
    }
    (void)take_while(&line, is_space);
    const struct rk_bytes word = take_while(&line, is_in_word);
    if (word.size == 0 || word.size >= sizeof(number)) {
        return false;
    }
    rk_bytes_copy(number, word);
    *ret_value = strtod(number, &end);
    return end == number + word.size;
}

struct rk_bytes series_text_skip(struct rk_bytes text, uint32_t size)
{
    (void)take(&text, size);
    return text;
}

struct rk_bytes series_text_trim(struct rk_bytes text, const char *suffix)
{
    const uint32_t size = (uint32_t)strlen(suffix);

    if (text.size >= size &&
        rk_bytes_equal_text(series_text_skip(text, text.size - size), suffix)) {
        text.size -= size;
    }
    return text;
}

const struct series_label *series_label_find(const struct series *series, struct rk_bytes name)
{
    for (uint32_t i = 0; i < series->labels_count; i++) {
        if (rk_bytes_equal(series->labels[i].name, name)) {
            return &series->labels[i];
        }
    }
    return NULL;
}

struct rk_bytes series_label(const struct series *series, struct rk_bytes name)
{
    const struct series_label *label = series_label_find(series, name);

    return label != NULL ? label->value : rk_bytes_of("");
}

/* PromQL anchors a pattern at both ends, and its strings double each backslash. */
static struct regexp *pattern_compile(struct rk_bytes value, const char **reason)
{
    struct rk_buf pattern;

    rk_buf_init(&pattern, UINT32_MAX); /* bounded by the system's limit on arguments */
    rk_buf_append_text(&pattern, "^(?:");
    for (uint32_t i = 0; i < value.size; i++) {
        rk_buf_append_byte(&pattern, value.data[i]);
        i += value.data[i] == '\\' && value.data[i + 1] == '\\';
    }
    rk_buf_append_text(&pattern, ")$");
    struct regexp *regexp = regexp_new(rk_buf_bytes(&pattern), reason);
    rk_buf_done(&pattern);
    return regexp;
}

const char *selector_parse(struct selector *selector, struct rk_bytes text)
{
    const struct series *series = &selector->series;

    memset(selector, 0, sizeof(*selector));
    selector->text = text;
    const bool is_parsed = series_take(&text, true, &selector->series);
    (void)take_while(&text, is_space);
    if (!is_parsed || text.size > 0 || series->name.size + series->labels_count == 0) {
        return "expected NAME, {LABEL=\"VALUE\",...} or both; the operators are =, !=, =~ and !~";
    }
    for (uint32_t i = 0; i < series->labels_count; i++) {
        if (series->labels[i].is_pattern) {
            const char *reason = NULL;
            selector->patterns[i] = pattern_compile(series->labels[i].value, &reason);
            if (selector->patterns[i] == NULL) {
                return reason;
            }
        }
    }
    return NULL;
}

void selector_done(struct selector *selector)
{
    for (uint32_t i = 0; i < selector->series.labels_count; i++) {
        regexp_free(selector->patterns[i]);
    }
}

bool selector_is_given(const struct selector *selector)
{
    return selector->text.size > 0;
}

bool selector_accepts(const struct selector *selector, uint32_t index, struct rk_bytes value)
{
    const struct series_label *matcher = &selector->series.labels[index];
    const bool matches = matcher->is_pattern ? regexp_matches(selector->patterns[index], value)
                                             : rk_bytes_equal(matcher->value, value);

    return matches != matcher->is_negated;
}

bool selector_matches(const struct selector *selector, const struct series *series,
                      bool skips_missing)
{
    for (uint32_t i = 0; i < selector->series.labels_count; i++) {
        const struct rk_bytes value = series_label(series, selector->series.labels[i].name);

        if (!selector_accepts(selector, i, value) && (value.size > 0 || !skips_missing)) {
            return false;
        }
    }
    return true;
}
