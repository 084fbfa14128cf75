/* answer.h -- converts an http_response to a libmicrohttpd response (an "answer").
 *
 * Thread: the server's event loop. */
#ifndef RK_HTTP_ANSWER_H
#define RK_HTTP_ANSWER_H

#include <stdbool.h>

#include "base/net/http.h"

struct MHD_Response;

struct http_answer {
    struct MHD_Response *mhd;
    uint32_t status;
    uint32_t head_size;     /* upper bound, in bytes */
    uint32_t sharers_count; /* exchanges that use it besides the first; see answer_pool.h */
    bool is_bulk;           /* see struct http_response */
    bool is_pooled;         /* belongs to answer_pool.h, and is kept until it is sent */
    bool is_stream;
    struct rk_bytes body;               /* valid as long as `mhd`; empty for a stream */
    struct http_body_owner *body_owner; /* owner of a shared body, or NULL */
};

/* Moves the body or stream out of *response and releases *response. The caller owns the result. A header
 * with a line break in its value is omitted. */
struct http_answer *http_answer_new(struct http_response *response, bool closes_connection);
/* A 304 response should have the body of the 200 response, of which only the length is sent. libmicrohttpd can omit the
 * length only by closing the connection. Returns true for a 304 without a body, which is sent that way. */
bool http_answer_lacks_length(const struct http_response *response);
/* Prepares an answer for a HEAD request. The library sends the length of a body and omits its bytes. A stream is never
 * read, and its connection is closed after the headers. */
void http_answer_for_head(struct http_answer *answer);
/* libmicrohttpd must have finished sending it. */
void http_answer_drop(struct http_answer *answer); /* NULL is allowed */

/* Serializes the response with `Connection: close`, for cases where libmicrohttpd cannot send it.
 * *response must not be a stream. */
void http_answer_write(const struct http_response *response, struct rk_buf *buf);

/* The same for an answer that is not a stream, without its body. */
void http_answer_write_head(const struct http_answer *answer, struct rk_buf *buf);

#endif
