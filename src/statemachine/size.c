#include "statemachine/size.h"

#include "statemachine/sm_internal.h"
#include "statemachine/tables.h"

enum {
    /* Every table except those of keys, schemas, apps and queues has secondary indexes of about its own size. */
    INDEXED = 2,
    /* A registered instance is in several indexes. */
    REGISTERED = 3,
    IMAGE_ITEM_OVERHEAD = 40, /* see image/image.c */
};

uint64_t sm_size_weight(uint32_t type)
{
    switch (type) {
    case SM_IMAGE_KV:
    case SM_IMAGE_SCHEMAS:
    case SM_IMAGE_APPS:
    case SM_IMAGE_QUEUES:
        return 1;
    case SM_IMAGE_LOCKS:
    case SM_IMAGE_DELAYS:
    case SM_IMAGE_SESSIONS:
    case SM_IMAGE_TOKENS:
    case SM_IMAGE_TTLS:
        return INDEXED;
    case SM_IMAGE_REGISTRY:
        return REGISTERED;
    default:
        return 0;
    }
}

static uint64_t excess(uint64_t size, uint64_t allowed)
{
    return size > allowed ? size - allowed : 0;
}

uint64_t sm_size(const struct sm_root *root)
{
    struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1];

    sm_table_totals(root, totals);
    return sm_size_of_image(totals) +
           excess(totals[SM_IMAGE_TOMBSTONES].size + totals[SM_IMAGE_TOMBSTONES_OLD].size,
                  SM_SIZE_FREE_TOMBSTONES);
}

uint64_t sm_size_of_image(const struct omap_total *totals)
{
    uint64_t size = 0;

    for (uint32_t type = 0; type <= SM_IMAGE_TABLE_TYPE_MAX; type++) {
        size += sm_size_weight(type) * totals[type].size;
    }
    return size;
}

uint64_t sm_size_on_disk(const struct sm *sm)
{
    const struct sm_root root = sm_view(sm);
    struct omap_total totals[SM_IMAGE_TABLE_TYPE_MAX + 1];
    uint64_t size = sm->history.size;

    sm_table_totals(&root, totals);
    for (uint32_t type = 0; type <= SM_IMAGE_TABLE_TYPE_MAX; type++) {
        size +=
            totals[type].size - (totals[type].count * (OMAP_ITEM_OVERHEAD - IMAGE_ITEM_OVERHEAD));
    }
    return size;
}

uint64_t sm_size_of_locks(const struct sm_root *root)
{
    return INDEXED * (omap_total(root->sessions).size + omap_total(root->locks).size +
                      omap_total(root->delays).size);
}
