#include "apps/convert.h"

#include "base/text/slice.h"
#include "settings/spelling.h"

struct document *convert_string(const struct schema *schema, const struct schema_path *path,
                                const struct document_node *string, struct schema_budget *budget)
{
    const uint32_t kinds = schema_kinds_at(schema, path, string, budget);
    struct schema_violation violation;
    struct document *document = NULL;

    if ((kinds & 1U << DOCUMENT_STRING) != 0) {
        return NULL;
    }
    struct rk_bytes text = text_trim(string->text);
    const char *boolean = spelling_boolean(text);
    if (boolean != NULL) {
        text = rk_bytes_of(boolean);
    } else if (text.size == 0 && (kinds & 1U << DOCUMENT_ARRAY) != 0) {
        text = rk_bytes_of("[]"); /* Spring's notation for an empty list */
    }
    if (document_parse(text, DOCUMENT_JSON, budget, &document, &violation) != RK_OK) {
        return NULL;
    }
    const enum document_kind kind = document_root(document)->kind;
    if ((kinds & 1U << kind) == 0) {
        document_free(document);
        return NULL;
    }
    return document;
}

/* A schema that allows every type has no opinion. One that names strings may give these words a meaning of their own. */
const char *convert_override(const struct schema *schema, const struct schema_path *path,
                             const struct document_node *string, struct schema_budget *budget)
{
    const uint32_t every_kind = (1U << (DOCUMENT_OBJECT + 1)) - 1;
    const char *boolean = spelling_boolean(string->text);

    return boolean != NULL &&
                   (schema == NULL || schema_kinds_at(schema, path, string, budget) == every_kind)
               ? boolean
               : NULL;
}
