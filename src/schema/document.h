/* document.h -- parses JSON or YAML into a tree that records source positions.
 *
 * docs/reference/schemas.md defines the accepted syntax. YAML aliases and merge keys are resolved. The tree is
 * bounded even with all aliases expanded, so a caller may walk it recursively.
 *
 * Thread: any. A document is immutable, and does not refer to the text that it was parsed from.
 */
#ifndef RK_SCHEMA_DOCUMENT_H
#define RK_SCHEMA_DOCUMENT_H

#include "base/bytes.h"
#include "base/status.h"
#include "schema/budget.h"
#include "schema/violation.h"

enum {
    DOCUMENT_DEPTH_MAX = 64,          /* nested arrays and objects */
    DOCUMENT_EXPANSION_MAX = 4 << 20, /* bytes that aliases may add; a node counts as 8 bytes */
    DOCUMENT_NUMBER_SIZE_MAX = 256,   /* characters */
};

enum document_format { DOCUMENT_JSON, DOCUMENT_YAML };

enum document_kind {
    DOCUMENT_NULL,
    DOCUMENT_BOOLEAN,
    DOCUMENT_NUMBER,
    DOCUMENT_STRING,
    DOCUMENT_ARRAY,
    DOCUMENT_OBJECT,
};

struct document_member;

struct document_node {
    enum document_kind kind;
    uint32_t line;   /* from 1 */
    uint32_t column; /* from 1, in characters */
    uint32_t count;  /* items of an array, or members of an object; 0 for a scalar */
    union {
        /* A string's contents, without quotes and escapes. For other scalars, the source text, such as `010`, `1.10`,
         * `True` or `~`. An omitted YAML value is a null with empty text. */
        struct rk_bytes text;
        const struct document_node *items;
        struct {
            const struct document_member *members;       /* in document order; merged ones last */
            const struct document_member *const *sorted; /* for document_find() */
        };
    };
};

struct document_member {
    struct document_node key; /* always a string: the YAML key `80` is "80" */
    struct document_node value;
};

struct document;

/* Parses one document. YAML input that is empty or has only comments is a null.
 * Errors, described in *violation: RK_INVALID (rule "syntax"), RK_TOO_LARGE (rule "limit": the budget is exhausted). */
RK_MUST_USE enum rk_status document_parse(struct rk_bytes text, enum document_format format,
                                          struct schema_budget *budget, struct document **ret,
                                          struct schema_violation *violation);
void document_free(struct document *document); /* accepts NULL */

const struct document_node *document_root(const struct document *document);
/* The memory that the document uses, in bytes. */
size_t document_size(const struct document *document);

/* Returns the member of `object` with this key, or NULL. Takes logarithmic time. */
const struct document_member *document_find(const struct document_node *object,
                                            struct rk_bytes key);

#endif
