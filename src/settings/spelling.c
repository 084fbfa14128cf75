#include "settings/spelling.h"

#include "base/ascii.h"

static bool is_letter(uint8_t byte)
{
    return rk_ascii_lower(byte) >= 'a' && rk_ascii_lower(byte) <= 'z';
}

/* A dash or underscore is only a matter of style between words, unlike in `-1`, `1-10` and `_id`. */
struct rk_bytes spelling_normalize(struct arena *arena, struct rk_bytes text,
                                   enum matching matching)
{
    uint8_t *form = arena_alloc(arena, text.size);
    uint32_t size = 0;

    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        const bool is_inner = size > 0 && form[size - 1] != '.' && i + 1 < text.size;
        const bool joins_words = is_inner && (byte == '-' || byte == '_');
        if (joins_words && byte == '_' && text.data[i + 1] == '_') {
            form[size++] = '.';
            i++;
        } else if (byte == ':' || (joins_words && matching == MATCHING_VARIABLE)) {
            form[size++] = '.';
        } else if (!joins_words || !(is_letter(form[size - 1]) || is_letter(text.data[i + 1]))) {
            form[size++] = rk_ascii_lower(byte);
        }
    }
    return (struct rk_bytes){.data = form, .size = size};
}
