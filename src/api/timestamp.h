/* timestamp.h -- times of RFC 3339, as milliseconds since 1970. Thread: any. */
#ifndef RK_API_TIMESTAMP_H
#define RK_API_TIMESTAMP_H

#include "base/text/json_write.h"

/* Fractions of a second are dropped. False: it is none, or not after 1970; *ret_ms is then undefined. */
bool timestamp_parse(const char *text, uint64_t *ret_ms);
/* A member of an open object, in UTC. */
void timestamp_render(struct rk_json *json, const char *member, uint64_t time_ms);

#endif
