/* patch.h -- applies a JSON merge patch (RFC 7396) to the text of a settings file.
 *
 * Only the text of the changed settings changes. The new text is parsed again, and is returned only if it is exactly
 * the patched document. A patch that changes nothing returns the same bytes.
 *
 * Errors, described in *violation, which never quotes a value:
 * - RK_INVALID, with the rule "format", "syntax" or "document" (value.h), or "patch" (the patch or the value is not an
 *   object, or the text cannot express it).
 * - RK_TOO_LARGE, with the rule "limit": the budget is exhausted, or the result does not fit in `ret`.
 *
 * Thread: any.
 */
#ifndef RK_SETTINGS_PATCH_H
#define RK_SETTINGS_PATCH_H

#include "base/buf.h"
#include "settings/patch_listener.h"

/* Enough for settings_patch() on a typical value of 512 KiB, which it parses twice. */
enum { SETTINGS_PATCH_STEPS = 3 * SCHEMA_BUDGET_STEPS };

/* `patch` is the root of a parsed JSON document and must be an object. Appends the new text to `ret`, which is unchanged
 * after an error. */
RK_MUST_USE enum rk_status settings_patch(const struct settings_source *source,
                                          const struct document_node *patch,
                                          struct schema_budget *budget, struct rk_buf *ret,
                                          struct schema_violation *violation);
RK_MUST_USE enum rk_status settings_patch_with(const struct settings_source *source,
                                               const struct document_node *patch,
                                               const struct patch_listener *listener,
                                               struct schema_budget *budget, struct rk_buf *ret,
                                               struct schema_violation *violation);

/* Whether the patch turns the text into exactly `result`. */
bool settings_patch_gives(const struct settings_source *source, const struct document_node *patch,
                          struct rk_bytes result);

#endif
