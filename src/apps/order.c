#include "apps/order.h"

#include <stdlib.h>

#include "apps/json.h"
#include "base/crc32c.h"
#include "base/heap.h"

static uint32_t members_count(const struct document_node *node)
{
    return node != NULL && node->kind == DOCUMENT_OBJECT ? node->count : 0;
}

static const struct document_member *member_of(const struct document_node *node,
                                               struct rk_bytes name)
{
    return members_count(node) > 0 ? document_find(node, name) : NULL;
}

static bool is_sorted(const struct document_node *node)
{
    for (uint32_t i = 1; i < members_count(node); i++) {
        if (rk_bytes_compare(node->members[i - 1].key.text, node->members[i].key.text) > 0) {
            return false;
        }
    }
    return true;
}

static bool has_member(const struct app_paths *paths, struct rk_buf *path, struct rk_bytes name)
{
    const size_t size = path->size;

    app_path_append(path, name);
    const bool is_found = app_paths_find(paths, rk_buf_bytes(path)) != NULL;
    path->size = size;
    return is_found;
}

static bool has_order(const struct app_paths *paths, struct rk_buf *path)
{
    rk_buf_append(path, APP_PATH_ORDER, sizeof(APP_PATH_ORDER));
    const bool is_found = app_paths_find(paths, rk_buf_bytes(path)) != NULL;
    path->size -= sizeof(APP_PATH_ORDER);
    return is_found;
}

/* Compares the members that both objects have, except those in `ignored`, which may be NULL. */
static bool have_same_order(const struct document_node *a, const struct document_node *b,
                            struct rk_buf *path, const struct app_paths *ignored)
{
    const struct document_member *previous = NULL;

    for (uint32_t i = 0; i < members_count(a); i++) {
        const struct document_member *member = member_of(b, a->members[i].key.text);
        if (member == NULL || (ignored != NULL && has_member(ignored, path, member->key.text))) {
            continue;
        }
        if (previous != NULL && member < previous) {
            return false;
        }
        previous = member;
    }
    return true;
}

/* -- differences -- */

struct comparison {
    const struct app_paths *known;
    const struct app_paths *changed;
    struct app_paths found;
    struct rk_buf path;
};

static void objects_compare(struct comparison *it, const struct document_node *a,
                            const struct document_node *b)
{
    const size_t size = it->path.size;
    const bool is_known = it->known != NULL && has_order(it->known, &it->path);

    if (!have_same_order(a, b, &it->path, is_known ? NULL : it->changed)) {
        rk_buf_append(&it->path, APP_PATH_ORDER, sizeof(APP_PATH_ORDER));
        app_paths_add(&it->found, rk_buf_bytes(&it->path), NULL, 0);
        it->path.size = size;
    }
    for (uint32_t i = 0; i < members_count(a); i++) {
        const struct document_member *other = member_of(b, a->members[i].key.text);
        if (other != NULL && members_count(&other->value) > 0) {
            app_path_append(&it->path, other->key.text);
            objects_compare(it, &a->members[i].value, &other->value);
            it->path.size = size;
        }
    }
}

void app_order_compare(const struct document_node *a, const struct document_node *b,
                       const struct app_paths *known, struct app_paths *different)
{
    struct comparison it = {.known = known, .changed = different};

    if (app_json_is_sorted(a) && app_json_is_sorted(b)) {
        return;
    }
    app_paths_init(&it.found);
    rk_buf_init(&it.path, SIZE_MAX);
    objects_compare(&it, a, b);
    for (size_t i = 0; i < it.found.count; i++) {
        app_paths_add(different, it.found.at[i].path, NULL, 0);
    }
    app_paths_sort(different);
    rk_buf_done(&it.path);
    app_paths_done(&it.found);
}

/* -- digests -- */

static uint32_t name_digest(const struct document_member *member)
{
    return rk_crc32c(0, member->key.text.data, member->key.text.size);
}

uint64_t app_setting_digest(const struct document_node *stable, const struct document_node *root,
                            struct rk_bytes path)
{
    if (!app_path_take_order(&path)) {
        return app_path_digest(root, path);
    }
    const struct document_node *before = app_path_value(stable, path);
    const struct document_node *after = app_path_value(root, path);
    for (uint32_t i = 0, k = 0; i < members_count(before) && k < members_count(after);) {
        const struct document_member *same = member_of(after, before->members[i].key.text);
        if (same == NULL) {
            i++;
        } else if (same == &after->members[k]) {
            i++;
            k++;
        } else if (member_of(before, after->members[k].key.text) == NULL) {
            k++;
        } else {
            return (uint64_t)name_digest(&after->members[k]) << 32 | name_digest(same);
        }
    }
    return 0;
}

bool app_setting_has_digest(const struct document_node *root, struct rk_bytes path, uint64_t digest)
{
    bool has_first = false;

    if (!app_path_take_order(&path)) {
        return app_path_digest(root, path) == digest;
    }
    const struct document_node *object = app_path_value(root, path);
    for (uint32_t i = 0; i < members_count(object); i++) {
        const uint32_t name = name_digest(&object->members[i]);
        if (name == (uint32_t)digest) {
            return has_first;
        }
        has_first |= name == digest >> 32;
    }
    return false;
}

/* -- arranging -- */

static int name_compare(const void *a, const void *b)
{
    return rk_bytes_compare(((const struct app_pair *)a)->name, ((const struct app_pair *)b)->name);
}

static int places_compare(const void *left, const void *right)
{
    const uint32_t *a = ((const struct app_pair *)left)->places;
    const uint32_t *b = ((const struct app_pair *)right)->places;
    const size_t i = a[0] != b[0] ? 0 : 1;

    return (a[i] > b[i]) - (a[i] < b[i]);
}

/* Lists the members that only the object on this side has, and for the first side also the common ones. Their `places` become
 * a sort key: the rank of a common member in `leading`, and a sequence number. A new member stays next to its predecessor. A
 * restored member follows all its predecessors and the new members, because it may be a catch-all route. */
static size_t steps_add(const struct app_pair *pair, size_t side,
                        const struct document_node *leading, struct app_pair *steps, size_t count)
{
    uint32_t rank = 0;

    for (uint32_t i = 0; i < members_count(pair->objects[side]); i++) {
        const struct document_member *member = &pair->objects[side]->members[i];
        const struct document_member *other = member_of(pair->objects[1 - side], member->key.text);
        if (other != NULL) {
            const uint32_t place =
                1 + (leading == pair->objects[side] ? i : (uint32_t)(other - leading->members));
            rank = side == 0 || place > rank ? place : rank;
        }
        if (side == 0 || other == NULL) {
            steps[count] =
                (struct app_pair){.name = member->key.text, .places = {rank, (uint32_t)count}};
            steps[count].values[side] = &member->value;
            steps[count++].values[1 - side] = other != NULL ? &other->value : NULL;
        }
    }
    return count;
}

struct app_pair *app_order_arrange(struct app_pair pair, struct rk_buf *path,
                                   const struct app_paths *taken, size_t *ret_count)
{
    const struct document_node *a = pair.objects[0];
    const struct document_node *b = pair.objects[1];
    const bool are_sorted = is_sorted(a) && is_sorted(b);
    const struct document_node *leading =
        are_sorted || has_order(taken, path) || have_same_order(a, b, path, taken) ? b : a;
    struct app_pair *steps =
        rk_heap_zalloc((size_t)members_count(a) + members_count(b) + 1, sizeof(*steps));

    *ret_count = steps_add(&pair, 1, leading, steps, steps_add(&pair, 0, leading, steps, 0));
    qsort(steps, *ret_count, sizeof(*steps), are_sorted ? name_compare : places_compare);
    return steps;
}
