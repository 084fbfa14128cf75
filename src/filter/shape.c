#include "base/array.h"
#include "base/equal.h"
#include "filter/internal.h"

static const struct rk_bytes any_key = {.data = (const uint8_t *)"*", .size = 1};

/* Numbers use JSON syntax, and booleans that of Go's strconv.ParseBool(). */
static bool read_number(struct rk_bytes text, int64_t *ret)
{
    const struct rk_json_value value = {.kind = RK_JSON_NUMBER, .text = text};

    return rk_json_read_i64(&value, ret) == RK_OK;
}

static bool read_truth(struct rk_bytes text, int64_t *ret)
{
    static const char *const words[] = {"0", "f", "F", "false", "False", "FALSE",
                                        "1", "t", "T", "true",  "True",  "TRUE"};
    enum { COUNT = RK_COUNT_OF(words) };

    for (uint32_t i = 0; i < COUNT; i++) {
        if (rk_bytes_equal_text(text, words[i])) {
            *ret = i >= COUNT / 2;
            return true;
        }
    }
    return false;
}

/* In a shape, an array's only element describes all elements. */
static bool first_element(const struct rk_json_value *array, struct rk_json_value *ret)
{
    struct rk_json_walk walk;

    rk_json_walk_begin(&walk, array);
    return rk_json_walk_element(&walk, ret);
}

static const char *find(struct filter *filter, struct rk_json_value at, struct filter_match *match,
                        struct rk_json_value *ret)
{
    for (uint32_t i = 0; i < match->parts_count;) {
        const struct rk_json_value object = at;
        if (object.kind == RK_JSON_ARRAY && first_element(&object, &at)) {
            continue; /* a selector descends into a list's elements */
        }
        if (object.kind != RK_JSON_OBJECT) {
            return "selector is not valid: a string, number or boolean has no fields";
        }
        const bool is_key = filter_member(filter, &object, any_key, &at);
        if (!is_key && !filter_member(filter, &object, filter->parts[match->parts + i], &at)) {
            return "selector is not valid: no such field";
        }
        match->is_key |= is_key;
        i++;
    }
    *ret = at;
    return NULL;
}

/* Returns true for a list of strings or a map. */
static bool is_set(struct filter *filter, const struct rk_json_value *found)
{
    struct rk_json_value any;

    return found->kind == RK_JSON_ARRAY
               ? first_element(found, &any) && any.kind == RK_JSON_TEXT
               : found->kind == RK_JSON_OBJECT && filter_member(filter, found, any_key, &any);
}

/* Returns an error message if the field's type does not support the operator or the value, otherwise NULL. */
static const char *operator_fault(struct filter *filter, const struct rk_json_value *found,
                                  struct filter_match *match)
{
    if (found->kind == RK_JSON_TEXT) {
        return NULL;
    }
    if (is_set(filter, found)) {
        return match->operator == FILTER_HOLDS || match->operator == FILTER_EMPTY
                   ? NULL
                   : "a list or map supports only the operators in, contains and is empty";
    }
    if (found->kind == RK_JSON_ARRAY) {
        return match->operator == FILTER_EMPTY
                   ? NULL
                   : "a list of objects supports only the operator is empty";
    }
    if (match->operator != FILTER_EQUAL || found->kind == RK_JSON_OBJECT) {
        return "the selected field does not support this operator";
    }
    const bool is_read = found->kind == RK_JSON_BOOL ? read_truth(match->value, &match->number)
                                                     : read_number(match->value, &match->number);
    return is_read ? NULL : "the value does not match the type of the selected field";
}

const char *filter_shape_fault(struct filter *filter, const struct rk_json_value *shape,
                               struct filter_match *match)
{
    struct rk_json_value found;
    const char *fault = find(filter, *shape, match, &found);

    if (fault == NULL) {
        match->kind = found.kind;
        fault = operator_fault(filter, &found, match);
    }
    return fault;
}
