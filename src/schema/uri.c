#include "schema/uri.h"

#include "base/equal.h"
#include "schema/text.h"

/* The offsets at which the components start. An absent component is empty. */
struct parts {
    uint32_t authority;
    uint32_t path;
    uint32_t query;
};

static struct rk_bytes slice(struct rk_bytes text, uint32_t from, uint32_t to)
{
    return (struct rk_bytes){.data = text.data + from, .size = to - from};
}

static uint32_t find_any(struct rk_bytes text, uint32_t at, const char *delimiters)
{
    while (at < text.size && memchr(delimiters, text.data[at], strlen(delimiters)) == NULL) {
        at++;
    }
    return at;
}

static struct parts split(struct rk_bytes uri)
{
    const uint32_t colon = find_any(uri, 0, ":/?");
    struct parts parts = {.authority = colon < uri.size && uri.data[colon] == ':' ? colon + 1 : 0};
    struct rk_bytes rest = slice(uri, parts.authority, uri.size);

    parts.path =
        text_take(&rest, "//") ? find_any(uri, parts.authority + 2, "/?") : parts.authority;
    parts.query = find_any(uri, parts.path, "?");
    return parts;
}

struct rk_bytes uri_take_fragment(struct rk_bytes *uri)
{
    struct rk_bytes fragment = slice(*uri, find_any(*uri, 0, "#"), uri->size);

    uri->size -= fragment.size;
    (void)text_take(&fragment, "#");
    return fragment;
}

bool uri_is_path(struct rk_bytes reference)
{
    return split(reference).path == 0;
}

static struct rk_bytes uri_directory(struct rk_bytes uri)
{
    const struct parts parts = split(uri);

    uri.size = parts.query;
    while (uri.size > parts.path && uri.data[uri.size - 1] != '/') {
        uri.size--;
    }
    return uri;
}

/* Works in place, and returns the new size. */
static uint32_t remove_dot_segments(uint8_t *data, uint32_t size)
{
    const struct rk_bytes uri = {.data = data, .size = size};
    const struct parts parts = split(uri);
    uint32_t kept = parts.path;
    uint32_t depth = 0;

    for (uint32_t at = parts.path, end = 0; at < parts.query; at = end) {
        const struct rk_bytes segment = slice(uri, at, find_any(uri, at, "/?"));
        end = at + segment.size + (at + segment.size < parts.query ? 1 : 0);
        if (rk_bytes_equal_text(segment, "..") && depth > 0) {
            depth--;
            do {
                kept--;
            } while (kept > parts.path && data[kept - 1] != '/');
        } else if (!rk_bytes_equal_text(segment, ".")) {
            depth += segment.size > 0 && !rk_bytes_equal_text(segment, "..") ? 1 : 0;
            memmove(data + kept, data + at, end - at);
            kept += end - at;
        }
    }
    memmove(data + kept, data + parts.query, size - parts.query);
    return kept + size - parts.query;
}

struct rk_bytes uri_resolve(struct arena *arena, struct rk_bytes base, struct rk_bytes reference)
{
    const struct parts outer = split(base);
    const struct parts inner = split(reference);
    uint8_t *data = arena_alloc(arena, (size_t)base.size + 1 + reference.size);
    uint32_t size = uri_directory(base).size;

    rk_bytes_copy(data, base);
    if (inner.path > 0) {
        size = inner.authority > 0 ? 0 : outer.authority;
    } else if (inner.query == 0) {
        size = outer.query;
    } else if (reference.data[0] == '/') {
        size = outer.path;
    } else if (size == outer.path && outer.path > outer.authority) {
        data[size++] = '/';
    }
    rk_bytes_copy(data + size, reference);
    return (struct rk_bytes){.data = data,
                             .size = remove_dot_segments(data, size + reference.size)};
}
