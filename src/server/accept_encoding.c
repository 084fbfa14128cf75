#include "server/accept_encoding.h"

#include <string.h>
#include <strings.h>

#include "http/weight.h"

enum { NOT_LISTED = -1 };

struct weights {
    double gzip;
    double identity;
    double others;
};

static bool is_coding(const char *text, size_t size, const char *coding)
{
    return size == strlen(coding) && strncasecmp(text, coding, size) == 0;
}

static void weights_parse(const char *text, struct weights *weights)
{
    for (const char *next = text; *text != '\0'; text = next) {
        const size_t size = strcspn(text, ",; \t");
        const double weight = http_weight_take(&next);
        if (is_coding(text, size, "gzip") || is_coding(text, size, "x-gzip")) {
            weights->gzip = weight;
        } else if (is_coding(text, size, "identity")) {
            weights->identity = weight;
        } else if (is_coding(text, size, "*")) {
            weights->others = weight;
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
    const double gzip = weights.gzip >= 0 ? weights.gzip : weights.others;
    const double identity = weights.identity >= 0 ? weights.identity : weights.others;
    return gzip > 0 && gzip >= identity;
}
