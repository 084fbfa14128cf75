#include "apps/compose.h"

#include "acl/secret_prefixes.h"
#include "apps/json.h"
#include "apps/order.h"
#include "apps/spring/spring.h"
#include "base/equal.h"
#include "base/heap.h"
#include "settings/quote.h"

static bool source_add(void *context, const struct sources_setting *setting)
{
    struct app_content *content = context;
    struct app_source source = {.overrides = setting->overrides,
                                .keys = setting->keys,
                                .respelled = setting->respelled,
                                .is_defined = setting->is_defined};
    struct rk_buf text;

    if (setting->layer == NULL && !setting->is_defined) {
        return true;
    }
    rk_buf_init(&text, SIZE_MAX);
    if (setting->layer != NULL) {
        sources_append_key_of(&text, setting->layer, setting);
        source.layer = (uint32_t)(setting->layer - content->layers->items);
        source.key = arena_copy(&content->sources.arena, rk_buf_bytes(&text));
    }
    rk_buf_reset(&text);
    app_path_append_steps(&text, setting->path);
    app_paths_add(setting->value != NULL ? &content->sources : &content->removals,
                  rk_buf_bytes(&text), &source, sizeof(source));
    rk_buf_done(&text);
    return true;
}

bool app_source_is_secret(const struct app_source *source, struct rk_bytes prefixes)
{
    struct sources_keys keys = source->keys;
    struct rk_bytes end;
    struct rk_buf key;

    if (source->key.size > 0 || source->is_defined) {
        return !source->is_defined && secret_prefixes_match(prefixes, source->key) > 0;
    }
    const struct sm_app_layer *layer = &keys.layers->items[source->layer];
    bool is_secret = keys.rest.size == 0 && secret_prefixes_overlap(prefixes, layer->name);
    rk_buf_init(&key, SIZE_MAX);
    while (!is_secret && sources_next_key(&keys, layer, &end)) {
        rk_buf_reset(&key);
        rk_buf_append(&key, layer->name.data, layer->name.size);
        rk_buf_append(&key, end.data, end.size);
        is_secret = secret_prefixes_match(prefixes, rk_buf_bytes(&key)) > 0;
    }
    rk_buf_done(&key);
    return is_secret;
}

void app_content_open(const struct sm_app_version *version, struct app_content *ret)
{
    *ret = (struct app_content){.layers = &version->layers,
                                .stored_document = version->document,
                                .stored_sources = version->sources,
                                .document = app_json_parse(version->document)};
    app_paths_init(&ret->sources);
    app_paths_init(&ret->removals);
    if (ret->document != NULL) {
        ret->root = document_root(ret->document);
        sources_visit(ret->root, version->sources, ret->layers, source_add, ret);
        app_paths_sort(&ret->sources);
        app_paths_sort(&ret->removals);
    }
}

void app_content_close(struct app_content *content)
{
    app_paths_done(&content->sources);
    app_paths_done(&content->removals);
    document_free(content->document);
}

enum side { BASE, OTHER };

struct composer {
    const struct app_content *sides[2];
    const struct app_paths *taken;
    struct rk_buf *document;
    struct rk_buf *sources;
    struct sm_app_layers *layers;
    struct rk_buf path;
    bool has_overrides;
    bool has_too_many_layers;
};

static uint32_t layer_adopt(struct composer *it, const struct sm_app_layer *layer)
{
    struct sm_app_layers *layers = it->layers;
    uint32_t place = 0;

    while (place < layers->count && !rk_bytes_equal(layers->items[place].name, layer->name)) {
        place++;
    }
    if (place == SM_APP_LAYERS_MAX) {
        it->has_too_many_layers = true;
        return 0;
    }
    if (place == layers->count) {
        layers->items[layers->count++] = *layer;
    }
    layers->items[place].is_mixed = true;
    return place;
}

static struct app_source source_of(const struct composer *it, enum side side)
{
    const struct app_paths *sources = &it->sides[side]->sources;
    const struct app_path *found = app_paths_above(sources, rk_buf_bytes(&it->path));

    found = found != NULL ? found : app_paths_below(sources, rk_buf_bytes(&it->path));
    if (found == NULL) {
        return (struct app_source){.layer = 0};
    }
    struct app_source source = *(const struct app_source *)found->item;
    if (side == OTHER || !it->has_overrides || found->path.size != it->path.size) {
        source.overrides.size = 0;
    }
    return source;
}

/* Copies the keys and the spelling of a setting's own layer, which has the index `place` in the result. */
static void keys_write(struct composer *it, struct app_source source, uint32_t place)
{
    struct rk_bytes key;

    while (it->has_overrides && source.keys.layers != NULL && !source.is_defined &&
           sources_next_key(&source.keys, &source.keys.layers->items[source.layer], &key)) {
        sources_append_head(it->sources, SOURCES_KEY, place);
        rk_buf_append(it->sources, key.data, key.size);
        rk_buf_append_byte(it->sources, 0);
    }
    if (it->has_overrides && (source.respelled >> source.layer & 1) != 0) {
        sources_append_head(it->sources, SOURCES_RESPELLED, place);
    }
}

static void setting_write(struct composer *it, const struct document_node *value, enum side side)
{
    const struct app_source source = source_of(it, side);
    const struct app_source base = side == BASE ? source : source_of(it, BASE);
    const uint32_t place = side == BASE || source.is_defined
                               ? source.layer
                               : layer_adopt(it, &it->sides[OTHER]->layers->items[source.layer]);

    app_json_node(it->document, value);
    sources_append_head(it->sources, source.is_defined ? SOURCES_DEFINED : SOURCES_VALUE, place);
    /* A taken value overrides the same values as the one that it replaces in its layer. */
    if (side == BASE ||
        (source.key.size > 0 && rk_bytes_equal(source.key, base.key) && place == base.layer)) {
        rk_buf_append(it->sources, base.overrides.data, base.overrides.size);
        rk_buf_append(it->sources, base.keys.rest.data,
                      it->has_overrides ? base.keys.rest.size : 0);
    } else {
        keys_write(it, source, place);
    }
}

static bool object_write(struct composer *it, struct app_pair pair, enum side side);

/* A taken value keeps the record that it overrides a .env layer, because that decides the name of its variable. */
static void env_override_keep(struct composer *it, size_t start)
{
    const struct app_content *other = it->sides[OTHER];
    const struct app_path *found = app_paths_find(&other->sources, rk_buf_bytes(&it->path));
    const struct sm_app_layer *layer =
        found != NULL
            ? sources_find_env(((const struct app_source *)found->item)->overrides, other->layers)
            : NULL;
    const bool has_only_head = it->sources->size == start + 1;

    if (layer != NULL && has_only_head && it->has_overrides) {
        sources_append_head(it->sources, SOURCES_OVERRIDE, layer_adopt(it, layer));
        rk_buf_append_byte(it->sources, 0);
    }
}

/* Returns false if the result lacks this member. */
static bool value_write(struct composer *it, const struct app_pair *pair, enum side side)
{
    const struct app_path *taken = app_paths_below(it->taken, rk_buf_bytes(&it->path));
    const bool is_split = taken != NULL && taken->path.size > it->path.size;

    if (taken != NULL && !is_split) {
        side = OTHER;
        it->layers->items[source_of(it, BASE).layer].is_mixed |= pair->values[BASE] != NULL;
    }
    const struct document_node *value = pair->values[side];
    if (!is_split && value == NULL) {
        return false;
    }
    if (!is_split && (value->kind != DOCUMENT_OBJECT ||
                      app_paths_find(&it->sides[side]->sources, rk_buf_bytes(&it->path)) != NULL)) {
        const size_t start = it->sources->size;
        setting_write(it, value, side);
        if (side == OTHER) {
            env_override_keep(it, start);
        }
        return true;
    }
    sources_append_head(it->sources, SOURCES_OBJECT, 0);
    const bool has_members = object_write(
        it, (struct app_pair){.objects = {pair->values[BASE], pair->values[OTHER]}}, side);
    sources_append_head(it->sources, SOURCES_END, 0);
    return has_members || !is_split || pair->values[OTHER] != NULL;
}

/* Returns whether the object has members. */
static bool object_write(struct composer *it, struct app_pair pair, enum side side)
{
    const size_t parent_size = it->path.size;
    bool has_members = false;
    size_t count = 0;
    struct app_pair *steps = app_order_arrange(pair, &it->path, it->taken, &count);

    rk_buf_append_byte(it->document, '{');
    for (size_t i = 0; i < count; i++) {
        const size_t document_size = it->document->size;
        const size_t sources_size = it->sources->size;
        rk_buf_append_text(it->document, has_members ? "," : "");
        quote_json(it->document, steps[i].name);
        rk_buf_append_byte(it->document, ':');
        app_path_append(&it->path, steps[i].name);
        if (value_write(it, &steps[i], side)) {
            has_members = true;
        } else {
            it->document->size = document_size;
            it->sources->size = sources_size;
        }
        it->path.size = parent_size;
    }
    rk_heap_free(steps);
    rk_buf_append_byte(it->document, '}');
    return has_members;
}

static void document_write(struct composer *it, bool has_overrides)
{
    it->has_overrides = has_overrides;
    rk_buf_reset(it->document);
    rk_buf_reset(it->sources);
    rk_buf_append_byte(it->sources, sources_are_spring(it->sides[BASE]->stored_sources)
                                        ? SOURCES_SPRING
                                        : SOURCES_VERSION);
    (void)object_write(
        it, (struct app_pair){.objects = {it->sides[BASE]->root, it->sides[OTHER]->root}}, BASE);
}

static void consistency_check(const struct app_content *base, const struct app_content *other,
                              struct app_merge *merge, struct sm_app_layers *layers)
{
    const struct rk_bytes document = rk_buf_bytes(&merge->document);
    const bool is_spring = sources_are_spring(base->stored_sources);

    if (is_spring == sources_are_spring(other->stored_sources)) {
        const size_t count = is_spring ? spring_conflicts_count(document) : 0;
        if (count > 0 && count > spring_conflicts_count(base->stored_document) &&
            count > spring_conflicts_count(other->stored_document)) {
            app_merge_fail(merge, SM_APP_SCHEMA,
                           "two spellings of a name would have different values");
        }
    } else if (rk_bytes_equal(document, other->stored_document)) {
        rk_buf_reset(&merge->sources);
        rk_buf_append(&merge->sources, other->stored_sources.data, other->stored_sources.size);
        *layers = *other->layers;
    } else {
        app_merge_fail(merge, SM_APP_SCHEMA, "the document would mix two kinds of merge rules");
    }
}

void app_compose(const struct app_content *base, const struct app_content *other,
                 const struct app_paths *taken, struct app_merge *ret,
                 struct sm_app_layers *ret_layers)
{
    struct composer it = {.sides = {base, other},
                          .taken = taken,
                          .document = &ret->document,
                          .sources = &ret->sources,
                          .layers = ret_layers};

    app_merge_init(ret);
    *ret_layers = *base->layers;
    rk_buf_init(&it.path, SIZE_MAX);
    document_write(&it, true);
    if (ret->sources.overflowed) {
        document_write(&it, false);
    }
    rk_buf_done(&it.path);
    if (it.has_too_many_layers || ret->document.overflowed) {
        app_merge_fail(ret, SM_APP_LIMIT,
                       it.has_too_many_layers ? "the version would have too many layers"
                                              : "the document would be too large");
    } else {
        consistency_check(base, other, ret, ret_layers);
    }
}
