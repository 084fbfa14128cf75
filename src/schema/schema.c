#include "schema/schema.h"

#include "base/heap.h"
#include "schema/explain.h"
#include "schema/report.h"

void schema_free(struct schema *schema)
{
    if (schema == NULL) {
        return;
    }
    struct regexp *const *patterns = (const void *)schema->patterns.data;
    for (size_t i = 0; i < schema->patterns.size / sizeof(struct regexp *); i++) {
        regexp_free(patterns[i]);
    }
    for (uint32_t i = 0; i < schema->files_count; i++) {
        document_free(schema->files[i].document);
    }
    rk_buf_done(&schema->patterns);
    arena_done(&schema->arena);
    rk_heap_free(schema);
}

size_t schema_size(const struct schema *schema)
{
    size_t size = sizeof(*schema) + schema->arena.size + schema->patterns_size;

    for (uint32_t i = 0; i < schema->files_count; i++) {
        size += document_size(schema->files[i].document);
    }
    return size;
}

static enum rk_status tree_validate(const struct schema *schema, const struct document_node *root,
                                    bool is_template, struct schema_budget *budget,
                                    struct schema_violation *violation)
{
    struct failure failure;
    const enum validate_result result =
        validate_document(schema->root, root, is_template, budget, &failure);
    if (result == VALIDATE_INVALID) {
        explain_failure(&failure, root, violation);
    } else if (result == VALIDATE_EXHAUSTED) {
        report_exhausted_budget(violation, root);
    } else if (result == VALIDATE_TOO_DEEP) {
        report_violation(violation, root, "limit",
                         "checking the value needs more than %d nested subschemas",
                         SUBSCHEMA_DEPTH_MAX);
    }
    return result == VALIDATE_VALID ? RK_OK : report_status(violation);
}

static enum rk_status validate(const struct schema *schema, struct rk_bytes value,
                               enum document_format format, bool is_template,
                               struct schema_budget *budget, struct schema_violation *violation)
{
    struct document *document = NULL;
    enum rk_status status = document_parse(value, format, budget, &document, violation);

    if (status == RK_OK) {
        status = tree_validate(schema, document_root(document), is_template, budget, violation);
    }
    document_free(document);
    return status;
}

enum rk_status schema_validate_tree(const struct schema *schema, const struct document_node *root,
                                    struct schema_budget *budget,
                                    struct schema_violation *violation)
{
    return tree_validate(schema, root, false, budget, violation);
}

enum rk_status schema_validate(const struct schema *schema, struct rk_bytes value,
                               enum document_format format, struct schema_budget *budget,
                               struct schema_violation *violation)
{
    return validate(schema, value, format, false, budget, violation);
}

enum rk_status schema_validate_template(const struct schema *schema, struct rk_bytes json,
                                        struct schema_budget *budget,
                                        struct schema_violation *violation)
{
    return validate(schema, json, DOCUMENT_JSON, true, budget, violation);
}
