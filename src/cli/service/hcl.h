/* hcl.h -- parses the syntax of Consul's configuration files: version 1 of HCL, which includes JSON.
 *
 * The result keeps line numbers and repeated keys, which Jansson's own parser would drop. It is a tree of nodes,
 * each with a line and a value. The elements of an array value are nodes. An object value maps each key to an array
 * of nodes, one for each time that the key occurs. `a "b" { ... }` is the same as `a { b { ... } }`.
 *
 * Thread: any.
 */
#ifndef RK_CLI_SERVICE_HCL_H
#define RK_CLI_SERVICE_HCL_H

#include <jansson.h>

#include "base/bytes.h"

enum { HCL_DEPTH_MAX = 32 };

struct hcl_error {
    uint32_t line;
    const char *reason; /* static, so it never quotes a secret from the text */
};

/* Returns the root node, which the caller owns and whose value is an object. Returns NULL and fills *error if the
 * text is invalid. Strings in the result are UTF-8 and contain no NUL. */
json_t *hcl_parse(struct rk_bytes text, struct hcl_error *error);

uint32_t hcl_line(const json_t *node);
/* The result is borrowed from the node. */
json_t *hcl_value(const json_t *node);

#endif
