#include "schema/document.h"

#include "base/assert.h"
#include "base/heap.h"
#include "base/utf8.h"
#include "schema/parse.h"
#include "schema/report.h"
#include "schema/text.h"

struct document {
    struct arena arena;
    struct document_node root;
};

enum rk_status document_parse(struct rk_bytes text, enum document_format format,
                              struct schema_budget *budget, struct document **ret,
                              struct schema_violation *violation)
{
    struct document *document = rk_heap_zalloc(1, sizeof(*document));
    struct builder builder = {.arena = &document->arena, .budget = budget, .violation = violation};

    /* The budget limits the number of nodes. */
    rk_buf_init(&builder.pending, SIZE_MAX);
    text = rk_utf8_skip_mark(text);
    const bool is_ok =
        format == DOCUMENT_JSON ? parse_json(&builder, text, text) : parse_yaml(&builder, text);
    if (is_ok) {
        document->root = *builder_last(&builder);
        *ret = document;
    } else {
        document_free(document);
    }
    rk_buf_done(&builder.pending);
    return is_ok ? RK_OK : report_status(violation);
}

void document_free(struct document *document)
{
    if (document != NULL) {
        arena_done(&document->arena);
        rk_heap_free(document);
    }
}

const struct document_node *document_root(const struct document *document)
{
    return &document->root;
}

size_t document_size(const struct document *document)
{
    return document->arena.size;
}

const struct document_member *document_find(const struct document_node *object, struct rk_bytes key)
{
    RK_ASSERT(object->kind == DOCUMENT_OBJECT);
    for (uint32_t low = 0, high = object->count; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        const int order = text_compare(key, object->sorted[middle]->key.text);
        if (order == 0) {
            return object->sorted[middle];
        }
        if (order < 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return NULL;
}
