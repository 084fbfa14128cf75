/* http.h -- HTTP requests and responses as plain data.
 *
 * The server fills in requests and sends responses. Handlers in api/ and network/ never see a socket, so
 * tests can call them directly. */
#ifndef RK_BASE_NET_HTTP_H
#define RK_BASE_NET_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/net/error_code.h"

enum http_method {
    HTTP_GET,
    HTTP_PUT,
    HTTP_DELETE,
    HTTP_POST,
    HTTP_HEAD,
    HTTP_OPTIONS,
    HTTP_PATCH,
    HTTP_METHOD_OTHER,
};

struct http_field {
    const char *name;
    const char *value;
};

/* Receives a request body that is too large to buffer. */
struct http_sink {
    uint64_t size_max; /* a larger body gets 413, and the connection is closed */
    /* Consumes the next chunk. To reject the request, set fault_status and a static fault_text and return
     * false. The server sends that response and closes the connection. */
    bool (*write)(struct http_sink *sink, const uint8_t *data, size_t size);
    uint32_t fault_status;
    enum error_code fault_code; /* optional */
    const char *fault_text;
    /* Called exactly once when the exchange ends, even if the body is incomplete. */
    void (*close)(struct http_sink *sink);
};

enum { HTTP_PEER_SIZE = 16 };

/* All pointers are borrowed, and valid until the exchange ends. */
struct http_request {
    enum http_method method;
    const char *method_name; /* as received, for "method X not allowed" */
    const char *target;      /* from the request line, not percent-decoded */
    const struct http_field *headers;
    uint32_t headers_count;
    struct rk_bytes body;
    uint8_t peer[HTTP_PEER_SIZE]; /* client address, IPv6 or IPv4-mapped; zero if unknown */
    struct http_sink *sink;       /* if set, it received the body, and `body` is empty */
};

/* The first header of that name (any case), or NULL. */
const char *http_request_header(const struct http_request *request, const char *name);
/* Whether the request has Origin or Sec-Fetch-Site. Browsers send at least one of them with every POST, PUT and
 * DELETE. */
bool http_request_is_from_browser(const struct http_request *request);
/* The same, but also for a GET over plain HTTP to a name other than localhost, which has neither header. */
bool http_request_may_be_from_page(const struct http_request *request);

/* A response body that is generated while it is sent. */
struct http_stream {
    /* Produces up to `size` bytes without blocking, and returns their number, or 0 at the end. Returns
     * HTTP_STREAM_WAIT if there is no data yet and the exchange has been paused. HTTP_STREAM_BROKEN aborts
     * the connection, so that the client sees an incomplete response. */
    size_t (*read)(struct http_stream *stream, uint8_t *data, size_t size);
    /* Called exactly once, even if the response was not completely sent. */
    void (*close)(struct http_stream *stream);
    bool is_mostly_idle; /* a small buffer matters more than throughput */
};

#define HTTP_STREAM_WAIT   SIZE_MAX
#define HTTP_STREAM_BROKEN (SIZE_MAX - 1)

/* Keeps a body alive that several responses share. */
struct http_body_owner {
    void (*release)(struct http_body_owner *owner);
};

enum { HTTP_RESPONSE_HEADERS_MAX = 30, HTTP_RESPONSE_ARENA_SIZE = 1024 };

struct http_response {
    uint32_t status;
    enum error_code code; /* of an error; ERROR_NONE stands for the general code of the status */
    struct http_field headers[HTTP_RESPONSE_HEADERS_MAX]; /* names are static strings */
    uint32_t headers_count;
    char arena[HTTP_RESPONSE_ARENA_SIZE]; /* storage for copied header values */
    uint32_t arena_size;
    struct rk_buf long_value;           /* owned; header values too long for the arena */
    struct rk_buf body;                 /* owned; ignored when stream is set */
    struct http_body_owner *body_owner; /* see http_response_share_body(); usually NULL */
    struct http_stream *stream;         /* owned; if NULL, `body` is sent */
    bool close_connection;              /* close the connection after this response */
    bool is_bulk;                       /* disconnect a client that reads it too slowly */
};

/* Initializes an empty 200 response whose body is limited to `body_size_max` bytes. */
void http_response_init(struct http_response *response, size_t body_size_max);
/* Frees body and header values, and closes the stream. */
void http_response_done(struct http_response *response);
/* Adds a header. `name` must be static; `value` is copied. Asserts that there is room. */
void http_response_header(struct http_response *response, const char *name, const char *value);
/* Adds a header whose name and value are both static. */
void http_response_header_static(struct http_response *response, const char *name,
                                 const char *value);
/* Adds a header of any length, taking ownership of `value`'s memory. */
void http_response_header_long(struct http_response *response, const char *name,
                               struct rk_buf *value);
void http_response_header_u64(struct http_response *response, const char *name, uint64_t value);
/* Adds the header at `place` of another response. */
void http_response_header_copy(struct http_response *response, const struct http_response *from,
                               uint32_t place);
/* Makes `body` the body of a response that has none, without copying it. owner->release() is called once, when
 * the response no longer needs the bytes. The body must not be changed afterwards. */
void http_response_share_body(struct http_response *response, const struct rk_buf *body,
                              struct http_body_owner *owner);
/* Releases the body, even a shared one, and takes ownership of `body` instead. `type` is its static Content-Type. */
void http_response_replace_body(struct http_response *response, const char *type,
                                struct rk_buf body);
/* Sets the status and a text/plain body. */
void http_response_text(struct http_response *response, uint32_t status, const char *text);
/* The same for an error with a specific code. */
void http_response_error(struct http_response *response, uint32_t status, enum error_code code,
                         const char *text);

#endif
