/* key_format.h -- finds the format of a key that holds a settings file.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KEY_FORMAT_H
#define RK_API_KEY_FORMAT_H

#include "api/api.h"
#include "settings/value.h"
#include "statemachine/schemas.h"

enum settings_format key_format_of_schema(enum sm_schema_format format);

/* Describes a value, with the request's ?document. The format is that of the key's extension, of a layer whose definer could
 * write the key, or of the key's schema, in this order. The result borrows `key` and `text`, and any thread may use it. */
struct settings_source key_format_source(const struct api_call *call, const struct sm_root *root,
                                         struct rk_bytes key, struct rk_bytes text);

/* Whether a write of this value parses it: for a warning, a schema or an app. */
bool key_format_is_parsed(const struct sm_root *root, struct rk_bytes key, struct rk_bytes text);

/* Returns false, and sets *violation, if `text` has a syntax error. An empty text has none. */
bool key_format_is_valid(struct rk_bytes text, enum settings_format format,
                         struct schema_violation *violation);

/* Adds a warning if the key is named like a settings file, but `text` is not one. */
void key_format_warn(struct api_call *call, struct rk_bytes key, struct rk_bytes text);

#endif
