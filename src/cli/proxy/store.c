#include "cli/proxy/store.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "registry/check.h"

#define INSTANCE_MAINTENANCE REGISTRY_SERVICE_MAINTENANCE ":"

#define TEXTS_OF(entry)                                                            \
    {                                                                              \
        &(entry)->id,     &(entry)->token,   &(entry)->instance, &(entry)->target, \
        &(entry)->body,   &(entry)->service, &(entry)->address,  &(entry)->digest, \
        &(entry)->reason, &(entry)->shown_by}

bool proxy_text_set(char **field, const char *text)
{
    if (*field != NULL && strcmp(*field, text) == 0) {
        return false;
    }
    rk_heap_free(*field);
    *field = rk_heap_text(text);
    return true;
}

struct proxy_entry *proxy_entry_new(enum proxy_kind kind, const char *id)
{
    struct proxy_entry *entry = rk_heap_zalloc(1, sizeof(*entry));
    char **const texts[] = TEXTS_OF(entry);

    for (size_t i = 0; i < RK_COUNT_OF(texts); i++) {
        *texts[i] = rk_heap_text("");
    }
    proxy_text_set(&entry->id, id);
    if (kind == PROXY_KIND_INSTANCE) {
        entry->kind = kind;
    } else if (strncmp(id, INSTANCE_MAINTENANCE, strlen(INSTANCE_MAINTENANCE)) == 0) {
        entry->kind = PROXY_KIND_MAINTENANCE;
        proxy_text_set(&entry->instance, id + strlen(INSTANCE_MAINTENANCE));
    } else {
        entry->kind =
            strcmp(id, REGISTRY_NODE_MAINTENANCE) == 0 ? PROXY_KIND_MAINTENANCE : PROXY_KIND_CHECK;
    }
    return entry;
}

void proxy_entry_free(struct proxy_entry *entry)
{
    if (entry != NULL) {
        char **const texts[] = TEXTS_OF(entry);
        for (size_t i = 0; i < RK_COUNT_OF(texts); i++) {
            rk_heap_free(*texts[i]);
        }
        rk_heap_free(entry);
    }
}

static const char *maintenance_id(const char *instance, char ret[REGISTRY_CHECK_ID_SIZE_MAX + 1])
{
    (void)snprintf(ret, REGISTRY_CHECK_ID_SIZE_MAX + 1, "%s%s",
                   *instance != '\0' ? INSTANCE_MAINTENANCE : REGISTRY_NODE_MAINTENANCE, instance);
    return ret;
}

struct proxy_entry *proxy_maintenance_new(const char *instance, const char *reason,
                                          const char *duration, uint64_t now_ms)
{
    char id[REGISTRY_CHECK_ID_SIZE_MAX + 1];
    struct proxy_entry *entry =
        proxy_entry_new(PROXY_KIND_MAINTENANCE, maintenance_id(instance, id));
    int64_t ns = 0;

    proxy_text_set(&entry->reason, reason);
    if (rk_parse_duration(duration, &ns) == RK_OK && ns > 0) {
        entry->lasts_ms = (uint64_t)ns / NS_PER_MS;
        entry->until_ms = now_ms + entry->lasts_ms;
    }
    return entry;
}

bool proxy_entry_is_removal(const struct proxy_entry *entry)
{
    return entry->state == PROXY_REMOVED || entry->state == PROXY_REMOVAL_UNCERTAIN ||
           entry->state == PROXY_REMOVAL_DUE;
}

bool proxy_entry_is_live(const struct proxy_entry *entry, uint64_t now_ms)
{
    return entry != NULL && !proxy_entry_is_removal(entry) &&
           (entry->until_ms == 0 || entry->until_ms > now_ms);
}

/* Returns store->count if there is no such entry. */
static uint32_t position_of(const struct proxy_store *store, enum proxy_kind kind, const char *id)
{
    uint32_t i = 0;

    while (i < store->count &&
           ((store->at[i]->kind == PROXY_KIND_INSTANCE) != (kind == PROXY_KIND_INSTANCE) ||
            strcmp(store->at[i]->id, id) != 0)) {
        i++;
    }
    return i;
}

struct proxy_entry *proxy_store_find(const struct proxy_store *store, enum proxy_kind kind,
                                     const char *id)
{
    const uint32_t i = position_of(store, kind, id);

    return i < store->count ? store->at[i] : NULL;
}

struct proxy_entry *proxy_store_instance_of(const struct proxy_store *store,
                                            const struct proxy_entry *entry)
{
    return *entry->instance != '\0' ? proxy_store_find(store, PROXY_KIND_INSTANCE, entry->instance)
                                    : NULL;
}

struct proxy_entry *proxy_store_maintenance_of(const struct proxy_store *store,
                                               const char *instance)
{
    char id[REGISTRY_CHECK_ID_SIZE_MAX + 1];

    return proxy_store_find(store, PROXY_KIND_MAINTENANCE, maintenance_id(instance, id));
}

static void release(struct proxy_store *store, struct proxy_entry *entry)
{
    store->sending = store->sending == entry ? NULL : store->sending;
    proxy_entry_free(entry);
}

void proxy_store_drop(struct proxy_store *store, struct proxy_entry *entry)
{
    uint32_t i = position_of(store, entry->kind, entry->id);

    RK_ASSERT(i < store->count && store->at[i] == entry);
    for (store->count--; i < store->count; i++) {
        store->at[i] = store->at[i + 1];
    }
    store->is_changed = true;
    release(store, entry);
}

/* Returns NULL if everything fits. Otherwise it prefers the oldest entry of the past, so that one client cannot push out the
 * running services. */
static struct proxy_entry *victim_of(const struct proxy_store *store, struct proxy_entry *newest)
{
    struct proxy_entry *victim = newest;
    uint64_t total = 0;

    for (uint32_t i = store->count; i > 0; i--) {
        struct proxy_entry *entry = store->at[i - 1];
        total += rk_max_u64(PROXY_STORE_SIZE_MAX / PROXY_ENTRIES_MAX,
                            strlen(entry->body) + strlen(entry->target) + strlen(entry->token) +
                                strlen(entry->reason));
        if (proxy_entry_is_removal(entry) || (entry->is_inherited && entry->state == PROXY_DUE)) {
            victim = entry;
        }
    }
    return total > PROXY_STORE_SIZE_MAX ? victim : NULL;
}

bool proxy_store_put(struct proxy_store *store, struct proxy_entry *entry)
{
    const uint32_t i = position_of(store, entry->kind, entry->id);

    RK_ASSERT(store->count <= PROXY_ENTRIES_MAX);
    if (i < store->count) {
        release(store, store->at[i]);
    } else {
        store->count++;
    }
    store->at[i] = entry;
    for (struct proxy_entry *victim = NULL; (victim = victim_of(store, entry)) != NULL;) {
        const bool is_new = victim == entry;
        proxy_store_drop(store, victim);
        if (is_new) {
            return false;
        }
    }
    return true;
}

void proxy_store_done(struct proxy_store *store)
{
    while (store->count > 0) {
        release(store, store->at[--store->count]);
    }
}
