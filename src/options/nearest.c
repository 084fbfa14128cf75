/* nearest.c -- suggests the setting that a mistyped name may mean. */
#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "base/text/typed.h"
#include "options/table.h"

enum { KEY_SIZE_MAX = 64 };

const char *options_nearest(const char *text, const char *const *others)
{
    char key[KEY_SIZE_MAX] = "";
    const char *found = NULL;
    uint32_t found_distance = 0;
    uint32_t rows_count = 0;
    const struct options_row *rows = options_rows(&rows_count);

    for (size_t i = 0; text[i] != '\0' && i < sizeof(key) - 1; i++) {
        const char byte = text[i];
        key[i] = byte == '_' ? '-' : (char)rk_ascii_lower((uint8_t)byte);
    }
    found_distance = (uint32_t)strlen(text) / 4 + 1; /* this far away, it is not a typo */
    for (size_t i = 0; i < rows_count || *others != NULL; i++) {
        const char *name = i < rows_count ? rows[i].key : *others++;
        const uint32_t distance = rk_typed_distance(key, name);
        if (distance < found_distance) {
            found = name;
            found_distance = distance;
        }
    }
    return found;
}

void options_say_unknown(const char *what, const char *prefix, const char *text,
                         const char *const *others, char *why, size_t why_size)
{
    const char *nearest = options_nearest(text, others);

    if (nearest != NULL) {
        snprintf(why, why_size, "%s; did you mean %s%s? `raftkvd --help` lists all", what, prefix,
                 nearest);
    } else {
        snprintf(why, why_size, "%s; `raftkvd --help` lists what is allowed", what);
    }
}
