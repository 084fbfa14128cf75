#include "cli/reply.h"

#include <string.h>

#include "base/buf.h"
#include "cli/output.h"

enum { STATUS_OK = 200 };

/* Indexes go to 2^64 - 1 and jansson's integers do not, so that all numbers are read as reals. */
json_t *reply_parse(const struct client_response *response)
{
    const struct rk_bytes body = rk_buf_bytes(&response->body);

    if (response->status != STATUS_OK || body.size == 0) {
        return NULL;
    }
    return json_loadb((const char *)body.data, body.size, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL,
                      NULL);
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
