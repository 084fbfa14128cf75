#include "schema/keyword.h"

#include "base/ascii.h"
#include "schema/text.h"

#define KEYWORD_INFO(identifier, name, shape, types) {name, SHAPE_##shape, TYPES_##types},
const struct keyword_info keyword_table[KEYWORDS_COUNT] = {KEYWORD_TABLE(KEYWORD_INFO)};

const char *const keyword_type_names[TYPE_NAMES_COUNT] = {"null",  "boolean", "number", "string",
                                                          "array", "object",  "integer"};

enum keyword keyword_find(struct rk_bytes name)
{
    enum keyword keyword = 0;

    while (keyword < KEYWORDS_COUNT && !text_is(name, keyword_table[keyword].name)) {
        keyword++;
    }
    return keyword;
}

/* Ignores case, and allows a difference in two adjacent characters. */
static bool is_similar(struct rk_bytes a, struct rk_bytes b)
{
    while (a.size > 0 && b.size > 0 && rk_ascii_lower(*a.data) == rk_ascii_lower(*b.data)) {
        a = (struct rk_bytes){.data = a.data + 1, .size = a.size - 1};
        b = (struct rk_bytes){.data = b.data + 1, .size = b.size - 1};
    }
    const uint32_t allowed = b.size > 0 && a.size == b.size ? 2 : 1;
    while (a.size > 0 && b.size > 0 &&
           rk_ascii_lower(a.data[a.size - 1]) == rk_ascii_lower(b.data[b.size - 1])) {
        a.size--;
        b.size--;
    }
    return a.size <= allowed && b.size <= allowed;
}

const char *keyword_suggest(struct rk_bytes name)
{
    static const char *const other_drafts[][2] = {
        {"id", "$id"},
        {"$defs", "definitions"},
        {"prefixItems", "items"},
        {"dependentRequired", "dependencies"},
        {"dependentSchemas", "dependencies"},
        {"unevaluatedItems", "additionalItems"},
        {"unevaluatedProperties", "additionalProperties"},
    };

    for (size_t i = 0; i < sizeof(other_drafts) / sizeof(other_drafts[0]); i++) {
        if (text_is(name, other_drafts[i][0])) {
            return other_drafts[i][1];
        }
    }
    for (size_t i = 0; i < KEYWORDS_COUNT; i++) {
        if (strlen(keyword_table[i].name) > 4 && is_similar(name, text_of(keyword_table[i].name))) {
            return keyword_table[i].name;
        }
    }
    return NULL;
}
