#include "statemachine/image/restore.h"

#include "acl/secret_prefixes.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/heap.h"
#include "base/min.h"
#include "registry/machines.h"
#include "statemachine/catalog.h"
#include "statemachine/image/image.h"
#include "statemachine/sm_internal.h"

enum { COPY_SLICE_SIZE = 256 * 1024, COPY_SLICE_ITEMS = 256 };

/* The order in which the present machines replace those of the backup. */
enum machines_phase { MACHINES_DONE, MACHINES_COPYING, MACHINES_REMOVING };

struct sm_restore {
    struct sm_command_restore begin;
    raft_term term;
    raft_index next_index; /* of the entry that goes on */
    uint64_t number;       /* of the last record */
    uint64_t digest;       /* of the records so far */
    struct sm_image_restore image;
    struct sm_image_reader *reader;
    struct sm *successor; /* taken from the reader after the last record */
    bool keeps_tokens;
    bool is_copying_tokens;
    bool is_copying_journal;
    enum machines_phase phase;
    struct registry_key after; /* the name of the last node that this phase has visited */
};

bool sm_restore_takes(uint8_t type)
{
    return type <= SM_RESTORE_TYPE_MAX && type != SM_IMAGE_TOMBSTONES &&
           type != SM_IMAGE_TOMBSTONES_OLD && type != SM_IMAGE_CATALOG &&
           type != SM_IMAGE_FEATURE_LEVEL && type != SM_IMAGE_HISTORY;
}

uint64_t sm_restore_digest(uint64_t before, uint8_t type, struct rk_bytes body)
{
    const uint64_t crc = rk_crc32c(type, body.data, body.size);
    const uint64_t digest =
        (before ^ (crc << 32) ^ body.size) * UINT64_C(0x9fb21c651e98df25) + UINT64_C(1);

    return digest ^ (digest >> 29);
}

bool sm_is_restoring(const struct sm *sm)
{
    return sm->restore != NULL;
}

struct sm *sm_take_successor(struct sm *sm)
{
    struct sm *successor = sm->successor;

    sm->successor = NULL;
    return successor;
}

struct sm *sm_take_discarded(struct sm *sm)
{
    struct sm *discarded = sm->discarded;

    sm->discarded = NULL;
    return discarded;
}

void sm_restore_discard(struct sm *sm)
{
    struct sm_restore *restore = sm->restore;

    if (restore == NULL) {
        return;
    }
    sm->restore = NULL;
    sm_free(sm->discarded); /* nobody took the one before */
    sm->discarded =
        restore->successor != NULL ? restore->successor : sm_image_reader_take(restore->reader);
    sm_image_reader_free(restore->reader);
    rk_heap_free(restore);
}

void sm_restore_pass(struct sm *sm, const struct sm_place *place, const struct sm_command *command)
{
    const struct sm_restore *restore = sm->restore;

    if (restore == NULL) {
        return;
    }
    const bool goes_on =
        command != NULL &&
        (command->type == SM_COMMAND_RESTORE_RECORD || command->type == SM_COMMAND_RESTORE_END) &&
        command->restore.id == restore->begin.id && place->term == restore->term &&
        place->index == restore->next_index;
    if (!goes_on) {
        sm_restore_discard(sm);
    }
}

void sm_restore_apply_begin(struct sm *sm, const struct sm_place *place,
                            const struct sm_command *command)
{
    struct sm_restore *restore = rk_heap_zalloc(1, sizeof(*restore));

    RK_ASSERT(sm->restore == NULL);
    restore->begin = command->restore;
    restore->keeps_tokens = sm_restore_keeps_tokens(command->type);
    restore->begin.body = (struct rk_bytes){.data = NULL, .size = 0};
    restore->term = place->term;
    restore->next_index = place->index + 1;
    restore->image.index = place->index + command->restore.number + 1;
    restore->reader = sm_image_reader_new_restoring(&restore->image);
    sm->restore = restore;
}

/* A backup without tokens keeps the current ones too. Otherwise anyone could bootstrap ACLs again.
 * The current policies rely on the current secret prefixes, and the backup's keys on the backup's, so both lists then
 * apply. Returns false if they are too long together. */
static bool records_end(const struct sm *sm, struct sm_restore *restore)
{
    const uint8_t row = ACL_ROW;
    const struct rk_bytes acl = {.data = &row, .size = 1};

    restore->successor = sm_image_reader_take(restore->reader);
    restore->is_copying_journal = sm->journal.rows.root != NULL;
    struct registry *registry = &restore->successor->registry;
    const uint16_t options = restore->begin.options;
    restore->is_copying_tokens =
        restore->keeps_tokens || (registry->acl_index == 0 && !(options & SM_RESTORE_MAY_END_ACLS));
    if (restore->is_copying_tokens) {
        (void)omap_delete_prefix(&registry->rows, acl);
        (void)omap_delete_prefix(&registry->orders, acl);
        registry->acl_index = sm->registry.acl_index;
    }
    if (options & SM_RESTORE_KEEPS_SERVICES) {
        restore->phase = MACHINES_COPYING;
        registry->on_check_lost = sm_ties_expire;
        sm_apps_begin_entry(&restore->successor->apps, restore->image.index, restore->image.time_ms,
                            sm->feature_level);
    }
    return !(restore->is_copying_tokens || (options & SM_RESTORE_JOINS_PREFIXES)) ||
           secret_prefixes_join(&registry->rows, restore->image.index,
                                secret_prefixes_get(sm->registry.rows.root).rules,
                                SECRET_PREFIXES_STORED_MAX);
}

/* Handles the next machine of the present state, or the next one that only the backup has. Returns the items that it has visited. */
static uint64_t machine_step(const struct sm *sm, struct sm_restore *restore)
{
    struct registry *registry = &restore->successor->registry;
    const struct registry_root present = sm_registry(sm);
    const struct registry_root restored = registry_view(registry);
    const struct registry_root *source = restore->phase == MACHINES_COPYING ? &present : &restored;
    const raft_index index = restore->image.index;
    struct registry_walk walk;
    struct registry_item node;

    registry_walk_nodes(&walk, source, registry_key_bytes(&restore->after));
    restore->after.size = 0;
    if (!registry_walk_next(&walk, &node)) {
        restore->phase = restore->phase == MACHINES_COPYING ? MACHINES_REMOVING : MACHINES_DONE;
        return 1;
    }
    registry_key_add(&restore->after, node.node);
    if (!registry_is_machine(source, node.node) ||
        (restore->phase == MACHINES_REMOVING && registry_is_machine(&present, node.node))) {
        return 1;
    }
    const struct rk_bytes name = registry_key_bytes(&restore->after);
    const uint64_t count = registry_machine_copy(registry, index, &present, name);
    const struct registry_root after = registry_view(registry);
    if (!registry_get(&after, REGISTRY_NODE, name, node.id, &node)) {
        sm_ties_expire_node(restore->successor, name, sm);
    }
    return count;
}

static void machines_copy_slice(const struct sm *sm, struct sm_restore *restore)
{
    struct sm *successor = restore->successor;
    const struct registry_root present = sm_registry(sm);

    for (uint64_t count = 0; count < COPY_SLICE_ITEMS && restore->phase != MACHINES_DONE;) {
        count += machine_step(sm, restore);
    }
    if (restore->phase == MACHINES_DONE) {
        registry_drains_copy(&successor->registry, &present);
        registry_entry_end(&successor->registry);
        successor->registry.on_check_lost = sm_ties_lose;
        rk_buf_reset(&successor->losses.services); /* they had left the present state already */
    }
}

/* The rows cannot change between two slices, because any entry other than the end discards the restore. */
bool sm_restore_prepare(struct sm *sm)
{
    struct sm_restore *restore = sm->restore;

    if (restore == NULL) {
        return false;
    }
    if (restore->is_copying_tokens) {
        struct registry *registry = &restore->successor->registry;
        restore->is_copying_tokens =
            acl_copy(&registry->rows, sm->registry.rows.root, COPY_SLICE_SIZE) ||
            acl_copy(&registry->orders, sm->registry.orders.root, COPY_SLICE_SIZE);
    } else if (restore->phase != MACHINES_DONE) {
        machines_copy_slice(sm, restore);
    } else if (restore->is_copying_journal) { /* last, so that the copying above adds no events */
        restore->is_copying_journal = journal_copy(&restore->successor->journal, &sm->journal);
    }
    return restore->is_copying_tokens || restore->is_copying_journal ||
           restore->phase != MACHINES_DONE;
}

void sm_restore_apply_record(struct sm *sm, const struct sm_place *place,
                             const struct sm_command_restore *command, struct sm_result *ret)
{
    struct sm_restore *restore = sm->restore;

    if (restore == NULL || command->number != restore->number + 1 ||
        command->number > restore->begin.number || !sm_restore_takes(command->record_type)) {
        sm_restore_discard(sm);
        ret->reason = SM_RESTORE_BROKEN;
        return;
    }
    restore->number++;
    restore->next_index++;
    restore->digest = sm_restore_digest(restore->digest, command->record_type, command->body);
    restore->image.time_ms = place->time_ms > sm->time_ms ? place->time_ms : sm->time_ms;
    if (sm_image_read(restore->reader, command->record_type, command->body) != RK_OK ||
        (restore->number == restore->begin.number && !records_end(sm, restore))) {
        sm_restore_discard(sm);
        ret->reason = SM_RESTORE_BROKEN;
    }
}

/* The cluster's own nodes are what they are, whatever the backup's were: there are as many as members. */
static void keep_catalog(const struct sm *sm, struct sm *successor)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(sm->catalog.root, start); at.item != NULL;
         at = omap_next(sm->catalog.root, at)) {
        omap_item_read(at.item, &entry);
        omap_put(&successor->catalog, &entry);
    }
}

/* What was registered on members of the same names is where these are. */
static void nodes_place(struct sm *successor, raft_index index)
{
    const struct sm_root root = sm_view(successor);
    struct sm_node node = {.name = {.data = NULL, .size = 0}};

    while (sm_node_next(&root, node.name, &node)) {
        registry_node_move(&successor->registry, index, node.name, sm_node_registry_address(&node));
    }
}

void sm_restore_apply_end(struct sm *sm, const struct sm_place *place, struct sm_result *ret)
{
    const struct sm_restore *restore = sm->restore;

    if (restore == NULL || restore->number == 0 || restore->number != restore->begin.number ||
        restore->digest != restore->begin.digest || place->index != restore->image.index) {
        sm_restore_discard(sm);
        ret->reason = SM_RESTORE_BROKEN;
        return;
    }
    while (sm_restore_prepare(sm)) {
    }
    sm->restore = NULL;
    RK_ASSERT(sm->successor == NULL);
    struct sm *successor = restore->successor;
    sm_versions_restore(&successor->versions, &sm->versions, successor->last_applied, place);
    successor->versions.entry.place = *place; /* for the events that the rest may cause */
    successor->last_applied = place->index;
    successor->time_ms = place->time_ms > sm->time_ms ? place->time_ms : sm->time_ms;
    successor->kv_index = place->index;
    successor->session_index = place->index;
    successor->restored_index = place->index;
    successor->tombstones.floor = place->index;
    successor->feature_level = sm->feature_level;
    keep_catalog(sm, successor);
    nodes_place(successor, place->index);
    if (sm->registry.rows.root != NULL || successor->registry.rows.root != NULL) {
        registry_touch_all(&successor->registry, place->index);
    }
    if (sm->apps.rows.root != NULL) {
        sm_apps_record_deletion(&successor->apps, place->index);
    }
    sm_apps_begin_entry(&successor->apps, place->index, successor->time_ms, sm->feature_level);
    sm_apps_keep_freezes(&successor->apps, APPS_ROOT(&sm->apps), sm->feature_level);
    sm_apps_follow_restore(&successor->apps, APPS_ROOT(&sm->apps));
    successor->answer_cost_max = sm->answer_cost_max;
    sm_history_begin_after(&successor->history, place->index);
    sm->successor = successor;
    sm_image_reader_free(restore->reader);
    rk_heap_free((void *)(uintptr_t)restore);
}

void sm_restart_at(struct sm *sm, const struct sm_place *place)
{
    sm_skip(sm, place);
    sm_history_done(&sm->history);
    sm_history_init(&sm->history, &sm->heap);
    sm_history_begin_after(&sm->history, place->index);
}

/* ---- the entries of the image ---- */

/* In this cluster's time, with what was left of it. Never 0, which would be never. */
static uint64_t translate(const struct sm_image_restore *restore, uint64_t ends_ms)
{
    const uint64_t left_ms =
        ends_ms > restore->image_time_ms ? ends_ms - restore->image_time_ms : 1;

    return sm_time_add(restore->time_ms, left_ms);
}

void sm_restore_adapt(const struct sm_image_restore *restore, uint8_t type,
                      struct omap_entry *entry)
{
    entry->create_index = restore->index;
    entry->modify_index = restore->index;
    switch (type) {
    case SM_IMAGE_SESSIONS:
        entry->flags = sm_session_ends_ms(entry, restore->time_ms);
        entry->lock_index = restore->index;
        break;
    case SM_IMAGE_DELAYS:
    case SM_IMAGE_TOKENS:
    case SM_IMAGE_TTLS:
        entry->flags = translate(restore, entry->flags);
        break;
    case SM_IMAGE_REGISTRY:
        entry->lock_index = 0; /* a time on the backup's clock (registry/life.h) */
        if (entry->flags > 0 && registry_row_may_end(entry)) {
            entry->flags = translate(restore, entry->flags);
        }
        break;
    default:
        break;
    }
}

/* What follows from the maps grows with them: the end of a restore has no time for it. */
void sm_restore_follow(struct sm *sm, uint8_t type, const struct omap_entry *entry)
{
    switch (type) {
    case SM_IMAGE_LOCKS:
        sm_lock_follow(sm, entry);
        break;
    case SM_IMAGE_SESSIONS:
        sm_catalog_follow(sm, entry);
        sm_deadline_follow(sm, SM_DEADLINE_SESSION, entry);
        break;
    case SM_IMAGE_DELAYS:
        sm_deadline_follow(sm, SM_DEADLINE_DELAY, entry);
        break;
    case SM_IMAGE_TOKENS:
        sm_once_follow(sm, entry);
        sm_deadline_follow(sm, SM_DEADLINE_TOKEN, entry);
        break;
    case SM_IMAGE_TTLS:
        sm_deadline_follow(sm, SM_DEADLINE_KEY, entry);
        break;
    case SM_IMAGE_REGISTRY:
        registry_follow(&sm->registry, entry);
        break;
    default:
        break;
    }
}
