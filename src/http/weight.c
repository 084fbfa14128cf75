#include "http/weight.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Returns the next comma or semicolon outside a quoted string, or the end. */
static const char *delimiter_find(const char *text)
{
    bool is_quoted = false;

    for (; *text != '\0' && (is_quoted || (*text != ',' && *text != ';')); text++) {
        if (is_quoted && *text == '\\' && text[1] != '\0') {
            text++;
        } else if (*text == '"') {
            is_quoted = !is_quoted;
        }
    }
    return text;
}

static double number_parse(const char *text)
{
    char *end = NULL;
    const double weight = strtod(text, &end);

    return strcspn(end, ",; \t") == 0 && weight >= 0 && weight <= 1 ? weight : 0;
}

double http_weight_take(const char **text)
{
    double weight = 1;

    for (*text = delimiter_find(*text); **text == ';'; *text = delimiter_find(*text)) {
        *text += strspn(*text, "; \t");
        if (strncasecmp(*text, "q=", 2) == 0) {
            weight = number_parse(*text + 2);
        }
    }
    *text += strspn(*text, ", \t");
    return weight;
}
