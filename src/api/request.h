/* request.h -- parses a raw request target into path, key and query parameters.
 *
 * Percent-escapes are decoded exactly once, here, from the original request line. Decoding twice would
 * turn the key `%252F` into a slash.
 *
 * Thread: the HTTP loop that owns the request. Memory: results point into the target or the call's
 * buffers. */
#ifndef RK_API_REQUEST_H
#define RK_API_REQUEST_H

#include <stdbool.h>

#include "api/api.h"
#include "base/bytes.h"
#include "filter/filter.h"
#include "statemachine/session.h"

/* Errors in a request target. Their messages are in answer.c. */
enum request_fault {
    REQUEST_OK,
    REQUEST_MALFORMED,           /* neither origin-form nor absolute-form, a broken escape, a ';' */
    REQUEST_CONTROL_BYTE,        /* 0x00-0x1f or 0x7f in a key, NUL in a parameter */
    REQUEST_KEY_TOO_LONG,        /* above options->key_size_max */
    REQUEST_TOO_MANY_PARAMETERS, /* above RK_QUERY_PARAMETERS_MAX */
};

struct request_target {
    struct rk_bytes path;  /* still escaped; begins with '/' */
    struct rk_bytes query; /* still escaped; without the '?'; empty: none */
};

/* Splits origin-form (`/path?query`) and absolute-form (`http://host/path?query`). Fault:
 * REQUEST_MALFORMED; *ret is then untouched. */
RK_MUST_USE enum request_fault request_split(const char *target, struct request_target *ret);

/* Returns true if every '%' in `text` starts a complete escape. */
bool request_escapes_are_whole(struct rk_bytes text);

/* Validates a key. Returns REQUEST_OK, REQUEST_KEY_TOO_LONG or REQUEST_CONTROL_BYTE. */
enum request_fault request_key_fault(const struct api_options *options, struct rk_bytes key);

/* Decodes the rest of a path into call->key; '+' stays a plus. Faults:
 * REQUEST_MALFORMED, REQUEST_CONTROL_BYTE, REQUEST_KEY_TOO_LONG. */
RK_MUST_USE enum request_fault request_decode_key(struct api_call *call, struct rk_bytes rest);

/* Fills call->fields from the query; '+' is a space. Faults: REQUEST_MALFORMED,
 * REQUEST_CONTROL_BYTE, REQUEST_TOO_MANY_PARAMETERS. */
RK_MUST_USE enum request_fault request_parse_query(struct api_call *call, struct rk_bytes query);

/* Returns the first value of a parameter that is present, or "" if it has no value. */
const char *request_parameter(const struct api_call *call, enum api_parameter parameter);

/* Appends all parameters as an escaped query string, sorted by name. */
void request_encode_query(const struct api_call *call, struct rk_buf *buf);

/* Parses a session ID. Malformed text yields all zeros, which matches no session. */
void request_session_id(struct rk_bytes text, struct rk_uuid *ret);

/* Strips leading slashes, which are not part of a key in a path or a body. */
struct rk_bytes request_strip_slashes(struct rk_bytes text);

/* Returns the decoded key or name from the path. It is valid as long as the call. */
struct rk_bytes request_key(const struct api_call *call);

/* Compiles ?filter=. *ret is NULL if the request has no filter. Returns false and sets *fault on a syntax error. */
bool request_filter_new(const struct api_call *call, struct filter **ret,
                        struct filter_fault *fault);
/* The same for a call whose filter api_begin() has validated. The caller frees the filter. */
struct filter *request_filter_of(const struct api_call *call);

#endif
