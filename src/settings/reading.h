/* reading.h -- the state of one settings_read() call: its documents, warnings and error.
 *
 * A function of this folder that returns false has filled in the violation, unless it only tests a condition.
 */
#ifndef RK_SETTINGS_READING_H
#define RK_SETTINGS_READING_H

#include "schema/builder.h"
#include "settings/settings.h"

/* The text of one assignment in a .env or .properties file. The pointers are into the text of the layout. */
struct reading_place {
    const uint8_t *start;
    const uint8_t *value; /* includes the quotes */
    const uint8_t *end;   /* of the value */
    bool lacks_separator; /* a property that is only a name */
    uint32_t line;
    uint32_t document; /* from 0 */
    struct rk_bytes name;
};

/* What an editor needs to know about the text. */
struct settings_notation {
    struct layout layout; /* has spans only for JSON and YAML; its text is UTF-8 */
    struct rk_buf places; /* struct reading_place */
    bool is_latin1;
};

void settings_notation_init(struct settings_notation *notation, struct schema_budget *budget);
void settings_notation_done(struct settings_notation *notation);

struct reading {
    struct settings *settings;
    enum settings_format format;
    bool is_latin1;                     /* the text was converted from ISO 8859-1 */
    bool is_quiet;                      /* work that can only cause warnings is skipped */
    bool is_value;                      /* see struct settings_mode */
    struct settings_notation *notation; /* may be NULL */
    struct builder builder;
    struct rk_buf documents; /* struct document_node */
    /* For .env and .properties: the current assignment, and the earlier ones of its document. */
    struct rk_buf name;
    struct rk_buf value;
    struct rk_buf assignments; /* struct document_member */
};

void reading_init(struct reading *reading, enum settings_format format,
                  struct schema_budget *budget, struct settings *settings,
                  struct schema_violation *violation);
void reading_done(struct reading *reading);

bool reading_fail(struct reading *reading, uint32_t line, const char *message);
/* `message` must be static. */
void reading_warn(struct reading *reading, uint32_t line, const char *message);

/* Moves `name` and `value` to `assignments`. `place` needs no document and no name. */
bool reading_end_assignment(struct reading *reading, struct reading_place place);
/* Moves `assignments`, if there are any, to a new document. */
bool reading_end_document(struct reading *reading);

/* Returns the document with this index, or NULL after the last one. */
const struct document_node *reading_document(const struct reading *reading, size_t index);

/* Replaces the members of `object` with those in `members`, whose contents become undefined. If a name repeats, objects
 * are merged, and otherwise the last value wins with a warning. */
bool reading_set_members(struct reading *reading, struct document_node *object,
                         struct rk_buf *members);
/* Merges the object `later` into `object` by the same rule. */
bool reading_merge(struct reading *reading, struct document_node *object,
                   const struct document_node *later);

#endif
