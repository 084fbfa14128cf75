/* compiled.h -- the compiled form of a schema, which compile.c writes and validate.c reads. */
#ifndef RK_SCHEMA_COMPILED_H
#define RK_SCHEMA_COMPILED_H

#include "base/buf.h"
#include "filter/regexp.h"
#include "schema/arena.h"
#include "schema/keyword.h"
#include "schema/schema.h"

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
    /* One for each member of `patternProperties`, or a single one. NULL for a format without a pattern. */
    struct regexp **patterns;
    uint32_t *order; /* sort order of the `enum` values, from compare_sort() */
};

/* The context that a subschema passes on to the subschemas inside it. */
struct scope {
    struct rk_bytes base;       /* the URI against which references are resolved */
    struct subschema *resource; /* the subschema that the reference "#" points to */
    enum draft draft;
    uint32_t file;
    /* The scopes that differ from this one at most in their draft, indexed by it and created on demand. */
    const struct scope **dialects;
};

_Static_assert(KEYWORDS_COUNT <= 64, "each keyword has a bit in subschema.keywords");

struct subschema {
    const struct document_node *node;
    const struct scope *outer; /* a YAML alias can place one node in several scopes */
    const struct scope *scope; /* differs from `outer` if the node has `$id` or `$schema` */
    uint64_t keywords;         /* one bit for each keyword that has an effect */
    struct rule *rules;        /* sorted by keyword */
    struct subschema *next;
    enum { SUBSCHEMA_UNVISITED, SUBSCHEMA_VISITING, SUBSCHEMA_VISITED } cycle_search;
};

struct compiled_file {
    struct document *document;
    struct subschema *root;
};

struct schema {
    struct subschema *root; /* the first of a list of all subschemas */
    struct arena arena;
    struct rk_buf patterns; /* pointers to all regular expressions */
    size_t patterns_size;
    bool refers_to_files; /* possibly only to the main file, by its name */
    uint32_t files_count;
    struct compiled_file files[SCHEMA_FILES_MAX];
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
