/* conditions.h -- evaluates the conditional request headers of RFC 9110.
 *
 * A condition is either evaluated or refused. Only a route with `takes_conditions` evaluates those of a write.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CONDITIONS_H
#define RK_API_CONDITIONS_H

#include "api/api.h"

/* Appended to a strong ETag, inside its quotes, if the response is compressed. Comparisons ignore it. */
#define CONDITIONS_GZIP_SUFFIX "-gzip"

/* For api.c. Sets call->has_conditions. Returns false, with an error response, if the request has a condition that
 * is malformed or that its route cannot evaluate. */
bool conditions_check_head(struct api_call *call, struct http_response *response);

/* For a route with `takes_conditions`, if this request is not about an item with an ETag. Returns false, with an
 * error response, if the request has a condition that must not be ignored. */
bool conditions_refuse_all(const struct api_call *call, struct http_response *response);

/* Whether If-None-Match is `*` or lists `etag`, which includes its quotes. The comparison is weak. */
bool conditions_client_has(const struct api_call *call, const char *etag);

/* Evaluates If-Match and If-None-Match. `etag` is strong, or NULL if the item does not exist. Returns false, with a
 * 304 or 412 in the response, if a condition is false. A read must have rendered its body, which a 304 keeps. */
bool conditions_hold(const struct api_call *call, const char *etag, struct http_response *response);

/* Continues the hash `state` with the conditions. Returns it unchanged if the request has none. */
uint64_t conditions_hash(const struct api_call *call, uint64_t state);

#endif
