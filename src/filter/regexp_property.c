#include "filter/regexp_property.h"

#include <string.h>

#include "base/array.h"

enum { NAME_SIZE_MAX = 63 };

static bool is_ascii(ucs4_t rune)
{
    return rune <= 0x7f;
}

static bool is_any(ucs4_t rune)
{
    return rune <= 0x10ffff;
}

/* uc_property_byname() does not find these properties in libunistring 1.0. */
static bool find_function(const char *name, struct regexp_property *ret)
{
    static const struct {
        const char *name;
        const char *alias;
        bool (*function)(ucs4_t rune);
    } rows[] = {
        {"ASCII", "ASCII", is_ascii},
        {"Any", "Any", is_any},
        {"Emoji", "Emoji", uc_is_property_emoji},
        {"Emoji_Component", "EComp", uc_is_property_emoji_component},
        {"Emoji_Modifier", "EMod", uc_is_property_emoji_modifier},
        {"Emoji_Modifier_Base", "EBase", uc_is_property_emoji_modifier_base},
        {"Emoji_Presentation", "EPres", uc_is_property_emoji_presentation},
        {"Extended_Pictographic", "ExtPict", uc_is_property_extended_pictographic},
        {"Regional_Indicator", "RI", uc_is_property_regional_indicator},
    };

    for (size_t i = 0; i < RK_COUNT_OF(rows); i++) {
        if (strcmp(name, rows[i].name) == 0 || strcmp(name, rows[i].alias) == 0) {
            ret->kind = PROPERTY_FUNCTION;
            ret->function = rows[i].function;
            return true;
        }
    }
    return false;
}

static bool find_category(const char *name, struct regexp_property *ret)
{
    ret->kind = PROPERTY_CATEGORY;
    ret->category = uc_general_category_byname(strcmp(name, "digit") == 0 ? "Nd" : name);
    return uc_general_category_name(ret->category) != NULL;
}

bool regexp_property_find(struct rk_bytes name, bool is_negated, struct regexp_property *ret)
{
    char text[NAME_SIZE_MAX + 1] = "";

    if (name.size > NAME_SIZE_MAX || memchr(name.data, '\0', name.size) != NULL) {
        return false;
    }
    memcpy(text, name.data, name.size);
    ret->is_negated = is_negated;
    char *value = strchr(text, '=');
    if (value == NULL) {
        if (find_category(text, ret) || find_function(text, ret)) {
            return true;
        }
        ret->kind = PROPERTY_BINARY;
        ret->binary = uc_property_byname(text);
        return uc_property_is_valid(ret->binary);
    }
    *value++ = '\0';
    if (strcmp(text, "Script") == 0 || strcmp(text, "sc") == 0) {
        ret->kind = PROPERTY_SCRIPT;
        ret->script = uc_script_byname(value);
        return ret->script != NULL;
    }
    return (strcmp(text, "General_Category") == 0 || strcmp(text, "gc") == 0) &&
           find_category(value, ret);
}

bool regexp_property_matches(const struct regexp_property *property, uint32_t rune)
{
    const bool has_property =
        property->kind == PROPERTY_CATEGORY ? uc_is_general_category(rune, property->category)
        : property->kind == PROPERTY_SCRIPT ? uc_is_script(rune, property->script)
        : property->kind == PROPERTY_BINARY ? uc_is_property(rune, property->binary)
                                            : property->function(rune);

    return has_property != property->is_negated;
}
