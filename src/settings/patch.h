/* patch.h -- applies a JSON merge patch (RFC 7396) to the text of a JSON or YAML value.
 *
 * Only the text of the changed settings changes. The new text is parsed again, and is returned only if it is exactly
 * the patched document. A patch that changes nothing returns the same bytes.
 *
 * Errors, described in *violation, which never quotes a value:
 * - RK_INVALID, with the rule "format" (the value is neither JSON nor YAML), "syntax", or "patch" (the patch is not an
 *   object, or the text cannot express it).
 * - RK_TOO_LARGE, with the rule "limit": the budget is exhausted, or the result does not fit in `ret`.
 *
 * Thread: any.
 */
#ifndef RK_SETTINGS_PATCH_H
#define RK_SETTINGS_PATCH_H

#include "base/buf.h"
#include "schema/document.h"

/* Enough for settings_patch() on a typical value of 512 KiB, which it parses twice. */
enum { SETTINGS_PATCH_STEPS = 3 * SCHEMA_BUDGET_STEPS };

/* Parses the value of `key`. The format follows the extension (.json, .yaml, .yml); other known extensions such as .env,
 * .properties, .toml, .ini, .xml, .hcl are refused; without one, JSON if the text is JSON, else YAML if it is a mapping or
 * sequence. Text that begins like JSON in a key without extension but is only valid as flow YAML is YAML. */
RK_MUST_USE enum rk_status settings_value_parse(struct rk_bytes key, struct rk_bytes text,
                                                struct schema_budget *budget, struct document **ret,
                                                struct schema_violation *violation);

/* `patch` is the root of a parsed JSON document and must be an object. Appends the new text to `ret`, which is unchanged
 * after an error. */
RK_MUST_USE enum rk_status settings_patch(struct rk_bytes key, struct rk_bytes text,
                                          const struct document_node *patch,
                                          struct schema_budget *budget, struct rk_buf *ret,
                                          struct schema_violation *violation);

/* Whether the patch turns `text` into exactly `result`. */
bool settings_patch_gives(struct rk_bytes key, struct rk_bytes text,
                          const struct document_node *patch, struct rk_bytes result);

#endif
