#include "registry/check.h"

#include <stdlib.h>

#include "registry/internal.h"

static bool has(const struct registry_record *check, uint8_t tag)
{
    return registry_text(check, tag).data != NULL;
}

enum registry_status registry_check_status(const struct registry_item *check)
{
    return (enum registry_status)registry_number(&check->record, REGISTRY_CHECK_STATUS);
}

bool registry_check_connects(const struct registry_record *check)
{
    return has(check, REGISTRY_CHECK_HTTP) || has(check, REGISTRY_CHECK_TCP) ||
           has(check, REGISTRY_CHECK_GRPC);
}

bool registry_check_is_script(const struct registry_record *check)
{
    return has(check, REGISTRY_CHECK_SCRIPT_ARGS) || has(check, REGISTRY_CHECK_DOCKER);
}

bool registry_check_is_declined(const struct registry_record *check)
{
    if (has(check, REGISTRY_CHECK_TTL)) {
        return false;
    }
    if (registry_check_is_script(check)) {
        return true;
    }
    if (registry_check_connects(check) || has(check, REGISTRY_CHECK_ALIAS_NODE) ||
        has(check, REGISTRY_CHECK_ALIAS_SERVICE)) {
        return registry_output_kind(registry_check_output(check)) == REGISTRY_OUTPUT_NOT_RUN;
    }
    return has(check, REGISTRY_CHECK_UDP) || has(check, REGISTRY_CHECK_H2PING) ||
           has(check, REGISTRY_CHECK_OS_SERVICE);
}

bool registry_check_has_unexpired_ttl(const struct registry_record *check)
{
    return registry_number(check, REGISTRY_CHECK_TTL) != 0 &&
           registry_output_kind(registry_check_output(check)) != REGISTRY_OUTPUT_TTL_EXPIRED;
}

bool registry_check_is_maintenance(const struct registry_item *check)
{
    return rk_bytes_has_prefix(check->id, REGISTRY_BYTES(REGISTRY_NODE_MAINTENANCE)) ||
           rk_bytes_has_prefix(check->id, REGISTRY_BYTES(REGISTRY_SERVICE_MAINTENANCE));
}

/* A client-defined check has an origin only if it connects to a target. */
bool registry_check_is_of_host(const struct registry_item *check)
{
    return has(&check->record, REGISTRY_CHECK_ORIGIN) && !registry_check_connects(&check->record);
}

bool registry_host_check_get(const struct registry_root *root, struct rk_bytes node,
                             struct registry_item *ret)
{
    return registry_get(root, REGISTRY_CHECK, node, REGISTRY_BYTES(REGISTRY_HOST_CHECK), ret) &&
           registry_check_is_of_host(ret);
}

/* --- the tally --- */

static void tally_key(struct registry_key *key, uint8_t order, enum registry_kind of)
{
    const uint8_t kind = (uint8_t)of;

    registry_key_begin(key, order);
    registry_key_add(key, (struct rk_bytes){.data = &kind, .size = 1});
}

/* Adjusts the counter in the entry's flags, and deletes the entry when it reaches 0. An entry keeps the time of its creation. */
static void count_add(struct registry *registry, struct rk_bytes key, int by)
{
    struct omap *orders = &registry->orders;
    const struct omap_item *item = omap_find(orders->root, key);
    struct omap_entry entry = {
        .key = key, .create_index = registry->wall_ms, .lock_index = registry->epoch_ms};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    entry.flags += (uint64_t)by;
    if (entry.flags > 0) {
        omap_put(orders, &entry);
    } else {
        (void)omap_delete(orders, key);
    }
}

/* Returns the key under which the check's instance or node is counted. */
static struct rk_bytes owner_key(struct registry_key *key, uint8_t order,
                                 const struct registry_item *check)
{
    const struct rk_bytes service = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);

    tally_key(key, order, service.size > 0 ? REGISTRY_SERVICE : REGISTRY_NODE);
    registry_key_add(key, check->node);
    registry_key_part(key);
    registry_key_add(key, service);
    return registry_key_bytes(key);
}

bool registry_check_is_vital(const struct registry_item *check)
{
    return has(&check->record, REGISTRY_CHECK_SERVICE_ID) ? !registry_check_is_maintenance(check)
                                                          : registry_check_is_of_host(check);
}

static struct rk_bytes failing_key(struct registry_key *key, const struct registry_item *check)
{
    registry_order_key_of_failing(key, registry_check_status(check));
    registry_key_add(key, check->node);
    registry_key_part(key);
    registry_key_add(key, check->id);
    return registry_key_bytes(key);
}

void registry_tally_add(struct registry *registry, const struct registry_item *item, int by)
{
    struct registry_key key;

    if (item->record.kind != REGISTRY_CHECK) {
        return;
    }
    if (registry_check_status(item) != REGISTRY_PASSING) {
        count_add(registry, failing_key(&key, item), by);
    }
    if (!registry_check_is_vital(item)) {
        return;
    }
    count_add(registry, owner_key(&key, REGISTRY_ORDER_CHECKED, item), by);
    if (registry_check_status(item) == REGISTRY_CRITICAL) {
        count_add(registry, owner_key(&key, REGISTRY_ORDER_CRITICAL, item), by);
    }
}

static uint64_t tally_of(const struct registry_root *root, uint8_t order, enum registry_kind of)
{
    struct registry_key key;

    tally_key(&key, order, of);
    return omap_prefix_total(root->orders, registry_key_bytes(&key)).count;
}

struct registry_tally registry_tally(const struct registry_root *root, enum registry_kind of)
{
    return (struct registry_tally){.checked = tally_of(root, REGISTRY_ORDER_CHECKED, of),
                                   .critical = tally_of(root, REGISTRY_ORDER_CRITICAL, of)};
}

/* Returns the key of the entry whose creation is the beginning of the check's failure. */
static struct rk_bytes failure_time_key(struct registry_key *key, const struct registry_item *check)
{
    return has(&check->record, REGISTRY_CHECK_SERVICE_ID)
               ? owner_key(key, REGISTRY_ORDER_CRITICAL, check)
               : failing_key(key, check);
}

void registry_failure_time_copy(struct registry *registry, const struct registry_root *from,
                                const struct registry_item *check)
{
    struct registry_key key;
    struct omap_entry original;
    struct omap_entry copy;
    const struct rk_bytes name = failure_time_key(&key, check);
    const struct omap_item *source = omap_find(from->orders, name);
    const struct omap_item *target = omap_find(registry->orders.root, name);

    if (source != NULL && target != NULL) {
        omap_item_read(source, &original);
        omap_item_read(target, &copy);
        copy.create_index = original.create_index;
        copy.lock_index = original.lock_index;
        omap_put(&registry->orders, &copy);
    }
}

uint64_t registry_failing_since_ms(const struct registry_root *root,
                                   const struct registry_item *check, uint64_t epoch_ms)
{
    enum { STEP_MS = 5000 };
    struct registry_key key;
    struct omap_entry entry = {.create_index = 0};
    const struct omap_item *item = omap_find(root->orders, failure_time_key(&key, check));

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    return llabs((int64_t)(epoch_ms - entry.lock_index)) < STEP_MS ? entry.create_index : 0;
}
