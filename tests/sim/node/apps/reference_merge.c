/* reference_merge.c -- merges the layers that authors.c writes, with Jansson and without any code of src/apps. */
#include <jansson.h>

#include "base/assert.h"
#include "sim/node/apps/internal.h"

uint64_t content_hash(struct rk_bytes document)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (uint32_t i = 0; i < document.size; i++) {
        hash = (hash ^ document.data[i]) * UINT64_C(0x100000001b3);
    }
    return hash == 0 ? 1 : hash;
}

static json_t *object_at(json_t *parent, const char *name)
{
    if (!json_is_object(json_object_get(parent, name))) {
        (void)json_object_set_new(parent, name, json_object());
    }
    return json_object_get(parent, name);
}

/* RFC 7396, section 2. */
static void merge_patch(json_t *target, json_t *patch)
{
    for (void *at = json_object_iter(patch); at != NULL; at = json_object_iter_next(patch, at)) {
        const char *name = json_object_iter_key(at);
        json_t *value = json_object_iter_value(at);
        if (json_is_null(value)) {
            (void)json_object_del(target, name);
        } else if (json_is_object(value)) {
            merge_patch(object_at(target, name), value);
        } else {
            (void)json_object_set(target, name, value);
        }
    }
}

static bool merge_folder(const struct sm_root *root, const struct sm_app_layer *layer,
                         json_t *document)
{
    struct sm_kv_cursor cursor;
    struct sm_kv_entry entry;
    bool has_keys = false;

    for (sm_kv_cursor_init(&cursor, root, layer->name); sm_kv_cursor_next(&cursor, &entry);) {
        char key[PATH_SIZE] = "";
        rk_bytes_copy(key, entry.key);
        char *name = key + layer->name.size;
        json_t *parent = document;
        for (char *slash = strchr(name, '/'); slash != NULL; slash = strchr(name, '/')) {
            *slash = '\0';
            parent = object_at(parent, name);
            name = slash + 1;
        }
        (void)json_object_set_new(parent, name,
                                  json_stringn((const char *)entry.value.data, entry.value.size));
        has_keys = true;
    }
    return has_keys || layer->is_optional;
}

/* The authors write YAML in its JSON subset. */
static bool merge_file(const struct sm_root *root, const struct sm_app_layer *layer,
                       json_t *document)
{
    struct sm_kv_entry entry;

    if (!sm_kv_get(root, layer->name, &entry)) {
        return layer->is_optional;
    }
    json_t *patch = json_loadb((const char *)entry.value.data, entry.value.size, 0, NULL);
    if (patch == NULL) {
        return false;
    }
    merge_patch(document, patch);
    json_decref(patch);
    return true;
}

uint64_t reference_merge(const struct sm_root *root, const struct sm_app_layers *layers)
{
    json_t *document = json_object();
    char text[512] = "";
    bool is_valid = true;

    for (uint32_t i = 0; i < layers->count && is_valid; i++) {
        const struct sm_app_layer *layer = &layers->items[i];
        is_valid = sm_app_layer_is_folder(layer->name) ? merge_folder(root, layer, document)
                                                       : merge_file(root, layer, document);
    }
    const size_t size = json_dumpb(document, text, sizeof(text), JSON_COMPACT | JSON_SORT_KEYS);
    RK_ASSERT(size < sizeof(text));
    json_decref(document);
    return is_valid ? content_hash(bytes_of(text)) : 0;
}
