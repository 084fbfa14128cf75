#include "schema/pointer.h"

#include "base/text/parse.h"
#include "schema/text.h"

/* Moves the text before the next slash from `rest` to `token`, and decodes ~0 and ~1. */
static bool take_token(struct rk_bytes *rest, struct rk_buf *token)
{
    rk_buf_reset(token);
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

const struct document_node *pointer_resolve(const struct document_node *root,
                                            struct rk_bytes fragment)
{
    struct rk_buf pointer;
    struct rk_buf token;

    rk_buf_init(&pointer, fragment.size);
    rk_buf_init(&token, fragment.size);
    const struct document_node *node =
        rk_percent_decode(fragment, false, &pointer) == RK_OK ? root : NULL;
    for (struct rk_bytes rest = rk_buf_bytes(&pointer); node != NULL && rest.size > 0;) {
        const bool is_valid = text_take(&rest, "/") && take_token(&rest, &token);
        node = is_valid ? child_of(node, rk_buf_bytes(&token)) : NULL;
    }
    rk_buf_done(&token);
    rk_buf_done(&pointer);
    return node;
}
