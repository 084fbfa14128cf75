#include "settings/spelling.h"

#include "base/ascii.h"
#include "base/text/slice.h"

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

/* `word` is in lower case. */
static bool is_word(struct rk_bytes text, const char *word)
{
    bool is_equal = text.size == strlen(word);

    for (uint32_t i = 0; is_equal && i < text.size; i++) {
        is_equal = rk_ascii_lower(text.data[i]) == (uint8_t)word[i];
    }
    return is_equal;
}

const char *spelling_boolean(struct rk_bytes text)
{
    static const char *const words[] = {"true", "false", "on", "off", "yes", "no"};

    /* `echo` appends a line break, and .properties files keep trailing spaces. */
    text = text_trim(text);
    for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
        if (is_word(text, words[i])) {
            return words[i % 2];
        }
    }
    return NULL;
}
