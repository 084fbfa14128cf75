/* sequence_header.h -- the X-Raftkv-Sequence header of reports and TTL updates (statemachine/apps/sequence.h).
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_SEQUENCE_HEADER_H
#define RK_API_CATALOG_SEQUENCE_HEADER_H

#include "api/api.h"

/* Sets *ret to 0 if the header is missing or the feature level is too low. Returns false after responding with 400. */
bool sequence_header_parse(const struct api_call *call, struct http_response *response,
                           uint64_t *ret);

/* Adds the instance's number to the response. Returns false after responding to a late request with 409. */
bool sequence_header_finish(const struct sm_result *result, struct http_response *response);

#endif
