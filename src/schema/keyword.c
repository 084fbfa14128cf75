#include "schema/keyword.h"

#include "base/ascii.h"
#include "base/equal.h"
#include "schema/format.h"
#include "schema/text.h"

#define KEYWORD_INFO(identifier, name, shape, types, drafts) \
    {name, SHAPE_##shape, TYPES_##types, DRAFTS_##drafts},
const struct keyword_info keyword_table[KEYWORDS_COUNT] = {KEYWORD_TABLE(KEYWORD_INFO)};

const char *const keyword_type_names[TYPE_NAMES_COUNT] = {"null",  "boolean", "number", "string",
                                                          "array", "object",  "integer"};

enum draft draft_find(struct rk_bytes uri)
{
    static const char *const paths[] = {"draft-04", "draft-06", "draft-07", "draft/2019-09",
                                        "draft/2020-12"};
    enum draft draft = DRAFT_4;

    if (!text_take(&uri, "http://json-schema.org/") &&
        !text_take(&uri, "https://json-schema.org/")) {
        return DRAFT_UNKNOWN;
    }
    while (draft < DRAFT_UNKNOWN && !text_take(&uri, paths[draft])) {
        draft++;
    }
    return rk_bytes_equal_text(uri, "/schema") || rk_bytes_equal_text(uri, "/schema#")
               ? draft
               : DRAFT_UNKNOWN;
}

enum keyword keyword_find(struct rk_bytes name)
{
    enum keyword keyword = 0;

    while (keyword < KEYWORDS_COUNT && !rk_bytes_equal_text(name, keyword_table[keyword].name)) {
        keyword++;
    }
    return keyword;
}

/* Ignores case, and allows a difference in two adjacent characters. In a short keyword, they must be swapped. */
static bool is_similar(struct rk_bytes a, struct rk_bytes b)
{
    const bool is_long = b.size > 5;

    while (a.size > 0 && b.size > 0 && rk_ascii_lower(*a.data) == rk_ascii_lower(*b.data)) {
        a = (struct rk_bytes){.data = a.data + 1, .size = a.size - 1};
        b = (struct rk_bytes){.data = b.data + 1, .size = b.size - 1};
    }
    while (a.size > 0 && b.size > 0 &&
           rk_ascii_lower(a.data[a.size - 1]) == rk_ascii_lower(b.data[b.size - 1])) {
        a.size--;
        b.size--;
    }
    if (a.size == 2 && b.size == 2) {
        return is_long || (a.data[0] == b.data[1] && a.data[1] == b.data[0]);
    }
    return a.size <= 1 && b.size <= 1;
}

enum keyword keyword_suggest(struct rk_bytes name)
{
    const bool is_comparable = name.size > 2 && !rk_bytes_has_prefix(name, rk_bytes_of("x-"));

    for (enum keyword keyword = 0; is_comparable && keyword < KEYWORDS_COUNT; keyword++) {
        /* Too many words resemble `if` and `not`. */
        if (strlen(keyword_table[keyword].name) > 3 &&
            is_similar(name, rk_bytes_of(keyword_table[keyword].name))) {
            return keyword;
        }
    }
    return KEYWORDS_COUNT;
}

const char *format_suggest(struct rk_bytes name)
{
    for (size_t i = 0; i < FORMAT_REGEX; i++) {
        if (is_similar(name, rk_bytes_of(format_table[i].name))) {
            return format_table[i].name;
        }
    }
    return NULL;
}
