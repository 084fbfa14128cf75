#include "cli/sync/wait.h"

#include <stdlib.h>

#include "cli/app/rollout_wait.h"

struct waiter {
    const struct cli *cli;
    const struct args *args;
    const struct synced *synced;
};

static int change_compare(const void *key, const void *change)
{
    return rk_bytes_compare(*(const struct rk_bytes *)key,
                            ((const struct plan_change *)change)->key);
}

static bool was_deleted(const struct plan *plan, struct rk_bytes key)
{
    return plan->deletes_count > 0 &&
           bsearch(&key, plan->changes + (plan->count - plan->deletes_count), plan->deletes_count,
                   sizeof(*plan->changes), change_compare) != NULL;
}

static bool was_kept(const struct plan *plan, struct rk_bytes key)
{
    for (uint32_t i = 0; i < plan->kept_count; i++) {
        if (rk_bytes_compare(plan->kept[i].key, key) == 0) {
            return true;
        }
    }
    return false;
}

/* A key that did not exist is not foreign, because an earlier run of the same job may have deleted it. */
static bool is_foreign(const void *context, struct rk_bytes key)
{
    const struct synced *synced = ((const struct waiter *)context)->synced;

    return key.size > 0 && key_set_find(synced->live, key) != NULL &&
           key_set_find(synced->wanted, key) == NULL && !was_deleted(synced->plan, key);
}

/* Returns a key that is not as the sync left it, or NULL. */
static const struct rk_bytes *overwritten_find(const struct synced *synced,
                                               const struct key_set *now)
{
    for (uint32_t i = 0; i < synced->wanted->count; i++) {
        const struct key_record *wanted = &synced->wanted->items[i].record;
        const struct key_item *found = key_set_find(now, wanted->key);
        if ((found == NULL || rk_bytes_compare(found->record.value, wanted->value) != 0) &&
            !was_kept(synced->plan, wanted->key)) {
            return &wanted->key;
        }
    }
    for (uint32_t i = 0; i < now->count; i++) {
        if (was_deleted(synced->plan, now->items[i].record.key)) {
            return &now->items[i].record.key;
        }
    }
    return NULL;
}

static enum cli_exit verify(const void *context)
{
    const struct waiter *waiter = context;
    const struct cli *cli = waiter->cli;
    struct key_source source = {.prefix = waiter->synced->folder->text};
    struct key_set now = {.count = 0};
    enum cli_exit result = key_set_fetch(&now, cli, waiter->args, &source);
    const struct rk_bytes *key = result == CLI_DONE ? overwritten_find(waiter->synced, &now) : NULL;

    if (key != NULL) {
        key_report(cli, *key, "the key was overwritten by another client");
        result = CLI_INCOMPLETE;
    }
    key_set_done(&now);
    return result;
}

enum cli_exit sync_wait(const struct cli *cli, const struct args *args, const struct synced *synced)
{
    const struct waiter waiter = {cli, args, synced};
    const struct waited_keys keys = {synced->folder->text, is_foreign, verify, &waiter};

    return rollout_wait_for_users(cli, &keys, args->timeout_ms);
}
