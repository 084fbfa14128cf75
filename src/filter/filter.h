/* filter.h -- which items of a list are wanted: ?filter=, in the grammar of go-bexpr 0.1.2.
 *
 *   or    = and [ "or" or ]        and = not [ "and" and ]
 *   not   = "not" not | "(" or ")" | match
 *   match = sel ("==" | "!=") val | sel ["not"] ("contains" | "matches") val
 *         | sel "is" ["not"] "empty" | val ["not"] "in" sel
 *   sel   = id { "." id | "[" string "]" }      val = sel | number | "text" | `text`
 *
 * An item is JSON, and is looked at as it stands in the answer. What it may have is said by a shape: an item
 * with "" for a text, 0 for a number, false for a truth value, one element for a list of any number of them, and
 * one member named * for a map of any keys. So a selector that no item could have is a fault, and one that this
 * item does not have (a key of a map) is none.
 * Pure: memory comes from rk_heap. Thread: one at a time.
 */
#ifndef RK_FILTER_FILTER_H
#define RK_FILTER_FILTER_H

#include <stdbool.h>

#include "base/bytes.h"

enum { FILTER_SIZE_MAX = 8192, FILTER_DEPTH_MAX = 32 }; /* of the text; of parentheses */

struct filter_fault {
    uint32_t at;        /* the character's place in the text, in bytes from 1 */
    const char *reason; /* static text */
};

struct filter;

/* NULL: *fault says why not. `shape` is static text. */
struct filter *filter_new(struct rk_bytes text, const char *shape, struct filter_fault *fault);
void filter_free(struct filter *filter); /* NULL: nothing */

/* `item` is well-formed JSON. */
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
