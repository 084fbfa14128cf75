/* warning.h -- warnings about a request that succeeds nevertheless.
 *
 * The warnings of a call are sent in one X-Raftkv-Warning header, separated by "; ". Those about input without effect
 * come from api/input.h. A write that would give a wrong result is refused instead.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_WARNING_H
#define RK_API_WARNING_H

#include "api/api.h"

enum { WARNINGS_SIZE_MAX = 500 }; /* size of the header value */

/* Adds a warning, unless the call already has it. `text` is printable ASCII without ';', and contains no value from
 * the request that could be a secret. If the header is full, it ends with a note that warnings were omitted. */
void warning_add(struct api_call *call, const char *text);

/* Adds `parameter "NAME" is ignored`. `name` may be any text from the request. */
void warning_ignored_parameter(struct api_call *call, const char *name);

#endif
