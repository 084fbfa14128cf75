#include "cli/point.h"

#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "base/text/parse.h"
#include "base/text/rfc3339.h"
#include "base/text/typed.h"

struct point point_of_index(uint64_t index)
{
    struct point point;

    (void)snprintf(point.text, sizeof(point.text), "%llu", (unsigned long long)index);
    return point;
}

struct point point_of_time(uint64_t wall_ms)
{
    struct point point;
    struct tm parts;

    const time_t seconds = (time_t)(wall_ms / 1000);
    (void)gmtime_r(&seconds, &parts);
    const size_t size = strftime(point.text, sizeof(point.text), "%Y-%m-%dT%H:%M:%S", &parts);
    (void)snprintf(point.text + size, sizeof(point.text) - size, ".%03uZ",
                   (unsigned)(wall_ms % 1000));
    return point;
}

static bool age_parse(const char *typed, uint64_t *ret_time_ms)
{
    const uint64_t now_ms = rk_wall_ms();
    int64_t age_ns = 0;

    if (rk_typed_duration(typed, &age_ns) != RK_OK || age_ns < 0 ||
        (uint64_t)age_ns / 1000000 >= now_ms) {
        return false;
    }
    *ret_time_ms = now_ms - ((uint64_t)age_ns / 1000000);
    return true;
}

bool point_parse(const char *typed, struct point *ret)
{
    uint64_t number = 0;

    if (rk_parse_u64(typed, &number) == RK_OK) {
        *ret = point_of_index(number);
        return true;
    }
    if (!rk_rfc3339_parse(typed, &number) && !age_parse(typed, &number)) {
        return false;
    }
    *ret = point_of_time(number);
    return true;
}
