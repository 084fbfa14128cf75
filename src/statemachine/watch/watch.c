#include "statemachine/watch/watch.h"

#include <stddef.h>
#include <string.h>

#include "acl/rights.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/min.h"
#include "omap/omap.h"
#include "registry/names.h"
#include "statemachine/apps/apps.h"
#include "statemachine/history.h"
#include "statemachine/readable.h"
#include "statemachine/watch/watch_tree.h"

/* With more changes in one root, or more groups touched, than this, looking at every group once is
 * the cheaper way. */
enum { CHANGES_MAX = 2048, TOUCHES_MAX = 65536 };
enum { RULE_COST = 2 };     /* of a reader's rule, in watchers that could be judged instead */
enum { STEP_COST = 2 };     /* of a step of sm_readable_search(), in the same unit */
enum { NODE_COST = 6 };     /* of a node's totals, in the same unit */
enum { INSTANCE_COST = 3 }; /* of an instance's lookups, in the same unit */

static const struct rk_bytes everything = {.data = NULL, .size = 0};
static const struct rk_bytes of_members = {.data = (const uint8_t *)SM_SERVICE_OF_MEMBERS,
                                           .size = sizeof(SM_SERVICE_OF_MEMBERS) - 1};

/* All that wait for one topic. */
struct sm_watch_group {
    struct watch_leaf leaf; /* first: the leaf is its group */
    struct sm_topic topic;
    struct sm_watcher waiting; /* heads of rings */
    struct sm_watcher touched; /* of these, who is to be judged */
    struct sm_watch_group *next_due;
    struct sm_topic_state state; /* to judge by */
    bool is_due;                 /* in the list of those to be judged */
    bool is_stale;               /* the state is that of an older root */
    uint8_t key[];
};

struct sm_watch_set {
    struct watch_tree trees[SM_TOPIC_KINDS_COUNT];
    struct sm_root root;
    uint32_t groups_count;
    struct sm_watch_group *due_first;
    struct sm_watch_group *due_last;
    uint32_t touches_count;   /* by this root */
    bool awaits_missing_node; /* the index of such a topic rises with every root */
    raft_index unseen_floor;  /* deletions up to here may have had a tombstone in no root */
};

/* --- rings --- */

static void ring_init(struct sm_watcher *head)
{
    head->previous = head;
    head->next = head;
}

static bool ring_is_empty(const struct sm_watcher *head)
{
    return head->next == head;
}

static void ring_push(struct sm_watcher *head, struct sm_watcher *watcher)
{
    watcher->previous = head->previous;
    watcher->next = head;
    head->previous->next = watcher;
    head->previous = watcher;
}

static void ring_unlink(struct sm_watcher *watcher)
{
    watcher->previous->next = watcher->next;
    watcher->next->previous = watcher->previous;
}

/* Moves all of `from` behind `head`. */
static void ring_move(struct sm_watcher *head, struct sm_watcher *from)
{
    if (ring_is_empty(from)) {
        return;
    }
    from->next->previous = head->previous;
    head->previous->next = from->next;
    from->previous->next = head;
    head->previous = from->previous;
    ring_init(from);
}

/* --- groups --- */

struct sm_watch_set *sm_watch_set_new(void)
{
    return rk_heap_zalloc(1, sizeof(struct sm_watch_set));
}

void sm_watch_set_free(struct sm_watch_set *set)
{
    if (set != NULL) {
        RK_ASSERT(set->groups_count == 0);
        rk_heap_free(set);
    }
}

/* The key of a group ends with the topic's key. For a lookup it begins with the name in lower case, so that a change
 * finds the groups of all spellings. No service can have an illegal name, so those share one group. */
static struct rk_bytes group_key(struct sm_topic *topic, struct registry_key *room)
{
    if (topic->kind != SM_TOPIC_SERVICE_LOOKUP) {
        return topic->key;
    }
    topic->key.size = registry_name_is_legal(topic->key) ? topic->key.size : 0;
    room->size = 0;
    registry_key_add_folded(room, topic->key);
    registry_key_add(room, topic->key);
    return registry_key_bytes(room);
}

static struct sm_watch_group *group_new(struct sm_watch_set *set, const struct sm_topic *topic,
                                        struct rk_bytes key)
{
    struct sm_watch_group *group = rk_heap_zalloc(1, sizeof(*group) + key.size);

    if (key.size > 0) {
        rk_bytes_copy(group->key, key);
    }
    group->leaf.key = (struct rk_bytes){.data = group->key, .size = key.size};
    group->topic = (struct sm_topic){
        .kind = topic->kind,
        .key = {.data = group->key + key.size - topic->key.size, .size = topic->key.size}};
    ring_init(&group->waiting);
    ring_init(&group->touched);
    watch_tree_add(&set->trees[topic->kind], &group->leaf);
    set->groups_count++;
    return group;
}

static struct sm_watch_group *group_of(struct sm_watch_set *set, struct sm_topic topic)
{
    struct registry_key room;
    const struct rk_bytes key = group_key(&topic, &room);
    struct watch_leaf *leaf = watch_tree_find(&set->trees[topic.kind], key);

    return leaf != NULL ? (struct sm_watch_group *)(void *)leaf : group_new(set, &topic, key);
}

/* A group that is due stays until its turn: the list of those is singly linked. */
static void group_free_if_empty(struct sm_watch_set *set, struct sm_watch_group *group)
{
    if (group->is_due || !ring_is_empty(&group->waiting) || !ring_is_empty(&group->touched)) {
        return;
    }
    watch_tree_remove(&set->trees[group->topic.kind], &group->leaf);
    set->groups_count--;
    rk_heap_free(group);
}

static void touch(void *context, struct watch_leaf *leaf)
{
    struct sm_watch_set *set = context;
    struct sm_watch_group *group = (struct sm_watch_group *)(void *)leaf;

    set->touches_count++;
    ring_move(&group->touched, &group->waiting);
    group->is_stale = true;
    if (group->is_due) {
        return;
    }
    group->is_due = true;
    group->next_due = NULL;
    if (set->due_last != NULL) {
        set->due_last->next_due = group;
    } else {
        set->due_first = group;
    }
    set->due_last = group;
}

/* --- what a root touches --- */

static void touch_topic(struct sm_watch_set *set, enum sm_topic_kind kind, struct rk_bytes key)
{
    struct watch_leaf *leaf = watch_tree_find(&set->trees[kind], key);

    if (leaf != NULL) {
        touch(set, leaf);
    }
}

static void touch_key(struct sm_watch_set *set, struct rk_bytes key)
{
    touch_topic(set, SM_TOPIC_KEY, key);
    watch_tree_visit_above(&set->trees[SM_TOPIC_PREFIX], key, touch, set);
}

static void touch_below(struct sm_watch_set *set, enum sm_topic_kind kind, struct rk_bytes prefix)
{
    struct watch_leaf *leaf = watch_tree_below(&set->trees[kind], prefix);

    while (leaf != NULL && set->touches_count < TOUCHES_MAX &&
           rk_bytes_has_prefix(leaf->key, prefix)) {
        touch(set, leaf);
        leaf = leaf->next;
    }
}

static void touch_prefix(struct sm_watch_set *set, struct rk_bytes prefix)
{
    touch_below(set, SM_TOPIC_KEY, prefix);
    touch_below(set, SM_TOPIC_PREFIX, prefix);
    watch_tree_visit_above(&set->trees[SM_TOPIC_PREFIX], prefix, touch, set);
}

static void touch_kind(struct sm_watch_set *set, uint32_t kind)
{
    struct watch_leaf *leaf = watch_tree_below(&set->trees[kind], everything);

    while (leaf != NULL) {
        touch(set, leaf);
        leaf = leaf->next;
    }
}

static void touch_all(struct sm_watch_set *set)
{
    for (uint32_t kind = 0; kind < SM_TOPIC_KINDS_COUNT; kind++) {
        touch_kind(set, kind);
    }
}

static void visit_set(void *context, const struct omap_item *item)
{
    struct omap_entry entry;

    omap_item_read(item, &entry);
    touch_key(context, entry.key);
}

struct deletions {
    struct sm_watch_set *set;
    raft_index after;
};

static void visit_deletion(void *context, const struct omap_item *item)
{
    const struct deletions *deletions = context;
    struct omap_entry entry;

    omap_item_read(item, &entry);
    if (entry.lock_index > deletions->after) { /* of the whole prefix: see tombstones.h */
        touch_prefix(deletions->set, entry.key);
    } else {
        touch_key(deletions->set, entry.key);
    }
}

/* False: too much to go through one by one. */
static bool touch_changes(struct sm_watch_set *set, const struct sm_root *root, raft_index after)
{
    struct deletions deletions = {.set = set, .after = after};
    struct omap_changes changes = {
        .after = after, .budget = CHANGES_MAX, .visit = visit_set, .context = set};

    if (!omap_visit_changes(root->kv, &changes)) {
        return false;
    }
    changes.visit = visit_deletion;
    changes.context = &deletions;
    return omap_visit_changes(root->tombstones, &changes) &&
           omap_visit_changes(root->tombstones_old, &changes) && set->touches_count < TOUCHES_MAX;
}

/* Who waits for another part of it is judged by its index, and stays. */
static void touch_catalog(struct sm_watch_set *set)
{
    touch_kind(set, SM_TOPIC_NODES);
    touch_kind(set, SM_TOPIC_CHECKS);
    touch_kind(set, SM_TOPIC_CATALOG);
    touch_kind(set, SM_TOPIC_COORDINATES);
    touch_kind(set, SM_TOPIC_APPS);
}

static void touch_nodes(struct sm_watch_set *set)
{
    touch_kind(set, SM_TOPIC_NODE);
    touch_kind(set, SM_TOPIC_NODE_HEALTH);
}

static void touch_service(struct sm_watch_set *set, struct rk_bytes service)
{
    struct registry_key folded;

    touch_topic(set, SM_TOPIC_SERVICE, service);
    folded.size = 0;
    registry_key_add_folded(&folded, service);
    const struct rk_bytes prefix = registry_key_bytes(&folded);
    for (struct watch_leaf *leaf = watch_tree_below(&set->trees[SM_TOPIC_SERVICE_LOOKUP], prefix);
         leaf != NULL && rk_bytes_has_prefix(leaf->key, prefix); leaf = leaf->next) {
        touch(set, leaf);
    }
}

static void touch_services(struct sm_watch_set *set)
{
    touch_kind(set, SM_TOPIC_SERVICE);
    touch_kind(set, SM_TOPIC_SERVICE_LOOKUP);
}

/* A service that went has no index of its own any more. */
static void visit_registered(void *context, const struct omap_item *item)
{
    struct rk_bytes name;
    struct omap_entry row;

    omap_item_read(item, &row);
    switch (registry_change_of(&row, &name)) {
    case REGISTRY_ONE_NODE:
        touch_topic(context, SM_TOPIC_NODE, name);
        touch_topic(context, SM_TOPIC_NODE_HEALTH, name);
        break;
    case REGISTRY_ANY_NODE:
        touch_nodes(context);
        break;
    case REGISTRY_ONE_SERVICE:
        touch_service(context, name);
        break;
    case REGISTRY_SERVICE_WENT:
        touch_services(context);
        break;
    case REGISTRY_NO_SERVICE:
        break;
    }
}

static void touch_registry(struct sm_watch_set *set, const struct sm_root *root, raft_index after)
{
    struct omap_changes changes = {
        .after = after, .budget = CHANGES_MAX, .visit = visit_registered, .context = set};

    touch_catalog(set);
    touch_kind(set, SM_TOPIC_EVENTS);
    touch_kind(set, SM_TOPIC_QUERIES);
    if (!omap_visit_changes(root->registry.rows, &changes)) {
        touch_services(set);
        touch_nodes(set);
    }
}

static bool touch_app(void *context, struct rk_bytes name)
{
    touch_topic(context, SM_TOPIC_APP, name);
    return true;
}

static void touch_apps(struct sm_watch_set *set, const struct sm_root *root, raft_index after)
{
    touch_kind(set, SM_TOPIC_APPS);
    if (sm_apps_deletion_index(root) > after) {
        touch_kind(set, SM_TOPIC_APP);
    } else {
        (void)sm_apps_visit_modified(root, after, touch_app, set);
        (void)sm_apps_visit_planned(root, after, touch_app, set);
    }
}

static void visit_acquired(void *context, const struct omap_item *item)
{
    touch_topic(context, SM_TOPIC_ACQUIRED, omap_item_key(item));
}

static void touch_acquired(struct sm_watch_set *set, const struct sm_root *root, raft_index after)
{
    struct omap_changes changes = {
        .after = after, .budget = CHANGES_MAX, .visit = visit_acquired, .context = set};

    if (!omap_visit_changes(root->held, &changes)) {
        touch_kind(set, SM_TOPIC_ACQUIRED);
    }
}

void sm_watch_advance(struct sm_watch_set *set, const struct sm_root *root)
{
    const struct sm_root before = set->root;

    set->root = *root;
    if (set->groups_count == 0) {
        return;
    }
    set->touches_count = 0;
    if (set->awaits_missing_node) {
        set->awaits_missing_node = false;
        touch_nodes(set);
    }
    if (root->session_index != before.session_index) {
        touch_kind(set, SM_TOPIC_SESSIONS);
    }
    if (root->acl_index != before.acl_index) {
        touch_kind(set, SM_TOPIC_ACL);
    }
    if (root->catalog != before.catalog) {
        touch_catalog(set);
        touch_nodes(set);
        touch_service(set, of_members);
    }
    if (root->registry.rows != before.registry.rows) {
        touch_registry(set, root, before.last_applied);
    }
    if (root->apps.rows != before.apps.rows) {
        touch_apps(set, root, before.last_applied);
    }
    if (root->held != before.held) {
        touch_acquired(set, root, before.last_applied);
    }
    if (root->kv_index == before.kv_index) {
        return;
    }
    if (root->tombstone_floor > before.kv_index) {
        set->unseen_floor = root->tombstone_floor;
    }
    /* Deletions that were given up since cannot be found any more. */
    if (root->tombstone_floor > before.kv_index || !touch_changes(set, root, before.kv_index)) {
        touch_all(set);
    }
}

/* --- watchers --- */

static bool relies_on_tombstones(const struct sm_watcher *watcher)
{
    return watcher->reader != NULL && watcher->group->topic.kind == SM_TOPIC_PREFIX;
}

/* What is not there in a state that the watcher's index is ahead of may have been there when it was given
 * that index. A watcher with a reader relies on tombstones for that: a hidden write must not wake it. */
static void remember(struct sm_watch_set *set, struct sm_watcher *watcher,
                     const struct sm_topic_state *state)
{
    const bool has_reached = set->root.last_applied >= watcher->after;
    const enum sm_topic_kind kind = watcher->group->topic.kind;

    set->awaits_missing_node |= (kind == SM_TOPIC_NODE || kind == SM_TOPIC_NODE_HEALTH) &&
                                state->digest == 0 && state->index <= watcher->after;
    watcher->was_absent = state->is_absent && (has_reached || relies_on_tombstones(watcher));
    watcher->digest = has_reached ? state->digest : 0;
    watcher->evaluated_index = set->root.last_applied;
}

/* Returns true if the prefix has a readable change after `since`, and sets *ret then. Adds the work to *cost. */
static bool state_if_changed(const struct sm_watch_set *set, const struct sm_topic *topic,
                             raft_index since, struct sm_topic_state *ret, uint32_t *cost)
{
    struct sm_readable_search search = {
        .rights = topic->reader, .prefix = topic->key, .index = since};
    const bool has_changed = sm_readable_search(&set->root, &search);

    *cost += STEP_COST * search.steps;
    if (has_changed) {
        *ret =
            (struct sm_topic_state){.index = rk_max_u64(search.index, set->root.tombstone_floor)};
    }
    return has_changed;
}

/* The reader's rules were lent from an earlier root, so they are looked up again. Adds the work to *cost. */
static struct sm_topic_state state_for_reader(const struct sm_watch_set *set, struct sm_topic topic,
                                              const struct sm_watcher *watcher, uint32_t *cost)
{
    const struct sm_root *root = &set->root;
    const struct acl_rights *reader = watcher->reader;
    struct sm_topic_state state = {.index = watcher->after, .is_absent = watcher->was_absent};
    struct acl_rights rights;

    (void)acl_rights_of(root->registry.rows, reader->accessor, reader->allows_by_default, &rights);
    *cost += rights.count;
    topic.reader = &rights;
    if (topic.kind != SM_TOPIC_PREFIX) {
        return sm_topic_state(root, &topic);
    }
    /* Usually only the changes since the last evaluation can end the wait. */
    if (rights.version == reader->version &&
        rk_max_u64(root->restored_index, root->tombstone_floor) <=
            rk_min_u64(watcher->after, watcher->evaluated_index)) {
        (void)state_if_changed(set, &topic, watcher->evaluated_index, &state, cost);
        return state;
    }
    for (uint32_t i = 0; i < rights.count; i++) {
        *cost += RULE_COST * acl_rules_count(rights.rules[i]);
    }
    return sm_topic_state(root, &topic);
}

/* An instance's index is at most that of its app's document, which takes no lookups in the large tables. */
static struct sm_topic_state state_for_newcomer(const struct sm_watch_set *set,
                                                const struct sm_topic *topic, raft_index after)
{
    static const struct sm_topic_instance any;
    struct sm_topic wider = *topic;
    struct sm_topic_state state;
    struct acl_rights rights;
    uint32_t cost = 0;

    if (topic->reader != NULL) {
        (void)acl_rights_of(set->root.registry.rows, topic->reader->accessor,
                            topic->reader->allows_by_default, &rights);
        wider.reader = &rights;
        /* `after` is usually the index of the last readable change, so older keys need no look. */
        return topic->kind == SM_TOPIC_PREFIX && after > 0 &&
                       state_if_changed(set, &wider, after - 1, &state, &cost)
                   ? state
                   : sm_topic_state(&set->root, &wider);
    }
    wider.instance = topic->instance != NULL ? &any : NULL;
    state = sm_topic_state(&set->root, &wider);
    return state.index > after && topic->instance != NULL ? sm_topic_state(&set->root, topic)
                                                          : state;
}

bool sm_watch_add(struct sm_watch_set *set, const struct sm_topic *topic, raft_index after,
                  struct sm_watcher *watcher)
{
    const struct sm_topic_state state = state_for_newcomer(set, topic, after);

    RK_ASSERT(watcher->group == NULL);
    if (state.index > after) {
        return false;
    }
    struct sm_watch_group *group = group_of(set, *topic);
    *watcher = (struct sm_watcher){
        .group = group, .after = after, .reader = topic->reader, .instance = topic->instance};
    remember(set, watcher, &state);
    watcher->may_be_lost = after > state.index && sm_history_may_have_lost(&set->root, after);
    ring_push(&group->waiting, watcher);
    return true;
}

static struct sm_watch_group *unregister(struct sm_watcher *watcher)
{
    struct sm_watch_group *group = watcher->group;

    RK_ASSERT(group != NULL);
    ring_unlink(watcher);
    watcher->group = NULL;
    return group;
}

void sm_watch_remove(struct sm_watch_set *set, struct sm_watcher *watcher)
{
    group_free_if_empty(set, unregister(watcher));
}

/* --- judging --- */

static void due_pop(struct sm_watch_set *set)
{
    struct sm_watch_group *group = set->due_first;

    set->due_first = group->next_due;
    if (set->due_first == NULL) {
        set->due_last = NULL;
    }
    group->is_due = false;
    group_free_if_empty(set, group);
}

/* A restore wakes all: what was not there and is not there now may have been there in between, for all
 * that the watcher knows of the state that it is told about now. */
static bool is_woken(struct sm_watch_set *set, struct sm_watcher *watcher,
                     const struct sm_topic_state *state)
{
    const bool is_absent_still =
        watcher->was_absent && state->is_absent && set->root.restored_index <= watcher->after &&
        (!relies_on_tombstones(watcher) || set->unseen_floor <= watcher->after);
    const bool is_same = watcher->digest != 0 && watcher->digest == state->digest &&
                         set->root.restored_index <= watcher->after;

    remember(set, watcher, state);
    return state->index > watcher->after && !is_absent_still && !is_same;
}

/* Adds the work to *cost. */
static struct sm_topic_state state_for_watcher(const struct sm_watch_set *set,
                                               const struct sm_watcher *watcher, uint32_t *cost)
{
    struct sm_topic topic = watcher->group->topic;

    if (watcher->instance != NULL) {
        topic.instance = watcher->instance;
        *cost += INSTANCE_COST;
        return sm_topic_state(&set->root, &topic);
    }
    return watcher->reader != NULL ? state_for_reader(set, topic, watcher, cost)
                                   : watcher->group->state;
}

/* The next of the group who is to be woken; NULL: none is left, or the budget is used up. */
static struct sm_watcher *group_next(struct sm_watch_set *set, struct sm_watch_group *group,
                                     uint32_t *budget)
{
    if (group->is_stale) {
        group->state = sm_topic_state(&set->root, &group->topic);
        group->is_stale = false;
    }
    while (*budget > 0 && !ring_is_empty(&group->touched)) {
        struct sm_watcher *watcher = group->touched.next;
        uint32_t cost = group->state.digest != 0 ? NODE_COST : 1;
        const struct sm_topic_state state = state_for_watcher(set, watcher, &cost);
        *budget -= cost < *budget ? cost : *budget;
        if (is_woken(set, watcher, &state)) {
            (void)unregister(watcher);
            return watcher;
        }
        ring_unlink(watcher);
        ring_push(&group->waiting, watcher);
    }
    return NULL;
}

struct sm_watcher *sm_watch_next(struct sm_watch_set *set, uint32_t *budget)
{
    while (*budget > 0 && set->due_first != NULL) {
        struct sm_watcher *watcher = group_next(set, set->due_first, budget);
        if (watcher != NULL) {
            return watcher;
        }
        if (ring_is_empty(&set->due_first->touched)) {
            due_pop(set);
            *budget -= *budget > 0; /* an empty group is looked at, too */
        }
    }
    return NULL;
}

bool sm_watch_is_due(const struct sm_watch_set *set)
{
    return set->due_first != NULL;
}
