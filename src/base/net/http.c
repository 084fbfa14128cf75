#include "base/net/http.h"

#include <string.h>

#include "base/ascii.h"
#include "base/assert.h"

static const char content_type[] = "Content-Type";

static bool names_are_equal(const char *a, const char *b)
{
    for (; *a != '\0' && rk_ascii_lower((uint8_t)*a) == rk_ascii_lower((uint8_t)*b); a++) {
        b++;
    }
    return *a == '\0' && *b == '\0';
}

const char *http_request_header(const struct http_request *request, const char *name)
{
    for (uint32_t i = 0; i < request->headers_count; i++) {
        if (names_are_equal(request->headers[i].name, name)) {
            return request->headers[i].value;
        }
    }
    return NULL;
}

bool http_request_is_from_browser(const struct http_request *request)
{
    for (uint32_t i = 0; i < request->headers_count; i++) {
        const char *name = request->headers[i].name;
        if (names_are_equal(name, "origin") || names_are_equal(name, "sec-fetch-site")) {
            return true;
        }
    }
    return false;
}

/* A page can suppress Referer, and change User-Agent and Accept-Language, but it cannot remove the last. Node's fetch sends
 * Accept-Language too, but with Sec-Fetch-Mode, which a page cannot set and a browser sends only with Sec-Fetch-Site.
 * Deno's fetch sends "*" without Connection, which a page cannot remove either. */
bool http_request_may_be_from_page(const struct http_request *request)
{
    const char *language = http_request_header(request, "Accept-Language");
    const bool has_language =
        language != NULL &&
        (strcmp(language, "*") != 0 || http_request_header(request, "Connection") != NULL);

    return http_request_is_from_browser(request) ||
           ((has_language || http_request_header(request, "Referer") != NULL) &&
            http_request_header(request, "Sec-Fetch-Mode") == NULL);
}

void http_response_init(struct http_response *response, size_t body_size_max)
{
    response->status = 200;
    response->code = ERROR_NONE;
    response->headers_count = 0;
    response->arena_size = 0;
    response->body_owner = NULL;
    response->stream = NULL;
    response->close_connection = false;
    response->is_bulk = false;
    rk_buf_init(&response->long_value, 0);
    rk_buf_init(&response->body, body_size_max);
}

static void close_stream(struct http_response *response)
{
    if (response->stream != NULL) {
        response->stream->close(response->stream);
        response->stream = NULL;
    }
}

static void release_body(struct http_response *response)
{
    rk_buf_done(&response->body);
    if (response->body_owner != NULL) {
        response->body_owner->release(response->body_owner);
        response->body_owner = NULL;
    }
}

void http_response_done(struct http_response *response)
{
    close_stream(response);
    rk_buf_done(&response->long_value);
    release_body(response);
}

void http_response_share_body(struct http_response *response, const struct rk_buf *body,
                              struct http_body_owner *owner)
{
    RK_ASSERT(response->body.data == NULL);
    response->body = *body;
    response->body.is_lent = true;
    response->body_owner = owner;
}

void http_response_header_static(struct http_response *response, const char *name,
                                 const char *value)
{
    RK_ASSERT(response->headers_count < HTTP_RESPONSE_HEADERS_MAX);
    response->headers[response->headers_count++] =
        (struct http_field){.name = name, .value = value};
}

void http_response_header(struct http_response *response, const char *name, const char *value)
{
    const size_t size = strlen(value) + 1;
    RK_ASSERT(size <= HTTP_RESPONSE_ARENA_SIZE - response->arena_size);
    char *copy = response->arena + response->arena_size;
    memcpy(copy, value, size);
    response->arena_size += (uint32_t)size;
    http_response_header_static(response, name, copy);
}

static bool is_long_value(const struct http_response *response, const char *value)
{
    return (uintptr_t)value - (uintptr_t)response->long_value.data < response->long_value.size;
}

void http_response_header_long(struct http_response *response, const char *name,
                               struct rk_buf *value)
{
    const struct rk_bytes earlier = rk_buf_bytes(&response->long_value);
    struct rk_buf all;

    RK_ASSERT(!value->overflowed);
    rk_buf_init(&all, earlier.size + value->size + 1);
    rk_buf_append(&all, earlier.data, earlier.size);
    rk_buf_append(&all, value->data, value->size);
    rk_buf_append_byte(&all, '\0');
    for (uint32_t i = 0; i < response->headers_count; i++) {
        struct http_field *header = &response->headers[i];
        if (is_long_value(response, header->value)) {
            header->value = (const char *)all.data + (header->value - (const char *)earlier.data);
        }
    }
    rk_buf_done(value);
    rk_buf_done(&response->long_value);
    response->long_value = all;
    http_response_header_static(response, name, (const char *)all.data + earlier.size);
}

void http_response_header_u64(struct http_response *response, const char *name, uint64_t value)
{
    char text[RK_U64_DIGITS_MAX + 1];
    text[rk_u64_write(value, text)] = '\0';
    http_response_header(response, name, text);
}

void http_response_header_copy(struct http_response *response, const struct http_response *from,
                               uint32_t place)
{
    const struct http_field *header = &from->headers[place];
    struct rk_buf value;

    if (is_long_value(from, header->value)) {
        rk_buf_init(&value, from->long_value.size);
        rk_buf_append_text(&value, header->value);
        http_response_header_long(response, header->name, &value);
    } else if ((uintptr_t)header->value - (uintptr_t)from->arena < sizeof(from->arena)) {
        http_response_header(response, header->name, header->value);
    } else {
        http_response_header_static(response, header->name, header->value);
    }
}

/* The type of a body that is given up for a text would be wrong for the text. */
static void set_content_type(struct http_response *response, const char *value)
{
    for (uint32_t i = 0; i < response->headers_count; i++) {
        if (names_are_equal(response->headers[i].name, content_type)) {
            response->headers[i].value = value;
            return;
        }
    }
    http_response_header_static(response, content_type, value);
}

void http_response_replace_body(struct http_response *response, const char *type,
                                struct rk_buf body)
{
    release_body(response);
    response->body = body;
    set_content_type(response, type);
}

void http_response_text(struct http_response *response, uint32_t status, const char *text)
{
    http_response_error(response, status, ERROR_NONE, text);
}

void http_response_error(struct http_response *response, uint32_t status, enum error_code code,
                         const char *text)
{
    close_stream(response);
    response->status = status;
    response->code = code;
    set_content_type(response, "text/plain; charset=utf-8");
    rk_buf_reset(&response->body);
    rk_buf_append_text(&response->body, text);
}
