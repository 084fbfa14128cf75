/* timestamp.h -- writes milliseconds since 1970 as RFC 3339 times in UTC. Thread: any. */
#ifndef RK_API_TIMESTAMP_H
#define RK_API_TIMESTAMP_H

#include "base/text/json_write.h"

enum { TIMESTAMP_SIZE = 48 };

void timestamp_format(uint64_t time_ms, char text[TIMESTAMP_SIZE]);
/* Adds a member to an open object. */
void timestamp_render(struct rk_json *json, const char *member, uint64_t time_ms);

#endif
