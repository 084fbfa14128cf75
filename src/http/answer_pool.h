/* answer_pool.h -- a pool that reuses the objects of responses with a small or shared body.
 *
 * libmicrohttpd allocates three times for each response header. Most responses have the same headers as an
 * earlier one, apart from an index. An object is therefore reused for a response of the same shape,
 * meaning the same header names and body size. Consecutive identical responses, such as those to the blocking
 * queries that one change wakes, share one object.
 *
 * Thread: the server's event loop. */
#ifndef RK_HTTP_ANSWER_POOL_H
#define RK_HTTP_ANSWER_POOL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/net/http.h"

struct http_answer;

enum { HTTP_ANSWER_SHAPES = 64 };

struct http_answer_pool {
    struct spare_answer *spares[HTTP_ANSWER_SHAPES]; /* by a hash of their shape */
    uint32_t spares_count;
    uint32_t victim; /* next bucket to evict from when the pool is full */
    bool keeps_spares;
    struct http_answer *latest; /* the last one made for a shared body, while it is in use */
    struct http_response latest_head;
};

/* Reusing a spare rewrites its body, which the library's API does not provide for. Sharing an object is documented, and
 * does not depend on `keeps_spares`. */
void http_answer_pool_init(struct http_answer_pool *pool, bool keeps_spares);
void http_answer_pool_done(struct http_answer_pool *pool);

/* Like http_answer_new(). Release the result with http_answer_pool_put_back(). */
struct http_answer *http_answer_pool_make(struct http_answer_pool *pool,
                                          struct http_response *response, bool closes_connection);

/* Releases a response that libmicrohttpd is not sending. NULL is allowed. */
void http_answer_pool_put_back(struct http_answer_pool *pool, struct http_answer *answer);

#endif
