/* internal.h -- a compiled filter. parse.c builds it, shape.c type-checks it and filter.c evaluates it. */
#ifndef RK_FILTER_INTERNAL_H
#define RK_FILTER_INTERNAL_H

#include "base/buf.h"
#include "base/text/json_read.h"
#include "filter/filter.h"
#include "filter/regexp.h"

enum filter_operator {
    FILTER_EQUAL,
    FILTER_HOLDS, /* `in`, or `contains` with the operands swapped */
    FILTER_EMPTY,
    FILTER_MATCHES,
};

struct filter_match {
    enum filter_operator operator;
    bool is_negated;
    uint32_t at;    /* 1-based position in the expression */
    uint32_t parts; /* index of the selector's first component in filter->parts */
    uint32_t parts_count;
    struct rk_bytes value;
    struct regexp *regexp;  /* FILTER_MATCHES; else NULL */
    enum rk_json_kind kind; /* the selected field's type, from the shape */
    bool is_key;            /* selects a map key, which may be missing */
    int64_t number;         /* `value` parsed, if `kind` is a number or boolean */
};

/* The program has one boolean register, which matches set and jumps test. */
enum filter_op { FILTER_MATCH, FILTER_NOT, FILTER_JUMP_IF_TRUE, FILTER_JUMP_IF_FALSE };

struct filter_step {
    enum filter_op op;
    uint32_t to; /* the match's number, or the step to jump to */
};

struct filter {
    uint8_t *text; /* a copy of the expression, unescaped in place; backs selectors and values */
    struct rk_bytes *parts;
    struct filter_match *matches;
    struct filter_step *steps;
    uint32_t parts_count;
    uint32_t matches_count;
    uint32_t steps_count;
    struct rk_buf unescaped; /* scratch buffer for filter_text_of() */
    bool tries_lowercase;    /* during filter_takes_either_case() */
};

/* Returns the content of a JSON string or field name. If it had escapes, it is valid only until the next
 * call. */
struct rk_bytes filter_text_of(struct filter *filter, const struct rk_json_value *value);
/* Looks up a field by its case-sensitive name. Returns false if it is missing. */
bool filter_member(struct filter *filter, const struct rk_json_value *object, struct rk_bytes name,
                   struct rk_json_value *ret);

/* parse.c: fills in steps, matches and parts. On an error, sets *fault and returns false. */
bool filter_parse(struct filter *filter, uint32_t size, struct filter_fault *fault);

/* shape.c: checks a match against the shape and sets kind, is_key and number. Returns an error or NULL. */
const char *filter_shape_fault(struct filter *filter, const struct rk_json_value *shape,
                               struct filter_match *match);

#endif
