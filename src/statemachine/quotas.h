/* quotas.h -- the limits on the size of a folder and on its number of keys. They need feature level 15.
 *
 * The size of a folder is the sum of omap_size_of() over its keys, which is also what they count towards max-state-size. The
 * map of keys has these sums, so no usage is stored. quota_check.h enforces the limits.
 *
 * Thread: any, on a held root. Results borrow from the root. */
#ifndef RK_STATEMACHINE_QUOTAS_H
#define RK_STATEMACHINE_QUOTAS_H

#include "registry/quota_row.h"

enum { SM_QUOTAS_MAX = 256 };
#define SM_QUOTA_KEPT UINT64_MAX /* in a command, a limit that stays as it is */

/* Also the payload of SM_COMMAND_QUOTA_SET, and of SM_COMMAND_QUOTA_DELETE, in which the limits are 0.
 * Rejections: SM_TOO_MANY_SERVICES (SM_QUOTAS_MAX), SM_KEY_MISSING (nothing to delete, or no limit would remain). */
struct sm_quota {
    struct rk_bytes prefix; /* at most QUOTA_PREFIX_SIZE_MAX bytes, of which the last is a slash */
    uint64_t max_size;      /* bytes; 0: no limit */
    uint64_t max_keys;      /* 0: no limit */
    /* The folder's use when the limits were set. They are not part of the commands. */
    uint64_t found_size;
    uint64_t found_keys;
};

/* The body of a result with SM_QUOTA_EXCEEDED. */
struct sm_quota_excess {
    struct rk_bytes prefix;
    bool is_of_keys; /* the three numbers count keys instead of bytes */
    bool had_margin; /* the write was allowed to exceed the limit by a tenth */
    uint64_t limit;
    uint64_t used;
    uint64_t added;
};

/* In these functions, `rows` is the registry's map. */

/* Advances *quota, which is zeroed at first, to the next quota by prefix. Returns false at the end. */
bool sm_quota_next(const struct omap_node *rows, struct sm_quota *quota);
/* Finds the innermost quota that covers `key`. Returns false if there is none. */
bool sm_quota_above(const struct omap_node *rows, struct rk_bytes key, struct sm_quota *ret);

/* Returns the row key for the first QUOTA_PREFIX_SIZE_MAX bytes of `prefix`, which it writes to `room`. */
enum { SM_QUOTA_KEY_SIZE_MAX = QUOTA_ROW_TAG_SIZE + QUOTA_PREFIX_SIZE_MAX };
struct rk_bytes sm_quota_key(struct rk_bytes prefix, uint8_t room[SM_QUOTA_KEY_SIZE_MAX]);

struct rk_buf;
void sm_quota_excess_encode(const struct sm_quota_excess *excess, struct rk_buf *buf);
/* *ret points into `body`. Returns false if that is malformed, since it may come from another node. */
bool sm_quota_excess_decode(struct rk_bytes body, struct sm_quota_excess *ret);

#endif
