#include "auth/jose.h"

#include <stdlib.h>

#include "base/text/parse.h"

bool jose_base64_decode(struct rk_bytes text, struct rk_buf *buf)
{
    struct rk_buf standard;
    bool is_valid = true;

    rk_buf_init(&standard, (size_t)text.size + 3);
    for (uint32_t i = 0; is_valid && i < text.size; i++) {
        const uint8_t byte = text.data[i];
        is_valid = byte != '+' && byte != '/' && byte > ' ';
        rk_buf_append_byte(&standard, byte == '-' ? '+' : (byte == '_' ? '/' : byte));
    }
    while (is_valid && standard.size % 4 != 0) {
        rk_buf_append_byte(&standard, '=');
    }
    is_valid = is_valid && rk_base64_decode(rk_buf_bytes(&standard), buf) == RK_OK;
    rk_buf_done(&standard);
    return is_valid;
}

void jose_base64_encode(struct rk_bytes bytes, struct rk_buf *buf)
{
    size_t at = buf->size;

    rk_base64_encode(bytes, buf);
    for (; at < buf->size && buf->data[at] != '='; at++) {
        const uint8_t byte = buf->data[at];
        buf->data[at] = byte == '+' ? '-' : (byte == '/' ? '_' : byte);
    }
    buf->size = at;
}

bool jose_object_read(struct rk_bytes document, struct rk_json_value *ret)
{
    struct rk_json_fault fault;

    return rk_json_read(document, ret, &fault) == RK_OK && ret->kind == RK_JSON_OBJECT;
}

void jose_string_append(const struct rk_json_value *value, struct rk_buf *buf)
{
    if (value->kind == RK_JSON_TEXT && rk_json_read_text(value, buf) != RK_OK) {
        buf->overflowed = true;
    }
}

bool jose_string_equals(const struct rk_json_value *value, struct rk_bytes text)
{
    uint8_t room[64];
    struct rk_buf content;

    /* Unescaping never lengthens a string, so a shorter JSON string cannot match. */
    if (value->kind != RK_JSON_TEXT || value->text.size - 2 < text.size) {
        return false;
    }
    rk_buf_init(&content, value->text.size + sizeof(room));
    rk_buf_lend(&content, room, sizeof(room));
    jose_string_append(value, &content);
    const bool is_equal = content.size == text.size &&
                          (text.size == 0 || memcmp(content.data, text.data, text.size) == 0);
    rk_buf_done(&content);
    return is_equal;
}

bool jose_string_is(const struct rk_json_value *value, const char *text)
{
    return jose_string_equals(value, rk_bytes_of(text));
}

bool jose_strings_equal(const struct rk_json_value *a, const struct rk_json_value *b)
{
    struct rk_buf content;

    rk_buf_init(&content, a->text.size);
    jose_string_append(a, &content);
    const bool is_equal = a->kind == RK_JSON_TEXT && jose_string_equals(b, rk_buf_bytes(&content));
    rk_buf_done(&content);
    return is_equal;
}

struct rk_json_value jose_member_bytes(const struct rk_json_value *object, struct rk_bytes name)
{
    struct rk_json_value found = {.kind = RK_JSON_NULL};
    struct rk_json_value quoted = {.kind = RK_JSON_TEXT};
    struct rk_json_value value;
    struct rk_json_walk walk;

    if (object->kind != RK_JSON_OBJECT) {
        return found;
    }
    rk_json_walk_begin(&walk, object);
    while (rk_json_walk_member(&walk, &quoted.text, &value)) {
        if (jose_string_equals(&quoted, name)) {
            found = value;
        }
    }
    return found;
}

struct rk_json_value jose_member(const struct rk_json_value *object, const char *name)
{
    return jose_member_bytes(object, rk_bytes_of(name));
}

bool jose_integer_read(const struct rk_json_value *value, int64_t *ret)
{
    const int64_t limit = INT64_C(1) << 62;
    char text[64] = "";

    if (value->kind != RK_JSON_NUMBER || value->text.size >= sizeof(text)) {
        return false;
    }
    /* A double would round a long numeric ID to that of another user. */
    if (rk_json_read_i64(value, ret) == RK_OK) {
        return *ret > -limit && *ret < limit;
    }
    rk_bytes_copy(text, value->text);
    const double number = strtod(text, NULL);
    if (number <= (double)-limit || number >= (double)limit) {
        return false;
    }
    *ret = (int64_t)number;
    return true;
}

struct jose_list jose_list_of(const struct rk_json_value *value)
{
    struct jose_list list = {.value = *value};

    if (value->kind == RK_JSON_ARRAY) {
        rk_json_walk_begin(&list.walk, value);
    }
    return list;
}

bool jose_list_next(struct jose_list *list, struct rk_json_value *ret)
{
    if (list->value.kind == RK_JSON_ARRAY) {
        return rk_json_walk_element(&list->walk, ret);
    }
    *ret = list->value;
    list->value.kind = RK_JSON_NULL;
    return ret->kind != RK_JSON_NULL;
}

bool jose_list_has(const struct rk_json_value *value, const struct rk_json_value *wanted)
{
    struct rk_json_value element;

    for (struct jose_list list = jose_list_of(value); jose_list_next(&list, &element);) {
        if (jose_strings_equal(&element, wanted)) {
            return true;
        }
    }
    return false;
}
