/* pointer.h -- resolves a JSON pointer (RFC 6901) that is written as a URI fragment. */
#ifndef RK_SCHEMA_POINTER_H
#define RK_SCHEMA_POINTER_H

#include "schema/document.h"

/* `fragment` is the text after the `#`. Returns NULL if it is malformed or the document has no such node. */
const struct document_node *pointer_resolve(const struct document_node *root,
                                            struct rk_bytes fragment);

#endif
