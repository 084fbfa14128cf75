#include "apps/partial.h"

#include <stdlib.h>

#include "apps/json.h"
#include "apps/spring/spring.h"
#include "base/array.h"
#include "base/equal.h"

_Static_assert(SM_APP_LAYERS_MAX <= 32, "the set of hidden layers has one bit for each");

struct filter {
    const struct sm_app_layers *layers;
    uint32_t hidden;
    bool (*visit)(void *context, const struct sources_setting *setting);
    void *context;
    struct schema_path path;
    struct sources_keys keys;
    struct rk_buf overrides; /* of the setting that is visited next */
};

/* The value that one layer gives a name. */
struct entry {
    const struct document_member *member;
    const struct sm_app_layer *layer;
    size_t rank; /* the lowest takes precedence */
};

static bool is_shown(const struct filter *it, const struct sm_app_layer *layer)
{
    return layer != NULL && (it->hidden >> (layer - it->layers->items) & 1) == 0;
}

/* Visits the setting with it->overrides, unless it is an empty object or a null that removes nothing. */
static bool setting_visit(const struct filter *it, struct sources_setting setting)
{
    const struct document_node *value = setting.value;
    bool is_listed = value != NULL && (value->kind != DOCUMENT_OBJECT || value->count > 0);
    struct rk_bytes rest = rk_buf_bytes(&it->overrides);
    const struct sm_app_layer *layer = NULL;
    struct rk_bytes json;

    setting.overrides = rest;
    while (value == NULL && sources_next_override(&rest, it->layers, &layer, &json)) {
        is_listed |= !rk_bytes_equal_text(json, "null");
    }
    return !is_listed || it->visit(it->context, &setting);
}

/* -- values that a hidden layer overrides -- */

static int entry_compare(const void *left, const void *right)
{
    const struct entry *a = left;
    const struct entry *b = right;
    const int order = rk_bytes_compare(a->member->key.text, b->member->key.text);

    return order != 0 ? order : (a->rank > b->rank) - (a->rank < b->rank);
}

static bool group_visit(struct filter *it, const struct entry *group, size_t count);

/* Merges the objects at the start of the group. */
static bool objects_visit(struct filter *it, const struct entry *group, size_t count)
{
    bool continues = true;
    struct rk_buf memory;

    rk_buf_init(&memory, SIZE_MAX); /* the size of the sources limits the entries */
    for (size_t i = 0; i < count && group[i].member->value.kind == DOCUMENT_OBJECT; i++) {
        for (uint32_t k = 0; k < group[i].member->value.count; k++) {
            const struct entry entry = {&group[i].member->value.members[k], group[i].layer, i};
            rk_buf_append(&memory, &entry, sizeof(entry));
        }
    }
    struct entry *entries = (void *)memory.data;
    const size_t total = memory.size / sizeof(*entries);
    if (total > 0) {
        qsort(entries, total, sizeof(*entries), entry_compare);
    }
    for (size_t first = 0, end = 0; continues && first < total; first = end) {
        const struct rk_bytes name = entries[first].member->key.text;
        while (end < total && rk_bytes_equal(entries[end].member->key.text, name)) {
            end++;
        }
        it->path.steps[it->path.count++] = (struct schema_step){.name = name};
        continues = group_visit(it, entries + first, end - first);
        it->path.count--;
    }
    rk_buf_done(&memory);
    return continues;
}

static bool group_visit(struct filter *it, const struct entry *group, size_t count)
{
    const struct document_node *value = &group->member->value;

    if (value->kind == DOCUMENT_OBJECT) {
        return it->path.count >= DOCUMENT_DEPTH_MAX || objects_visit(it, group, count);
    }
    rk_buf_reset(&it->overrides);
    for (size_t i = 1; i < count; i++) {
        sources_append_head(&it->overrides, SOURCES_OVERRIDE,
                            (uint32_t)(group[i].layer - it->layers->items));
        app_json_node(&it->overrides, &group[i].member->value);
        rk_buf_append_byte(&it->overrides, 0);
    }
    return setting_visit(
        it, (struct sources_setting){.path = &it->path,
                                     .value = value->kind != DOCUMENT_NULL ? value : NULL,
                                     .layer = group->layer,
                                     .keys = it->keys});
}

/* Visits what it->overrides merge into. They are parsed together, as the numbered members of one object. */
static bool overridden_visit(struct filter *it, const struct schema_path *path)
{
    struct entry group[2 * SM_APP_LAYERS_MAX];
    struct rk_bytes rest = rk_buf_bytes(&it->overrides);
    bool continues = true;
    struct rk_bytes json;
    struct rk_buf text;
    size_t count = 0;

    rk_buf_init(&text, SIZE_MAX);
    while (count < RK_COUNT_OF(group) &&
           sources_next_override(&rest, it->layers, &group[count].layer, &json) && json.size > 0) {
        rk_buf_append_text(&text, count > 0 ? ",\"" : "{\"");
        rk_buf_append_u64(&text, count++);
        rk_buf_append_text(&text, "\":");
        rk_buf_append(&text, json.data, json.size);
    }
    rk_buf_append_byte(&text, '}');
    struct document *values = count > 0 ? app_json_parse(rk_buf_bytes(&text)) : NULL;
    if (values != NULL) {
        for (size_t i = 0; i < count; i++) {
            group[i].member = &document_root(values)->members[i];
        }
        it->path = *path;
        continues = group_visit(it, group, count);
    }
    document_free(values);
    rk_buf_done(&text);
    return continues;
}

/* -- versions -- */

/* Whether the layer is shown, and spells the setting's name as the document does. */
static bool shows_name(const struct filter *it, const struct sm_app_layer *layer,
                       const struct sources_setting *setting)
{
    return is_shown(it, layer) && (setting->respelled >> (layer - it->layers->items) & 1) == 0;
}

static bool setting_filter(void *context, const struct sources_setting *setting)
{
    struct filter *it = context;
    const bool is_spring = setting->keys.layers != NULL;
    bool is_name_shown = setting->is_defined || shows_name(it, setting->layer, setting);
    struct rk_bytes rest = setting->overrides;
    const struct sm_app_layer *layer = NULL;
    struct rk_bytes json;

    rk_buf_reset(&it->overrides);
    for (struct rk_bytes from = rest; sources_next_override(&rest, it->layers, &layer, &json);
         from = rest) {
        if (is_shown(it, layer)) {
            rk_buf_append(&it->overrides, from.data, from.size - rest.size);
        }
        is_name_shown |= shows_name(it, layer, setting);
    }
    if (!is_name_shown || (is_spring && spring_joins_layers(setting->path->steps[0].name))) {
        return true;
    }
    it->keys = setting->keys;
    return is_shown(it, setting->layer) || setting->is_defined
               ? setting_visit(it, *setting)
               : overridden_visit(it, setting->path);
}

void app_partial_visit(struct app_partial partial,
                       bool (*visit)(void *context, const struct sources_setting *setting),
                       void *context)
{
    const struct sm_app_version *version = partial.version;
    struct filter it = {
        .layers = &version->layers, .hidden = partial.hidden, .visit = visit, .context = context};
    struct document *document = app_json_parse(version->document);

    rk_buf_init(&it.overrides, SIZE_MAX); /* a part of the sources */
    if (document != NULL) {
        sources_visit(document_root(document), version->sources, it.layers, setting_filter, &it);
    }
    rk_buf_done(&it.overrides);
    document_free(document);
}

/* -- differences -- */

struct values {
    const struct app_paths *paths;
    uint64_t *digests; /* for each path */
    struct rk_buf path;
};

/* A string that the schema converts to an object is one setting with several paths. */
static bool digests_take(void *context, const struct sources_setting *setting)
{
    struct values *it = context;

    rk_buf_reset(&it->path);
    app_path_append_steps(&it->path, setting->path);
    const struct rk_bytes parent = rk_buf_bytes(&it->path);
    const struct app_path *first = app_paths_below(it->paths, parent);
    for (size_t i = first != NULL ? (size_t)(first - it->paths->at) : SIZE_MAX;
         i < it->paths->count && rk_bytes_has_prefix(it->paths->at[i].path, parent); i++) {
        const struct rk_bytes path = it->paths->at[i].path;
        const struct rk_bytes rest = {path.data + parent.size, path.size - parent.size};
        const uint64_t digest = app_path_digest(setting->value, rest);
        it->digests[i] = digest != APP_DIGEST_NO_PARENT ? digest : APP_DIGEST_MISSING;
    }
    return true;
}

static const uint64_t *digests_of(struct app_partial partial, struct app_paths *paths)
{
    const size_t size = paths->count * sizeof(uint64_t);
    struct values it = {.paths = paths,
                        .digests = memset(arena_alloc(&paths->arena, size), 0, size)};

    rk_buf_init(&it.path, SIZE_MAX);
    app_partial_visit(partial, digests_take, &it);
    rk_buf_done(&it.path);
    return it.digests;
}

void app_partial_keep_changed(struct app_partial a, struct app_partial b, struct app_paths *paths)
{
    struct app_paths changed;

    if (paths->count == 0) {
        return;
    }
    const uint64_t *before = digests_of(a, paths);
    const uint64_t *after = digests_of(b, paths);
    app_paths_init(&changed);
    for (size_t i = 0; i < paths->count; i++) {
        if (before[i] != after[i]) {
            app_paths_add(&changed, paths->at[i].path, NULL, 0);
        }
    }
    app_paths_done(paths);
    *paths = changed;
}
