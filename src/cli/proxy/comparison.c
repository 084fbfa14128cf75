#include "cli/proxy/comparison.h"

#include "base/heap.h"
#include "base/net/local_proxy.h"
#include "cli/proxy/reconcile.h"
#include "cli/proxy/request.h"
#include "cli/reply.h"
#include "registry/check.h"

enum evidence {
    EVIDENCE_NONE,    /* the entry's token has no view in this round */
    EVIDENCE_REFUSED, /* its listing was refused */
    EVIDENCE_HIDDEN,  /* it is not listed, but ACLs may hide it */
    EVIDENCE_ABSENT,
    EVIDENCE_LISTED,
};

struct sighting {
    enum evidence evidence;
    const struct proxy_view *view;
    const struct proxy_listing *listing;
    const json_t *item;
};

/* --- evidence --- */

static const struct proxy_view *view_of(const struct proxy_comparison *comparison,
                                        const char *token)
{
    for (uint32_t i = 0; i < comparison->count; i++) {
        if (strcmp(comparison->views[i].token, token) == 0) {
            return &comparison->views[i];
        }
    }
    return NULL;
}

/* A filtered listing proves an absence if the same rules have shown the entry. A check is visible whenever its instance is. */
static bool would_show(const struct proxy_store *store, const struct proxy_listing *listing,
                       const struct proxy_entry *entry)
{
    const struct proxy_entry *instance = proxy_store_instance_of(store, entry);

    return listing->scope == PROXY_SCOPE_ALL || strcmp(listing->rules, entry->shown_by) == 0 ||
           (instance != NULL && (listing->scope == PROXY_SCOPE_ALL_SERVICES ||
                                 strcmp(listing->rules, instance->shown_by) == 0));
}

static struct sighting look_in(const struct proxy_store *store, const struct proxy_view *view,
                               const struct proxy_entry *entry)
{
    struct sighting it = {.evidence = EVIDENCE_NONE, .view = view};

    if (view == NULL) {
        return it;
    }
    it.listing = entry->kind == PROXY_KIND_INSTANCE ? &view->instances : &view->checks;
    it.item = json_object_get(it.listing->items, entry->id);
    if (view->checks.scope == PROXY_SCOPE_REFUSED || view->instances.scope == PROXY_SCOPE_REFUSED) {
        it.evidence = EVIDENCE_REFUSED;
    } else if (it.item != NULL) {
        it.evidence = EVIDENCE_LISTED;
    } else {
        it.evidence = would_show(store, it.listing, entry) ? EVIDENCE_ABSENT : EVIDENCE_HIDDEN;
    }
    return it;
}

static struct sighting look_for(const struct proxy_comparison *comparison,
                                const struct proxy_store *store, const struct proxy_entry *entry)
{
    const struct sighting first = look_in(store, comparison->views, entry);

    return first.evidence == EVIDENCE_LISTED || first.evidence == EVIDENCE_ABSENT
               ? first
               : look_in(store, view_of(comparison, proxy_reconcile_token(store, entry)), entry);
}

/* A listing can be older than a client's write, and it covers only the host that is in use. */
static bool is_comparable(const struct proxy_store *store, const struct proxy_entry *entry)
{
    return entry->round != store->round && entry->state != PROXY_DUE &&
           entry->state != PROXY_REMOVAL_DUE && entry->host != PROXY_AT_BOTH &&
           (!store->is_by_address || entry->host == PROXY_AT_ADDRESS);
}

/* --- collecting the views --- */

void proxy_comparison_reset(struct proxy_comparison *comparison)
{
    for (uint32_t i = 0; i < comparison->count; i++) {
        rk_heap_free(comparison->views[i].token);
        json_decref(comparison->views[i].checks.items);
        json_decref(comparison->views[i].instances.items);
    }
    rk_heap_free(comparison->views);
    *comparison = (struct proxy_comparison){.views = NULL};
}

static struct proxy_view *view_add(struct proxy_comparison *comparison, const char *token)
{
    comparison->views =
        rk_heap_realloc(comparison->views, (comparison->count + 1) * sizeof(*comparison->views));
    comparison->views[comparison->count] = (struct proxy_view){.token = rk_heap_text(token)};
    return &comparison->views[comparison->count++];
}

struct proxy_view *proxy_comparison_next(struct proxy_comparison *comparison,
                                         struct proxy_store *store)
{
    if (comparison->count == 0) {
        store->round++;
        store->is_round_outdated = false;
        return view_add(comparison, "");
    }
    while (comparison->position < store->count && !store->is_round_outdated) {
        const struct proxy_entry *entry = store->at[comparison->position++];
        if (is_comparable(store, entry) && entry->state != PROXY_REMOVED &&
            look_for(comparison, store, entry).evidence == EVIDENCE_NONE) {
            return view_add(comparison, proxy_reconcile_token(store, entry));
        }
    }
    return NULL;
}

/* --- judging --- */

static bool is_failing(const struct proxy_view *view, const struct proxy_entry *instance)
{
    const char *id = NULL;
    json_t *check = NULL;

    json_object_foreach(view->checks.items, id, check)
    {
        if (strcmp(reply_text(check, "ServiceID"), instance->id) == 0 &&
            strcmp(reply_text(check, "Status"), "critical") == 0 &&
            strcmp(reply_text(check, "Type"), "maintenance") != 0) {
            return true;
        }
    }
    return false;
}

static bool is_marked_replaced(const struct proxy_view *view, const struct proxy_entry *instance)
{
    char id[REGISTRY_CHECK_ID_SIZE_MAX + 1];

    (void)snprintf(id, sizeof(id), PROXY_REPLACED_CHECK "%s", instance->id);
    return json_object_get(view->checks.items, id) != NULL;
}

/* After a restore. The digest of an instance covers its checks, but nothing shows the definition of the machine's own.
 * Its maintenance may be listed only because the host of its address has it. */
static bool is_unchanged(const struct proxy_store *store, const struct proxy_entry *entry,
                         const struct sighting *it)
{
    if (it->evidence != EVIDENCE_LISTED) {
        return false;
    }
    if (entry->kind == PROXY_KIND_INSTANCE) {
        return *entry->digest != '\0' &&
               strcmp(entry->digest, reply_text(it->item, "ContentHash")) == 0;
    }
    return proxy_store_instance_of(store, entry) != NULL &&
           (entry->kind == PROXY_KIND_CHECK || entry->until_ms == 0);
}

/* Returns the state of a registered entry that is not listed. `has_lost` tells whether this round has found an instance lost. */
static enum proxy_state absence_judge(const struct proxy_comparison *comparison,
                                      const struct proxy_store *store,
                                      const struct proxy_entry *entry, const struct sighting *it,
                                      bool has_lost)
{
    const struct proxy_entry *instance = proxy_store_instance_of(store, entry);

    if (instance != NULL && instance->state == PROXY_DUE &&
        look_for(comparison, store, instance).evidence != EVIDENCE_LISTED) {
        return PROXY_REGISTERED; /* it returns with its instance */
    }
    /* Another machine behind the same NAT deregisters its instance with this ID when it gets its name. */
    if (entry->kind == PROXY_KIND_INSTANCE && store->is_by_address && store->is_address_shared) {
        return PROXY_DUE;
    }
    /* Maintenance that is missing although no instance was lost has been ended on purpose. But the host of a new address
     * never had it, and programs may have registered there already. */
    if (*entry->instance == '\0' && entry->doubt_until_ms != 0 &&
        (has_lost || store->is_by_address || entry->kind != PROXY_KIND_MAINTENANCE)) {
        return PROXY_DUE;
    }
    return it->evidence == EVIDENCE_ABSENT ? PROXY_REMOVED : PROXY_REGISTERED;
}

static void listed_note(struct proxy_store *store, struct proxy_entry *entry,
                        const struct sighting *it)
{
    if (it->listing->scope != PROXY_SCOPE_ALL) {
        store->is_changed |= proxy_text_set(&entry->shown_by, it->listing->rules);
    }
    if (entry->kind == PROXY_KIND_INSTANCE) {
        store->is_changed |= proxy_text_set(&entry->digest, reply_text(it->item, "ContentHash"));
    }
}

/* Returns whether the entry is an instance that was lost. */
static bool live_judge(const struct proxy_comparison *comparison, struct proxy_store *store,
                       struct proxy_entry *entry, bool has_lost, uint64_t now_ms)
{
    const struct sighting it = look_for(comparison, store, entry);
    const bool is_instance = entry->kind == PROXY_KIND_INSTANCE;
    enum proxy_state state = PROXY_REGISTERED;

    if (it.evidence == EVIDENCE_NONE ||
        (it.evidence == EVIDENCE_REFUSED && entry->state == PROXY_REGISTERED)) {
        return false;
    }
    if (entry->state == PROXY_UNCERTAIN && !is_unchanged(store, entry, &it)) {
        state = PROXY_DUE;
    } else if (it.evidence != EVIDENCE_LISTED) {
        state = absence_judge(comparison, store, entry, &it, has_lost);
    } else {
        listed_note(store, entry, &it);
        state = is_instance && is_marked_replaced(it.view, entry) ? PROXY_DUE : PROXY_REGISTERED;
    }
    /* A check that the cut has made critical can still cause a removal. */
    if (entry->doubt_until_ms != 0 &&
        (entry->doubt_until_ms < now_ms || !is_instance || !is_failing(it.view, entry))) {
        entry->doubt_until_ms = 0;
        store->is_changed = true;
    }
    proxy_reconcile_state_set(store, entry, state);
    return is_instance && state == PROXY_DUE && it.evidence != EVIDENCE_LISTED;
}

/* Returns whether the removal is no longer needed. */
static bool removal_judge(const struct proxy_comparison *comparison, struct proxy_store *store,
                          struct proxy_entry *entry)
{
    const struct sighting it = look_for(comparison, store, entry);

    if (entry->state == PROXY_REMOVED) {
        /* If it is listed, somebody has registered it since. Ended maintenance matters only for a move to the name. */
        return entry->kind == PROXY_KIND_MAINTENANCE ? entry->host == PROXY_AT_NAME
                                                     : it.evidence == EVIDENCE_LISTED;
    }
    if (it.evidence != EVIDENCE_NONE) {
        proxy_reconcile_state_set(
            store, entry, it.evidence == EVIDENCE_LISTED ? PROXY_REMOVAL_DUE : PROXY_REMOVED);
    }
    return false;
}

/* Operators usually set maintenance at a member. A drain that the address had from the start is that of an earlier machine,
 * and must not follow this one to its name. The listing of a name includes such a drain too. */
static void maintenance_learn(struct proxy_store *store, const struct proxy_view *view,
                              const char *name, uint64_t now_ms)
{
    const json_t *drain = json_object_get(view->checks.items, REGISTRY_NODE_MAINTENANCE);
    const bool learns_of_machine =
        *view->token == '\0' &&
        (store->is_by_address ? store->was_address_undrained
                              : strcmp(reply_text(drain, "Node"), name) == 0);
    const char *id = NULL;
    json_t *check = NULL;

    json_object_foreach(view->checks.items, id, check)
    {
        if (strcmp(reply_text(check, "Type"), "maintenance") != 0) {
            continue;
        }
        char *reason = proxy_encode(reply_text(check, "Notes"));
        struct proxy_entry *entry = proxy_maintenance_new(reply_text(check, "ServiceID"), reason,
                                                          reply_text(check, "Timeout"), now_ms);
        const struct proxy_entry *instance = proxy_store_instance_of(store, entry);
        const struct proxy_entry *old = proxy_store_find(store, entry->kind, entry->id);
        rk_heap_free(reason);
        if (strcmp(entry->id, id) != 0 ||
            (*entry->instance != '\0' ? instance == NULL || instance->state != PROXY_REGISTERED
                                      : !learns_of_machine) ||
            (old != NULL && (!is_comparable(store, old) || (proxy_entry_is_live(old, now_ms) &&
                                                            old->lasts_ms == entry->lasts_ms)))) {
            proxy_entry_free(entry);
            continue;
        }
        entry->is_kept = instance != NULL;
        entry->host = store->is_by_address ? PROXY_AT_ADDRESS : PROXY_AT_NAME;
        proxy_text_set(&entry->shown_by, view->checks.rules);
        store->is_changed |= proxy_store_put(store, entry);
    }
}

bool proxy_comparison_judge(const struct proxy_comparison *comparison, struct proxy_store *store,
                            const char *name, uint64_t now_ms)
{
    bool has_lost = false;

    if (store->is_round_outdated) {
        return false;
    }
    /* The instances come first, because the verdict on a check depends on theirs. */
    for (enum proxy_kind kind = PROXY_KIND_INSTANCE; kind <= PROXY_KIND_MAINTENANCE; kind++) {
        for (uint32_t i = store->count; i > 0; i--) {
            struct proxy_entry *entry = store->at[i - 1];
            if (entry->kind != kind || !is_comparable(store, entry)) {
                continue;
            }
            if (proxy_entry_is_live(entry, now_ms)) {
                has_lost |= live_judge(comparison, store, entry, has_lost, now_ms);
            } else if (!proxy_entry_is_removal(entry) || removal_judge(comparison, store, entry)) {
                proxy_store_drop(store, entry);
            }
        }
    }
    for (uint32_t i = 0; i < comparison->count; i++) {
        maintenance_learn(store, &comparison->views[i], name, now_ms);
    }
    const json_t *checks = comparison->views[0].checks.items;
    store->was_address_undrained |=
        checks != NULL && json_object_get(checks, REGISTRY_NODE_MAINTENANCE) == NULL;
    store->judged_round = store->round;
    store->default_reads_all = comparison->views[0].checks.scope == PROXY_SCOPE_ALL;
    proxy_reconcile_tokens_prune(store);
    return true;
}
