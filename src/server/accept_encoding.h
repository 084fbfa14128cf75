/* accept_encoding.h -- negotiates the content coding of a response. Thread: any. */
#ifndef RK_SERVER_ACCEPT_ENCODING_H
#define RK_SERVER_ACCEPT_ENCODING_H

#include "base/net/http.h"

/* Whether Accept-Encoding allows gzip and does not prefer an uncompressed body (RFC 9110, section 12.5.3). */
bool accept_encoding_has_gzip(const struct http_request *request);

#endif
