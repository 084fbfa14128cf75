/* internal.h -- a filter that was read: parse.c makes it, shape.c judges what it asks for, filter.c runs it. */
#ifndef RK_FILTER_INTERNAL_H
#define RK_FILTER_INTERNAL_H

#include "base/buf.h"
#include "base/text/json_read.h"
#include "filter/filter.h"
#include "filter/regexp.h"

enum filter_operator {
    FILTER_EQUAL,
    FILTER_HOLDS, /* `in`, and `contains` the other way round */
    FILTER_EMPTY,
    FILTER_MATCHES,
};

struct filter_match {
    enum filter_operator operator;
    bool is_negated;
    uint32_t at;    /* in the text, from 1 */
    uint32_t parts; /* of the selector: the first */
    uint32_t parts_count;
    struct rk_bytes value;
    struct regexp *regexp;  /* FILTER_MATCHES; else NULL */
    enum rk_json_kind kind; /* of what is selected, as the shape says */
    bool is_key;            /* it is one of a map, and may be missing */
    int64_t number;         /* the value, where kind is a number or a truth value */
};

/* One result, which a match makes and a jump looks at. */
enum filter_op { FILTER_MATCH, FILTER_NOT, FILTER_JUMP_IF_TRUE, FILTER_JUMP_IF_FALSE };

struct filter_step {
    enum filter_op op;
    uint32_t to; /* the match's number, or the step to jump to */
};

struct filter {
    uint8_t *text; /* a copy: selectors and values lie in it, escapes undone */
    struct rk_bytes *parts;
    struct filter_match *matches;
    struct filter_step *steps;
    uint32_t parts_count;
    uint32_t matches_count;
    uint32_t steps_count;
    struct rk_buf unescaped; /* of the item that is being looked at */
    bool tries_lowercase;    /* during filter_takes_either_case() */
};

/* What a member's name or a text says; lent, until the next call where it has escapes. */
struct rk_bytes filter_text_of(struct filter *filter, const struct rk_json_value *value);
/* False: the object has none of exactly that name. */
bool filter_member(struct filter *filter, const struct rk_json_value *object, struct rk_bytes name,
                   struct rk_json_value *ret);

/* parse.c: fills in steps, matches and parts. False: *fault says why. */
bool filter_parse(struct filter *filter, uint32_t size, struct filter_fault *fault);

/* shape.c: whether an item can have what the match asks for. NULL: it can. Fills in kind, is_key and number. */
const char *filter_shape_fault(struct filter *filter, const struct rk_json_value *shape,
                               struct filter_match *match);

#endif
