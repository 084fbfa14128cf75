#include "schema/pointer.h"

#include <stdio.h>

#include "schema/text.h"

/* Moves the text before the next slash from `rest` to `token`, and decodes ~0 and ~1. */
static bool take_token(struct rk_bytes *rest, struct rk_buf *token)
{
    while (rest->size > 0 && *rest->data != '/') {
        if (text_take(rest, "~0")) {
            rk_buf_append_byte(token, '~');
        } else if (text_take(rest, "~1")) {
            rk_buf_append_byte(token, '/');
        } else if (*rest->data == '~') {
            return false;
        } else {
            rk_buf_append_byte(token, *rest->data++);
            rest->size--;
        }
    }
    return true;
}

static const struct document_node *child_of(const struct document_node *node, struct rk_bytes token)
{
    uint64_t index = 0;

    if (node->kind == DOCUMENT_OBJECT) {
        const struct document_member *member = document_find(node, token);
        return member != NULL ? &member->value : NULL;
    }
    if (token.size == 0 || (token.size > 1 && token.data[0] == '0')) {
        return NULL;
    }
    for (uint32_t i = 0; i < token.size; i++) {
        index = index * 10 + (uint8_t)(token.data[i] - '0');
        if (token.data[i] < '0' || token.data[i] > '9' || index >= node->count) {
            return NULL;
        }
    }
    return &node->items[index];
}

const struct document_node *pointer_step(const struct document_node *node, struct rk_bytes *pointer)
{
    struct rk_buf token;

    rk_buf_init(&token, pointer->size);
    const bool is_valid = text_take(pointer, "/") && take_token(pointer, &token);
    node = is_valid ? child_of(node, rk_buf_bytes(&token)) : NULL;
    rk_buf_done(&token);
    return node;
}

int pointer_find_route(const struct document_node *node, const struct document_node *target,
                       uint32_t *route)
{
    if (node == target) {
        return 0;
    }
    for (uint32_t i = 0; i < node->count; i++) {
        const bool is_array = node->kind == DOCUMENT_ARRAY;
        const struct document_node *child = is_array ? &node->items[i] : &node->members[i].value;
        const bool is_key = !is_array && &node->members[i].key == target;
        const int count = is_key ? 0 : pointer_find_route(child, target, route + 1);
        if (count >= 0) {
            *route = i;
            return count + 1;
        }
    }
    return -1;
}

void pointer_append_step(struct rk_buf *buf, const struct document_node *parent, uint32_t index)
{
    rk_buf_append_byte(buf, '/');
    if (parent->kind == DOCUMENT_ARRAY) {
        rk_buf_append_u64(buf, index);
        return;
    }
    const struct rk_bytes key = parent->members[index].key.text;
    for (uint32_t i = 0; i < key.size; i++) {
        const uint8_t byte = key.data[i];
        char escape[sizeof("%00")];
        if (byte == '~' || byte == '/') {
            rk_buf_append_text(buf, byte == '~' ? "~0" : "~1");
        } else if (byte > ' ' && byte <= 'z' && strchr("\"#%<>[\\]^`", byte) == NULL) {
            rk_buf_append_byte(buf, byte);
        } else {
            (void)snprintf(escape, sizeof(escape), "%%%02X", byte);
            rk_buf_append_text(buf, escape);
        }
    }
}
