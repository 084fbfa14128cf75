#include "base/net/cache_control.h"

#include <string.h>
#include <strings.h>

#include "base/min.h"

/* Returns false unless the `size` bytes are a number of seconds. A huge number saturates, as RFC 9111 asks. */
static bool parse_seconds(const char *text, size_t size, uint64_t *ret_ms)
{
    uint64_t seconds = 0;

    if (size == 0 || strspn(text, "0123456789") != size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        seconds = rk_min_u64(seconds * 10 + (uint64_t)(text[i] - '0'), UINT32_MAX);
    }
    *ret_ms = seconds * 1000;
    return true;
}

/* Returns false if the directive starts with `name` and its value is malformed. */
static bool take_seconds(const char *directive, size_t size, const char *name, uint64_t *ret_ms)
{
    const size_t name_size = strlen(name);

    return strncasecmp(directive, name, name_size) != 0 ||
           parse_seconds(directive + name_size, size - name_size, ret_ms);
}

/* As in Consul, stale-if-error only extends a limit that max-age or must-revalidate has set. Consul's manual
 * separates directives with spaces, and HTTP with commas. */
bool cache_control_age_max(const char *header, uint64_t *ret_ms)
{
    static const char separators[] = ", \t";
    static const char revalidate[] = "must-revalidate";
    uint64_t max_age_ms = UINT64_MAX;
    uint64_t if_error_ms = 0;
    bool must_revalidate = false;

    for (const char *at = header; *at != '\0'; at += strspn(at, separators)) {
        const size_t size = strcspn(at, separators);
        if (!take_seconds(at, size, "max-age=", &max_age_ms) ||
            !take_seconds(at, size, "stale-if-error=", &if_error_ms)) {
            return false;
        }
        must_revalidate |= size == strlen(revalidate) && strncasecmp(at, revalidate, size) == 0;
        at += size;
    }
    *ret_ms = must_revalidate || if_error_ms > max_age_ms ? if_error_ms : max_age_ms;
    return true;
}
