/* The encoding of an excess: 0 u8 is_of_keys, 1 u8 had_margin, 2 u64 limit, 10 u64 used, 18 u64 added, 26 prefix. */
#include "statemachine/quotas.h"

#include "base/buf.h"

enum { EXCESS_FIXED_SIZE = 26 };

struct rk_bytes sm_quota_key(struct rk_bytes prefix, uint8_t room[SM_QUOTA_KEY_SIZE_MAX])
{
    prefix.size = prefix.size < QUOTA_PREFIX_SIZE_MAX ? prefix.size : QUOTA_PREFIX_SIZE_MAX;
    rk_bytes_copy(room, rk_bytes_of(QUOTA_ROW_TAG));
    rk_bytes_copy(room + QUOTA_ROW_TAG_SIZE, prefix);
    return (struct rk_bytes){.data = room, .size = QUOTA_ROW_TAG_SIZE + prefix.size};
}

static bool quota_read(const struct omap_item *item, struct sm_quota *ret)
{
    struct omap_entry row;

    if (item == NULL || !quota_row_is(omap_item_key(item))) {
        return false;
    }
    omap_item_read(item, &row);
    *ret = (struct sm_quota){.prefix = quota_row_prefix(row.key),
                             .max_size = rk_le_u64(row.value.data),
                             .max_keys = rk_le_u64(row.value.data + 8),
                             .found_size = rk_le_u64(row.value.data + QUOTA_LIMITS_SIZE),
                             .found_keys = rk_le_u64(row.value.data + QUOTA_LIMITS_SIZE + 8)};
    return true;
}

bool sm_quota_next(const struct omap_node *rows, struct sm_quota *quota)
{
    uint8_t room[SM_QUOTA_KEY_SIZE_MAX];
    const struct omap_cut cut = {.key = sm_quota_key(quota->prefix, room), .side = OMAP_AFTER};

    return quota_read(omap_first_after(rows, cut).item, quota);
}

/* Each miss shortens the key to the part that matched. */
bool sm_quota_above(const struct omap_node *rows, struct rk_bytes key, struct sm_quota *ret)
{
    uint8_t room[SM_QUOTA_KEY_SIZE_MAX];
    struct omap_cut cut = {.key = sm_quota_key(key, room), .side = OMAP_AFTER};

    while (quota_read(omap_last_before(rows, cut).item, ret)) {
        uint32_t shared = 0;
        while (shared < key.size && shared < ret->prefix.size &&
               key.data[shared] == ret->prefix.data[shared]) {
            shared++;
        }
        if (shared == ret->prefix.size) {
            return true;
        }
        cut.key.size = QUOTA_ROW_TAG_SIZE + shared;
    }
    return false;
}

void sm_quota_excess_encode(const struct sm_quota_excess *excess, struct rk_buf *buf)
{
    uint8_t fixed[EXCESS_FIXED_SIZE] = {excess->is_of_keys, excess->had_margin};

    rk_le_put_u64(&fixed[2], excess->limit);
    rk_le_put_u64(&fixed[10], excess->used);
    rk_le_put_u64(&fixed[18], excess->added);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, excess->prefix.data, excess->prefix.size);
}

bool sm_quota_excess_decode(struct rk_bytes body, struct sm_quota_excess *ret)
{
    if (body.size <= EXCESS_FIXED_SIZE) {
        return false;
    }
    *ret = (struct sm_quota_excess){
        .prefix = {.data = &body.data[EXCESS_FIXED_SIZE], .size = body.size - EXCESS_FIXED_SIZE},
        .is_of_keys = body.data[0] != 0,
        .had_margin = body.data[1] != 0,
        .limit = rk_le_u64(&body.data[2]),
        .used = rk_le_u64(&body.data[10]),
        .added = rk_le_u64(&body.data[18])};
    return true;
}
