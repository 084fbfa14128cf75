/* pointer.h -- reads and writes JSON pointers (RFC 6901). */
#ifndef RK_SCHEMA_POINTER_H
#define RK_SCHEMA_POINTER_H

#include "base/buf.h"
#include "schema/document.h"

/* Removes the first step from `pointer`, and returns that child of `node`. Returns NULL if the step is malformed or the
 * child does not exist. */
const struct document_node *pointer_step(const struct document_node *node,
                                         struct rk_bytes *pointer);

/* Stores the index of each step from `node` to `target`, which is a value or a key, in `route`. Returns the number of
 * steps, which is at most DOCUMENT_DEPTH_MAX, or -1. */
int pointer_find_route(const struct document_node *node, const struct document_node *target,
                       uint32_t *route);

/* Appends the step to an item or member of `parent`, encoded for the fragment of a URI. */
void pointer_append_step(struct rk_buf *buf, const struct document_node *parent, uint32_t index);

#endif
