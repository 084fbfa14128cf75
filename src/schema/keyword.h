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
    SHAPE_DIVISOR,
    SHAPE_COUNT,
    SHAPE_NAMES,
    SHAPE_TYPES,
    SHAPE_ENUM,
    SHAPE_PATTERN,
    SHAPE_FORMAT,
    SHAPE_REFERENCE,
    SHAPE_DIALECT,
    SHAPE_ID,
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

/* X(identifier, name, shape, types of the values that it constrains), in the order of evaluation. `properties` precedes
 * the other object keywords so that an alternative of `oneOf` fails at its discriminating `const`. */
#define KEYWORD_TABLE(X)                                             \
    X(REF, "$ref", REFERENCE, ALL)                                   \
    X(TYPE, "type", TYPES, ALL)                                      \
    X(CONST, "const", ANY, ALL)                                      \
    X(ENUM, "enum", ENUM, ALL)                                       \
    X(MINIMUM, "minimum", NUMBER, NUMBER)                            \
    X(EXCLUSIVE_MINIMUM, "exclusiveMinimum", NUMBER, NUMBER)         \
    X(MAXIMUM, "maximum", NUMBER, NUMBER)                            \
    X(EXCLUSIVE_MAXIMUM, "exclusiveMaximum", NUMBER, NUMBER)         \
    X(MULTIPLE_OF, "multipleOf", DIVISOR, NUMBER)                    \
    X(MIN_LENGTH, "minLength", COUNT, STRING)                        \
    X(MAX_LENGTH, "maxLength", COUNT, STRING)                        \
    X(PATTERN, "pattern", PATTERN, STRING)                           \
    X(FORMAT, "format", FORMAT, STRING)                              \
    X(MIN_ITEMS, "minItems", COUNT, ARRAY)                           \
    X(MAX_ITEMS, "maxItems", COUNT, ARRAY)                           \
    X(ITEMS, "items", SCHEMA_OR_LIST, ARRAY)                         \
    X(ADDITIONAL_ITEMS, "additionalItems", SCHEMA, ARRAY)            \
    X(CONTAINS, "contains", SCHEMA, ARRAY)                           \
    X(UNIQUE_ITEMS, "uniqueItems", BOOLEAN, ARRAY)                   \
    X(PROPERTIES, "properties", SCHEMA_MAP, OBJECT)                  \
    X(PATTERN_PROPERTIES, "patternProperties", PATTERN_MAP, OBJECT)  \
    X(ADDITIONAL_PROPERTIES, "additionalProperties", SCHEMA, OBJECT) \
    X(PROPERTY_NAMES, "propertyNames", SCHEMA, OBJECT)               \
    X(REQUIRED, "required", NAMES, OBJECT)                           \
    X(MIN_PROPERTIES, "minProperties", COUNT, OBJECT)                \
    X(MAX_PROPERTIES, "maxProperties", COUNT, OBJECT)                \
    X(DEPENDENCIES, "dependencies", DEPENDENCIES, OBJECT)            \
    X(ALL_OF, "allOf", SCHEMA_LIST, ALL)                             \
    X(ANY_OF, "anyOf", SCHEMA_LIST, ALL)                             \
    X(ONE_OF, "oneOf", SCHEMA_LIST, ALL)                             \
    X(NOT, "not", SCHEMA, ALL)                                       \
    X(IF, "if", SCHEMA, ALL)                                         \
    X(THEN, "then", SCHEMA, NONE)                                    \
    X(ELSE, "else", SCHEMA, NONE)                                    \
    X(DEFINITIONS, "definitions", SCHEMA_MAP, NONE)                  \
    X(SCHEMA, "$schema", DIALECT, NONE)                              \
    X(ID, "$id", ID, NONE)                                           \
    X(COMMENT, "$comment", STRING, NONE)                             \
    X(TITLE, "title", STRING, NONE)                                  \
    X(DESCRIPTION, "description", STRING, NONE)                      \
    X(DEFAULT, "default", ANY, NONE)                                 \
    X(EXAMPLES, "examples", ARRAY, NONE)                             \
    X(READ_ONLY, "readOnly", BOOLEAN, NONE)                          \
    X(WRITE_ONLY, "writeOnly", BOOLEAN, NONE)

#define KEYWORD_IDENTIFIER(identifier, name, shape, types) KEYWORD_##identifier,
enum keyword { KEYWORD_TABLE(KEYWORD_IDENTIFIER) KEYWORDS_COUNT };
#undef KEYWORD_IDENTIFIER

struct keyword_info {
    const char *name;
    enum shape shape;
    uint32_t types;
};

extern const struct keyword_info keyword_table[KEYWORDS_COUNT];
/* Indexed by the number of the type's bit. */
extern const char *const keyword_type_names[TYPE_NAMES_COUNT];

/* Returns KEYWORDS_COUNT for an unknown name. */
enum keyword keyword_find(struct rk_bytes name);

/* Returns the keyword that an unknown name most likely stands for, or NULL. */
const char *keyword_suggest(struct rk_bytes name);

#endif
