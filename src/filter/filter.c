#include "filter/filter.h"

#include <string.h>

#include "base/ascii.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/heap.h"
#include "filter/internal.h"

enum {
    UNESCAPED_SIZE_MAX = 1 << 20,
    MATCH_SIZE_MIN = 4, /* length of the shortest comparison: a==b */
};

struct rk_bytes filter_text_of(struct filter *filter, const struct rk_json_value *value)
{
    const struct rk_bytes inner = {.data = value->text.data + 1, .size = value->text.size - 2};

    if (inner.size == 0 || memchr(inner.data, '\\', inner.size) == NULL) {
        return inner;
    }
    rk_buf_reset(&filter->unescaped);
    const enum rk_status status = rk_json_read_text(value, &filter->unescaped);
    RK_MAYBE(status != RK_OK); /* an overlong string is truncated */
    return rk_buf_bytes(&filter->unescaped);
}

bool filter_member(struct filter *filter, const struct rk_json_value *object, struct rk_bytes name,
                   struct rk_json_value *ret)
{
    struct rk_json_value quoted = {.kind = RK_JSON_TEXT};
    struct rk_json_walk walk;

    rk_json_walk_begin(&walk, object);
    while (rk_json_walk_member(&walk, &quoted.text, ret)) {
        if (rk_bytes_equal(filter_text_of(filter, &quoted), name)) {
            return true;
        }
    }
    return false;
}

/* ---- one comparison ---- */

static bool text_holds(struct filter_match *match, struct rk_bytes text)
{
    const struct rk_bytes value = match->value;

    switch (match->operator) {
    case FILTER_EQUAL:
        return rk_bytes_equal(text, value);
    case FILTER_HOLDS:
        return value.size == 0 || memmem(text.data, text.size, value.data, value.size) != NULL;
    case FILTER_EMPTY:
        return text.size == 0;
    case FILTER_MATCHES:
        return regexp_matches(match->regexp, text);
    }
    return false;
}

static bool lowercase_holds(struct filter_match *match, struct rk_bytes text)
{
    uint8_t *lower = rk_heap_alloc((size_t)text.size + 1);

    for (uint32_t i = 0; i < text.size; i++) {
        lower[i] = rk_ascii_lower(text.data[i]);
    }
    const bool result = text_holds(match, (struct rk_bytes){.data = lower, .size = text.size});
    rk_heap_free(lower);
    return result;
}

static bool list_holds(struct filter *filter, const struct filter_match *match,
                       const struct rk_json_value *list)
{
    struct rk_json_value element;
    struct rk_json_walk walk;

    rk_json_walk_begin(&walk, list);
    while (rk_json_walk_element(&walk, &element)) {
        if (match->operator == FILTER_EMPTY) {
            return false;
        }
        if (element.kind == RK_JSON_TEXT &&
            rk_bytes_equal(filter_text_of(filter, &element), match->value)) {
            return true;
        }
    }
    return match->operator == FILTER_EMPTY;
}

static bool map_holds(struct filter *filter, const struct filter_match *match,
                      const struct rk_json_value *map)
{
    struct rk_json_value value;
    struct rk_json_walk walk;
    struct rk_bytes name;

    if (match->operator != FILTER_EMPTY) {
        return filter_member(filter, map, match->value, &value);
    }
    rk_json_walk_begin(&walk, map);
    return !rk_json_walk_member(&walk, &name, &value);
}

/* An omitted or null field is compared as the zero value of its type. */
static bool nothing_holds(struct filter_match *match)
{
    if (match->kind == RK_JSON_TEXT) {
        return text_holds(match, (struct rk_bytes){.data = (const uint8_t *)""});
    }
    return match->operator == FILTER_EMPTY ||
           (match->operator == FILTER_EQUAL && match->number == 0);
}

static bool number_holds(const struct filter_match *match, const struct rk_json_value *value)
{
    int64_t number = 0;

    return rk_json_read_i64(value, &number) == RK_OK && number == match->number;
}

static bool holds(struct filter *filter, struct filter_match *match,
                  const struct rk_json_value *value)
{
    switch (value->kind) {
    case RK_JSON_NULL:
        return nothing_holds(match);
    case RK_JSON_BOOL:
        return (value->text.data[0] == 't') == (match->number != 0);
    case RK_JSON_NUMBER:
        return number_holds(match, value);
    case RK_JSON_TEXT:
        return text_holds(match, filter_text_of(filter, value)) ||
               (filter->tries_lowercase && lowercase_holds(match, filter_text_of(filter, value)));
    case RK_JSON_ARRAY:
        return list_holds(filter, match, value);
    case RK_JSON_OBJECT:
        return map_holds(filter, match, value);
    }
    return false;
}

/* A missing map key is empty, and neither equals nor contains any value. */
static bool takes_missing(struct filter_match *match)
{
    if (match->is_key) {
        return (match->operator == FILTER_EMPTY) != match->is_negated;
    }
    return nothing_holds(match) != match->is_negated;
}

static bool takes(struct filter *filter, struct filter_match *match, uint32_t part,
                  const struct rk_json_value *value)
{
    struct rk_json_value next;
    struct rk_json_walk walk;

    if (part == match->parts_count) {
        return holds(filter, match, value) != match->is_negated;
    }
    if (value->kind == RK_JSON_ARRAY) {
        rk_json_walk_begin(&walk, value);
        while (rk_json_walk_element(&walk, &next)) {
            if (takes(filter, match, part, &next)) {
                return true;
            }
        }
        return false;
    }
    if (value->kind != RK_JSON_OBJECT ||
        !filter_member(filter, value, filter->parts[match->parts + part], &next)) {
        return takes_missing(match);
    }
    return takes(filter, match, part + 1, &next);
}

/* ---- evaluation ---- */

bool filter_takes(struct filter *filter, struct rk_bytes item)
{
    const struct rk_json_value value = {.kind = RK_JSON_OBJECT, .text = item};
    bool result = false;

    for (uint32_t at = 0; at < filter->steps_count; at++) {
        const struct filter_step *step = &filter->steps[at];
        if (step->op == FILTER_MATCH) {
            result = takes(filter, &filter->matches[step->to], 0, &value);
        } else if (step->op == FILTER_NOT) {
            result = !result;
        } else if (result == (step->op == FILTER_JUMP_IF_TRUE)) {
            at = step->to - 1;
        }
    }
    return result;
}

bool filter_takes_either_case(struct filter *filter, struct rk_bytes item)
{
    filter->tries_lowercase = true;
    const bool result = filter_takes(filter, item);
    filter->tries_lowercase = false;
    return result;
}

bool filter_key_next(const struct filter *filter, uint32_t *position, struct filter_key *ret)
{
    while (*position < filter->matches_count) {
        const struct filter_match *match = &filter->matches[(*position)++];
        const struct rk_bytes *parts = &filter->parts[match->parts];
        if (match->is_key && match->parts_count == 2) {
            *ret = (struct filter_key){.map = parts[0], .name = parts[1]};
            return true;
        }
        if (match->parts_count == 1 && match->kind == RK_JSON_OBJECT &&
            match->operator == FILTER_HOLDS) {
            *ret = (struct filter_key){.map = parts[0], .name = match->value};
            return true;
        }
    }
    return false;
}

static struct filter *filter_alloc(struct rk_bytes text)
{
    struct filter *filter = rk_heap_zalloc(1, sizeof(*filter));
    const size_t count = text.size + 1;

    filter->text = rk_heap_alloc(count);
    rk_bytes_copy(filter->text, text);
    filter->parts = rk_heap_zalloc(count, sizeof(filter->parts[0]));
    filter->matches = rk_heap_zalloc(count / MATCH_SIZE_MIN + 1, sizeof(filter->matches[0]));
    filter->steps = rk_heap_zalloc(count, sizeof(filter->steps[0]));
    rk_buf_init(&filter->unescaped, UNESCAPED_SIZE_MAX);
    return filter;
}

static const char *match_fault(struct filter *filter, const struct rk_json_value *shape,
                               struct filter_match *match)
{
    const char *reason = filter_shape_fault(filter, shape, match);

    if (reason == NULL && match->operator == FILTER_MATCHES) {
        match->regexp = regexp_new(match->value, &reason);
    }
    return reason;
}

static bool matches_are_valid(struct filter *filter, const char *shape, struct filter_fault *fault)
{
    const struct rk_bytes text = rk_bytes_of(shape);
    struct rk_json_fault shape_fault;
    struct rk_json_value value;

    const enum rk_status status = rk_json_read(text, &value, &shape_fault);
    RK_ASSERT(status == RK_OK);
    for (uint32_t i = 0; i < filter->matches_count; i++) {
        struct filter_match *match = &filter->matches[i];
        const char *reason = match_fault(filter, &value, match);
        if (reason != NULL) {
            *fault = (struct filter_fault){.at = match->at, .reason = reason};
            return false;
        }
    }
    return true;
}

struct filter *filter_new(struct rk_bytes text, const char *shape, struct filter_fault *fault)
{
    *fault = (struct filter_fault){.at = 1};
    if (text.size > FILTER_SIZE_MAX) {
        fault->reason = "longer than 8192 bytes";
        return NULL;
    }
    struct filter *filter = filter_alloc(text);
    if (filter_parse(filter, text.size, fault) && matches_are_valid(filter, shape, fault)) {
        return filter;
    }
    filter_free(filter);
    return NULL;
}

void filter_free(struct filter *filter)
{
    if (filter == NULL) {
        return;
    }
    for (uint32_t i = 0; i < filter->matches_count; i++) {
        regexp_free(filter->matches[i].regexp);
    }
    rk_heap_free(filter->text);
    rk_heap_free(filter->parts);
    rk_heap_free(filter->matches);
    rk_heap_free(filter->steps);
    rk_buf_done(&filter->unescaped);
    rk_heap_free(filter);
}
