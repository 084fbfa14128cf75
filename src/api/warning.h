/* warning.h -- warnings about input that a request is allowed to have, but that has no effect.
 *
 * The warnings of a call are sent in one X-Raftkv-Warning header, separated by "; ". Most need no code in a handler:
 *
 * - A query parameter causes a warning if the route does not declare it, or lists it in `ignored`.
 * - A body causes a warning if the route neither reads it as JSON nor sets `has_raw_body`.
 * - A field of a body from body_read() causes a warning if the route's `begin` function succeeds without having
 *   looked the field up with rk_json_pick(), record_pick() or record_take(). Zero values, read-only fields such as
 *   CreateIndex, and a Namespace or Partition of "default" are exempt.
 *
 * To accept a field silently, look it up. To warn about a field that was looked up, pass it to
 * rk_json_mark_ignored(). For anything else, call warning_add() or warning_ignored_parameter().
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_WARNING_H
#define RK_API_WARNING_H

#include "api/api.h"
#include "base/text/json_usage.h"

enum { WARNINGS_SIZE_MAX = 500 }; /* size of the header value */

/* Adds a warning, unless the call already has it. `text` is printable ASCII without ';', and contains no value from
 * the request that could be a secret. If the header is full, it ends with a note that warnings were omitted. */
void warning_add(struct api_call *call, const char *text);

/* Adds `parameter "NAME" is ignored`. `name` may be any text from the request. */
void warning_ignored_parameter(struct api_call *call, const char *name);

/* For api.c: add the automatic warnings, before and after the route's `begin` function. */
void warning_check_head(struct api_call *call);
void warning_check_body(struct api_call *call, const struct rk_json_usage *usage);

#endif
