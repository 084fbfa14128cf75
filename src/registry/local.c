/* local.c -- see local.h. A check in a listing:
 *
 *    0 u64 create_index, u64 modify_index, u8 is_awaited
 *   17 ID, URL, record: each u32 size and its bytes
 */
#include "registry/local.h"

#include "base/equal.h"
#include "base/le.h"
#include "base/net/local_proxy.h"
#include "registry/mark.h"
#include "registry/registry.h"

enum { FIXED_SIZE = 17 };

static struct rk_bytes address_of(const struct registry_root *root,
                                  const struct registry_item *proxy)
{
    const struct rk_bytes address = registry_text(&proxy->record, REGISTRY_CHECK_LOCAL_TO);
    struct registry_key key;

    if (address.size == 0) {
        return address;
    }
    registry_key_of(&key, REGISTRY_CHECK, proxy->node, REGISTRY_BYTES(""));
    return omap_prefix_total(root->rows, registry_key_bytes(&key)).count <=
                   REGISTRY_LOCAL_CHECKS_MAX
               ? address
               : REGISTRY_BYTES("");
}

struct rk_bytes registry_local_address(const struct registry_root *root, struct rk_bytes node)
{
    struct registry_item proxy;

    return registry_proxy_check_get(root, node, &proxy) ? address_of(root, &proxy)
                                                        : REGISTRY_BYTES("");
}

bool registry_check_is_local_to(const struct registry_record *check, struct rk_bytes address)
{
    return address.size > 0 && registry_check_connects(check) && !registry_check_is_script(check) &&
           registry_number(check, REGISTRY_CHECK_TTL) == 0 &&
           registry_number(check, REGISTRY_CHECK_SHOWS_DEFINITION) == 0 &&
           rk_bytes_equal(registry_text(check, REGISTRY_CHECK_ORIGIN), address);
}

/* Returns the address in the mark of the check's instance. For a check of the host, its first mark counts. */
static struct rk_bytes dead_address(const struct registry_root *root,
                                    const struct registry_item *check)
{
    const struct rk_bytes instance = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_key key;
    struct omap_entry row;
    struct registry_item mark;

    registry_key_of(&key, REGISTRY_CHECK, check->node, REGISTRY_BYTES(PROXY_DEAD_CHECK));
    registry_key_add(&key, instance);
    const struct omap_cut cut = {.key = registry_key_bytes(&key), .side = OMAP_BEFORE};
    const struct omap_item *item =
        instance.size > 0 ? omap_find(root->rows, cut.key) : omap_first_after(root->rows, cut).item;
    if (item == NULL) {
        return REGISTRY_BYTES("");
    }
    omap_item_read(item, &row);
    return rk_bytes_has_prefix(row.key, cut.key) && registry_item_read(&row, &mark)
               ? registry_text(&mark.record, REGISTRY_CHECK_LOCAL_TO)
               : REGISTRY_BYTES("");
}

enum registry_runner registry_check_runner(const struct registry_root *root,
                                           const struct registry_item *check)
{
    struct registry_item proxy;
    const bool has_proxy = registry_proxy_check_get(root, check->node, &proxy);
    const struct rk_bytes address =
        has_proxy ? address_of(root, &proxy) : dead_address(root, check);

    if (registry_check_is_of_host(check) ? address.size == 0
                                         : !registry_check_is_local_to(&check->record, address)) {
        return REGISTRY_RUN_BY_MEMBERS;
    }
    /* An instance that was registered again without the proxy has only the host check to notice its machine's death. */
    if (!has_proxy && registry_check_is_of_host(check) &&
        !registry_is_all_dead(root, check->node)) {
        return REGISTRY_RUN_BY_MEMBERS;
    }
    return has_proxy ? REGISTRY_RUN_BY_PROXY : REGISTRY_RUN_BY_NOBODY;
}

void registry_local_check_put(struct rk_buf *listing, const struct registry_local_check *check)
{
    uint8_t fixed[FIXED_SIZE] = {[16] = check->is_awaited};
    struct rk_buf record;

    rk_le_put_u64(&fixed[0], check->item.create_index);
    rk_le_put_u64(&fixed[8], check->item.modify_index);
    rk_buf_append(listing, fixed, sizeof(fixed));
    registry_part_put(listing, check->item.id);
    registry_part_put(listing, check->url);
    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    registry_record_write(&check->item.record, &record);
    registry_part_put(listing, rk_buf_bytes(&record));
    rk_buf_done(&record);
}

bool registry_local_check_next(struct rk_bytes *listing, struct registry_local_check *ret)
{
    struct rk_bytes record;

    if (listing->size < FIXED_SIZE) {
        return false;
    }
    struct rk_bytes rest = {.data = listing->data + FIXED_SIZE, .size = listing->size - FIXED_SIZE};
    *ret = (struct registry_local_check){.item = {.create_index = rk_le_u64(&listing->data[0]),
                                                  .modify_index = rk_le_u64(&listing->data[8])},
                                         .is_awaited = listing->data[16] != 0};
    if (!registry_part_take(&rest, &ret->item.id) || !registry_part_take(&rest, &ret->url) ||
        !registry_part_take(&rest, &record) ||
        !registry_record_read(REGISTRY_CHECK, record, &ret->item.record)) {
        return false;
    }
    *listing = rest;
    return true;
}
