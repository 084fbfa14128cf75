/* schema.h -- compiles a JSON Schema and validates values against it.
 *
 * docs/reference/schemas.md lists the supported keywords and the limits.
 *
 * Thread: any. A compiled schema is immutable, so threads may share it.
 */
#ifndef RK_SCHEMA_SCHEMA_H
#define RK_SCHEMA_SCHEMA_H

#include "base/buf.h"
#include "schema/document.h"

enum { SCHEMA_FILES_MAX = 256, SCHEMA_WARNINGS_MAX = 100 };

struct schema;

struct schema_file {
    /* 0 for the main file; the others are numbered in the order of their first use. */
    uint32_t number;
    struct rk_bytes text; /* needed only at the first use; valid until the next call */
};

/* Both callbacks may be NULL. */
struct schema_options {
    bool is_strict;     /* turns the first warning into an error */
    bool refuses_typos; /* for a new schema: a stored one must keep compiling */
    void *context;
    /* Called once for each distinct keyword or format that is ignored, and at most SCHEMA_WARNINGS_MAX + 1 times. */
    void (*warn)(void *context, const struct schema_violation *warning);
    /* Reads the file at `path`, relative to the file numbered `from`. Returns NULL, or the reason for the failure. It
     * must fail instead of returning more than SCHEMA_FILES_MAX files. */
    const char *(*load)(void *context, uint32_t from, const char *path, struct schema_file *ret);
};

/* Compiles a schema written in JSON or YAML. The result does not refer to `text`. `options` may be NULL.
 * Errors, described in *violation with a position in `text`: RK_INVALID (rule "syntax" or "schema"), RK_TOO_LARGE
 * (rule "limit": the budget is exhausted). */
RK_MUST_USE enum rk_status schema_compile(struct rk_bytes text,
                                          const struct schema_options *options,
                                          struct schema_budget *budget, struct schema **ret,
                                          struct schema_violation *violation);
void schema_free(struct schema *schema); /* accepts NULL */

/* The memory that the schema uses, in bytes. */
size_t schema_size(const struct schema *schema);

/* Appends the schema as one minified JSON document that includes all loaded files. The caller checks the status of `buf`.
 * Errors, described in *violation: RK_INVALID (the schema uses YAML that JSON cannot express). */
RK_MUST_USE enum rk_status schema_bundle(const struct schema *schema, struct rk_buf *buf,
                                         struct schema_violation *violation);

/* Parses `value` and validates it.
 * Errors, described in *violation: RK_INVALID (rule "syntax", or the keyword that failed), RK_TOO_LARGE (rule "limit":
 * the budget is exhausted or subschemas nest too deeply, so it is unknown whether the value is valid). */
RK_MUST_USE enum rk_status schema_validate(const struct schema *schema, struct rk_bytes value,
                                           enum document_format format,
                                           struct schema_budget *budget,
                                           struct schema_violation *violation);
/* The same for a value that has been parsed. */
RK_MUST_USE enum rk_status schema_validate_tree(const struct schema *schema,
                                                const struct document_node *root,
                                                struct schema_budget *budget,
                                                struct schema_violation *violation);
/* Like schema_validate(), but a string with a placeholder such as ${PORT} has an unknown value, which violates no rule. */
RK_MUST_USE enum rk_status schema_validate_template(const struct schema *schema,
                                                    struct rk_bytes json,
                                                    struct schema_budget *budget,
                                                    struct schema_violation *violation);

static inline bool schema_has_placeholder(const struct document_node *node)
{
    return node->kind == DOCUMENT_STRING &&
           memmem(node->text.data, node->text.size, "${", 2) != NULL;
}

#endif
