/* uri.h -- resolves URI references (RFC 3986). libcurl's URL parser cannot do this for URNs. */
#ifndef RK_SCHEMA_URI_H
#define RK_SCHEMA_URI_H

#include <stdbool.h>

#include "schema/arena.h"

/* Removes the fragment from `uri`, and returns it without the `#`. */
struct rk_bytes uri_take_fragment(struct rk_bytes *uri);
/* Whether the reference has neither a scheme nor a host. */
bool uri_is_path(struct rk_bytes reference);

/* Neither argument has a fragment, and `reference` is not empty. Unlike in RFC 3986, a ".." above the root is kept,
 * because it names another local file. */
struct rk_bytes uri_resolve(struct arena *arena, struct rk_bytes base, struct rk_bytes reference);

#endif
