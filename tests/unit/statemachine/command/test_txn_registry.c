/* Catalog transactions when the catalog is full. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "registry/key.h"
#include "registry/registry.h"
#include "statemachine/command/txn_registry.h"
#include "support/run.h"

static struct omap_heap heap;
static struct omap rows;

static void key_make(struct registry_key *key, uint32_t number)
{
    const struct rk_bytes nothing = {.data = NULL, .size = 0};
    char name[16];

    const int size = snprintf(name, sizeof(name), "n%u", number);
    registry_key_of(key, REGISTRY_NODE,
                    (struct rk_bytes){.data = (const uint8_t *)name, .size = (uint32_t)size},
                    nothing);
}

static enum sm_reason one_more(void)
{
    const struct sm_root root = {.registry = {.rows = rows.root}};
    struct txn_registry registry = {.root = &root, .index = 7};
    struct registry_key key;

    omap_init(&registry.overlay, &heap);
    key_make(&key, REGISTRY_NODES_MAX);
    const struct sm_kv_op op = {.verb = SM_REGISTRY_SET, .key = registry_key_bytes(&key)};
    const enum sm_reason reason = sm_txn_registry_check(&registry, &op);
    omap_clear(&registry.overlay);
    return reason;
}

START_TEST(node_past_the_last_that_may_be_is_refused)
{
    struct registry_key key;

    omap_heap_init(&heap, 1);
    omap_init(&rows, &heap);
    for (uint32_t i = 0; i < REGISTRY_NODES_MAX; i++) {
        key_make(&key, i);
        omap_put(&rows, &(struct omap_entry){.key = registry_key_bytes(&key)});
    }
    ck_assert_int_eq(one_more(), SM_TOO_MANY_SERVICES);
    key_make(&key, 0);
    (void)omap_delete(&rows, registry_key_bytes(&key));
    ck_assert_int_eq(one_more(), SM_DONE);
    omap_clear(&rows);
    omap_heap_done(&heap);
}
END_TEST

TEST_SUITE(txn_registry)
{
    tcase_add_test(tcase, node_past_the_last_that_may_be_is_refused);
}
