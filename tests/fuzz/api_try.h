/* api_try.h -- sends one API request to a small store and checks the invariants of every response. Shared
 * by the fuzz targets of src/api. */
#ifndef RK_FUZZ_API_TRY_H
#define RK_FUZZ_API_TRY_H

#include "base/net/http.h"

/* Handles a request: a write is applied to a separate state, and a read is served from a few keys. Aborts
 * if the response is incomplete, if a JSON response is invalid, or if not every node could apply the
 * command. `target` is copied to a buffer of its exact size to expose overreads. */
void api_try(enum http_method method, const char *target, struct rk_bytes body);

#endif
