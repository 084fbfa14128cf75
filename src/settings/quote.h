/* quote.h -- writes scalars in JSON, and in YAML that has the same meaning in versions 1.1 and 1.2. All text is UTF-8. */
#ifndef RK_SETTINGS_QUOTE_H
#define RK_SETTINGS_QUOTE_H

#include "base/buf.h"

/* Removes the first character from `text`, and returns its code point. */
uint32_t quote_take_character(struct rk_bytes *text);
/* Writes \uXXXX. `code` is at most 0xffff. */
void quote_escape(struct rk_buf *out, uint32_t code);

/* Escapes only what JSON requires. */
void quote_json(struct rk_buf *out, struct rk_bytes text);
/* Writes a double-quoted scalar on one line. */
void quote_yaml(struct rk_buf *out, struct rk_bytes text);
/* Writes the JSON number `text`. */
void quote_yaml_number(struct rk_buf *out, struct rk_bytes text);

/* Whether some YAML reader may take this string for another type if it has no quotes. */
bool quote_yaml_string_is_ambiguous(struct rk_bytes text);
/* Whether YAML 1.1 may give another meaning to this finite number of YAML 1.2. */
bool quote_yaml_number_is_ambiguous(struct rk_bytes text);

/* Whether `text` has a character that YAML can only write as an escape, other than the ASCII ones in `allowed`. */
bool quote_yaml_needs_escape(struct rk_bytes text, const char *allowed);
/* Whether every YAML reader takes `text` without quotes for this string. `is_in_flow`: inside brackets or braces. */
bool quote_yaml_is_optional(struct rk_bytes text, bool is_in_flow);

#endif
