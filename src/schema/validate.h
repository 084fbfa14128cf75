/* validate.h -- applies a compiled schema to a document. */
#ifndef RK_SCHEMA_VALIDATE_H
#define RK_SCHEMA_VALIDATE_H

#include "schema/compiled.h"

/* A failed rule. Most failures occur in alternatives and are discarded, so explain.c writes the message afterwards. */
struct failure {
    const struct rule *rule;            /* NULL if the whole schema is `false` */
    const struct document_node *at;     /* a value, or the key of a member */
    const struct document_node *detail; /* the name of a missing property */
    const struct rule *choice;          /* the innermost anyOf or oneOf that chose this failure */
    /* `type`: [0] is the set of expected types. `uniqueItems` and `oneOf`: two indexes. `dependencies`: the index of
     * the dependency. Sizes: [0] is the actual size. */
    uint32_t numbers[2];
    bool is_forbidden; /* the subschema of `rule` is `false` */
    bool is_name;      /* `at` is a property name */
    uint32_t depth;
    /* The index of each step from the root to `at`, in reverse. */
    uint32_t route[DOCUMENT_DEPTH_MAX];
};

enum validate_result { VALIDATE_VALID, VALIDATE_INVALID, VALIDATE_EXHAUSTED, VALIDATE_TOO_DEEP };

/* Fills in *failure if the result is VALIDATE_INVALID. For `is_template`, see schema_validate_template(). */
enum validate_result validate_document(const struct subschema *schema,
                                       const struct document_node *root, bool is_template,
                                       struct schema_budget *budget, struct failure *failure);
/* Whether a value is valid, if it is reached with `depth` active subschemas. False if a limit is reached. */
bool validate_part(const struct subschema *schema, const struct document_node *node, uint32_t depth,
                   struct schema_budget *budget);

#endif
