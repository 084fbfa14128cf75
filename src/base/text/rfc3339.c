#include "base/text/rfc3339.h"

#include <time.h>

/* Skips an optional fraction of a second, and returns the rest of the text. */
static const char *fraction_take(const char *text, uint64_t *ret_ms)
{
    if (*text != '.') {
        return text;
    }
    text++;
    for (uint64_t unit_ms = 100; *text >= '0' && *text <= '9'; text++, unit_ms /= 10) {
        *ret_ms += unit_ms * (uint64_t)(*text - '0');
    }
    return text;
}

bool rk_rfc3339_parse(const char *text, uint64_t *ret_ms)
{
    struct tm parts = {0};
    struct tm zone = {0};
    uint64_t fraction_ms = 0;
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);

    if (rest != NULL) {
        rest = strptime(fraction_take(rest, &fraction_ms), "%z", &zone);
    }
    if (rest == NULL || *rest != '\0') {
        return false;
    }
    const int month = parts.tm_mon;
    const bool is_leap_second = parts.tm_sec > 59;
    const time_t seconds = timegm(&parts) - zone.tm_gmtoff;
    /* timegm() turns February 30 into a day of March. */
    if (seconds <= 0 || (parts.tm_mon != month && !is_leap_second)) {
        return false;
    }
    *ret_ms = (uint64_t)seconds * 1000 + fraction_ms;
    return true;
}
