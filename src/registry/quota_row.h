/* quota_row.h -- the rows of the registry's map that hold the quotas of folders (statemachine/quotas.h).
 *
 * The key is `xq` followed by the folder's prefix. The value has four little-endian u64: max_size and max_keys, and
 * then the folder's size and its number of keys at the time when they were set.
 *
 * Thread: any; no state. */
#ifndef RK_REGISTRY_QUOTA_ROW_H
#define RK_REGISTRY_QUOTA_ROW_H

#include "base/le.h"
#include "omap/omap.h"

#define QUOTA_ROW_TAG "xq"
enum { QUOTA_ROW_TAG_SIZE = 2, QUOTA_PREFIX_SIZE_MAX = 128 };
enum { QUOTA_LIMITS_SIZE = 16, QUOTA_ROW_VALUE_SIZE = QUOTA_LIMITS_SIZE + 16 };
#define QUOTA_LIMIT_MAX ((UINT64_C(1) << 53) - 1) /* exact in every JSON parser */

static inline bool quota_row_is(struct rk_bytes key)
{
    return rk_bytes_has_prefix(key, rk_bytes_of(QUOTA_ROW_TAG));
}

/* Whether a folder's prefix and the encoded limits make a valid quota. At least one limit is not 0. */
static inline bool quota_row_parts_are_legal(struct rk_bytes prefix, const uint8_t *value)
{
    const uint64_t limits = rk_le_u64(value) | rk_le_u64(value + 8);

    return prefix.size > 0 && prefix.size <= QUOTA_PREFIX_SIZE_MAX &&
           prefix.data[prefix.size - 1] == '/' && limits > 0 && limits <= QUOTA_LIMIT_MAX;
}

static inline struct rk_bytes quota_row_prefix(struct rk_bytes key)
{
    return (struct rk_bytes){key.data + QUOTA_ROW_TAG_SIZE, key.size - QUOTA_ROW_TAG_SIZE};
}

static inline bool quota_row_is_legal(const struct omap_entry *row)
{
    return quota_row_is(row->key) && row->value.size == QUOTA_ROW_VALUE_SIZE &&
           quota_row_parts_are_legal(quota_row_prefix(row->key), row->value.data);
}

#endif
