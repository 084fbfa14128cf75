/* compat.h -- workarounds for older releases of libmicrohttpd.
 *
 * This is the only module that touches the library's buffers, and it does so only for releases that
 * are known to need it. All releases share one soname, so the version is checked at run time.
 * docs/internals/libraries.md lists the workarounds. Thread: any.
 */
#ifndef RK_HTTP_COMPAT_H
#define RK_HTTP_COMPAT_H

#include <stdbool.h>
#include <stddef.h>

struct MHD_Connection;

/* The position of a request target in the library's buffer. It is compared, never dereferenced. */
struct http_compat_target {
    const char *begin;
    size_t size;
};

/* True for 0.9.x, which accepts folded lines and NUL bytes even in strict mode. */
bool http_compat_is_legacy(void);

/* Stops older releases from parsing the query and cookies. Call it from the URI callback, after copying
 * `target`. */
struct http_compat_target http_compat_begin_request(struct MHD_Connection *mhd, const char *target);

/* True if http_compat_begin_request() added this header field, so it is not part of the request. */
bool http_compat_is_placeholder(const char *name);

/* Removes trailing whitespace from a header value, as 1.0 does itself. */
void http_compat_trim(const char *value, size_t size);

/* True if 0.9.x has accepted a folded line, a NUL byte or extra spaces in the request line, all of which
 * 1.0 rejects. `method` and `version` are the pointers that the access handler received. */
bool http_compat_head_is_ambiguous(struct MHD_Connection *mhd, const char *method,
                                   struct http_compat_target target, const char *version);
bool http_compat_trailers_are_ambiguous(struct MHD_Connection *mhd);

/* True if this non-empty part of a chunked body is not what the client sent as data. */
bool http_compat_chunk_is_misread(const char *data);

#endif
