/* settings.h -- reads a YAML, JSON, .env or .properties file into one typed tree for each Spring profile.
 *
 * docs/guides/syncing-from-git.md defines the syntax. The result depends only on the text: no variable is substituted,
 * and no other file is read.
 *
 * Thread: any. Memory: rk_heap; settings_done() frees. The result does not refer to the text.
 */
#ifndef RK_SETTINGS_SETTINGS_H
#define RK_SETTINGS_SETTINGS_H

#include "schema/arena.h"
#include "schema/document.h"

enum {
    SETTINGS_SECTIONS_MAX = 64,
    SETTINGS_WARNINGS_MAX = 64,
    SETTINGS_EQUAL_WARNINGS_MAX = 5, /* so that a frequent warning does not hide the others */
};

/* The definitions of apps store these numbers. */
enum settings_format {
    SETTINGS_NONE,
    SETTINGS_YAML,
    SETTINGS_JSON,
    /* These have no types or nesting. Their tree is one object of strings, with the names as written. */
    SETTINGS_ENV,
    SETTINGS_PROPERTIES,
};

/* The merged documents of one profile, without the setting that names the profile. */
struct settings_section {
    struct rk_bytes profile;   /* empty for the common settings; has no comma or slash */
    struct document_node root; /* an object, unless it is the file's only document */
};

struct settings_warning {
    uint32_t line;
    const char *message; /* static, so it reveals no name or value */
};

struct settings {
    struct settings_section sections[SETTINGS_SECTIONS_MAX];
    uint32_t sections_count;               /* 0 if the file has only comments and empty documents */
    uint32_t documents_count;              /* without the empty ones */
    const struct document_node *documents; /* in file order; only with `is_spring` or `is_value` */
    struct settings_warning warnings[SETTINGS_WARNINGS_MAX]; /* sorted by line */
    uint32_t warnings_count;
    uint32_t omitted_warnings_count;
    struct arena arena;
};

/* Returns the format that the extension of a file name or key indicates. */
enum settings_format settings_format_of(struct rk_bytes name);
/* The same, unless `declared` is a format other than SETTINGS_NONE. */
static inline enum settings_format settings_format_or(uint8_t declared, struct rk_bytes name)
{
    return declared != SETTINGS_NONE ? (enum settings_format)declared : settings_format_of(name);
}
/* The names are "yaml", "json", "env" and "properties". Any other name is SETTINGS_NONE, whose own name is "". */
const char *settings_format_name(enum settings_format format);
enum settings_format settings_format_parse(struct rk_bytes name);

static inline bool settings_format_is_flat(enum settings_format format)
{
    return format == SETTINGS_ENV || format == SETTINGS_PROPERTIES;
}

/* `format` must not be SETTINGS_NONE. After an error, *ret needs no settings_done().
 * Errors, described in *violation: RK_INVALID, RK_TOO_LARGE (the budget is exhausted). */
RK_MUST_USE enum rk_status settings_read(struct rk_bytes text, enum settings_format format,
                                         struct schema_budget *budget, struct settings *ret,
                                         struct schema_violation *violation);

struct settings_mode {
    bool is_quiet; /* faster, because warnings may be omitted */
    /* Scalars are read as in Spring Boot (yaml11.h), and the result has documents instead of sections. */
    bool is_spring;
    /* The result has documents instead of sections, and JSON and YAML cost only the steps of document_parse(). */
    bool is_value;
    bool overlays; /* with `is_value`: each later mapping is merged over the first document */
    struct settings_notation *notation; /* filled in unless it is NULL (reading.h) */
};
RK_MUST_USE enum rk_status settings_read_with(struct rk_bytes text, enum settings_format format,
                                              struct settings_mode mode,
                                              struct schema_budget *budget, struct settings *ret,
                                              struct schema_violation *violation);
void settings_done(struct settings *settings);

#endif
