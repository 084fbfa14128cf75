/* keyword.h -- the keywords and type names that a schema may use. */
#ifndef RK_SCHEMA_KEYWORD_H
#define RK_SCHEMA_KEYWORD_H

#include "schema/document.h"

/* The form of a keyword's value. */
enum shape {
    SHAPE_ANY,
    SHAPE_BOOLEAN,
    SHAPE_STRING,
    SHAPE_ARRAY,
    SHAPE_NUMBER,
    SHAPE_EXCLUSIVE,
    SHAPE_DIVISOR,
    SHAPE_COUNT,
    SHAPE_NAMES,
    SHAPE_TYPES,
    SHAPE_ENUM,
    SHAPE_PATTERN,
    SHAPE_FORMAT,
    SHAPE_REFERENCE,
    SHAPE_DYNAMIC,
    SHAPE_SCHEMA,
    SHAPE_SCHEMA_LIST,
    SHAPE_SCHEMA_OR_LIST,
    SHAPE_SCHEMA_MAP,
    SHAPE_PATTERN_MAP,
    SHAPE_DEPENDENCIES,
};

/* Sets of types have one bit for each `enum document_kind`, and one for integers. */
enum {
    TYPES_NONE = 0,
    TYPES_NUMBER = 1 << DOCUMENT_NUMBER,
    TYPES_STRING = 1 << DOCUMENT_STRING,
    TYPES_ARRAY = 1 << DOCUMENT_ARRAY,
    TYPES_OBJECT = 1 << DOCUMENT_OBJECT,
    TYPES_INTEGER = TYPES_OBJECT << 1,
    TYPES_ALL = TYPES_INTEGER - 1,
    TYPE_NAMES_COUNT = DOCUMENT_OBJECT + 2,
};

/* DRAFT_UNKNOWN applies without a known `$schema`, and combines the keywords of all drafts. */
enum draft { DRAFT_4, DRAFT_6, DRAFT_7, DRAFT_2019, DRAFT_2020, DRAFT_UNKNOWN };

enum {
    DRAFTS_ALL = (2 << DRAFT_UNKNOWN) - 1,
    DRAFTS_ONLY_4 = 1 << DRAFT_4,
    DRAFTS_FROM_6 = DRAFTS_ALL - DRAFTS_ONLY_4,
    DRAFTS_FROM_2019 = DRAFTS_FROM_6 - (1 << DRAFT_6) - (1 << DRAFT_7),
    DRAFTS_FROM_2020 = DRAFTS_FROM_2019 - (1 << DRAFT_2019),
    DRAFTS_UNTIL_2019 = DRAFTS_ALL - (1 << DRAFT_2020),
};

/* X(identifier, name, shape, types, drafts), in the order of evaluation. `properties` precedes the other
 * object keywords so that an alternative of `oneOf` fails at its discriminating `const`. The keywords from
 * `definitions` on constrain nothing, and those from `$comment` on are annotations. Published schemas of
 * draft 4 rely on keywords of drafts 6 and 7, such as `const`, so those belong to all drafts. */
#define KEYWORD_TABLE(X)                                                          \
    X(REF, "$ref", REFERENCE, ALL, ALL)                                           \
    X(DYNAMIC_REF, "$dynamicRef", DYNAMIC, ALL, FROM_2019)                        \
    X(RECURSIVE_REF, "$recursiveRef", DYNAMIC, ALL, FROM_2019)                    \
    X(TYPE, "type", TYPES, ALL, ALL)                                              \
    X(CONST, "const", ANY, ALL, ALL)                                              \
    X(ENUM, "enum", ENUM, ALL, ALL)                                               \
    X(MINIMUM, "minimum", NUMBER, NUMBER, ALL)                                    \
    X(EXCLUSIVE_MINIMUM, "exclusiveMinimum", EXCLUSIVE, NUMBER, ALL)              \
    X(MAXIMUM, "maximum", NUMBER, NUMBER, ALL)                                    \
    X(EXCLUSIVE_MAXIMUM, "exclusiveMaximum", EXCLUSIVE, NUMBER, ALL)              \
    X(MULTIPLE_OF, "multipleOf", DIVISOR, NUMBER, ALL)                            \
    X(MIN_LENGTH, "minLength", COUNT, STRING, ALL)                                \
    X(MAX_LENGTH, "maxLength", COUNT, STRING, ALL)                                \
    X(PATTERN, "pattern", PATTERN, STRING, ALL)                                   \
    X(FORMAT, "format", FORMAT, STRING, ALL)                                      \
    X(MIN_ITEMS, "minItems", COUNT, ARRAY, ALL)                                   \
    X(MAX_ITEMS, "maxItems", COUNT, ARRAY, ALL)                                   \
    X(PREFIX_ITEMS, "prefixItems", SCHEMA_LIST, ARRAY, FROM_2020)                 \
    X(ITEMS, "items", SCHEMA_OR_LIST, ARRAY, ALL)                                 \
    X(ADDITIONAL_ITEMS, "additionalItems", SCHEMA, ARRAY, UNTIL_2019)             \
    X(CONTAINS, "contains", SCHEMA, ARRAY, ALL)                                   \
    X(MIN_CONTAINS, "minContains", COUNT, NONE, FROM_2019)                        \
    X(MAX_CONTAINS, "maxContains", COUNT, NONE, FROM_2019)                        \
    X(UNIQUE_ITEMS, "uniqueItems", BOOLEAN, ARRAY, ALL)                           \
    X(PROPERTIES, "properties", SCHEMA_MAP, OBJECT, ALL)                          \
    X(PATTERN_PROPERTIES, "patternProperties", PATTERN_MAP, OBJECT, ALL)          \
    X(ADDITIONAL_PROPERTIES, "additionalProperties", SCHEMA, OBJECT, ALL)         \
    X(PROPERTY_NAMES, "propertyNames", SCHEMA, OBJECT, ALL)                       \
    X(REQUIRED, "required", NAMES, OBJECT, ALL)                                   \
    X(MIN_PROPERTIES, "minProperties", COUNT, OBJECT, ALL)                        \
    X(MAX_PROPERTIES, "maxProperties", COUNT, OBJECT, ALL)                        \
    X(DEPENDENCIES, "dependencies", DEPENDENCIES, OBJECT, ALL)                    \
    X(DEPENDENT_REQUIRED, "dependentRequired", DEPENDENCIES, OBJECT, FROM_2019)   \
    X(DEPENDENT_SCHEMAS, "dependentSchemas", SCHEMA_MAP, OBJECT, FROM_2019)       \
    X(ALL_OF, "allOf", SCHEMA_LIST, ALL, ALL)                                     \
    X(ANY_OF, "anyOf", SCHEMA_LIST, ALL, ALL)                                     \
    X(ONE_OF, "oneOf", SCHEMA_LIST, ALL, ALL)                                     \
    X(NOT, "not", SCHEMA, ALL, ALL)                                               \
    X(IF, "if", SCHEMA, ALL, ALL)                                                 \
    X(THEN, "then", SCHEMA, NONE, ALL)                                            \
    X(ELSE, "else", SCHEMA, NONE, ALL)                                            \
    X(UNEVALUATED_ITEMS, "unevaluatedItems", SCHEMA, ARRAY, FROM_2019)            \
    X(UNEVALUATED_PROPERTIES, "unevaluatedProperties", SCHEMA, OBJECT, FROM_2019) \
    X(DEFINITIONS, "definitions", SCHEMA_MAP, NONE, ALL)                          \
    X(DEFS, "$defs", SCHEMA_MAP, NONE, ALL)                                       \
    X(SCHEMA, "$schema", STRING, NONE, ALL)                                       \
    X(ID, "$id", STRING, NONE, FROM_6)                                            \
    X(DRAFT_4_ID, "id", STRING, NONE, ONLY_4)                                     \
    X(ANCHOR, "$anchor", STRING, NONE, FROM_2019)                                 \
    X(DYNAMIC_ANCHOR, "$dynamicAnchor", STRING, NONE, FROM_2020)                  \
    X(COMMENT, "$comment", STRING, NONE, ALL)                                     \
    X(TITLE, "title", STRING, NONE, ALL)                                          \
    X(DESCRIPTION, "description", STRING, NONE, ALL)                              \
    X(DEFAULT, "default", ANY, NONE, ALL)                                         \
    X(EXAMPLES, "examples", ARRAY, NONE, ALL)                                     \
    X(READ_ONLY, "readOnly", BOOLEAN, NONE, ALL)                                  \
    X(WRITE_ONLY, "writeOnly", BOOLEAN, NONE, ALL)                                \
    X(DEPRECATED, "deprecated", ANY, NONE, ALL)                                   \
    X(CONTENT_ENCODING, "contentEncoding", STRING, NONE, ALL)                     \
    X(CONTENT_MEDIA_TYPE, "contentMediaType", STRING, NONE, ALL)                  \
    X(CONTENT_SCHEMA, "contentSchema", ANY, NONE, ALL)                            \
    X(RECURSIVE_ANCHOR, "$recursiveAnchor", ANY, NONE, FROM_2019)                 \
    X(VOCABULARY, "$vocabulary", ANY, NONE, FROM_2019)

#define KEYWORD_IDENTIFIER(identifier, ...) KEYWORD_##identifier,
enum keyword { KEYWORD_TABLE(KEYWORD_IDENTIFIER) KEYWORDS_COUNT };
#undef KEYWORD_IDENTIFIER

struct keyword_info {
    const char *name;
    enum shape shape;
    uint32_t types; /* types of the values that the keyword constrains */
    uint32_t drafts;
};

extern const struct keyword_info keyword_table[KEYWORDS_COUNT];
/* Indexed by the number of the type's bit. */
extern const char *const keyword_type_names[TYPE_NAMES_COUNT];

static inline bool keyword_is_in_draft(enum keyword keyword, enum draft draft)
{
    return (keyword_table[keyword].drafts >> draft & 1) != 0;
}

/* Returns the draft that a value of `$schema` selects. */
enum draft draft_find(struct rk_bytes uri);

/* Returns KEYWORDS_COUNT for an unknown name. */
enum keyword keyword_find(struct rk_bytes name);

/* Returns the keyword that an unknown name most likely stands for, or KEYWORDS_COUNT. */
enum keyword keyword_suggest(struct rk_bytes name);
/* The same for a value of `format`. Returns NULL if there is none. */
const char *format_suggest(struct rk_bytes name);

#endif
