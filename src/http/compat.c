#include "http/compat.h"

#include <dlfcn.h>
#include <microhttpd.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

enum { LINE_END_SIZE_MAX = 2 }; /* CR LF, or a bare LF */

static const char placeholder_name[] = "Cookie";

/* Set before main() and constant afterwards. */
static bool is_legacy;
static bool unfolds_lines;
static bool is_before_1_0_10;
static __typeof__(MHD_lookup_connection_value_n) *library_lookup;

__attribute__((constructor)) static void detect_library(void)
{
    void *symbol = dlsym(RTLD_NEXT, "MHD_lookup_connection_value_n");

    memcpy(&library_lookup, &symbol, sizeof symbol); /* ISO C has no cast for this */
    is_legacy = strverscmp(MHD_get_version(), "1.0.0") < 0;
    unfolds_lines = is_legacy && strverscmp(MHD_get_version(), "0.9.77") >= 0;
    is_before_1_0_10 = strverscmp(MHD_get_version(), "1.0.10") < 0;
}

bool http_compat_is_legacy(void)
{
    return is_legacy;
}

/* ---- query and cookies ---- */

struct http_compat_target http_compat_begin_request(struct MHD_Connection *mhd, const char *target)
{
    const struct http_compat_target position = {target, strlen(target)};
    char *query = is_before_1_0_10 ? strchr((char *)(uintptr_t)target, '?') : NULL;

    /* 1.0.1 dereferences a null pointer if a long request has no header fields and its last query
     * parameter has no value; no option or callback prevents that, and 1.0.10 has the fix. 0.9.x closes
     * the connection without a response if the parameters exhaust its memory. */
    if (query != NULL) {
        query[1] = '\0';
    }
    /* 0.9.x parses only the first Cookie field, and continues with the request if that exhausts its
     * memory. If there is no memory for this empty field, there is none for the real ones either. */
    if (is_legacy) {
        (void)MHD_set_connection_value(mhd, MHD_HEADER_KIND, placeholder_name, "");
    }
    return position;
}

bool http_compat_is_placeholder(const char *name)
{
    return name == placeholder_name;
}

/* ---- request smuggling ---- */

/* 0.9.77 replaces the line break of a folded line with spaces, as RFC 9112 5.2 allows. Another parser could
 * still disagree if the first line had no value, or if the continuation looks like a field of its own. */
static bool has_ambiguous_fold(const char *value)
{
    for (const char *at = strchr(value, ' '); at != NULL; at = strchr(at, ' ')) {
        const size_t spaces = strspn(at, " \t");
        if (at == value || (spaces > 1 && at[spaces + strcspn(at + spaces, ": (\"/=")] == ':')) {
            return true;
        }
        at += spaces;
    }
    return false;
}

/* 0.9.x parses in place. It ignores the rest of a line after a NUL byte, and before 0.9.77 it appends a folded
 * line to a copy of the field's name; either can hide a Content-Length. The request was parsed faithfully
 * only if the strings that the library reports are adjacent in its buffer. */
struct layout {
    uintptr_t end; /* end address of the previous string; 0 if there is none */
    bool has_gap;
};

static enum MHD_Result layout_add(void *context, enum MHD_ValueKind kind, const char *name,
                                  size_t name_size, const char *value, size_t value_size)
{
    struct layout *layout = context;
    const uintptr_t begin = (uintptr_t)name;

    (void)kind;
    if (!http_compat_is_placeholder(name)) {
        layout->has_gap |= (layout->end != 0 &&
                            (begin <= layout->end || begin > layout->end + LINE_END_SIZE_MAX)) ||
                           (uintptr_t)value <= begin + name_size ||
                           (unfolds_lines && has_ambiguous_fold(value));
        layout->end = (uintptr_t)value + value_size;
    }
    return MHD_YES;
}

bool http_compat_head_is_ambiguous(struct MHD_Connection *mhd, const char *method,
                                   struct http_compat_target target, const char *version)
{
    if (!is_legacy) {
        return false;
    }
    const size_t head_size =
        MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)->header_size;
    struct layout layout = {.end = (uintptr_t)version + strlen(version)};

    (void)MHD_get_connection_values_n(mhd, MHD_HEADER_KIND, layout_add, &layout);
    return layout.has_gap || method + strlen(method) + 1 != target.begin ||
           target.begin + target.size + 1 != version ||
           (uintptr_t)method + head_size > layout.end + LINE_END_SIZE_MAX + LINE_END_SIZE_MAX;
}

bool http_compat_trailers_are_ambiguous(struct MHD_Connection *mhd)
{
    struct layout layout = {.end = 0};

    if (is_legacy) {
        (void)MHD_get_connection_values_n(mhd, MHD_FOOTER_KIND, layout_add, &layout);
    }
    return layout.has_gap;
}

/* 1.0.1 takes the LF that ends a chunk extension for the first byte of the chunk. Correctly parsed data is
 * preceded by a complete line end or by the head, never by a CR. */
bool http_compat_chunk_is_misread(const char *data)
{
    return !is_legacy && is_before_1_0_10 && data[0] == '\n' && data[-1] == '\r';
}

/* ---- trailing whitespace (RFC 9110 5.5) ---- */

static size_t trimmed_size(const char *value, size_t size)
{
    while (size > 0 && (value[size - 1] == ' ' || value[size - 1] == '\t')) {
        size--;
    }
    return size;
}

void http_compat_trim(const char *value, size_t size)
{
    if (is_legacy) {
        ((char *)(uintptr_t)value)[trimmed_size(value, size)] = '\0';
    }
}

/* Overrides the library's function. 0.9.x looks up Content-Length and Transfer-Encoding with it before
 * any callback can trim them, and would reject the first and misread the second. It asks for the size of
 * Content-Length only. */
enum MHD_Result MHD_lookup_connection_value_n(struct MHD_Connection *connection,
                                              enum MHD_ValueKind kind, const char *key,
                                              size_t key_size, const char **ret_value,
                                              size_t *ret_size)
{
    static const char chunked[] = "chunked";
    const enum MHD_Result found =
        library_lookup(connection, kind, key, key_size, ret_value, ret_size);

    if (!is_legacy || found == MHD_NO || ret_value == NULL || *ret_value == NULL) {
        return found;
    }
    const size_t size = trimmed_size(*ret_value, strlen(*ret_value));
    if (ret_size != NULL) {
        *ret_size = size;
    } else if (size == strlen(chunked) && strncasecmp(*ret_value, chunked, size) == 0) {
        *ret_value = chunked;
    }
    return found;
}
