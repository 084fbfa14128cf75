/* fields.h -- collects a request's header fields from libmicrohttpd for validation (head.h).
 *
 * The library keeps the request head and the response head in one block of memory per connection. This
 * module also estimates how much of the block is free, so that a request that leaves no room for its
 * response is rejected before it is executed. Thread: the loop's.
 */
#ifndef RK_HTTP_FIELDS_H
#define RK_HTTP_FIELDS_H

#include <stdbool.h>
#include <stddef.h>

#include "http/head.h"

struct http_exchange;

enum { HTTP_ANSWER_HEAD_SIZE = 1024 }; /* enough for the head of any ordinary response */

/* The size of each connection's block. */
size_t http_fields_memory_size(void);

/* Fills in the headers of exchange->request, sets exchange->room, and validates the head. `method` and
 * `version` are the pointers that the access handler received. */
struct http_verdict http_fields_judge(struct http_exchange *exchange, const char *method,
                                      const char *version);

/* Subtracts the trailers of a chunked body from exchange->room. Returns false if they are malformed. */
bool http_fields_take_trailers(struct http_exchange *exchange);

#endif
