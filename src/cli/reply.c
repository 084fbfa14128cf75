#include "cli/reply.h"

#include <ctype.h>
#include <string.h>

#include "base/buf.h"
#include "base/text/json_read.h"
#include "cli/output.h"

enum { STATUS_OK = 200 };

/* Copies JSON, and adds a fraction to each integer that Jansson would reject. */
static void large_integers_widen(struct rk_bytes text, struct rk_buf *ret)
{
    for (uint32_t at = 0, end = 1; at < text.size; at = end++) {
        bool is_integer = isdigit(text.data[at]);
        if (text.data[at] == '"') {
            while (end < text.size && text.data[end] != '"') {
                end += text.data[end] == '\\' ? 2 : 1;
            }
            end = end < text.size ? end + 1 : text.size;
        } else if (is_integer) {
            for (; end < text.size && memchr("0123456789.eE+-", text.data[end], 15); end++) {
                is_integer = is_integer && isdigit(text.data[end]);
            }
        }
        const struct rk_json_value token = {.kind = RK_JSON_NUMBER,
                                            .text = {text.data + at, end - at}};
        int64_t number = 0;
        rk_buf_append(ret, token.text.data, token.text.size);
        if (is_integer && rk_json_read_i64(&token, &number) != RK_OK) {
            rk_buf_append_text(ret, ".0");
        }
    }
}

json_t *reply_load(struct rk_bytes text)
{
    const size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL;
    json_error_t error;
    json_t *json = json_loadb((const char *)text.data, text.size, flags, &error);

    if (json == NULL && json_error_code(&error) == json_error_numeric_overflow) {
        struct rk_buf widened;
        rk_buf_init(&widened, 2 * (size_t)text.size);
        large_integers_widen(text, &widened);
        json = json_loadb((const char *)widened.data, widened.size, flags, NULL);
        rk_buf_done(&widened);
    }
    return json;
}

json_t *reply_load_document(struct rk_bytes text)
{
    json_t *json = reply_load(text);

    if (json_is_array(json) || json_is_object(json)) {
        return json;
    }
    json_decref(json);
    return NULL;
}

json_t *reply_parse(const struct client_response *response)
{
    return response->status == STATUS_OK ? reply_load_document(rk_buf_bytes(&response->body))
                                         : NULL;
}

struct rk_bytes reply_bytes(const json_t *object, const char *name)
{
    const json_t *text = json_object_get(object, name);

    return (struct rk_bytes){.data = (const uint8_t *)json_string_value(text),
                             .size = (uint32_t)json_string_length(text)};
}

const char *reply_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

void reply_take_text(const json_t *object, const char *name, char *ret, size_t ret_size)
{
    const char *text = json_string_value(json_object_get(object, name));
    struct rk_buf buf;

    rk_buf_init(&buf, ret_size - 1);
    if (text != NULL && strlen(text) < ret_size) {
        output_append_safe(
            &buf, (struct rk_bytes){.data = (const uint8_t *)text, .size = (uint32_t)strlen(text)});
    }
    if (buf.size > 0) {
        memcpy(ret, buf.data, buf.size);
    }
    ret[buf.size] = '\0';
    rk_buf_done(&buf);
}

uint64_t reply_take_number(const json_t *object, const char *name)
{
    const double number = json_number_value(json_object_get(object, name));

    return number >= 0 && number <= 9007199254740992.0 ? (uint64_t)number : 0;
}

bool reply_is_true(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

void reply_append_field(struct rk_buf *buf, const char *label, const json_t *object,
                        const char *name)
{
    if (json_is_number(json_object_get(object, name))) {
        rk_buf_append_text(buf, label);
        rk_buf_append_u64(buf, reply_take_number(object, name));
    } else if (reply_bytes(object, name).size > 0) {
        rk_buf_append_text(buf, label);
        output_append_safe(buf, reply_bytes(object, name));
    }
}

void reply_append_joined(struct rk_buf *buf, const json_t *strings, const char *separator)
{
    for (size_t i = 0; i < json_array_size(strings); i++) {
        rk_buf_append_text(buf, i > 0 ? separator : "");
        output_append_safe(buf, output_text(json_string_value(json_array_get(strings, i))));
    }
}

void reply_append_cell(struct rk_buf *buf, const json_t *object, const char *name, char end)
{
    const struct rk_bytes text = output_text(json_string_value(json_object_get(object, name)));

    output_append_safe(buf, text.size > 0 ? text : output_text("-"));
    rk_buf_append_byte(buf, (uint8_t)end);
}

enum cli_exit reply_print_table(const struct cli *cli, const char *titles, const json_t *rows,
                                void (*row_append)(struct rk_buf *buf, const json_t *row))
{
    struct rk_buf buf;

    rk_buf_init(&buf, CLIENT_BODY_SIZE_MAX);
    rk_buf_append_text(&buf, titles);
    if (json_is_object(rows)) {
        row_append(&buf, rows);
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        row_append(&buf, json_array_get(rows, i));
    }
    output_tabbed(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return CLI_DONE;
}
