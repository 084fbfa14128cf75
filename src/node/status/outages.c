#include "node/status/outages.h"

#include "api/catalog/catalog_checks.h"
#include "base/equal.h"
#include "base/min.h"
#include "registry/check.h"
#include "registry/maintenance.h"

void outages_open(struct outages *outages)
{
    omap_heap_init(&outages->heap, 1);
    omap_init(&outages->services, &outages->heap);
    omap_init(&outages->due, &outages->heap);
}

void outages_close(struct outages *outages)
{
    outage_lines_turn(&outages->lines, UINT64_MAX);
    omap_clear(&outages->services);
    omap_clear(&outages->due);
    omap_heap_done(&outages->heap);
}

static void text_set(char *text, struct rk_bytes bytes)
{
    rk_bytes_copy(text, bytes);
    text[bytes.size] = '\0';
}

/* Returns the first key after `after`, or nothing. */
static struct rk_bytes key_next(const struct omap *map, const char *after)
{
    const struct omap_cut cut = {.key = rk_bytes_of(after), .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(map->root, cut).item;

    return item != NULL ? omap_item_key(item) : rk_bytes_of("");
}

/* Judges an instance as a lookup does, and adds to *work. If it is critical, *ret is the check that makes it so. */
static bool is_healthy(const struct sm_root *root, struct catalog_instance *it,
                       struct outage_reason *ret, uint32_t *work)
{
    const struct registry_item *owner = NULL;
    struct catalog_checks checks;
    struct registry_item check;

    it->node.is_member = sm_node_get(root, it->service.node, &it->node.member);
    for (catalog_checks_begin(&checks, root, it); catalog_checks_next(&checks, &check, &owner);
         ++*work) {
        if (registry_check_status(&check) == REGISTRY_CRITICAL) {
            if (ret != NULL) {
                outage_reason_set_check(ret, &check);
            }
            return false;
        }
    }
    return true;
}

/* Ends the search with a healthy `instance` at its position, or with NULL. */
static void search_end(struct outages *outages, const struct sm_root *root,
                       const struct registry_item *instance)
{
    struct outage_search *search = &outages->search;
    struct outage_reason *reason = &search->reason;
    struct omap_entry entry = {.key = rk_bytes_of(search->service), .flags = search->since_index};
    bool is_absent = false;
    const raft_index index = registry_service_index(&root->registry, entry.key, &is_absent);

    if (instance != NULL) {
        entry.value = registry_key_bytes(&search->position);
        *reason = (struct outage_reason){.cause = instance->create_index == index ? "registered"
                                                                                  : "recovered",
                                         .wall_ms = reason->wall_ms};
        text_set(reason->host, instance->node);
        text_set(reason->instance, instance->id);
    }
    if (index <= outages->replaced_index) {
        reason->cause = root->restored_index == outages->replaced_index ? "restore" : "snapshot";
    }
    if (search->was_up != (instance != NULL) && !search->is_quiet && index > outages->quiet_index) {
        outage_lines_service(&outages->lines,
                             search->was_up ? OUTAGE_SERVICE_DOWN : OUTAGE_SERVICE_UP,
                             search->service, reason);
    }
    if (search->was_up != (instance != NULL) && outages->on_change != NULL) {
        outages->on_change(outages->context,
                           &(struct journal_event){.action = search->was_up ? JOURNAL_SERVICE_DOWN
                                                                            : JOURNAL_SERVICE_UP,
                                                   .name = entry.key,
                                                   .node = rk_bytes_of(reason->host),
                                                   .id = rk_bytes_of(reason->instance),
                                                   .cause = rk_bytes_of(reason->cause),
                                                   .numbers = {reason->status, index},
                                                   .wall_ms = reason->wall_ms});
    }
    if (is_absent) {
        (void)omap_delete(&outages->services, entry.key);
    } else {
        omap_put(&outages->services, &entry);
    }
    search->service[0] = '\0';
}

/* Starts a search, unless the witness is still healthy. */
static void search_begin(struct outages *outages, const struct sm_root *root, struct rk_bytes name,
                         uint32_t *work)
{
    struct outage_search *search = &outages->search;
    const struct omap_item *item = omap_find(outages->services.root, name);
    struct omap_entry known = {.flags = 0};
    struct catalog_instance it;

    if (item != NULL) {
        omap_item_read(item, &known);
    }
    struct rk_bytes id = known.value;
    const struct rk_bytes node = id.size > 0 ? registry_key_take(&id) : id;
    search->reason = (struct outage_reason){.cause = "deregistered"};
    if (registry_get(&root->registry, REGISTRY_SERVICE, node, id, &it.service) &&
        rk_bytes_compare(registry_text(&it.service.record, REGISTRY_SERVICE_NAME), name) == 0 &&
        is_healthy(root, &it, &search->reason, work)) {
        return;
    }
    search->reason.wall_ms = outage_wall_ms(root);
    text_set(search->reason.host, node);
    text_set(search->reason.instance, id);
    text_set(search->service, name);
    /* Instances often fail in order, so the best candidates follow the witness. */
    search->position.size = 0;
    registry_key_add(&search->position, known.value);
    search->is_partial = search->was_up = node.size > 0;
    search->is_quiet = item == NULL && !outages->has_swept;
    search->began_index = root->last_applied;
    search->since_index = known.flags;
}

/* Examines one instance. Passes over the changed instances repeat until the service has not changed during one. */
static void search_step(struct outages *outages, const struct sm_root *root, uint32_t *work)
{
    struct outage_search *search = &outages->search;
    const struct rk_bytes name = rk_bytes_of(search->service);
    struct rk_bytes id = registry_key_bytes(&search->position);
    struct catalog_instance it;
    struct registry_walk walk;
    bool is_absent = false;

    if (registry_maintenance_index(&root->registry, name) != 0) {
        search_end(outages, root,
                   NULL); /* keeps since_index, because its end changes no instance */
        return;
    }
    registry_walk_service(&walk, &root->registry, name);
    if (search->since_index > outages->replaced_index) {
        (void)registry_walk_service_unchanged(&walk, id, search->since_index, &id);
    }
    const struct rk_bytes node = registry_key_take(&id);
    registry_walk_service_seek(&walk, node, id);
    search->position.size = 0;
    if (registry_walk_next(&walk, &it.service)) {
        registry_key_add(&search->position, it.service.node);
        registry_key_part(&search->position);
        registry_key_add(&search->position, it.service.id);
        if (is_healthy(root, &it, NULL, work)) {
            search_end(outages, root, &it.service);
        }
    } else if (search->is_partial) {
        search->is_partial = false;
    } else {
        search->since_index = search->began_index;
        search->began_index = root->last_applied;
        if (registry_service_index(&root->registry, name, &is_absent) <= search->since_index) {
            search_end(outages, root, NULL);
        }
    }
}

/* Takes the next service that is in the catalog or was. */
static void sweep_step(struct outages *outages, const struct sm_root *root, uint32_t *work)
{
    struct rk_bytes name = key_next(&outages->services, outages->swept);
    struct rk_bytes listed;

    if (registry_service_next(&root->registry, rk_bytes_of(outages->swept), &listed) &&
        (name.size == 0 || rk_bytes_compare(listed, name) < 0)) {
        name = listed;
    }
    text_set(outages->swept, name);
    outages->is_sweeping = name.size > 0;
    outages->has_swept |= name.size == 0;
    if (name.size > 0) {
        search_begin(outages, root, name, work);
    }
}

static bool has_work(const struct outages *outages)
{
    return outages->search.service[0] != '\0' || outages->due.root != NULL || outages->is_sweeping;
}

static void advance(struct outages *outages, const struct sm *sm, uint32_t budget)
{
    if (!has_work(outages)) {
        return;
    }
    const struct sm_root root = sm_view(sm);
    for (uint32_t work = 0; work < budget && has_work(outages); work++) {
        if (outages->search.service[0] != '\0') {
            search_step(outages, &root, &work);
        } else if (outages->due.root != NULL) {
            const struct rk_bytes name = key_next(&outages->due, "");
            search_begin(outages, &root, name, &work);
            (void)omap_delete(&outages->due, name);
        } else {
            sweep_step(outages, &root, &work);
        }
    }
    (void)omap_heap_reclaim(&outages->heap, outages->heap.version, UINT32_MAX);
}

/* Starts a sweep if the state was replaced. A member that had not finished its replay cannot tell what is new. */
static void follow_state(struct outages *outages, const struct sm *sm, raft_index replayed_index)
{
    if (sm == outages->sm) {
        return;
    }
    const raft_index index = sm_view(sm).last_applied;
    if (outages->seen_index <= replayed_index) {
        outages->quiet_index = rk_max_u64(index, replayed_index);
        outages->has_swept = false;
    }
    outages->sm = sm;
    outages->seen_index = outages->replaced_index = index;
    outages->is_sweeping = true;
    outages->swept[0] = outages->search.service[0] = '\0';
}

static bool has_critical_check(const struct registry_root *root, struct rk_bytes position)
{
    const struct rk_bytes node = registry_key_take(&position);
    struct registry_item check;
    struct registry_walk walk;

    for (registry_walk_checks(&walk, root, node, position); registry_walk_next(&walk, &check);) {
        if (registry_check_status(&check) == REGISTRY_CRITICAL) {
            return true;
        }
    }
    return false;
}

struct entry_visit {
    struct outages *outages;
    struct registry_root root;
};

/* Spares most registrations a search: the entry has changed only instances other than the witness, or left them critical if
 * the service is down. Removals are in sm_losses(), and the drain of a whole service affects all instances.
 * An outdated witness does no harm, because a search that is due or running sees the change by itself. */
static bool is_unaffected(const struct entry_visit *visit, struct rk_bytes service)
{
    const struct outages *outages = visit->outages;
    const struct omap_item *item = omap_find(outages->services.root, service);
    struct rk_bytes position = rk_bytes_of("");
    struct omap_entry known;

    if (item == NULL || registry_check_removal_index(&visit->root) > outages->seen_index) {
        return false;
    }
    omap_item_read(item, &known);
    while (registry_service_next_change(&visit->root, service, outages->seen_index, &position)) {
        if (known.value.size > 0 ? rk_bytes_equal(position, known.value)
                                 : !has_critical_check(&visit->root, position)) {
            return false;
        }
    }
    return true;
}

static void row_changed(void *context, const struct omap_item *item)
{
    const struct entry_visit *visit = context;
    struct omap_entry row;
    struct rk_bytes service;

    omap_item_read(item, &row);
    if (registry_change_of(&row, &service) == REGISTRY_ONE_SERVICE &&
        !is_unaffected(visit, service)) {
        omap_put(&visit->outages->due, &(struct omap_entry){.key = service});
    }
}

void outages_applied(struct outages *outages, const struct sm *sm, raft_index index,
                     raft_index replayed_index)
{
    const struct sm_losses *losses = sm_losses(sm);

    follow_state(outages, sm, replayed_index);
    struct entry_visit visit = {outages, sm_registry(sm)};
    struct omap_changes changes = {.after = outages->seen_index,
                                   .budget = UINT32_MAX, /* the entry has written them all */
                                   .visit = row_changed,
                                   .context = &visit};
    const bool is_complete = omap_visit_changes(visit.root.rows, &changes);
    outages->seen_index = index;
    for (struct rk_bytes rest = rk_buf_bytes(&losses->services); rest.size > 0;) {
        omap_put(&outages->due, &(struct omap_entry){.key = registry_key_take(&rest)});
    }
    if (!is_complete || losses->services.overflowed) {
        outages->is_sweeping = true;
        outages->swept[0] = '\0';
    }
    if (losses->sessions_count > 0 && index > replayed_index) {
        outage_lines_sessions(&outages->lines, sm);
    }
    if (outages->due.root != NULL) {
        advance(outages, sm, OUTAGES_ENTRY_SLICE);
    }
    /* The entry that records these outages must state this index, or the next leader would repeat them. */
    if (!has_work(outages)) {
        outages->judged_index = outages->seen_index;
    }
}

bool outages_turn(struct outages *outages, const struct sm *sm, raft_index replayed_index,
                  uint64_t now_ms)
{
    outage_lines_turn(&outages->lines, now_ms);
    follow_state(outages, sm, replayed_index);
    advance(outages, sm, OUTAGES_TURN_SLICE);
    if (!has_work(outages)) {
        outages->judged_index = outages->seen_index;
    }
    return has_work(outages);
}
