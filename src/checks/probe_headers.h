/* probe_headers.h -- builds the libcurl header list of a probe's request. Thread: any. */
#ifndef RK_CHECKS_PROBE_HEADERS_H
#define RK_CHECKS_PROBE_HEADERS_H

#include <curl/curl.h>
#include <stdbool.h>

#include "base/bytes.h"

/* Whether `text` is a valid method or header name (RFC 9110 5.6.2). */
bool probe_is_token(struct rk_bytes text);

/* Appends the headers of a check definition, except those for message framing and connection management.
 * Returns NULL or a static error message. */
const char *probe_headers_read(struct curl_slist **headers, struct rk_bytes list);
/* Appends a header unless it is already present. An empty value suppresses libcurl's default. */
void probe_headers_default(struct curl_slist **headers, const char *name, const char *value);

#endif
