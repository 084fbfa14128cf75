#include "statemachine/sm.h"

#include <stddef.h>
#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "statemachine/apps/incarnation.h"
#include "statemachine/command_kind.h"
#include "statemachine/levels.h"
#include "statemachine/schemas.h"
#include "statemachine/sm_internal.h"
#include "statemachine/txn.h"
#include "statemachine/versions/versions.h"

enum { SLICE_BYTES = 2 << 20 };

struct sm_paused {
    struct sm_root before;
    struct sm_result result;
};

struct omap *sm_map(struct sm *sm, uint32_t i)
{
    struct omap *const maps[SM_MAPS_COUNT] = {
        &sm->kv,
        &sm->locks,
        &sm->delays,
        &sm->sessions,
        &sm->tokens,
        &sm->ttls,
        &sm->catalog,
        &sm->checked,
        &sm->held,
        &sm->deadlines,
        &sm->tombstones.young,
        &sm->tombstones.old,
        &sm->registry.rows,
        &sm->registry.orders,
        &sm->ties,
        &sm->placed,
        &sm->schemas,
        &sm->versions.records,
        &sm->versions.notes,
        &sm->journal.rows,
        &sm->apps.rows,
        &sm->apps.orders,
        &sm->token_clients,
        &sm->queues,
    };
    return maps[i];
}

static void instance_left(void *owner, const struct registry_item *instance)
{
    struct sm *sm = owner;
    const struct rk_bytes service = registry_text(&instance->record, REGISTRY_SERVICE_NAME);

    rk_buf_append(&sm->losses.services, service.data, service.size);
    rk_buf_append_byte(&sm->losses.services, 0);
    sm_apps_remove_report(&sm->apps, instance->node, instance->id);
    sm_incarnation_leave(&sm->apps, instance->node, instance->id);
}

struct sm *sm_new(void)
{
    struct sm *sm = rk_heap_zalloc(1, sizeof(*sm));
    omap_heap_init(&sm->heap, 1);
#ifndef RK_VERIFY /* sanitizers must see every free */
    omap_heap_keep_spares(&sm->heap);
#endif
    for (uint32_t i = 0; i < SM_MAPS_COUNT; i++) {
        omap_init(sm_map(sm, i), &sm->heap);
    }
    sm_tombstones_init(&sm->tombstones, &sm->heap);
    sm_history_init(&sm->history, &sm->heap);
    sm_versions_init(&sm->versions);
    sm_apps_init(&sm->apps, &sm->registry);
    rk_buf_init(&sm->losses.services, SM_LOSSES_SIZE_MAX);
    rk_buf_init(&sm->losses.sessions, SM_LOSSES_SIZE_MAX);
    sm->registry.on_check_lost = sm_ties_lose;
    sm->registry.on_instance_left = instance_left;
    sm->registry.on_check_stored = journal_check_stored;
    sm->registry.owner = sm;
    sm->apps.on_rollout_stored = journal_rollout_stored;
    sm->answer_cost_max = SM_TXN_COST_MAX;
    sm->feature_level = SM_FIRST_LEVEL;
    sm->is_changed = true;
    return sm;
}

void sm_free(struct sm *sm)
{
    if (sm == NULL) {
        return;
    }
    if (sm->paused != NULL) {
        sm_result_done(&sm->paused->result);
        rk_heap_free(sm->paused);
    }
    rk_heap_free(sm->revert);
    sm_restore_discard(sm);
    sm_free(sm->discarded);
    sm_free(sm->successor);
    for (uint32_t i = 0; i < SM_MAPS_COUNT; i++) {
        omap_clear(sm_map(sm, i));
    }
    sm_tombstones_clear(&sm->tombstones);
    sm_history_done(&sm->history);
    sm_versions_done(&sm->versions);
    sm_apps_done(&sm->apps);
    omap_heap_done(&sm->heap);
    rk_buf_done(&sm->losses.services);
    rk_buf_done(&sm->losses.sessions);
    rk_heap_free(sm->known_rights);
    rk_heap_free(sm);
}

/* --- commands --- */

static void pass(struct sm *sm, const struct sm_place *place)
{
    sm->last_applied = place->index;
    if (place->time_ms > sm->time_ms) {
        sm->time_ms = place->time_ms;
    }
    sm->is_changed = true;
}

void sm_apply_command(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                      struct sm_result *ret)
{
    const struct sm_command_kind *kind = sm_command_kind((uint8_t)command->type);

    RK_ASSERT(kind != NULL);
    if (sm->schemas.root != NULL) {
        const struct sm_root root = sm_view(sm);
        if (sm_validation_is_outdated(&root, command, sm->validated_index)) {
            ret->reason = SM_VALIDATION_OUTDATED;
            return;
        }
    }
    sm->cause = kind->cause;
    const enum journal_action action = journal_action_of(command);
    if (action != JOURNAL_NO_ACTION && sm->journal.rows.root != NULL) {
        journal_apply_action(sm, place, command, action, ret);
    } else {
        kind->apply(sm, place, command, ret);
    }
}

static enum rk_status entry_begin(struct sm *sm, const struct sm_place *place,
                                  struct rk_bytes command, struct sm_result *ret)
{
    struct sm_command decoded;

    RK_ASSERT(place->index > sm->last_applied);
    const enum rk_status status = sm_command_decode(command, &decoded);
    if (status != RK_OK) {
        return status;
    }
    sm_result_init(ret);
    ret->index = place->index;
    rk_buf_reset(&sm->losses.services);
    rk_buf_reset(&sm->losses.sessions);
    sm->losses.sessions_count = 0;
    sm_restore_pass(sm, place, &decoded);
    sm_versions_begin_entry(&sm->versions, place, sm->feature_level);
    const struct sm_versions_state *clock = &sm->versions.state;
    sm->registry.wall_ms = clock->is_enabled ? sm_versions_wall_ms(clock, place->time_ms) : 0;
    sm->registry.epoch_ms = clock->wall_ms - clock->wall_set_ms;
    sm->registry.time_ms = sm->feature_level >= SM_LIFE_LEVEL ? rk_max_u64(place->time_ms, 1) : 0;
    sm_apps_begin_entry(&sm->apps, place->index, place->time_ms, sm->feature_level);
    sm_apply_command(sm, place, &decoded, ret);
    return RK_OK;
}

/* Publishing first keeps the old state intact, and with it the keys and values that the revert has planned. */
static bool apply_slice(struct sm *sm, const struct sm_place *place, struct rk_bytes command)
{
    if (sm->paused == NULL) {
        struct sm_paused paused = {.before = sm_publish(sm)};
        if (entry_begin(sm, place, command, &paused.result) != RK_OK) {
            return false; /* sm_apply() reports it */
        }
        sm->paused = rk_heap_alloc(sizeof(paused));
        *sm->paused = paused;
    }
    struct sm_paused *entry = sm->paused;
    if (sm->revert != NULL) {
        sm->paused = NULL; /* the writes must see each other */
        sm_revert_write(sm, place, SLICE_BYTES);
        sm->paused = entry;
    }
    return sm->revert != NULL;
}

/* A snapshot that begins between two slices pins the state before the entry. The nodes that a slice replaces belong to
 * that state, so sm_reclaim_unpinned() must not free them, even if they are newer than the root that is pinned now. */
bool sm_apply_slice(struct sm *sm, const struct sm_place *place, struct rk_bytes command)
{
    const uint64_t pinned = sm->heap.pinned;

    sm->heap.pinned = 0;
    const bool has_more = apply_slice(sm, place, command);
    sm->heap.pinned = pinned;
    return has_more;
}

enum rk_status sm_apply(struct sm *sm, const struct sm_place *place, struct rk_bytes command,
                        struct sm_result *ret)
{
    if (sm->paused != NULL) {
        RK_ASSERT(sm->versions.entry.place.index == place->index);
        *ret = sm->paused->result;
        rk_heap_free(sm->paused);
        sm->paused = NULL;
    } else {
        const enum rk_status status = entry_begin(sm, place, command, ret);
        if (status != RK_OK) {
            return status;
        }
    }
    if (sm->revert != NULL) {
        sm_revert_write(sm, place, UINT64_MAX);
    }
    sm_ties_end_lost(sm, place);
    sm_queue_hand_over(sm);
    sm_versions_end_entry(&sm->versions);
    registry_entry_end(&sm->registry);
    ret->accepted = ret->reason == SM_DONE;
    pass(sm, place);
    return RK_OK;
}

const struct sm_losses *sm_losses(const struct sm *sm)
{
    return &sm->losses;
}

void sm_skip(struct sm *sm, const struct sm_place *place)
{
    RK_ASSERT(place->index >= sm->last_applied);
    if (place->index > sm->last_applied) {
        sm_restore_pass(sm, place, NULL);
        pass(sm, place);
    }
}

/* --- versions --- */

struct sm_root sm_publish(struct sm *sm)
{
    if (sm->is_changed) {
        sm->is_changed = false;
        sm->heap.version++;
    }
    return sm_view(sm);
}

struct sm_root sm_view(const struct sm *sm)
{
    if (sm->paused != NULL) {
        return sm->paused->before;
    }
    return (struct sm_root){
        .kv = sm->kv.root,
        .locks = sm->locks.root,
        .held = sm->held.root,
        .delays = sm->delays.root,
        .sessions = sm->sessions.root,
        .placed = sm->placed.root,
        .tokens = sm->tokens.root,
        .token_clients = sm->token_clients.root,
        .tokens_bytes = sm->tokens_bytes,
        .ttls = sm->ttls.root,
        .queues = sm->queues.root,
        .catalog = sm->catalog.root,
        .schemas = sm->schemas.root,
        .registry = registry_view(&sm->registry),
        .journal = sm->journal.rows.root,
        .tombstones = sm->tombstones.young.root,
        .tombstones_old = sm->tombstones.old.root,
        .version = sm->heap.version - 1,
        .last_applied = sm->last_applied,
        .time_ms = sm->time_ms,
        .kv_index = sm->kv_index,
        .session_index = sm->session_index,
        .tombstone_floor = sm->tombstones.floor,
        .feature_level = sm->feature_level,
        .restored_index = sm->restored_index,
        .acl_index = sm->registry.acl_index,
        .lineage = sm->lineage,
        .history = sm_history_view(&sm->history),
        .versions = {sm->versions.records.root, sm->versions.notes.root, sm->versions.state},
        .apps = sm_apps_view(&sm->apps),
    };
}

struct registry_root sm_registry(const struct sm *sm)
{
    return registry_view(&sm->registry);
}

void sm_continue(struct sm *sm, uint64_t version)
{
    if (sm->heap.version <= version) {
        sm->heap.version = version + 1;
    }
    sm->lineage = sm->heap.version;
    sm->is_changed = true;
}

static uint64_t oldest_held(const struct sm *sm, uint64_t oldest_version)
{
    const uint64_t published = sm->heap.version - 1;

    return oldest_version < published ? oldest_version : published;
}

bool sm_reclaim(struct sm *sm, uint64_t oldest_version, uint32_t budget)
{
    const uint64_t oldest = oldest_held(sm, oldest_version);
    sm_history_reclaim(&sm->history, oldest);
    return omap_heap_reclaim(&sm->heap, oldest, budget);
}

struct sm_root sm_publish_pinned(struct sm *sm)
{
    const struct sm_root root = sm_publish(sm);

    sm->heap.pinned = root.version;
    return root;
}

bool sm_reclaim_unpinned(struct sm *sm, uint64_t oldest_version, uint32_t budget)
{
    return omap_heap_reclaim_unpinned(&sm->heap, oldest_held(sm, oldest_version), budget);
}

uint32_t sm_feature_level(const struct sm *sm)
{
    return sm->feature_level;
}

uint64_t sm_digest_now(const struct sm *sm)
{
    const struct sm_root root = sm_view(sm);

    return sm_digest(&root);
}

uint64_t sm_memory(const struct sm *sm)
{
    return sm->heap.memory;
}
