/* compiler.h -- the state of one compilation: its files, its queue of subschemas and its diagnostics.
 *
 * A function that returns false has filled in the violation, and the compilation must stop.
 */
#ifndef RK_SCHEMA_COMPILER_H
#define RK_SCHEMA_COMPILER_H

#include "schema/compiled.h"
#include "schema/format.h"

/* The reasons why a part of a schema has no effect. */
enum ignored {
    IGNORED_KEYWORD,
    IGNORED_IN_DRAFT,
    IGNORED_NEXT_TO_REF,
    IGNORED_ANNOTATION,
    IGNORED_FORMAT,
    IGNORED_DIALECT,
};

struct compiler {
    struct schema *schema;
    struct schema_options options;
    struct schema_budget *budget;
    struct schema_violation *violation;
    uint32_t file;           /* the file that diagnostics refer to */
    void *by_node;           /* a tsearch() tree of all subschemas */
    void *by_name;           /* a tsearch() tree of identifiers and anchors */
    struct subschema **tail; /* end of the list of all subschemas, which is also the work queue */
    struct regexp *formats[FORMATS_COUNT];
    uint32_t warnings_count;
    struct {
        enum ignored reason;
        struct rk_bytes name;
    } warnings[SCHEMA_WARNINGS_MAX + 1];
};

void compiler_done(struct compiler *compiler);

bool compiler_fail(struct compiler *compiler, const struct document_node *at, const char *format,
                   ...) __attribute__((format(printf, 3, 4)));
/* `name` is the string that is ignored. Fails only in strict mode, or for a typo that the options refuse. */
bool compiler_warn(struct compiler *compiler, const struct document_node *name,
                   enum ignored reason);
bool compiler_spend(struct compiler *compiler, const struct document_node *at, uint64_t steps);

/* Returns the subschema of `node`, and queues it for compilation if it is new. The queue keeps a long chain of
 * references from using the stack. */
bool compiler_queue(struct compiler *compiler, const struct scope *outer,
                    const struct document_node *node, struct subschema **ret);
/* Returns NULL if the node has not been queued. */
struct subschema *compiler_find(const struct compiler *compiler, const struct scope *outer,
                                const struct document_node *node);

/* Returns a copy of `scope` that shares no dialects with it. */
struct scope *compiler_new_scope(struct compiler *compiler, struct scope scope);

/* Parses the next file and queues its root. */
bool compiler_add_file(struct compiler *compiler, struct rk_bytes text);

#endif
