/* error_response.h -- the last step of every error response: its code, and the format of RFC 9457.
 *
 * Thread: the owner of the response. */
#ifndef RK_HTTP_ERROR_RESPONSE_H
#define RK_HTTP_ERROR_RESPONSE_H

#include "base/net/http.h"

/* Does nothing for a status below 400. Otherwise adds X-Raftkv-Error, and converts the body to
 * application/problem+json if the request asks for that and the body is not a stream. The body must not be compressed.
 * `request` is NULL if its headers have not been parsed. Call it once per response. */
void http_error_response_finish(const struct http_request *request, struct http_response *response);

#endif
