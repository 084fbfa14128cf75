#include "statemachine/apps/incarnation.h"

#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

enum { ORDER_HEAD_SIZE = 9, DROPS_PER_PUT = 4 };

static struct rk_bytes row_key(struct app_key *key, struct rk_bytes node, struct rk_bytes id)
{
    (void)sm_app_key_prefix(key, APP_ROW_INCARNATION, node);
    return sm_app_key_add(key, id);
}

static struct rk_bytes order_key(struct app_key *key, const struct omap_entry *row)
{
    key->bytes[0] = APP_ORDER_DEPARTED;
    for (key->size = 1; key->size < ORDER_HEAD_SIZE; key->size++) {
        key->bytes[key->size] = (uint8_t)(row->lock_index >> 8 * (ORDER_HEAD_SIZE - 1 - key->size));
    }
    return sm_app_key_add(key, row->key);
}

static bool row_read(const struct omap_entry *row, struct sm_incarnation *ret)
{
    struct rk_reader in = {.rest = row->value};

    ret->number = rk_read_u64(&in, 1, SM_HEARTBEAT_NUMBER_MAX);
    ret->sequence = rk_read_u64(&in, 1, SM_HEARTBEAT_NUMBER_MAX);
    ret->restarts = rk_read_u64(&in, 0, SM_HEARTBEAT_NUMBER_MAX);
    ret->digest = rk_read_u32(&in, 0, UINT32_MAX);
    ret->state = (enum sm_incarnation_state)rk_read_u8(&in, 0, SM_INCARNATION_STOPPED);
    ret->exits = in.rest.size > 0 ? rk_read_u64(&in, 1, SM_HEARTBEAT_NUMBER_MAX) : 0;
    return rk_read_end(&in) == RK_OK;
}

struct sm_incarnation sm_incarnation_get(const struct sm_root *root, struct rk_bytes node,
                                         struct rk_bytes id)
{
    struct sm_incarnation incarnation = {.number = 0};
    struct omap_entry row;
    struct app_key key;

    if (sm_app_row_find(root->apps.rows, row_key(&key, node, id), &row)) {
        (void)row_read(&row, &incarnation); /* validated when it was stored */
    }
    return incarnation;
}

bool sm_incarnation_row_is_legal(const struct omap_entry *row)
{
    struct rk_bytes id = sm_app_key_rest(row->key, 1);
    const struct rk_bytes node = registry_key_take(&id);
    struct sm_incarnation incarnation;

    return registry_name_is_legal(node) && registry_id_is_legal(REGISTRY_SERVICE, id) &&
           row_read(row, &incarnation);
}

void sm_incarnation_order(struct sm_apps *apps, const struct omap_entry *row)
{
    struct sm_incarnation incarnation;
    struct app_key key;

    if (row_read(row, &incarnation) && incarnation.state != SM_INCARNATION_LISTED) {
        omap_put(&apps->orders,
                 &(struct omap_entry){.key = order_key(&key, row), .lock_index = row->lock_index});
    }
}

/* Returns false if the oldest record is within both limits. */
static bool oldest_drop(struct sm_apps *apps)
{
    static const uint8_t letter = APP_ORDER_DEPARTED;
    const struct omap_cut start = {.key = {.data = &letter, .size = 1}, .side = OMAP_BEFORE};
    struct omap_entry oldest;

    if (!sm_app_row_read(omap_first_after(apps->orders.root, start).item, start.key, &oldest) ||
        (oldest.lock_index + SM_DEPARTED_KEEP_MS > apps->time_ms &&
         sm_app_rows_total(apps->orders.root, letter).count <= SM_DEPARTED_MAX)) {
        return false;
    }
    (void)omap_delete(&apps->rows, sm_app_key_rest(oldest.key, ORDER_HEAD_SIZE));
    (void)omap_delete(&apps->orders, oldest.key);
    return true;
}

void sm_incarnation_put(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes id,
                        struct sm_incarnation incarnation)
{
    struct app_key keys[2];
    struct omap_entry old;
    struct omap_entry row = {.key = row_key(&keys[0], node, id),
                             .create_index = apps->index,
                             .modify_index = apps->index,
                             .lock_index = apps->time_ms};

    if (sm_app_row_find(apps->rows.root, row.key, &old)) {
        (void)omap_delete(&apps->orders, order_key(&keys[1], &old));
    }
    rk_write_u64(&apps->value, incarnation.number);
    rk_write_u64(&apps->value, incarnation.sequence);
    rk_write_u64(&apps->value, incarnation.restarts);
    rk_write_u32(&apps->value, incarnation.digest);
    rk_buf_append_byte(&apps->value, (uint8_t)incarnation.state);
    if (incarnation.exits > 0) {
        rk_write_u64(&apps->value, incarnation.exits);
    }
    row.value = rk_buf_bytes(&apps->value);
    sm_incarnation_order(apps, &row);
    sm_apps_put_value(apps, row);
    for (uint32_t i = 0; i < DROPS_PER_PUT && oldest_drop(apps); i++) {
    }
}

void sm_incarnation_leave(struct sm_apps *apps, struct rk_bytes node, struct rk_bytes id)
{
    struct sm_incarnation incarnation = sm_incarnation_get(APPS_ROOT(apps), node, id);

    if (incarnation.number != 0 && incarnation.state == SM_INCARNATION_LISTED) {
        incarnation.state = SM_INCARNATION_REMOVED;
        sm_incarnation_put(apps, node, id, incarnation);
    }
}
