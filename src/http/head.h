/* head.h -- validates the request head (request line and headers) before a handler sees it.
 *
 * libmicrohttpd 0.9.75 accepts requests that a proxy may parse differently: two lengths, two hosts, NUL
 * bytes. Such a request is rejected and its connection closed. Pure: no socket, no allocation. */
#ifndef RK_HTTP_HEAD_H
#define RK_HTTP_HEAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/net/http.h"

struct http_head {
    const char *version; /* "HTTP/1.1" */
    const char *target;  /* not percent-decoded */
    const struct http_field *fields;
    uint32_t fields_count;
    bool is_options;      /* the method is OPTIONS, whose target may be `*` */
    bool target_too_long; /* over RK_TARGET_SIZE_MAX; `target` is truncated */
    bool fields_too_many; /* more than RK_HEADERS_MAX */
    bool has_control;     /* a control character in a value */
    bool has_gap; /* the parser skipped or moved bytes: folded line, NUL or repeated space */
    bool origin_form_only; /* refuse absolute-form targets */
};

struct http_verdict {
    uint32_t status;         /* 0 if valid; otherwise respond with this status and close */
    const char *text;        /* static error message */
    bool has_body;           /* Content-Length above 0, or chunked */
    uint64_t content_length; /* 0 when chunked */
};

struct http_verdict http_head_judge(const struct http_head *head);

/* Whether a header value contains a control character other than TAB (RFC 9110 5.5). */
bool http_value_has_control(const char *value, size_t size);

#endif
