/* filter.h -- evaluates ?filter= expressions, in the grammar of go-bexpr 0.1.2.
 *
 *    or    = and [ "or" or ]        and = not [ "and" and ]
 *    not   = "not" not | "(" or ")" | match
 *    match = sel ("==" | "!=") val | sel ["not"] ("contains" | "matches") val
 *          | sel "is" ["not"] "empty" | val ["not"] "in" sel
 *    sel   = id { "." id | "[" string "]" }      val = sel | number | "text" | `text`
 *
 * A filter runs on an item's rendered JSON. A "shape" is a JSON template of the valid fields: "" stands
 * for a string, 0 for a number, false for a boolean, a one-element array for a list, and a field named *
 * for a map. A selector that is not in the shape is an error, but a map key that one item lacks is not.
 *
 * Memory comes from rk_heap. Thread: one at a time. */
#ifndef RK_FILTER_FILTER_H
#define RK_FILTER_FILTER_H

#include <stdbool.h>

#include "base/bytes.h"

enum { FILTER_SIZE_MAX = 8192, FILTER_DEPTH_MAX = 32 }; /* bytes; nested parentheses */

struct filter_fault {
    uint32_t at;        /* 1-based byte position in the expression */
    const char *reason; /* static text */
};

struct filter;

/* Compiles an expression. On an error, sets *fault and returns NULL. `shape` must be static. */
struct filter *filter_new(struct rk_bytes text, const char *shape, struct filter_fault *fault);
void filter_free(struct filter *filter); /* NULL is allowed */

/* Returns true if the filter accepts `item`, which must be well-formed JSON. */
bool filter_takes(struct filter *filter, struct rk_bytes item);
/* The same, but a string field also counts as equal to, containing or matching a value if its lowercase form does. */
bool filter_takes_either_case(struct filter *filter, struct rk_bytes item);

/* A key of a top-level map, which a comparison names as MAP.KEY, MAP["KEY"] or "KEY" in MAP. Points into the filter. */
struct filter_key {
    struct rk_bytes map;
    struct rk_bytes name;
};
/* Iterates over these keys. *position starts at 0. */
bool filter_key_next(const struct filter *filter, uint32_t *position, struct filter_key *ret);

#endif
