#include "apps/paths.h"

#include <stdlib.h>

#include "apps/json.h"
#include "base/equal.h"
#include "schema/text.h"

enum { ESCAPE = 1 };

void app_path_append(struct rk_buf *path, struct rk_bytes name)
{
    for (uint32_t i = 0; i < name.size; i++) {
        if (name.data[i] <= ESCAPE) {
            rk_buf_append_byte(path, ESCAPE);
        }
        rk_buf_append_byte(path, (uint8_t)(name.data[i] + (name.data[i] <= ESCAPE)));
    }
    rk_buf_append_byte(path, 0);
}

void app_path_append_steps(struct rk_buf *path, const struct schema_path *steps)
{
    for (uint32_t i = 0; i < steps->count; i++) {
        app_path_append(path, steps->steps[i].name);
    }
}

/* Appends the name at this offset, and returns the offset of the next. */
static uint32_t name_read(struct rk_buf *out, struct rk_bytes path, uint32_t at)
{
    for (; at < path.size && path.data[at] != 0; at++) {
        const bool is_escaped = path.data[at] == ESCAPE && at + 1 < path.size;
        at += is_escaped;
        rk_buf_append_byte(out, (uint8_t)(path.data[at] - is_escaped));
    }
    return at + 1;
}

bool app_path_take_order(struct rk_bytes *path)
{
    const uint32_t size = sizeof(APP_PATH_ORDER);
    const bool is_order = path->size >= size &&
                          memcmp(path->data + path->size - size, APP_PATH_ORDER, size) == 0 &&
                          (path->size == size || path->data[path->size - size - 1] == 0);

    path->size -= is_order ? size : 0;
    return is_order;
}

void app_path_print(struct rk_buf *out, struct rk_bytes path)
{
    const bool is_order = app_path_take_order(&path);

    for (uint32_t at = 0; at < path.size; at = name_read(out, path, at)) {
        rk_buf_append_text(out, at > 0 ? "." : "");
    }
    if (is_order) {
        rk_buf_append_text(out, path.size > 0 ? ".(order)" : "(order)");
    }
}

static bool is_object(const struct document_node *node)
{
    return node != NULL && node->kind == DOCUMENT_OBJECT;
}

/* FNV-1a of the JSON text. */
static uint64_t digest_of(const struct document_node *value)
{
    uint64_t digest = UINT64_C(0xcbf29ce484222325);
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX);
    app_json_node(&text, value);
    for (size_t i = 0; i < text.size; i++) {
        digest = (digest ^ text.data[i]) * UINT64_C(0x100000001b3);
    }
    rk_buf_done(&text);
    return digest;
}

/* Stops early at a value that is not an object. */
static const struct document_node *descend(const struct document_node *root, struct rk_bytes path,
                                           bool *ret_has_arrived)
{
    const struct document_node *node = root;
    struct rk_buf name;
    uint32_t at = 0;

    rk_buf_init(&name, SIZE_MAX);
    while (at < path.size && is_object(node)) {
        rk_buf_reset(&name);
        at = name_read(&name, path, at);
        const struct document_member *member = document_find(
            node, name.size > 0 ? rk_buf_bytes(&name) : (struct rk_bytes){path.data, 0});
        node = member != NULL ? &member->value : NULL;
    }
    rk_buf_done(&name);
    *ret_has_arrived = at >= path.size;
    return node;
}

const struct document_node *app_path_value(const struct document_node *root, struct rk_bytes path)
{
    bool has_arrived = false;
    const struct document_node *node = descend(root, path, &has_arrived);

    return has_arrived ? node : NULL;
}

uint64_t app_path_digest(const struct document_node *root, struct rk_bytes path)
{
    bool has_arrived = false;
    const struct document_node *node = descend(root, path, &has_arrived);

    if (node == NULL) {
        return APP_DIGEST_MISSING;
    }
    return has_arrived ? digest_of(node) : APP_DIGEST_NO_PARENT;
}

/* -- sets -- */

void app_paths_init(struct app_paths *paths)
{
    *paths = (struct app_paths){.count = 0};
    rk_buf_init(&paths->memory, SIZE_MAX); /* APP_PATHS_SIZE_MAX limits the paths of a document */
}

void app_paths_done(struct app_paths *paths)
{
    rk_buf_done(&paths->memory);
    arena_done(&paths->arena);
}

void app_paths_add(struct app_paths *paths, struct rk_bytes path, const void *item, uint32_t size)
{
    struct app_path added = {.path = arena_copy(&paths->arena, path)};

    if (size > 0) {
        added.item = memcpy(arena_alloc(&paths->arena, size), item, size);
    }
    rk_buf_append(&paths->memory, &added, sizeof(added));
    paths->at = (void *)paths->memory.data;
    paths->count++;
}

static int path_compare(const void *a, const void *b)
{
    return rk_bytes_compare(((const struct app_path *)a)->path, ((const struct app_path *)b)->path);
}

void app_paths_sort(struct app_paths *paths)
{
    if (paths->count > 0) {
        qsort(paths->at, paths->count, sizeof(*paths->at), path_compare);
    }
}

const struct app_path *app_paths_below(const struct app_paths *paths, struct rk_bytes path)
{
    size_t low = 0;

    for (size_t high = paths->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (rk_bytes_compare(paths->at[middle].path, path) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < paths->count && rk_bytes_has_prefix(paths->at[low].path, path) ? &paths->at[low]
                                                                                : NULL;
}

const struct app_path *app_paths_find(const struct app_paths *paths, struct rk_bytes path)
{
    const struct app_path *first = app_paths_below(paths, path);

    return first != NULL && first->path.size == path.size ? first : NULL;
}

const struct app_path *app_paths_above(const struct app_paths *paths, struct rk_bytes path)
{
    const struct app_path *found = NULL;

    for (; found == NULL && path.size > 0; path.size--) {
        found = path.data[path.size - 1] == 0 ? app_paths_find(paths, path) : NULL;
    }
    return found;
}

/* -- differences -- */

bool app_pair_next(struct app_pair *pair)
{
    const struct document_member *next[2] = {NULL, NULL};
    bool has_next = false;

    for (size_t i = 0; i < 2; i++) {
        const struct document_node *object = pair->objects[i];
        if (object != NULL && object->kind == DOCUMENT_OBJECT && pair->places[i] < object->count) {
            next[i] = object->sorted[pair->places[i]];
            if (!has_next || text_compare(next[i]->key.text, pair->name) < 0) {
                pair->name = next[i]->key.text;
            }
            has_next = true;
        }
    }
    for (size_t i = 0; i < 2; i++) {
        const bool has_name = next[i] != NULL && rk_bytes_equal(next[i]->key.text, pair->name);
        pair->values[i] = has_name ? &next[i]->value : NULL;
        pair->places[i] += has_name;
    }
    return has_next;
}

/* Inside one setting, the order of members is part of the value. */
static bool are_equal(const struct document_node *a, const struct document_node *b)
{
    if (a == NULL || b == NULL || a->kind != b->kind || a->count != b->count) {
        return a == b;
    }
    bool is_equal = a->kind >= DOCUMENT_ARRAY || rk_bytes_equal(a->text, b->text);
    for (uint32_t i = 0; is_equal && i < a->count; i++) {
        is_equal = a->kind == DOCUMENT_ARRAY
                       ? are_equal(&a->items[i], &b->items[i])
                       : are_equal(&a->members[i].key, &b->members[i].key) &&
                             are_equal(&a->members[i].value, &b->members[i].value);
    }
    return is_equal;
}

static bool is_setting(const struct document_node *a, const struct document_node *b)
{
    return (a != NULL && !is_object(a)) || (b != NULL && !is_object(b)) ||
           ((a == NULL || a->count == 0) && (b == NULL || b->count == 0));
}

static void compare(struct app_pair pair, struct rk_buf *path, struct app_paths *ret)
{
    const size_t parent_size = path->size;

    while (app_pair_next(&pair)) {
        app_path_append(path, pair.name);
        if (!is_setting(pair.values[0], pair.values[1])) {
            compare((struct app_pair){.objects = {pair.values[0], pair.values[1]}}, path, ret);
        } else if (!are_equal(pair.values[0], pair.values[1])) {
            app_paths_add(ret, rk_buf_bytes(path), NULL, 0);
        }
        path->size = parent_size;
    }
}

void app_paths_compare(const struct document_node *a, const struct document_node *b,
                       struct app_paths *ret)
{
    struct rk_buf path;

    app_paths_init(ret);
    rk_buf_init(&path, SIZE_MAX);
    compare((struct app_pair){.objects = {a, b}}, &path, ret);
    app_paths_sort(ret);
    rk_buf_done(&path);
}
