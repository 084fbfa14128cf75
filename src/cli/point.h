/* point.h -- a point in the history, as users type it: an index, an RFC 3339 time, or an age such as 1h.
 *
 * Thread: any.
 */
#ifndef RK_CLI_POINT_H
#define RK_CLI_POINT_H

#include <stdbool.h>
#include <stdint.h>

#define POINT_FORMS "an index, a time such as 2030-01-31T12:00:00Z, or an age such as 1h"

struct point {
    char text[48]; /* an index or a UTC time, for a query parameter; needs no escaping */
};

/* An age counts back from this machine's clock. Returns false if `typed` has none of the forms. */
bool point_parse(const char *typed, struct point *ret);

struct point point_of_index(uint64_t index);
struct point point_of_time(uint64_t wall_ms);

#endif
