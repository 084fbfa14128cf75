#include "base/text/wrap.h"

#include <string.h>

void rk_wrap_print(FILE *file, int indent, const char *text)
{
    while (*text != '\0') {
        size_t size = strcspn(text, " ");
        while (text[size] != '\0') {
            const size_t longer = size + 1 + strcspn(text + size + 1, " ");
            if ((size_t)indent + longer > RK_WRAP_COLUMNS) {
                break;
            }
            size = longer;
        }
        fprintf(file, "%*s%.*s\n", indent, "", (int)size, text);
        text += size + strspn(text + size, " ");
    }
}

void rk_wrap_entry(FILE *file, const char *term, const char *text)
{
    fprintf(file, "  %s\n", term);
    rk_wrap_print(file, RK_WRAP_INDENT, text);
}
