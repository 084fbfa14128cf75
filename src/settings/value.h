/* value.h -- reads the value of a key with the readers of layers, and finds a setting in its documents.
 *
 * Errors, described in *violation, which never quotes a value: RK_INVALID, with the rule "format", "syntax" or "document"
 * (the request must choose a document, or has chosen one that does not exist); RK_TOO_LARGE, with the rule "limit".
 *
 * Thread: any. A value is immutable, and does not refer to its text. */
#ifndef RK_SETTINGS_VALUE_H
#define RK_SETTINGS_VALUE_H

#include "settings/settings.h"

struct settings_source {
    struct rk_bytes key;
    struct rk_bytes text;
    /* With SETTINGS_NONE, the extension of the key decides. Without one, text that begins like JSON is JSON, and other text
     * must be a YAML mapping or sequence. */
    enum settings_format format;
    uint32_t document; /* from 1; 0 for whichever has the setting; parsing ignores it */
};

struct settings_value {
    enum settings_format format;
    /* At least 1. Empty documents are left out. A file without any is a null in YAML, and otherwise an empty object. */
    uint32_t count;
    const struct document_node *documents;
    struct arena arena; /* arena.size is the memory that the value uses */
};

/* After an error, *ret needs no settings_value_done(), but allows it. */
RK_MUST_USE enum rk_status settings_value_parse(const struct settings_source *source,
                                                struct schema_budget *budget,
                                                struct settings_value *ret,
                                                struct schema_violation *violation);
/* The same, and fills in `notation` (reading.h). */
RK_MUST_USE enum rk_status settings_value_parse_with(const struct settings_source *source,
                                                     struct settings_notation *notation,
                                                     struct schema_budget *budget,
                                                     struct settings_value *ret,
                                                     struct schema_violation *violation);
/* For text of a known format that is not stored yet. */
RK_MUST_USE enum rk_status settings_value_read(struct rk_bytes text, enum settings_format format,
                                               struct settings_mode mode,
                                               struct schema_budget *budget,
                                               struct settings_value *ret,
                                               struct schema_violation *violation);
void settings_value_done(struct settings_value *value);

/* Whether `document` is 0 or exists. */
bool settings_value_has_document(const struct settings_value *value, uint32_t document,
                                 struct schema_violation *violation);
/* Reports that the request must choose among the documents whose element of `nodes` is not NULL. */
void settings_value_report_choice(const struct settings_value *value,
                                  const struct document_node *const *nodes, const char *why,
                                  struct schema_violation *violation);

/* Follows a JSON pointer. If there is no such setting, *ret is NULL, and *pointer is cut after the first missing step. */
RK_MUST_USE enum rk_status settings_value_find(const struct settings_value *value,
                                               uint32_t document, struct rk_bytes *pointer,
                                               const struct document_node **ret,
                                               struct schema_violation *violation);

#endif
