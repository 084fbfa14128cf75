#include "schema/schema.h"

#include "base/heap.h"
#include "schema/compile.h"
#include "schema/explain.h"
#include "schema/report.h"
#include "schema/text.h"

struct schema {
    struct document *document;
    struct compiled compiled;
};

static void skip_whitespace(struct rk_bytes *text)
{
    while (text->size > 0 && *text->data <= ' ') {
        text->data++;
        text->size--;
    }
}

/* libyaml rejects some valid JSON, such as escaped surrogate pairs, and misreads comments in JSON. */
static enum document_format detect_format(struct rk_bytes text)
{
    (void)text_take(&text, "\xef\xbb\xbf");
    skip_whitespace(&text);
    if (text_take(&text, "//") || text_take(&text, "/*")) {
        return DOCUMENT_JSON;
    }
    if (!text_take(&text, "{")) {
        return DOCUMENT_YAML;
    }
    skip_whitespace(&text);
    return text_take(&text, "\"") || text_take(&text, "/") ? DOCUMENT_JSON : DOCUMENT_YAML;
}

enum rk_status schema_compile(struct rk_bytes text, struct schema_budget *budget,
                              struct schema **ret, struct schema_violation *violation)
{
    struct schema *schema = rk_heap_zalloc(1, sizeof(*schema));

    if (document_parse(text, detect_format(text), budget, &schema->document, violation) != RK_OK ||
        !compile_schema(&schema->compiled, document_root(schema->document), budget, violation)) {
        schema_free(schema);
        return report_status(violation);
    }
    *ret = schema;
    return RK_OK;
}

void schema_free(struct schema *schema)
{
    if (schema != NULL) {
        compiled_done(&schema->compiled);
        document_free(schema->document);
        rk_heap_free(schema);
    }
}

enum rk_status schema_validate(const struct schema *schema, struct rk_bytes value,
                               enum document_format format, struct schema_budget *budget,
                               struct schema_violation *violation)
{
    struct document *document = NULL;
    struct failure failure;
    const enum rk_status status = document_parse(value, format, budget, &document, violation);

    if (status != RK_OK) {
        return status;
    }
    const struct document_node *root = document_root(document);
    const enum validate_result result =
        validate_document(schema->compiled.root, root, budget, &failure);
    if (result == VALIDATE_INVALID) {
        explain_failure(&failure, root, violation);
    } else if (result == VALIDATE_EXHAUSTED) {
        report_exhausted_budget(violation, root);
    } else if (result == VALIDATE_TOO_DEEP) {
        report_violation(violation, root, "limit",
                         "checking the value needs more than %d nested subschemas",
                         SUBSCHEMA_DEPTH_MAX);
    }
    document_free(document);
    return result == VALIDATE_VALID ? RK_OK : report_status(violation);
}
