#include <string.h>

#include "base/le.h"
#include "base/min.h"
#include "statemachine/levels.h"
#include "statemachine/queue_rows.h"

enum { NUMBER_SIZE = 8 };

struct rk_bytes queue_key_begin(struct queue_key *key, enum queue_row row, struct rk_bytes first)
{
    key->bytes[0] = (uint8_t)row;
    rk_bytes_copy(&key->bytes[1], first);
    key->size = 1 + first.size;
    return (struct rk_bytes){.data = key->bytes, .size = key->size};
}

struct rk_bytes queue_key_add(struct queue_key *key, uint64_t number)
{
    for (uint32_t i = 1; i <= NUMBER_SIZE; i++) {
        key->bytes[key->size++] = (uint8_t)(number >> (8 * (NUMBER_SIZE - i)));
    }
    return (struct rk_bytes){.data = key->bytes, .size = key->size};
}

struct rk_bytes queue_key_of_number(struct queue_key *key, enum queue_row row, uint64_t number)
{
    (void)queue_key_begin(key, row, (struct rk_bytes){.size = 0});
    return queue_key_add(key, number);
}

bool queue_row_next(const struct omap_node *rows, struct omap_cut cut, struct rk_bytes prefix,
                    struct omap_entry *ret)
{
    const struct omap_item *item = omap_first_after(rows, cut).item;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, ret);
    return rk_bytes_has_prefix(ret->key, prefix);
}

bool queue_row_is_legal(const struct omap_entry *row)
{
    if (row->key.size < 2 || row->lock_index != 0) {
        return false;
    }
    switch (*row->key.data) {
    case QUEUE_ROW_GRANT:
        return row->value.size <= 1;
    case QUEUE_ROW_MARK:
        return row->key.size == 1 + RK_UUID_SIZE + NUMBER_SIZE && row->value.size == 0;
    case QUEUE_ROW_OWNER:
        return row->key.size == 1 + NUMBER_SIZE && row->value.size == 0;
    case QUEUE_ROW_PLACE:
        return row->key.size == 1 + RK_UUID_SIZE + NUMBER_SIZE &&
               row->value.size > QUEUE_PLACE_FIXED_SIZE &&
               row->value.size <= QUEUE_PLACE_FIXED_SIZE + RK_KEY_SIZE_MAX;
    case QUEUE_ROW_QUEUE:
        return row->value.size == QUEUE_VALUE_SIZE;
    case QUEUE_ROW_WAITER:
        return row->key.size == 1 + 2 * NUMBER_SIZE && row->value.size == RK_UUID_SIZE;
    default:
        return false;
    }
}

/* Zeroes *ret if there is no such row. */
static bool row_find(const struct omap_node *rows, struct rk_bytes key, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(rows, key);

    *ret = (struct omap_entry){.flags = 0};
    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL;
}

struct queue queue_read(const struct omap_entry *row)
{
    return (struct queue){.key = {.data = row->key.data + 1, .size = row->key.size - 1},
                          .id = row->create_index,
                          .due_ms = row->flags,
                          .delay_end_ms = rk_le_u64(row->value.data),
                          .busy_since_ms = rk_le_u64(row->value.data + 8),
                          .is_wanted = row->value.data[16] != 0,
                          .gaps_count = row->value.data[17]};
}

bool queue_get(const struct omap_node *rows, struct rk_bytes key, struct queue *ret)
{
    struct queue_key name;
    struct omap_entry row;

    if (rows == NULL || !row_find(rows, queue_key_begin(&name, QUEUE_ROW_QUEUE, key), &row)) {
        return false;
    }
    *ret = queue_read(&row);
    return true;
}

bool queue_find(const struct omap_node *rows, const struct queue *queue,
                const struct rk_uuid *session, struct sm_waiter *ret)
{
    struct queue_key name;
    struct omap_entry row;

    (void)queue_key_begin(&name, QUEUE_ROW_PLACE, queue_session_bytes(session));
    if (!row_find(rows, queue_key_add(&name, queue->id), &row)) {
        return false;
    }
    *ret = (struct sm_waiter){.session = *session,
                              .position = row.create_index,
                              .ticket = rk_le_u64(row.value.data),
                              .owner = rk_le_u64(row.value.data + 8),
                              .flags = row.flags};
    (void)row_find(rows, queue_key_of_number(&name, QUEUE_ROW_OWNER, ret->owner), &row);
    ret->lapse_ms = row.flags;
    return true;
}

bool queue_next(const struct omap_node *rows, const struct queue *queue, raft_index after,
                struct sm_waiter *ret)
{
    struct queue_key name;
    struct omap_entry row;
    struct rk_uuid session;
    const struct rk_bytes prefix = queue_key_of_number(&name, QUEUE_ROW_WAITER, queue->id);
    const struct omap_cut cut = {.key = queue_key_add(&name, after), .side = OMAP_AFTER};

    if (!queue_row_next(rows, cut, prefix, &row)) {
        return false;
    }
    memcpy(session.bytes, row.value.data, RK_UUID_SIZE);
    return queue_find(rows, queue, &session, ret);
}

uint64_t queue_row_flags(const struct omap_node *rows, struct rk_bytes key)
{
    struct omap_entry row;

    (void)row_find(rows, key, &row);
    return row.flags;
}

uint64_t queue_grant(const struct omap_node *rows, struct rk_bytes key)
{
    struct queue_key name;

    return queue_row_flags(rows, queue_key_begin(&name, QUEUE_ROW_GRANT, key));
}

bool sm_queue_find(const struct sm_root *root, struct rk_bytes key, const struct rk_uuid *session,
                   struct sm_waiter *ret)
{
    struct queue queue;

    return queue_get(root->queues, key, &queue) && queue_find(root->queues, &queue, session, ret);
}

bool sm_queue_next(const struct sm_root *root, struct rk_bytes key, raft_index after,
                   struct sm_waiter *ret)
{
    struct queue queue;

    return queue_get(root->queues, key, &queue) && queue_next(root->queues, &queue, after, ret);
}

uint64_t sm_queue_grant(const struct sm_root *root, struct rk_bytes key)
{
    return queue_grant(root->queues, key);
}

bool sm_queue_keeps_value(const struct sm_root *root, const struct sm_kv_op *op)
{
    struct queue_key name;
    struct omap_entry row;

    return op->verb == SM_KV_UNLOCK && op->value.size == 0 &&
           row_find(root->queues, queue_key_begin(&name, QUEUE_ROW_GRANT, op->key), &row) &&
           row.value.size == 0 && sm_rules_at(root->feature_level).releases_keep_values;
}

raft_index sm_queue_event_index(const struct sm_root *root, const struct sm_event *event)
{
    struct omap_entry row;
    const bool is_handed_over =
        row_find(root->locks, event->key, &row) && row.create_index == event->index &&
        row_find(root->kv, event->key, &row) && row.lock_index != event->lock_index;

    return is_handed_over ? event->index - 1 : event->index;
}

bool sm_queue_next_key(const struct sm_root *root, struct omap_cut cut, struct rk_bytes *ret)
{
    const struct omap_item *delay = omap_first_after(root->delays, cut).item;
    struct queue_key name;
    struct omap_entry row;

    cut.key = queue_key_begin(&name, QUEUE_ROW_QUEUE, cut.key);
    const bool has_queue =
        queue_row_next(root->queues, cut, (struct rk_bytes){.data = name.bytes, .size = 1}, &row);
    if (has_queue) {
        *ret = queue_read(&row).key;
    }
    if (delay != NULL && (!has_queue || omap_bytes_compare(omap_item_key(delay), *ret) < 0)) {
        *ret = omap_item_key(delay);
    }
    return has_queue || delay != NULL;
}

uint64_t sm_queue_delay_end_ms(const struct sm_root *root, struct rk_bytes key)
{
    struct queue queue = {.delay_end_ms = 0};
    struct omap_entry delay;

    (void)queue_get(root->queues, key, &queue);
    (void)row_find(root->delays, key, &delay);
    return rk_max_u64(delay.flags, queue.delay_end_ms);
}
