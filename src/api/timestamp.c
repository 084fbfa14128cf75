#include "api/timestamp.h"

#include <stdio.h>
#include <time.h>

void timestamp_format(uint64_t time_ms, char text[TIMESTAMP_SIZE])
{
    const time_t seconds = (time_t)(time_ms / 1000);
    struct tm parts = {0};

    (void)gmtime_r(&seconds, &parts);
    const size_t size = strftime(text, TIMESTAMP_SIZE, "%Y-%m-%dT%H:%M:%S", &parts);
    (void)snprintf(text + size, TIMESTAMP_SIZE - size, ".%03uZ", (unsigned)(time_ms % 1000));
}

void timestamp_render(struct rk_json *json, const char *member, uint64_t time_ms)
{
    char text[TIMESTAMP_SIZE];

    timestamp_format(time_ms, text);
    rk_json_member_text(json, member, text);
}
