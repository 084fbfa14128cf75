/* quote.h -- writes strings in JSON, and in YAML that has the same meaning in versions 1.1 and 1.2. All text is UTF-8. */
#ifndef RK_SETTINGS_QUOTE_H
#define RK_SETTINGS_QUOTE_H

#include "base/buf.h"

/* Escapes only what JSON requires. */
void quote_json(struct rk_buf *out, struct rk_bytes text);
/* Writes a double-quoted scalar on one line. */
void quote_yaml(struct rk_buf *out, struct rk_bytes text);

/* Whether `text` has a character that YAML can only write as an escape, other than the ASCII ones in `allowed`. */
bool quote_yaml_needs_escape(struct rk_bytes text, const char *allowed);
/* Whether every YAML reader takes `text` without quotes for this string. `is_in_flow`: inside brackets or braces. */
bool quote_yaml_is_optional(struct rk_bytes text, bool is_in_flow);

#endif
