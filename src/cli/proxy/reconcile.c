#include "cli/proxy/reconcile.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/min.h"
#include "base/net/http_status.h"

enum {
    GAP_MS = 10000,   /* longer than a failover or a restart of the proxy */
    DOUBT_MS = 30000, /* in which a check that a cut has made critical can still cause a removal */
    BOOT_MS = 600000, /* in which the programs of a machine start */
    RETRY_MS = 2000,
    RETRY_MS_MAX = 60000,
    UNKNOWN_TOKEN_TRIES_MAX = 90, /* about an hour, in which a restore can bring the token back */
};

static bool belongs_to(const struct proxy_entry *check, const struct proxy_entry *instance)
{
    return instance->kind == PROXY_KIND_INSTANCE && strcmp(check->instance, instance->id) == 0;
}

static bool replaces_checks(const struct proxy_entry *instance)
{
    return strstr(instance->target, "replace-existing-checks") != NULL;
}

static void state_put(struct proxy_store *store, struct proxy_entry *entry, enum proxy_state state)
{
    const bool was_removal = proxy_entry_is_removal(entry);

    store->is_changed |= entry->state != state;
    store->sending = store->sending == entry ? NULL : store->sending;
    entry->state = state;
    entry->refusal = entry->refusals_count = 0;
    entry->retry_ms = 0;
    if (proxy_entry_is_removal(entry) && !was_removal) {
        proxy_text_set(&entry->target, "");
        proxy_text_set(&entry->body, "");
        store->has_new_removal = true;
    }
}

void proxy_reconcile_state_set(struct proxy_store *store, struct proxy_entry *entry,
                               enum proxy_state state)
{
    const bool was_removal = proxy_entry_is_removal(entry);

    state_put(store, entry, state);
    for (uint32_t i = 0; i < store->count && proxy_entry_is_removal(entry) && !was_removal; i++) {
        if (belongs_to(store->at[i], entry)) {
            state_put(store, store->at[i], PROXY_REMOVED);
            store->at[i]->round = store->round;
        }
    }
}

static void checks_make_due(struct proxy_store *store, const struct proxy_entry *instance,
                            bool has_checks)
{
    for (uint32_t i = 0; i < store->count; i++) {
        struct proxy_entry *entry = store->at[i];
        if (belongs_to(entry, instance) && !proxy_entry_is_removal(entry) &&
            (has_checks || entry->kind == PROXY_KIND_MAINTENANCE)) {
            state_put(store, entry, PROXY_DUE);
        }
    }
}

/* Whether it is the maintenance of an instance that registers at a member, and so does not return with that instance. */
static bool is_lone_drain(const struct proxy_store *store, const struct proxy_entry *entry)
{
    return entry->kind == PROXY_KIND_MAINTENANCE && *entry->instance != '\0' &&
           !proxy_entry_is_removal(entry) && proxy_store_instance_of(store, entry) == NULL;
}

static void instances_move_to_address(struct proxy_store *store)
{
    for (uint32_t i = 0; i < store->count; i++) {
        struct proxy_entry *entry = store->at[i];
        if ((entry->kind != PROXY_KIND_INSTANCE && !is_lone_drain(store, entry)) ||
            entry->host == PROXY_AT_ADDRESS) {
            continue;
        }
        if (!proxy_entry_is_removal(entry)) {
            entry->host = PROXY_AT_ADDRESS;
            state_put(store, entry, PROXY_DUE);
        } else if (entry->state == PROXY_REMOVAL_UNCERTAIN) { /* the backup may have it there */
            entry->host = PROXY_AT_ADDRESS;
            store->is_changed = true;
        }
    }
}

/* --- tokens --- */

static bool borrows_token(const struct proxy_store *store, const struct proxy_entry *entry)
{
    const struct proxy_entry *instance =
        entry->kind == PROXY_KIND_MAINTENANCE ? proxy_store_instance_of(store, entry) : NULL;

    return instance != NULL && !proxy_entry_is_removal(instance);
}

const char *proxy_reconcile_token(const struct proxy_store *store, const struct proxy_entry *entry)
{
    return borrows_token(store, entry) ? proxy_store_instance_of(store, entry)->token
                                       : entry->token;
}

void proxy_reconcile_tokens_prune(struct proxy_store *store)
{
    const bool default_suffices = store->holds_name && store->default_reads_all;

    for (uint32_t i = 0; i < store->count; i++) {
        struct proxy_entry *entry = store->at[i];
        const bool is_registration =
            entry->kind != PROXY_KIND_MAINTENANCE && !proxy_entry_is_removal(entry);
        if (borrows_token(store, entry) ||
            (default_suffices && !is_registration && entry->host == PROXY_AT_NAME)) {
            store->is_changed |= proxy_text_set(&entry->token, "");
        }
    }
}

void proxy_reconcile_token_lost(struct proxy_store *store, const char *token)
{
    for (uint32_t i = store->count; i > 0 && *token != '\0'; i--) {
        struct proxy_entry *entry = store->at[i - 1];
        if (strcmp(entry->token, token) == 0 &&
            (entry->state == PROXY_REGISTERED || entry->state == PROXY_REMOVED)) {
            proxy_store_drop(store, entry);
        }
    }
}

/* --- the clients' writes --- */

const struct proxy_entry *proxy_reconcile_prepare(struct proxy_store *store,
                                                  const struct proxy_entry *instance,
                                                  uint64_t now_ms)
{
    const struct proxy_entry *old = proxy_store_find(store, PROXY_KIND_INSTANCE, instance->id);

    if (now_ms - store->contact_ms > GAP_MS) {
        proxy_reconcile_contact(store, now_ms, 0);
    }
    if (!proxy_entry_is_live(old, now_ms) ||
        (old->state == PROXY_REGISTERED && old->doubt_until_ms == 0)) {
        return NULL;
    }
    checks_make_due(store, old, !replaces_checks(instance));
    const struct proxy_entry *maintenance = proxy_store_maintenance_of(store, old->id);
    return proxy_entry_is_live(maintenance, now_ms) ? maintenance : NULL;
}

/* A new ID at the port of another instance usually belongs to that one's successor. Several services can share a port, though. */
static void predecessors_settle(struct proxy_store *store, const struct proxy_entry *instance,
                                uint64_t now_ms)
{
    for (uint32_t i = 0; i < store->count && instance->port != 0; i++) {
        struct proxy_entry *old = store->at[i];
        if (old->kind != PROXY_KIND_INSTANCE || proxy_entry_is_removal(old) ||
            old->port != instance->port || strcmp(old->address, instance->address) != 0) {
            continue;
        }
        old->doubt_until_ms = 0; /* if it is missing now, it has been displaced */
        if (old->is_inherited && strcmp(old->service, instance->service) == 0 &&
            now_ms < store->booted_ms + BOOT_MS) {
            proxy_reconcile_state_set(store, old, PROXY_REMOVAL_DUE);
        } else if (old->is_inherited && old->state == PROXY_DUE) {
            state_put(store, old, PROXY_REGISTERED);
        }
    }
}

static bool is_token_of_registration(const struct proxy_store *store, const char *token)
{
    for (uint32_t i = 0; i < store->count; i++) {
        if (*store->at[i]->body != '\0' && strcmp(store->at[i]->token, token) == 0) {
            return true;
        }
    }
    return false;
}

/* The token of a removal is that of the registration, and never one that was only used to remove. */
static void removal_record(struct proxy_store *store, struct proxy_entry *entry)
{
    struct proxy_entry *old = proxy_store_find(store, entry->kind, entry->id);

    if (entry->kind == PROXY_KIND_MAINTENANCE || !is_token_of_registration(store, entry->token)) {
        proxy_text_set(&entry->token, "");
    }
    if (old != NULL) {
        proxy_text_set(&entry->token, entry->kind != PROXY_KIND_MAINTENANCE ? old->token : "");
        proxy_text_set(&entry->instance, old->instance);
        proxy_reconcile_state_set(store, old, PROXY_REMOVED);
        if (entry->host == PROXY_AT_NAME && old->host != PROXY_AT_NAME &&
            entry->kind == PROXY_KIND_INSTANCE) {
            entry->host = PROXY_AT_BOTH;
        }
    }
    store->is_changed = true;
}

static void registration_record(struct proxy_store *store, struct proxy_entry *entry,
                                uint64_t now_ms)
{
    const struct proxy_entry *old = proxy_store_find(store, entry->kind, entry->id);
    struct proxy_entry *instance = proxy_store_instance_of(store, entry);

    if (!proxy_entry_is_live(old, now_ms)) {
        predecessors_settle(store, entry, now_ms);
    } else if (entry->host == PROXY_AT_NAME && old->host != PROXY_AT_NAME) {
        /* The member may have found the ID on the host of the address, so the move must still happen. */
        entry->host = old->host;
        entry->state = old->host == PROXY_AT_ADDRESS ? PROXY_DUE : PROXY_REGISTERED;
    }
    if (old != NULL && strcmp(old->service, entry->service) == 0) {
        proxy_text_set(&entry->shown_by, old->shown_by);
    }
    /* A program that repeats its registration must not cause a write each time. */
    if (old != NULL && old->state == entry->state && old->host == entry->host &&
        !old->is_inherited && *entry->body != '\0' && strcmp(old->body, entry->body) == 0 &&
        strcmp(old->target, entry->target) == 0 && strcmp(old->token, entry->token) == 0) {
        proxy_text_set(&entry->digest, old->digest);
        return;
    }
    if (instance != NULL && entry->kind == PROXY_KIND_CHECK) {
        proxy_text_set(&instance->digest, "");
        instance->round = store->round;
    }
    store->is_changed = true;
}

bool proxy_reconcile_record(struct proxy_store *store, struct proxy_entry *entry, uint64_t now_ms)
{
    const bool is_removal = proxy_entry_is_removal(entry);

    entry->round = store->round;
    if (is_removal) {
        removal_record(store, entry);
    } else {
        registration_record(store, entry, now_ms);
    }
    const bool is_stored = proxy_store_put(store, entry);
    proxy_reconcile_tokens_prune(store);
    return is_stored || is_removal;
}

/* --- the cluster and the machine --- */

void proxy_reconcile_doubt(struct proxy_store *store, uint64_t now_ms)
{
    store->is_round_outdated = true;
    for (uint32_t i = 0; i < store->count; i++) {
        if (!proxy_entry_is_removal(store->at[i])) {
            store->at[i]->doubt_until_ms = now_ms + DOUBT_MS;
            store->is_changed = true;
        }
    }
}

/* The clocks of a paused virtual machine stand still, but the cluster's goes on. */
void proxy_reconcile_contact(struct proxy_store *store, uint64_t now_ms, uint64_t cluster_ms)
{
    const bool has_gap = now_ms - store->contact_ms > GAP_MS;
    const bool was_paused = !has_gap && store->contact_cluster_ms != 0 &&
                            cluster_ms > store->contact_cluster_ms + GAP_MS;

    store->contact_ms = now_ms;
    store->contact_cluster_ms = cluster_ms;
    if (!has_gap && !was_paused) {
        return;
    }
    /* proxy_reconcile_prepare() could not know of the pause. */
    for (uint32_t i = 0; i < store->count && was_paused; i++) {
        if (store->at[i]->round >= store->judged_round) {
            checks_make_due(store, store->at[i], !replaces_checks(store->at[i]));
        }
    }
    proxy_reconcile_doubt(store, now_ms);
    store->is_name_doubted = true;
}

void proxy_reconcile_follow(struct proxy_store *store, const char *cluster, uint64_t restored_index)
{
    if (*cluster == '\0' ||
        (strcmp(cluster, store->cluster) == 0 && restored_index <= store->restored_index)) {
        return;
    }
    (void)snprintf(store->cluster, sizeof(store->cluster), "%s", cluster);
    store->restored_index = restored_index;
    for (uint32_t i = 0; i < store->count; i++) {
        struct proxy_entry *entry = store->at[i];
        if (!proxy_entry_is_removal(entry)) {
            state_put(store, entry, entry->state == PROXY_DUE ? PROXY_DUE : PROXY_UNCERTAIN);
        } else if (entry->kind != PROXY_KIND_MAINTENANCE) {
            /* An old end of maintenance must not undo an operator's later drain. */
            state_put(store, entry, PROXY_REMOVAL_UNCERTAIN);
        }
    }
    store->sending = NULL; /* it may have been applied before the restore */
    store->is_changed = store->is_name_doubted = store->is_round_outdated = true;
    store->epoch++;
}

/* A registration moves the host, and allows its checks to connect to the address from which it came. */
void proxy_reconcile_address(struct proxy_store *store, const char *before, const char *address)
{
    const bool has_moved = *before != '\0' && strcmp(before, address) != 0;

    store->is_changed |= strcmp(store->source, address) != 0;
    (void)snprintf(store->source, sizeof(store->source), "%s", address);
    for (uint32_t i = 0; i < store->count && has_moved; i++) {
        if (store->at[i]->kind != PROXY_KIND_MAINTENANCE && !proxy_entry_is_removal(store->at[i])) {
            state_put(store, store->at[i], PROXY_DUE);
        }
    }
}

void proxy_reconcile_name_lost(struct proxy_store *store, uint64_t now_ms)
{
    /* Before a restart, it may have gone by another address. */
    proxy_reconcile_doubt(store, now_ms);
    store->is_by_address = true;
    store->was_address_undrained = false;
    store->sending = NULL;
    instances_move_to_address(store);
}

void proxy_reconcile_drain_settle(struct proxy_store *store, bool is_own)
{
    struct proxy_entry *drain = proxy_store_maintenance_of(store, "");

    if (drain == NULL || drain->host != PROXY_AT_NAME || proxy_entry_is_removal(drain)) {
        return;
    }
    if (is_own) {
        drain->host = PROXY_AT_ADDRESS;
        state_put(store, drain, PROXY_DUE);
    } else {
        proxy_store_drop(store, drain);
    }
    store->is_changed = true;
}

static void maintenance_end(struct proxy_store *store, const char *instance, uint64_t now_ms)
{
    if (!proxy_entry_is_live(proxy_store_maintenance_of(store, instance), now_ms)) {
        struct proxy_entry *end = proxy_maintenance_new(instance, "", "", now_ms);
        end->state = PROXY_REMOVAL_DUE;
        (void)proxy_store_put(store, end);
    }
}

void proxy_reconcile_name_gained(struct proxy_store *store, bool is_successor, uint64_t now_ms)
{
    store->is_by_address = false;
    store->is_round_outdated = true;
    store->sending = NULL;
    /* This can add and drop entries, so it must not run in the loop below. */
    for (uint32_t i = store->count; i > 0 && !is_successor; i = rk_min_u32(i - 1, store->count)) {
        const struct proxy_entry *entry = store->at[i - 1];
        if (entry->kind == PROXY_KIND_INSTANCE && entry->host == PROXY_AT_ADDRESS &&
            entry->state == PROXY_REGISTERED) {
            maintenance_end(store, entry->id, now_ms);
            maintenance_end(store, "", now_ms);
        }
    }
    for (uint32_t i = 0; i < store->count; i++) {
        struct proxy_entry *entry = store->at[i];
        if (entry->host == PROXY_AT_ADDRESS && !proxy_entry_is_removal(entry)) {
            state_put(store, entry, PROXY_DUE);
        } else if (entry->host == PROXY_AT_ADDRESS) {
            entry->host = entry->state == PROXY_REMOVED || entry->kind != PROXY_KIND_INSTANCE
                              ? PROXY_AT_NAME
                              : PROXY_AT_BOTH;
            state_put(store, entry,
                      entry->kind == PROXY_KIND_MAINTENANCE ? PROXY_REMOVAL_DUE
                                                            : PROXY_REMOVAL_UNCERTAIN);
        }
    }
}

/* --- repairing --- */

static enum proxy_action action_of(const struct proxy_store *store, const struct proxy_entry *entry)
{
    if (entry->state == PROXY_DUE) {
        return entry->host == PROXY_AT_ADDRESS && !store->is_by_address ? PROXY_MOVE
                                                                        : PROXY_REGISTER;
    }
    return entry->state == PROXY_REMOVAL_DUE ? PROXY_DEREGISTER : PROXY_DEREGISTER_COPY;
}

/* In the order of sending. The machine's maintenance is first, so that no instance of a drained machine is offered. */
enum rank {
    RANK_MACHINE_MAINTENANCE,
    RANK_INSTANCE,
    RANK_CHECK,
    RANK_REMOVAL,
    RANK_COPY,
    RANK_NONE
};

/* The token may lack the rights to drain the host of the address. No instance is sent there until that has succeeded. */
static bool waits_for_drain(const struct proxy_store *store, uint64_t now_ms)
{
    const struct proxy_entry *drain = proxy_store_maintenance_of(store, "");

    return store->is_by_address && proxy_entry_is_live(drain, now_ms) &&
           (drain->host != PROXY_AT_ADDRESS || drain->state == PROXY_DUE);
}

static enum rank rank_of(const struct proxy_store *store, const struct proxy_entry *entry,
                         uint64_t now_ms)
{
    const struct proxy_entry *instance = proxy_store_instance_of(store, entry);
    const enum proxy_host host = instance != NULL ? instance->host : entry->host;

    if ((entry->retry_ms > now_ms && entry->retry_ms <= now_ms + RETRY_MS_MAX) ||
        (store->is_by_address && host != PROXY_AT_ADDRESS) ||
        (instance != NULL && instance->state == PROXY_DUE)) {
        return RANK_NONE;
    }
    if (entry->state != PROXY_DUE) {
        return entry->state == PROXY_REMOVAL_DUE ? RANK_REMOVAL
               : entry->host == PROXY_AT_BOTH    ? RANK_COPY
                                                 : RANK_NONE;
    }
    if (!proxy_entry_is_live(entry, now_ms)) {
        return RANK_NONE;
    }
    if (entry->kind == PROXY_KIND_INSTANCE) {
        return waits_for_drain(store, now_ms) ? RANK_NONE : RANK_INSTANCE;
    }
    return entry->kind == PROXY_KIND_MAINTENANCE && *entry->instance == '\0'
               ? RANK_MACHINE_MAINTENANCE
               : RANK_CHECK;
}

const struct proxy_entry *proxy_reconcile_next(struct proxy_store *store, uint64_t now_ms,
                                               bool (*may_run)(const struct proxy_entry *instance),
                                               enum proxy_action *ret_action)
{
    enum rank best = RANK_NONE;

    store->sending = NULL;
    if (store->is_by_address) { /* a write may have been under way when the name was lost */
        instances_move_to_address(store);
    }
    for (uint32_t i = 0; i < store->count; i++) {
        struct proxy_entry *entry = store->at[i];
        const enum rank rank = rank_of(store, entry, now_ms);
        if (rank < best && rank == RANK_INSTANCE && !may_run(entry)) {
            entry->retry_ms = now_ms + RETRY_MS;
        } else if (rank < best) {
            best = rank;
            store->sending = entry;
            *ret_action = action_of(store, entry);
        }
    }
    return store->sending;
}

static void registered(struct proxy_store *store, struct proxy_entry *entry,
                       enum proxy_action action)
{
    const bool has_copy =
        action == PROXY_MOVE && *entry->instance == '\0' && entry->kind != PROXY_KIND_MAINTENANCE;

    if (store->is_by_address || action == PROXY_MOVE) {
        entry->host = store->is_by_address ? PROXY_AT_ADDRESS
                      : has_copy           ? PROXY_AT_BOTH
                                           : PROXY_AT_NAME;
    }
    entry->doubt_until_ms = 0;
    proxy_text_set(&entry->digest, "");
    state_put(store, entry, PROXY_REGISTERED);
    checks_make_due(store, entry, true);
    /* The registration may contain a check that was deregistered later. */
    for (uint32_t i = 0; i < store->count && entry->kind == PROXY_KIND_INSTANCE; i++) {
        struct proxy_entry *check = store->at[i];
        if (check->kind == PROXY_KIND_CHECK && check->state == PROXY_REMOVED &&
            (*check->instance == '\0' || belongs_to(check, entry))) {
            state_put(store, check, PROXY_REMOVAL_UNCERTAIN);
        }
    }
}

/* Whether another attempt could succeed. A removal that the agent route denies gets one more, at the catalog route. */
static bool may_retry(const struct proxy_entry *entry, enum proxy_action action, uint32_t status)
{
    if (status != HTTP_STATUS_FORBIDDEN) {
        return status != HTTP_STATUS_OK && status != HTTP_STATUS_NOT_FOUND;
    }
    if (action == PROXY_DEREGISTER || action == PROXY_DEREGISTER_COPY) {
        return action == PROXY_DEREGISTER && entry->refusal != HTTP_STATUS_FORBIDDEN;
    }
    return entry->kind == PROXY_KIND_INSTANCE ||
           (entry->kind == PROXY_KIND_MAINTENANCE && *entry->instance == '\0' &&
            entry->host == PROXY_AT_ADDRESS);
}

void proxy_reconcile_sent(struct proxy_store *store, uint32_t status, bool is_token_unknown,
                          uint64_t now_ms)
{
    struct proxy_entry *entry =
        store->sending != NULL ? proxy_store_find(store, store->sending->kind, store->sending->id)
                               : NULL;

    RK_ASSERT(entry == store->sending);
    store->sending = NULL;
    if (entry == NULL) {
        return;
    }
    const enum proxy_action action = action_of(store, entry);
    const bool awaits_instance = status == HTTP_STATUS_NOT_FOUND && store->is_by_address &&
                                 is_lone_drain(store, entry) && now_ms < entry->doubt_until_ms;
    if (is_token_unknown && *entry->token != '\0' &&
        entry->refusals_count >= UNKNOWN_TOKEN_TRIES_MAX) {
        proxy_store_drop(store, entry);
    } else if (may_retry(entry, action, status) || awaits_instance) {
        entry->refusal = status;
        entry->retry_ms =
            now_ms + rk_min_u64((uint64_t)entry->refusals_count++ * RETRY_MS / 2, RETRY_MS_MAX);
    } else if (action == PROXY_DEREGISTER_COPY) {
        entry->host = PROXY_AT_NAME;
        /* On a member with the proxy's name, both hosts are the same. */
        entry->doubt_until_ms = proxy_entry_is_removal(entry) ? 0 : now_ms;
        store->is_changed = true;
    } else if (action == PROXY_DEREGISTER) {
        state_put(store, entry, PROXY_REMOVED);
    } else {
        registered(store, entry, action);
    }
}
