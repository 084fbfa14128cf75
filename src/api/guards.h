/* guards.h -- rejects a write that would ignore a guard.
 *
 * A guard is a parameter that restricts what a write may do, such as `cas` or `dry-run`. Other unknown parameters cause
 * only a warning (api/warning.h), but a write without its guard would report success after doing what the client wanted to
 * prevent.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_GUARDS_H
#define RK_API_GUARDS_H

#include "api/api.h"

/* Returns false, with a 400 response, if the request is a write and has a parameter that its route does not declare and
 * that is a guard or resembles one. */
bool guards_check(const struct api_call *call, struct http_response *response);

#endif
