/* answer.h -- an http_response in the form in which libmicrohttpd sends it.
 *
 * Thread: the loop's.
 */
#ifndef RK_HTTP_ANSWER_H
#define RK_HTTP_ANSWER_H

#include <stdbool.h>

#include "base/net/http.h"

struct MHD_Response;

struct http_answer {
    struct MHD_Response *mhd;
    uint32_t status;
    uint32_t head_size; /* bytes at most */
    bool is_bulk;       /* see struct http_response */
    bool is_pooled;     /* by answer_pool.h: it is kept until it is sent */
    bool is_stream;
    struct rk_bytes body;               /* valid as long as `mhd`; empty for a stream */
    struct http_body_owner *body_owner; /* of a shared body, or NULL */
};

/* Takes body and stream out of *response, without a copy, and ends it; the caller owns the answer.
 * A field that HTTP cannot carry (a line break in its value) is left out. */
struct http_answer *http_answer_new(struct http_response *response, bool closes_connection);
/* libmicrohttpd must have finished sending it. */
void http_answer_drop(struct http_answer *answer); /* NULL is allowed */

/* The answer as it goes over the wire, with `Connection: close`, for where libmicrohttpd takes
 * none. *response has a body, not a stream. */
void http_answer_write(const struct http_response *response, struct rk_buf *buf);

/* The same for an answer that is not a stream, without its body. */
void http_answer_write_head(const struct http_answer *answer, struct rk_buf *buf);

#endif
