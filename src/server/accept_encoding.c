#include "server/accept_encoding.h"

#include <string.h>
#include <strings.h>

enum { WEIGHT_MAX = 1000, NOT_LISTED = -1 };

struct weights {
    int gzip;
    int identity;
    int others;
};

/* Returns the weight in thousandths. A malformed weight counts as 0, which is safe for gzip. */
static int weight_parse(const char *text)
{
    text += strspn(text, " \t");
    if (*text == ',' || *text == '\0') {
        return WEIGHT_MAX;
    }
    text += strspn(text, "; \t");
    if (strncasecmp(text, "q=0", 3) != 0 && strncasecmp(text, "q=1", 3) != 0) {
        return 0;
    }
    int weight = text[2] == '1' ? WEIGHT_MAX : 0;
    text += text[3] == '.' ? 4 : 3;
    for (int unit = WEIGHT_MAX / 10; unit > 0 && *text >= '0' && *text <= '9'; unit /= 10) {
        weight += unit * (*text++ - '0');
    }
    text += strspn(text, " \t");
    return (*text == ',' || *text == '\0') && weight <= WEIGHT_MAX ? weight : 0;
}

static bool is_coding(const char *text, size_t size, const char *coding)
{
    return size == strlen(coding) && strncasecmp(text, coding, size) == 0;
}

static void weights_parse(const char *text, struct weights *weights)
{
    for (; *text != '\0'; text += strcspn(text, ",")) {
        text += strspn(text, ", \t");
        const size_t size = strcspn(text, ",; \t");
        if (is_coding(text, size, "gzip") || is_coding(text, size, "x-gzip")) {
            weights->gzip = weight_parse(text + size);
        } else if (is_coding(text, size, "identity")) {
            weights->identity = weight_parse(text + size);
        } else if (is_coding(text, size, "*")) {
            weights->others = weight_parse(text + size);
        }
    }
}

bool accept_encoding_has_gzip(const struct http_request *request)
{
    struct weights weights = {.gzip = NOT_LISTED, .identity = NOT_LISTED, .others = 0};

    for (uint32_t i = 0; i < request->headers_count; i++) {
        if (strcasecmp(request->headers[i].name, "Accept-Encoding") == 0) {
            weights_parse(request->headers[i].value, &weights);
        }
    }
    const int gzip = weights.gzip != NOT_LISTED ? weights.gzip : weights.others;
    const int identity = weights.identity != NOT_LISTED ? weights.identity : weights.others;
    return gzip > 0 && gzip >= identity;
}
