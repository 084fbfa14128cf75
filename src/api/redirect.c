#include "api/redirect.h"

#include <string.h>

#include "api/answer.h"
#include "api/router.h"

enum { REMOVALS_MAX = 16 }; /* each costs a search of the routes */

struct segment {
    size_t start; /* the offset of the slash that precedes it */
    size_t end;
};

static struct segment segment_at(struct rk_bytes path, size_t start)
{
    const uint8_t *slash = memchr(path.data + start + 1, '/', path.size - start - 1);

    return (struct segment){.start = start,
                            .end = slash != NULL ? (size_t)(slash - path.data) : path.size};
}

static bool segment_is(struct rk_bytes path, struct segment segment, const char *text)
{
    return segment.end - segment.start - 1 == strlen(text) &&
           memcmp(path.data + segment.start + 1, text, strlen(text)) == 0;
}

/* Removes the first segment that is empty, "." or "..", the latter with the segment before it. The last segment
 * always stays. Returns false if there is nothing to remove. */
static bool remove_first_redundancy(struct rk_buf *buf)
{
    const struct rk_bytes path = rk_buf_bytes(buf);
    size_t previous = 0;

    for (struct segment at = segment_at(path, 0); at.end < path.size;
         at = segment_at(path, at.end)) {
        const bool is_parent = segment_is(path, at, "..");
        if (is_parent || segment_is(path, at, "") || segment_is(path, at, ".")) {
            const size_t start = is_parent ? previous : at.start;
            memmove(buf->data + start, buf->data + at.end, path.size - at.end);
            buf->size -= at.end - start;
            return true;
        }
        previous = at.start;
    }
    return false;
}

/* Stops as soon as a route matches, so that the rest of the path is not touched. */
static bool clean_until_routed(struct rk_buf *path, enum http_method method)
{
    const struct api_route *route = NULL;
    struct rk_bytes rest;

    for (uint32_t i = 0; i < REMOVALS_MAX && remove_first_redundancy(path); i++) {
        if (route_find(rk_buf_bytes(path), method, &route, &rest) != ROUTE_UNKNOWN) {
            return true;
        }
    }
    return false;
}

static bool has_dot_segment(struct rk_bytes path)
{
    for (struct segment at = {.end = 0}; at.end < path.size;) {
        at = segment_at(path, at.end);
        if (segment_is(path, at, ".") || segment_is(path, at, "..")) {
            return true;
        }
    }
    return false;
}

/* Escapes the bytes that a client would drop or change when it parses the URL. */
static void append_escaped(struct rk_buf *url, struct rk_bytes text)
{
    static const char digits[] = "0123456789ABCDEF";

    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        if (byte <= ' ' || byte > '~' || byte == '#' || byte == '\\') {
            const char escape[] = {'%', digits[byte >> 4], digits[byte & 15]};
            rk_buf_append(url, escape, sizeof(escape));
        } else {
            rk_buf_append_byte(url, byte);
        }
    }
}

/* The location starts with the path of a route, so it cannot name another host. A relative one would keep a proxy's
 * prefix, but Python's urljoin() drops empty segments from it, and would turn the key a//b into a/b. After a 301, clients repeat a
 * write as a GET and report success, so only reads get that status. */
static void respond(enum http_method method, struct rk_bytes path, struct rk_bytes query,
                    struct http_response *response)
{
    struct rk_buf location;

    rk_buf_init(&location, RK_TARGET_SIZE_MAX + 1);
    append_escaped(&location, path);
    rk_buf_append_text(&location, query.size > 0 ? "?" : "");
    append_escaped(&location, query);
    /* A client would resolve the dot segments of a key, and then read or write another key. */
    if (has_dot_segment(path) || location.overflowed || location.size > RK_TARGET_SIZE_MAX) {
        answer_text(response, 400,
                    "Invalid URL path: remove the extra slashes and dots before the key or name\n");
    } else {
        answer_text(response, method == HTTP_GET || method == HTTP_HEAD ? 301 : 308,
                    "The path has extra slashes or dots; see the Location header\n");
        http_response_header_long(response, "Location", &location);
    }
    rk_buf_done(&location);
}

bool redirect_to_clean_path(enum http_method method, const struct request_target *target,
                            struct http_response *response)
{
    struct rk_buf path;

    rk_buf_init(&path, RK_TARGET_SIZE_MAX);
    rk_buf_append(&path, target->path.data, target->path.size);
    const bool is_routed = clean_until_routed(&path, method);
    if (is_routed) {
        respond(method, rk_buf_bytes(&path), target->query, response);
    }
    rk_buf_done(&path);
    return is_routed;
}
