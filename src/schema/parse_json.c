/* parse_json.c -- builds the tree of a JSON document. rk_json_check() verifies the syntax first, so this file only
 * has to find the tokens. */
#include "base/assert.h"
#include "base/text/json_check.h"
#include "schema/parse.h"

enum { BYTE_STEPS = 2 };

static bool is_delimiter(uint8_t byte)
{
    return byte <= ' ' || byte == ',' || byte == ':' || byte == ']' || byte == '}';
}

static uint32_t scalar_end(struct rk_bytes text, uint32_t start)
{
    uint32_t at = start + 1;

    if (text.data[start] == '"') {
        while (text.data[at] != '"') {
            at += text.data[at] == '\\' ? 2 : 1;
        }
        return at + 1;
    }
    while (at < text.size && !is_delimiter(text.data[at])) {
        at++;
    }
    return at;
}

/* Decoding never makes a string longer. */
static struct rk_bytes decode_string(struct arena *arena, struct rk_bytes token)
{
    const struct rk_json_value value = {.kind = RK_JSON_TEXT, .text = token};
    struct rk_buf buf;

    rk_buf_init(&buf, token.size);
    rk_buf_lend(&buf, arena_alloc(arena, token.size), token.size);
    const enum rk_status status = rk_json_read_text(&value, &buf);
    RK_ASSERT(status == RK_OK);
    return (struct rk_bytes){.data = buf.data, .size = (uint32_t)buf.size};
}

static bool add_scalar(struct builder *builder, struct document_node node, struct rk_bytes token)
{
    const uint8_t first = token.data[0];

    if (first == '"') {
        node.kind = DOCUMENT_STRING;
        node.text = decode_string(builder->arena, token);
    } else {
        node.kind = first == 'n'                   ? DOCUMENT_NULL
                    : first == 't' || first == 'f' ? DOCUMENT_BOOLEAN
                                                   : DOCUMENT_NUMBER;
        node.text = arena_copy(builder->arena, token);
        if (builder->resolve != NULL) {
            builder->resolve(builder, &node);
        }
    }
    return builder_add(builder, &node);
}

static void record_token(struct layout *layout, uint32_t start, uint32_t end)
{
    const uint8_t byte = layout->text.data[start];
    const struct layout_span span = {
        .start = start,
        .end = end,
        .body = end,
        .style = byte == '[' || byte == '{' ? LAYOUT_FLOW
                 : byte == '"'              ? LAYOUT_DOUBLE_QUOTED
                                            : LAYOUT_PLAIN,
        .is_mapping = byte == '{',
    };

    if (byte == ']' || byte == '}') {
        layout_close(layout, start, end);
    } else {
        layout_add(layout, span, (struct rk_bytes){.size = 0});
    }
}

bool parse_json(struct builder *builder, struct rk_bytes text, struct rk_bytes source)
{
    struct document_node position = {.line = 1, .column = 1};
    struct rk_json_fault fault;
    struct rk_bytes value;
    bool is_ok = true;

    if (!builder_spend(builder, &position, (uint64_t)text.size * BYTE_STEPS)) {
        return false;
    }
    if (rk_json_check(text, DOCUMENT_DEPTH_MAX, &value, &fault) != RK_OK) {
        parse_advance(&position, source, 0, fault.offset);
        return builder_fail(builder, &position, "invalid JSON: %s", fault.reason);
    }
    for (uint32_t at = 0, end = 0; is_ok && at < text.size; at = end) {
        const uint8_t byte = text.data[at];
        bool is_token = true;
        end = at + 1;
        if (byte == '[' || byte == '{') {
            position.kind = byte == '[' ? DOCUMENT_ARRAY : DOCUMENT_OBJECT;
            is_ok = builder_open(builder, &position);
        } else if (byte == ']' || byte == '}') {
            is_ok = builder_close(builder);
        } else if (!is_delimiter(byte) && text.data + at >= value.data) {
            end = scalar_end(text, at);
            is_ok = add_scalar(builder, position,
                               (struct rk_bytes){.data = text.data + at, .size = end - at});
        } else {
            is_token = false;
        }
        if (is_ok && is_token && builder->layout != NULL) {
            record_token(builder->layout, at, end);
        }
        parse_advance(&position, source, at, end);
    }
    return is_ok;
}
