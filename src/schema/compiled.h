/* compiled.h -- the compiled form of a schema, which compile.c writes and validate.c reads. */
#ifndef RK_SCHEMA_COMPILED_H
#define RK_SCHEMA_COMPILED_H

#include "filter/regexp.h"
#include "schema/keyword.h"

/* The most subschemas that may be active at once. This bounds the recursion. */
enum { SUBSCHEMA_DEPTH_MAX = 512 };

/* One keyword of a subschema. */
struct rule {
    enum keyword keyword;
    uint32_t number; /* a count, a set of types, or an index into `format_table` */
    const struct document_node *value;
    /* One for each item or member of `value`, or a single one. A dependency on a list of names is NULL. */
    struct subschema **children;
    uint32_t children_count;
    struct regexp **patterns; /* one for each member of `patternProperties`, or a single one */
    uint32_t *order;          /* of `enum`, from compare_sort() */
};

struct subschema {
    const struct document_node *node;
    uint64_t keywords;  /* one bit for each keyword that is present */
    struct rule *rules; /* sorted by keyword */
    struct subschema *next;
    enum { SUBSCHEMA_UNVISITED, SUBSCHEMA_VISITING, SUBSCHEMA_VISITED } cycle_search;
};

static inline uint32_t subschema_rules_count(const struct subschema *subschema)
{
    return (uint32_t)__builtin_popcountll(subschema->keywords);
}

static inline uint32_t subschema_rule_index(const struct subschema *subschema, enum keyword keyword)
{
    return (uint32_t)__builtin_popcountll(subschema->keywords & ((UINT64_C(1) << keyword) - 1));
}

/* Returns NULL if the subschema does not have the keyword. */
static inline const struct rule *subschema_rule(const struct subschema *subschema,
                                                enum keyword keyword)
{
    return (subschema->keywords >> keyword & 1) != 0
               ? &subschema->rules[subschema_rule_index(subschema, keyword)]
               : NULL;
}

#endif
