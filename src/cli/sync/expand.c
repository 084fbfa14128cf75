#include "cli/sync/expand.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/utf8.h"
#include "cli/output.h"
#include "cli/sync/assignments.h"
#include "schema/document.h"

/* A file to expand may be 16 times as large as a value. */
static const int64_t budget_steps = INT64_C(64) * SCHEMA_BUDGET_STEPS;

struct expand_format {
    const char *extension;
    enum document_format document; /* unless `next` is set */
    assignments_next *next;
};

static const struct expand_format formats[] = {
    {.extension = ".yaml", .document = DOCUMENT_YAML},
    {.extension = ".yml", .document = DOCUMENT_YAML},
    {.extension = ".json", .document = DOCUMENT_JSON},
    {.extension = ".env", .next = assignments_next_env},
    {.extension = ".properties", .next = assignments_next_property},
};

const struct expand_format *expand_format_of(const char *file_name)
{
    const char *extension = strrchr(file_name, '.');

    for (size_t i = 0; extension != NULL && i < sizeof(formats) / sizeof(formats[0]); i++) {
        if (strcasecmp(extension, formats[i].extension) == 0) {
            return &formats[i];
        }
    }
    return NULL;
}

static bool fail(struct expansion *expansion, uint32_t line, const char *reason)
{
    expansion->line = line;
    (void)snprintf(expansion->reason, sizeof(expansion->reason), "%s", reason);
    return false;
}

static bool leaf_visit(struct expansion *expansion, struct rk_bytes value, uint32_t line)
{
    const char *fault =
        expansion->visit(expansion->context, rk_buf_bytes(expansion->key), value, line);

    return fault == NULL || fail(expansion, line, fault);
}

/* Makes the key that of the child `name` of the key's first `parent_size` bytes. */
static bool key_descend(struct expansion *expansion, size_t parent_size, struct rk_bytes name,
                        uint32_t line)
{
    expansion->key->size = parent_size;
    rk_buf_append_byte(expansion->key, '/');
    rk_buf_append(expansion->key, name.data, name.size);
    if (name.size == 0) {
        return fail(expansion, line, "a name must not be empty");
    }
    return rk_buf_status(expansion->key) == RK_OK || fail(expansion, line, "the key is too long");
}

static bool node_expand(struct expansion *expansion, const struct document_node *node)
{
    const bool is_array = node->kind == DOCUMENT_ARRAY;
    const size_t size = expansion->key->size;
    char digits[RK_U64_DIGITS_MAX];

    if (!is_array && node->kind != DOCUMENT_OBJECT) {
        return leaf_visit(expansion, node->text, node->line);
    }
    if (node->count == 0) {
        return leaf_visit(expansion, output_text(is_array ? "[]" : "{}"), node->line);
    }
    for (uint32_t i = 0; i < node->count; i++) {
        const struct document_node *child = is_array ? &node->items[i] : &node->members[i].value;
        const struct rk_bytes name = is_array ? (struct rk_bytes){.data = (const uint8_t *)digits,
                                                                  .size = rk_u64_write(i, digits)}
                                              : node->members[i].key.text;
        if (!key_descend(expansion, size, name, child->line) || !node_expand(expansion, child)) {
            return false;
        }
    }
    return true;
}

static bool document_expand(enum document_format format, struct rk_bytes text,
                            struct expansion *expansion)
{
    struct schema_budget budget = {.steps = budget_steps};
    struct schema_violation violation;
    struct document *document = NULL;

    if (document_parse(text, format, &budget, &document, &violation) != RK_OK) {
        return fail(expansion, violation.line, violation.message);
    }
    const struct document_node *root = document_root(document);
    const bool is_empty = root->kind == DOCUMENT_NULL && root->text.size == 0;
    const bool is_done = is_empty || node_expand(expansion, root);
    document_free(document);
    return is_done;
}

static bool assignments_expand(assignments_next *next, struct rk_bytes text,
                               struct expansion *expansion)
{
    const size_t size = expansion->key->size;
    struct assignments file;
    bool is_done = true;

    assignments_init(&file, text);
    while (is_done && next(&file)) {
        is_done = key_descend(expansion, size, rk_buf_bytes(&file.name), file.start_line) &&
                  leaf_visit(expansion, rk_buf_bytes(&file.value), file.start_line);
    }
    if (file.fault != NULL) {
        is_done = fail(expansion, file.start_line, file.fault);
    }
    assignments_done(&file);
    return is_done;
}

bool expand(const struct expand_format *format, struct rk_bytes text, struct expansion *expansion)
{
    expansion->key->size -= strlen(format->extension);
    if (format->next == NULL) {
        return document_expand(format->document, text, expansion);
    }
    if (!rk_utf8_is_text(text)) {
        return fail(expansion, 1, "the file is not UTF-8 text; save it as UTF-8");
    }
    return assignments_expand(format->next, text, expansion);
}
