#include "api/paging.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/answer.h"
#include "api/router.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"

/* Stands for a position that does not fit. Without any cursor or link, a client would take the page for the last one. */
#define CURSOR_TOO_LONG "~too-long"

/* Decodes a parameter once more, in place, if the result is well-formed and starts with `prefix`. */
static bool unescape(struct api_call *call, const char *value, char escape, struct rk_bytes prefix)
{
    struct rk_buf text;
    bool is_valid = true;

    rk_buf_init(&text, RK_TARGET_SIZE_MAX + 1);
    for (const char *at = value; is_valid && *at != '\0'; at++) {
        uint8_t byte = (uint8_t)*at;
        if (*at == escape) {
            is_valid = strspn(at + 1, "0123456789ABCDEF") >= 2;
            byte = is_valid ? (uint8_t)strtoul((char[]){at[1], at[2], '\0'}, NULL, 16) : 0;
            at += is_valid ? 2 : 0;
        }
        is_valid = byte != 0;
        rk_buf_append_byte(&text, byte);
    }
    rk_buf_append_byte(&text, '\0');
    is_valid = is_valid && rk_bytes_has_prefix(rk_buf_bytes(&text), prefix);
    if (is_valid) {
        rk_bytes_copy(call->query.data + (value - (const char *)call->query.data),
                      rk_buf_bytes(&text));
    }
    rk_buf_done(&text);
    return is_valid;
}

bool paging_take(struct api_call *call, struct http_response *response)
{
    struct api_parameters *given = &call->parameters;

    if (given->cursor == NULL || *given->cursor == '\0') {
        /* A position that is under the prefix only after a second decoding was encoded twice. */
        if (given->start_after != NULL &&
            !rk_bytes_has_prefix(rk_bytes_of(given->start_after), request_key(call))) {
            (void)unescape(call, given->start_after, '%', request_key(call));
        }
        return true;
    }
    if (!unescape(call, given->cursor, '~', rk_bytes_of(""))) {
        answer_text(
            response, HTTP_STATUS_BAD_REQUEST,
            strcmp(given->cursor, CURSOR_TOO_LONG) == 0
                ? "The last key of the previous page is too long for a cursor or a link: use "
                  "start-after"
                : "Invalid cursor: it must be the X-Raftkv-Cursor header of the previous page");
        return false;
    }
    given->start_after = given->cursor;
    return true;
}

static void cursor_render(struct rk_bytes position, struct rk_buf *cursor)
{
    for (uint32_t i = 0; i < position.size; i++) {
        rk_buf_append_byte(cursor, position.data[i] == '%' ? '~' : position.data[i]);
        rk_buf_append_text(cursor, position.data[i] == '~' ? "7E" : "");
    }
}

/* Responses are shared between callers, so the link has only what api_append_identity() covers, and never a token. */
static void link_render(const struct api_call *call, raft_index at, struct rk_bytes position,
                        struct rk_buf *link)
{
    const parameter_set dropped = PARAMETER(token) | PARAMETER(index) | PARAMETER(wait_ns) |
                                  PARAMETER(at) | PARAMETER(start_after) | PARAMETER(cursor);

    rk_buf_printf(link, "<%s", call->route->path);
    rk_percent_encode(request_key(call), "", link); /* clients would normalize `//` and `/../` */
    rk_buf_append_byte(link, '?');
    for (uint32_t i = 0; i < call->fields_count; i++) {
        const struct http_field *field = &call->fields[i];
        if (parameter_find(call->route->parameters & ~dropped, field->name) !=
            API_PARAMETERS_COUNT) {
            rk_buf_printf(link, "%s%s", field->name, *field->value != '\0' ? "=" : "");
            rk_percent_encode(rk_bytes_of(field->value), "", link);
            rk_buf_append_byte(link, '&');
        }
    }
    if (at != 0) {
        rk_buf_printf(link, "at=%" PRIu64 "&", at);
    }
    rk_buf_printf(link, "start-after=%.*s>; rel=\"next\"", (int)position.size, position.data);
}

static void header_add(struct http_response *response, const char *name, struct rk_buf *value,
                       const char *fallback)
{
    if (value->overflowed) {
        http_response_header_static(response, name, fallback);
        rk_buf_done(value);
    } else {
        http_response_header_long(response, name, value);
    }
}

bool paging_add_headers(const struct api_call *call, raft_index at, struct rk_buf *position,
                        struct http_response *response)
{
    const size_t used = strlen(call->request->target) + position->size;
    struct rk_buf cursor;
    struct rk_buf link;

    if (used > RK_TARGET_AND_ANSWER_FIELD_SIZE_MAX) {
        rk_buf_done(position);
        answer_text(response, HTTP_STATUS_BAD_REQUEST,
                    "the last key of this page is too long for a continuation header: retry "
                    "with a different limit or prefix");
        return false;
    }
    rk_buf_init(&cursor, (RK_TARGET_AND_ANSWER_FIELD_SIZE_MAX - used) / 2);
    rk_buf_init(&link, cursor.size_max);
    cursor_render(rk_buf_bytes(position), &cursor);
    link_render(call, at, rk_buf_bytes(position), &link);
    http_response_header_long(response, "X-Raftkv-Continue-After", position);
    header_add(response, "X-Raftkv-Cursor", &cursor, CURSOR_TOO_LONG);
    header_add(response, "Link", &link, "</v1/kv/?keys&cursor=" CURSOR_TOO_LONG ">; rel=\"next\"");
    return true;
}
