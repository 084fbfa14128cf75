#include "apps/sources.h"

#include "base/le.h"
#include "base/text/json_check.h"
#include "settings/settings.h"

_Static_assert(SM_APP_LAYERS_MAX <= 1 << SOURCES_LAYER_BITS, "a head holds the index of any layer");

void sources_append_head(struct rk_buf *sources, enum sources_kind kind, uint32_t layer)
{
    rk_buf_append_byte(sources, (uint8_t)((uint32_t)kind << SOURCES_LAYER_BITS | layer));
}

void sources_append_name(struct rk_buf *sources, struct rk_bytes name)
{
    uint8_t size[sizeof(uint32_t)];

    rk_le_put_u32(size, name.size);
    rk_buf_append(sources, size, sizeof(size));
    rk_buf_append(sources, name.data, name.size);
}

void sources_append_key(struct rk_buf *out, const struct sm_app_layer *layer,
                        const struct schema_path *path)
{
    const struct rk_bytes name = layer->name;

    rk_buf_append(out, name.data, name.size);
    for (uint32_t i = 0; name.size > 0 && name.data[name.size - 1] == '/' && i < path->count; i++) {
        rk_buf_append_text(out, i > 0 ? "/" : "");
        rk_buf_append(out, path->steps[i].name.data, path->steps[i].name.size);
    }
}

static struct rk_bytes bytes_take(struct rk_bytes *rest, uint32_t size)
{
    const struct rk_bytes taken = {.data = rest->data, .size = size};

    *rest = (struct rk_bytes){.data = rest->data + size, .size = rest->size - size};
    return taken;
}

/* Takes the next head if it is of this kind, and returns its layer. Otherwise returns NULL. */
static const struct sm_app_layer *head_take(struct rk_bytes *rest, enum sources_kind kind,
                                            const struct sm_app_layers *layers)
{
    const uint32_t layer = rest->size > 0 ? *rest->data % (1U << SOURCES_LAYER_BITS) : UINT32_MAX;

    if (layer >= layers->count || *rest->data >> SOURCES_LAYER_BITS != (int)kind) {
        return NULL;
    }
    (void)bytes_take(rest, 1);
    return &layers->items[layer];
}

static bool string_take(struct rk_bytes *rest, enum sources_kind kind,
                        const struct sm_app_layers *layers, const struct sm_app_layer **ret_layer,
                        struct rk_bytes *ret)
{
    *ret_layer = head_take(rest, kind, layers);
    const uint8_t *end = *ret_layer != NULL ? memchr(rest->data, 0, rest->size) : NULL;
    if (end == NULL) {
        return false;
    }
    *ret = bytes_take(rest, (uint32_t)(end - rest->data));
    (void)bytes_take(rest, 1);
    return true;
}

bool sources_next_override(struct rk_bytes *rest, const struct sm_app_layers *layers,
                           const struct sm_app_layer **ret_layer, struct rk_bytes *ret_json)
{
    struct rk_json_fault fault;

    if (!string_take(rest, SOURCES_OVERRIDE, layers, ret_layer, ret_json)) {
        return false;
    }
    if (rk_json_check(*ret_json, DOCUMENT_DEPTH_MAX, ret_json, &fault) != RK_OK) {
        ret_json->size = 0;
    }
    return true;
}

bool app_layer_is_env(const struct sm_app_layer *layer)
{
    return settings_format_or(layer->format, layer->name) == SETTINGS_ENV;
}

const struct sm_app_layer *sources_find_env(struct rk_bytes overrides,
                                            const struct sm_app_layers *layers)
{
    const struct sm_app_layer *layer = NULL;
    struct rk_bytes json;

    while (string_take(&overrides, SOURCES_OVERRIDE, layers, &layer, &json)) {
        if (app_layer_is_env(layer)) {
            return layer;
        }
    }
    return NULL;
}

bool sources_next_key(struct sources_keys *keys, const struct sm_app_layer *layer,
                      struct rk_bytes *ret)
{
    const struct sm_app_layer *found = NULL;
    struct rk_bytes key;

    while (keys->layers != NULL &&
           string_take(&keys->rest, SOURCES_KEY, keys->layers, &found, &key)) {
        if (found == layer) {
            *ret = key;
            return true;
        }
    }
    return false;
}

void sources_append_key_of(struct rk_buf *out, const struct sm_app_layer *layer,
                           const struct sources_setting *setting)
{
    struct sources_keys keys = setting->keys;
    struct rk_bytes first;
    struct rk_bytes second;

    if (layer == NULL) {
        rk_buf_append_text(out, setting->is_defined ? "(profile)" : "");
    } else if (keys.layers == NULL || !sm_app_layer_is_folder(layer->name)) {
        sources_append_key(out, layer, setting->path);
    } else if (sources_next_key(&keys, layer, &first) && !sources_next_key(&keys, layer, &second)) {
        rk_buf_append(out, layer->name.data, layer->name.size);
        rk_buf_append(out, first.data, first.size);
    }
}

struct walk {
    bool is_spring;
    struct rk_bytes rest;
    const struct sm_app_layers *layers;
    bool (*visit)(void *context, const struct sources_setting *setting);
    void *context;
    struct schema_path path;
};

static bool setting_visit(struct walk *walk, const struct document_node *value,
                          const struct sm_app_layer *layer)
{
    const bool is_defined =
        layer == NULL && head_take(&walk->rest, SOURCES_DEFINED, walk->layers) != NULL;
    struct sources_setting setting = {.is_defined = is_defined,
                                      .path = &walk->path,
                                      .value = value,
                                      .layer = layer,
                                      .overrides = walk->rest};
    struct rk_bytes json;

    while (string_take(&walk->rest, SOURCES_OVERRIDE, walk->layers, &layer, &json)) {
    }
    setting.overrides.size -= walk->rest.size;
    setting.keys = (struct sources_keys){walk->is_spring ? walk->layers : NULL, walk->rest};
    while (string_take(&walk->rest, SOURCES_KEY, walk->layers, &layer, &json)) {
    }
    while ((layer = head_take(&walk->rest, SOURCES_RESPELLED, walk->layers)) != NULL) {
        setting.respelled |= 1U << (layer - walk->layers->items);
    }
    setting.keys.rest.size -= walk->rest.size;
    return walk->visit(walk->context, &setting);
}

static bool removals_visit(struct walk *walk)
{
    struct rk_bytes *rest = &walk->rest;
    bool continues = true;

    while (continues) {
        const struct sm_app_layer *layer = head_take(rest, SOURCES_REMOVED, walk->layers);
        if (layer == NULL) {
            break;
        }
        if (rest->size < sizeof(uint32_t) ||
            rk_le_u32(rest->data) > rest->size - sizeof(uint32_t)) {
            rest->size = 0;
            break;
        }
        const uint32_t size = rk_le_u32(bytes_take(rest, sizeof(uint32_t)).data);
        walk->path.steps[walk->path.count++] = (struct schema_step){.name = bytes_take(rest, size)};
        continues = setting_visit(walk, NULL, layer);
        walk->path.count--;
    }
    return continues;
}

static bool object_visit(struct walk *walk, const struct document_node *object);

static bool value_visit(struct walk *walk, const struct document_node *value)
{
    const struct sm_app_layer *layer = head_take(&walk->rest, SOURCES_VALUE, walk->layers);

    if (layer != NULL || (walk->is_spring && value->kind != DOCUMENT_OBJECT)) {
        return setting_visit(walk, value, layer);
    }
    if (value->kind == DOCUMENT_OBJECT) {
        layer = head_take(&walk->rest, SOURCES_OBJECT, walk->layers);
    }
    if (layer == NULL) {
        walk->rest.size = 0;
    }
    if ((value->kind != DOCUMENT_OBJECT || value->count == 0) &&
        !setting_visit(walk, value, layer)) {
        return false;
    }
    if (value->kind == DOCUMENT_OBJECT && !object_visit(walk, value)) {
        return false;
    }
    (void)head_take(&walk->rest, SOURCES_END, walk->layers);
    return true;
}

static bool object_visit(struct walk *walk, const struct document_node *object)
{
    bool continues = removals_visit(walk);

    for (uint32_t i = 0; continues && i < object->count; i++) {
        const struct document_member *member = &object->members[i];
        walk->path.steps[walk->path.count++] = (struct schema_step){.name = member->key.text};
        continues = value_visit(walk, &member->value);
        walk->path.count--;
        continues = continues && removals_visit(walk);
    }
    return continues;
}

void sources_visit(const struct document_node *root, struct rk_bytes sources,
                   const struct sm_app_layers *layers,
                   bool (*visit)(void *context, const struct sources_setting *setting),
                   void *context)
{
    struct walk walk = {.is_spring = sources_are_spring(sources),
                        .layers = layers,
                        .visit = visit,
                        .context = context};

    if (sources.size > 0 && (*bytes_take(&sources, 1).data == SOURCES_VERSION || walk.is_spring)) {
        walk.rest = sources;
    }
    (void)object_visit(&walk, root);
}
