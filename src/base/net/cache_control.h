/* cache_control.h -- the Cache-Control header of a request. Thread: any. */
#ifndef RK_BASE_NET_CACHE_CONTROL_H
#define RK_BASE_NET_CACHE_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

/* Stores the greatest age that the header allows for an answer during an outage, or UINT64_MAX if it sets no limit.
 * Returns false if the header is malformed. */
bool cache_control_age_max(const char *header, uint64_t *ret_ms);

#endif
