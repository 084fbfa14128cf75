/* render_yaml.c -- writes YAML that has the same meaning in versions 1.1 and 1.2. */
#include "apps/rendering.h"
#include "settings/quote.h"

/* A longer name needs the explicit `? name` notation. YAML's limit is 1,024 characters, and an escape has six. */
enum { IMPLICIT_NAME_SIZE_MAX = 128 };

static bool is_plain(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        const bool may_start = ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z') || byte == '/';
        const bool may_follow =
            (byte >= '0' && byte <= '9') || byte == '_' || byte == '-' || byte == '.';
        if (!may_start && (i == 0 || !may_follow)) {
            return false;
        }
    }
    return quote_yaml_is_optional(text, false);
}

static void string_write(struct rk_buf *out, struct rk_bytes text)
{
    if (is_plain(text)) {
        rk_buf_append(out, text.data, text.size);
    } else {
        quote_yaml(out, text);
    }
}

static void leaf_write(struct rk_buf *out, const struct document_node *node)
{
    if (node->kind == DOCUMENT_STRING) {
        string_write(out, node->text);
    } else if (node->kind == DOCUMENT_NUMBER) {
        quote_yaml_number(out, node->text);
    } else if (node->kind == DOCUMENT_ARRAY || node->kind == DOCUMENT_OBJECT) {
        rk_buf_append_text(out, node->kind == DOCUMENT_ARRAY ? "[]" : "{}");
    } else {
        rk_buf_append(out, node->text.data, node->text.size);
    }
    rk_buf_append_byte(out, '\n');
}

static void indent(struct rk_buf *out, uint32_t depth)
{
    uint8_t *spaces = depth > 0 ? rk_buf_extend(out, 2 * (size_t)depth) : NULL;

    if (spaces != NULL) {
        memset(spaces, ' ', 2 * (size_t)depth);
    }
}

static void name_write(struct rk_buf *out, struct rk_bytes name, uint32_t depth)
{
    rk_buf_append_text(out, name.size > IMPLICIT_NAME_SIZE_MAX ? "? " : "");
    string_write(out, name);
    if (name.size > IMPLICIT_NAME_SIZE_MAX) {
        rk_buf_append_byte(out, '\n');
        indent(out, depth);
    }
    rk_buf_append_byte(out, ':');
}

/* The first line is already indented. */
static void node_write(struct rk_buf *out, const struct document_node *node, uint32_t depth)
{
    if (node->count == 0) {
        leaf_write(out, node);
    }
    for (uint32_t i = 0; i < node->count; i++) {
        indent(out, i > 0 ? depth : 0);
        if (node->kind == DOCUMENT_ARRAY) {
            rk_buf_append_text(out, "- ");
            node_write(out, &node->items[i], depth + 1);
            continue;
        }
        const struct document_node *value = &node->members[i].value;
        name_write(out, node->members[i].key.text, depth);
        rk_buf_append_byte(out, value->count > 0 ? '\n' : ' ');
        indent(out, value->count > 0 ? depth + 1 : 0);
        node_write(out, value, depth + 1);
    }
}

bool render_yaml(const struct rendering *rendering)
{
    node_write(rendering->out, rendering->root, 0);
    return true;
}
