/* fuzz_document.c -- any input is rejected with a position, or becomes a bounded tree without duplicate keys. ASCII
 * input that is both JSON and YAML has the same value in both formats. */
#include "base/assert.h"
#include "fuzz/fuzz.h"
#include "schema/compare.h"

static void check_tree(const struct document_node *node, uint32_t depth)
{
    RK_ASSERT(node->line >= 1 && node->column >= 1);
    RK_ASSERT(node->kind < DOCUMENT_ARRAY ? node->count == 0 : depth < DOCUMENT_DEPTH_MAX);
    for (uint32_t i = 0; i < node->count; i++) {
        if (node->kind == DOCUMENT_ARRAY) {
            check_tree(&node->items[i], depth + 1);
            continue;
        }
        const struct document_member *member = &node->members[i];
        RK_ASSERT(member->key.kind == DOCUMENT_STRING);
        RK_ASSERT(document_find(node, member->key.text) == member);
        check_tree(&member->value, depth + 1);
    }
}

static struct document *parse(struct rk_bytes text, enum document_format format)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS / 100};
    struct schema_violation violation;
    struct document *document = NULL;

    if (document_parse(text, format, &budget, &document, &violation) == RK_OK) {
        check_tree(document_root(document), 0);
    } else {
        RK_ASSERT(violation.line >= 1 && violation.line <= text.size + 2);
        RK_ASSERT(violation.column >= 1 && violation.message[0] != '\0');
    }
    return document;
}

/* libyaml treats U+0085, U+2028 and U+2029 as line breaks, and folds them in strings. */
static bool is_ascii(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        if (text.data[i] >= 0x80) {
            return false;
        }
    }
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes text = {.data = data, .size = (uint32_t)size};
    struct document *json = parse(text, DOCUMENT_JSON);
    struct document *yaml = parse(text, DOCUMENT_YAML);
    struct schema_budget budget = {INT64_MAX};

    if (json != NULL && yaml != NULL && is_ascii(text)) {
        RK_ASSERT(compare_nodes(document_root(json), document_root(yaml), &budget) == 0);
    }
    document_free(json);
    document_free(yaml);
    return 0;
}
