#include "apps/convert.h"

#include "base/ascii.h"

/* `word` is in lower case. */
static bool is_word(struct rk_bytes text, const char *word)
{
    bool is_equal = text.size == strlen(word);

    for (uint32_t i = 0; is_equal && i < text.size; i++) {
        is_equal = rk_ascii_lower(text.data[i]) == (uint8_t)word[i];
    }
    return is_equal;
}

/* `echo` appends a line break, and .properties files keep trailing spaces. */
static struct rk_bytes trimmed(struct rk_bytes text)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    while (text.size > 0 && text.data[0] <= ' ') {
        text.data++;
        text.size--;
    }
    return text;
}

struct document *convert_string(const struct schema *schema, const struct schema_path *path,
                                const struct document_node *string, struct schema_budget *budget)
{
    const uint32_t kinds = schema_kinds_at(schema, path, string, budget);
    struct schema_violation violation;
    struct document *document = NULL;

    if ((kinds & 1U << DOCUMENT_STRING) != 0) {
        return NULL;
    }
    struct rk_bytes text = trimmed(string->text);
    if (is_word(text, "true") || is_word(text, "false")) {
        text = rk_bytes_of(is_word(text, "true") ? "true" : "false");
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
