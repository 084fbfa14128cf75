#include "apps/joined.h"

#include "apps/json.h"
#include "apps/spring/spring.h"
#include "base/equal.h"

enum { COMPARED_PARTS_MAX = 64 }; /* further parts count as changed, which bounds the work */

static const struct app_source *source_of(const struct app_content *content, struct rk_bytes path)
{
    const struct app_path *found = app_paths_find(&content->sources, path);

    return found != NULL ? found->item : NULL;
}

static bool is_joined(const struct app_content *content, struct rk_bytes path)
{
    const struct app_source *source = source_of(content, path);
    struct rk_buf name;

    if (source == NULL || source->overrides.size == 0 ||
        !sources_are_spring(content->stored_sources)) {
        return false;
    }
    rk_buf_init(&name, SIZE_MAX);
    app_path_print(&name, path);
    const bool joins = spring_joins_layers(rk_buf_bytes(&name));
    rk_buf_done(&name);
    return joins;
}

/* Whether the layer gives the setting this part, or any part if `json` is NULL. */
static bool has_part(const struct app_content *content, struct rk_bytes path,
                     const struct sm_app_layer *wanted, const struct rk_bytes *json)
{
    const struct app_source *source = source_of(content, path);
    struct rk_buf whole;

    if (source == NULL) {
        return false;
    }
    rk_buf_init(&whole, SIZE_MAX);
    app_json_node(&whole, app_path_value(content->root, path));
    const struct sm_app_layer *layer = &content->layers->items[source->layer];
    struct rk_bytes part = rk_buf_bytes(&whole);
    struct rk_bytes rest = source->overrides;
    bool is_found = false;
    do {
        is_found = rk_bytes_equal(layer->name, wanted->name) &&
                   (json == NULL || (json->size > 0 && rk_bytes_equal(part, *json)));
    } while (!is_found && sources_next_override(&rest, content->layers, &layer, &part));
    rk_buf_done(&whole);
    return is_found;
}

static uint64_t bit_of(const struct sm_app_layers *layers, const struct sm_app_layer *layer)
{
    uint32_t place = 0;

    while (place < layers->count && !rk_bytes_equal(layers->items[place].name, layer->name)) {
        place++;
    }
    return UINT64_C(1) << place;
}

uint64_t app_joined_changes(const struct app_content *content, const struct app_content *other,
                            struct rk_bytes path, const struct sm_app_layers *layers)
{
    const struct app_source *source = source_of(content, path);
    struct rk_bytes json;

    if (source == NULL || !(is_joined(content, path) || is_joined(other, path))) {
        return 0;
    }
    const struct sm_app_layer *layer = &content->layers->items[source->layer];
    uint64_t changes = has_part(other, path, layer, NULL) ? 0 : bit_of(layers, layer);
    struct rk_bytes rest = source->overrides;
    for (uint32_t i = 0; sources_next_override(&rest, content->layers, &layer, &json); i++) {
        if (i >= COMPARED_PARTS_MAX || !has_part(other, path, layer, &json)) {
            changes |= bit_of(layers, layer);
        }
    }
    return changes;
}
