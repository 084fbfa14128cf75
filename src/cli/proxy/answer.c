#include "cli/proxy/answer.h"

#include <string.h>
#include <strings.h>

#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "base/text/slice.h"
#include "cli/proxy/request.h"

enum {
    HEAD_SIZE_MAX = 64 << 10,
    BODY_SIZE_MAX = 8 << 20,
    BODIES_SIZE_MAX = 64 << 20, /* includes the cache, and what slow clients have not yet read */
};

static size_t bodies_size;

static void owner_release(struct http_body_owner *owner)
{
    proxy_answer_release((struct proxy_answer *)owner);
}

struct proxy_answer *proxy_answer_new(void)
{
    struct proxy_answer *answer = rk_heap_alloc(sizeof(*answer));

    *answer = (struct proxy_answer){.owner.release = owner_release, .references = 1};
    rk_buf_init(&answer->head, HEAD_SIZE_MAX);
    rk_buf_init(&answer->body, BODY_SIZE_MAX);
    return answer;
}

struct proxy_answer *proxy_answer_retain(struct proxy_answer *answer)
{
    answer->references++;
    return answer;
}

void proxy_answer_release(struct proxy_answer *answer)
{
    if (answer != NULL && --answer->references == 0) {
        proxy_answer_clear_body(answer);
        rk_buf_done(&answer->head);
        rk_heap_free(answer);
    }
}

bool proxy_answer_add_header(struct proxy_answer *answer, struct rk_bytes line)
{
    const uint8_t *colon = memchr(line.data, ':', line.size);

    if (colon != NULL) {
        const uint32_t name_size = (uint32_t)(colon - line.data);
        const struct rk_bytes value =
            text_trim((struct rk_bytes){colon + 1, line.size - name_size - 1});
        rk_buf_append(&answer->head, line.data, strnlen((const char *)line.data, name_size));
        rk_buf_append_byte(&answer->head, '\0');
        rk_buf_append(&answer->head, value.data, strnlen((const char *)value.data, value.size));
        rk_buf_append_byte(&answer->head, '\0');
    }
    return rk_buf_status(&answer->head) == RK_OK;
}

bool proxy_answer_add_body(struct proxy_answer *answer, struct rk_bytes part)
{
    const size_t size = answer->body.size + part.size;

    if (size > BODY_SIZE_MAX || (size > CURL_MAX_WRITE_SIZE && bodies_size > BODIES_SIZE_MAX)) {
        return false;
    }
    bodies_size -= answer->body.capacity;
    rk_buf_append(&answer->body, part.data, part.size);
    bodies_size += answer->body.capacity;
    return true;
}

void proxy_answer_clear_body(struct proxy_answer *answer)
{
    bodies_size -= answer->body.capacity;
    rk_buf_done(&answer->body);
    rk_buf_init(&answer->body, BODY_SIZE_MAX);
}

static bool field_next(const struct rk_buf *head, size_t *offset, struct http_field *ret)
{
    if (*offset == head->size) {
        return false;
    }
    ret->name = (const char *)head->data + *offset;
    ret->value = ret->name + strlen(ret->name) + 1;
    *offset += strlen(ret->name) + strlen(ret->value) + 2;
    return true;
}

const char *proxy_answer_header(const struct proxy_answer *answer, const char *name)
{
    struct http_field field;

    for (size_t offset = 0; field_next(&answer->head, &offset, &field);) {
        if (strcasecmp(field.name, name) == 0) {
            return field.value;
        }
    }
    return "";
}

uint64_t proxy_answer_number(const struct proxy_answer *answer, const char *name)
{
    uint64_t number = 0;

    return rk_parse_u64(proxy_answer_header(answer, name), &number) == RK_OK ? number : 0;
}

enum error_code proxy_answer_code(const struct proxy_answer *answer)
{
    const char *name = proxy_answer_header(answer, ERROR_CODE_HEADER);

    return *name != '\0' ? error_code_of_name(rk_bytes_of(name))
                         : error_code_of_text(answer->status, rk_buf_bytes(&answer->body));
}

json_t *proxy_answer_json(const struct proxy_answer *answer)
{
    return answer->status != HTTP_STATUS_OK ? NULL
                                            : json_loadb((const char *)answer->body.data,
                                                         answer->body.size, JSON_ALLOW_NUL, NULL);
}

int proxy_answer_line_size(const struct proxy_answer *answer)
{
    size_t size = 0;

    while (size < answer->body.size && size < 300 && answer->body.data[size] >= ' ') {
        size++;
    }
    return (int)size;
}

uint64_t proxy_number(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

void proxy_answer_render(struct proxy_answer *answer, struct http_response *response)
{
    const uint32_t own_count = response->headers_count;
    struct http_field field;

    response->status = answer->status;
    response->code = proxy_answer_code(answer);
    rk_buf_init(&response->long_value, HEAD_SIZE_MAX);
    rk_buf_append(&response->long_value, answer->head.data, answer->head.size);
    for (size_t offset = 0; field_next(&response->long_value, &offset, &field);) {
        /* The server may add three headers to an error. */
        bool is_omitted = proxy_is_hop_header(field.name) ||
                          response->headers_count + 3 >= HTTP_RESPONSE_HEADERS_MAX;
        for (uint32_t i = 0; i < own_count; i++) {
            is_omitted |= strcasecmp(response->headers[i].name, field.name) == 0;
        }
        if (!is_omitted) {
            http_response_header_static(response, field.name, field.value);
        }
    }
    if (response->stream == NULL && answer->body.size > 0) {
        http_response_share_body(response, &answer->body, &proxy_answer_retain(answer)->owner);
    }
}
