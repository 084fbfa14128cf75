/* builder.h -- builds a document tree from the events of a parser, and enforces the rules common to JSON and YAML.
 *
 * A function that returns false has filled in the violation, and the parser must stop.
 */
#ifndef RK_SCHEMA_BUILDER_H
#define RK_SCHEMA_BUILDER_H

#include "base/buf.h"
#include "schema/arena.h"
#include "schema/document.h"
#include "schema/layout.h"

/* An array or object that has not been closed yet. */
struct builder_frame {
    struct document_node node;
    uint32_t first; /* index of its first child in `pending` */
    uint32_t merge; /* index of the value of its merge key in `pending`; 0 if it has none */
};

struct builder {
    struct arena *arena;
    struct schema_budget *budget;
    struct schema_violation *violation;
    /* For SnakeYAML's dialect; otherwise NULL. It may change the kind and text of each unquoted scalar. Merged members
     * then take the place of the merge key, instead of coming last. */
    void (*resolve)(struct builder *builder, struct document_node *scalar);
    struct layout *layout; /* NULL unless the parser must record it */
    struct rk_buf pending; /* the children of all open nodes; keys and values alternate */
    uint32_t depth;
    /* Set by the YAML parser if an unquoted scalar is empty, has several lines, or starts below its key. */
    bool has_irregular_scalar;
    struct builder_frame frames[DOCUMENT_DEPTH_MAX];
};

/* Reports a syntax error and returns false. */
bool builder_fail(struct builder *builder, const struct document_node *at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool builder_spend(struct builder *builder, const struct document_node *at, uint64_t steps);

/* Fails if a node with `height` levels of arrays and objects would be nested too deeply. */
bool builder_check_height(struct builder *builder, const struct document_node *at, uint32_t height);

/* Adds a complete node. Its text or children must be in the arena already. */
bool builder_add(struct builder *builder, const struct document_node *node);
/* Begins an array or object with the kind and position of `node`. */
bool builder_open(struct builder *builder, const struct document_node *node);
bool builder_close(struct builder *builder);

/* Whether the next node is the key of a member. */
bool builder_expects_key(const struct builder *builder);
/* Declares that the key that was just added is YAML's merge key. */
bool builder_mark_merge(struct builder *builder);
bool builder_is_after_merge_key(const struct builder *builder);
/* The node that was added or closed last. Valid until the next change. */
const struct document_node *builder_last(const struct builder *builder);

#endif
