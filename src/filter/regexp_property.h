/* regexp_property.h -- the Unicode properties of \p{...}, from libunistring. */
#ifndef RK_FILTER_REGEXP_PROPERTY_H
#define RK_FILTER_REGEXP_PROPERTY_H

#include <stdbool.h>
#include <unictype.h>

#include "base/bytes.h"

struct regexp_property {
    enum { PROPERTY_CATEGORY, PROPERTY_SCRIPT, PROPERTY_BINARY, PROPERTY_FUNCTION } kind;
    bool is_negated;
    union {
        uc_general_category_t category;
        const uc_script_t *script;
        uc_property_t binary;
        bool (*function)(ucs4_t rune);
    };
};

/* `name` is the text between the braces, such as `Lu`, `Script=Greek` or `Alphabetic`. Returns false if it is unknown. */
bool regexp_property_find(struct rk_bytes name, bool is_negated, struct regexp_property *ret);
bool regexp_property_matches(const struct regexp_property *property, uint32_t rune);

#endif
