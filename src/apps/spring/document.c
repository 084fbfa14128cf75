/* document.c -- writes the settings as a document with its sources. */
#include <stdlib.h>

#include "apps/json.h"
#include "apps/sources.h"
#include "apps/spring/property.h"
#include "base/heap.h"
#include "settings/quote.h"

/* What the sources record, besides the layer of each value. Each level includes the lower ones. */
enum detail { DETAIL_NONE, DETAIL_KEYS, DETAIL_OVERRIDES, DETAIL_VALUES };

static bool document_write(struct merger *merger, const struct spring_setting *settings,
                           size_t count)
{
    struct rk_buf *out = &merger->result->document;

    rk_buf_append_byte(out, '{');
    for (size_t i = 0; i < count && !out->overflowed; i++) {
        rk_buf_append_text(out, i > 0 ? "," : "");
        quote_json(out, settings[i].name);
        rk_buf_append_byte(out, ':');
        app_json_node(out, settings[i].node);
    }
    rk_buf_append_byte(out, '}');
    return out->overflowed ? merger_fail(merger, SM_APP_LIMIT, rk_bytes_of(""), NULL,
                                         "the merged document is larger than %d KiB",
                                         SM_APP_DOCUMENT_SIZE_MAX >> 10)
                           : merger_spend(merger, out->size / 2);
}

static void keys_record(const struct merger *merger, const struct spring_value *value)
{
    struct rk_buf *out = &merger->result->sources;

    for (size_t i = 0; i < value->count && value->properties->layer < SM_APP_LAYERS_MAX; i++) {
        const struct property *property = &value->properties[i];
        const uint32_t skipped = merger->definition->layers.items[property->layer].name.size;
        if (property->key.size == skipped) {
            return; /* a file */
        }
        sources_append_head(out, SOURCES_KEY, property->layer);
        rk_buf_append(out, property->key.data + skipped, property->key.size - skipped);
        rk_buf_append_byte(out, 0);
    }
}

static void source_record(const struct merger *merger, const struct spring_setting *setting,
                          enum detail detail)
{
    const struct spring_value *value = setting->value;
    uint64_t respelled = 0;
    struct rk_buf *out = &merger->result->sources;
    const uint32_t layer = value->properties->layer;
    const struct spring_value *overridden = detail >= DETAIL_OVERRIDES ? value->overridden : NULL;

    sources_append_head(out, layer < SM_APP_LAYERS_MAX ? SOURCES_VALUE : SOURCES_DEFINED,
                        layer % SM_APP_LAYERS_MAX);
    for (; overridden != NULL; overridden = overridden->overridden) {
        sources_append_head(out, SOURCES_OVERRIDE, overridden->properties->layer);
        if (detail == DETAIL_VALUES) {
            app_json_node(out, &overridden->node);
        }
        rk_buf_append_byte(out, 0);
    }
    for (; value != NULL && detail >= DETAIL_KEYS;
         value = detail >= DETAIL_OVERRIDES ? value->overridden : NULL) {
        keys_record(merger, value);
        respelled |= (UINT64_C(1) << value->properties->layer) & ~setting->layers;
    }
    for (uint32_t i = 0; i < merger->definition->layers.count; i++) {
        if ((respelled >> i & 1) != 0) {
            sources_append_head(out, SOURCES_RESPELLED, i);
        }
    }
}

static void sources_write(const struct merger *merger, const struct spring_setting *settings,
                          size_t count)
{
    struct rk_buf *out = &merger->result->sources;
    int detail = DETAIL_VALUES;

    do {
        rk_buf_reset(out);
        rk_buf_append_byte(out, SOURCES_SPRING);
        for (size_t i = 0; i < count && !out->overflowed; i++) {
            source_record(merger, &settings[i], (enum detail)detail);
        }
    } while (out->overflowed && detail-- > DETAIL_NONE);
}

static bool validate(struct merger *merger, const struct spring_setting *settings, size_t count)
{
    struct schema_violation *violation = &merger->result->violation;
    const enum rk_status status = spring_validate(
        merger->schema, rk_buf_bytes(&merger->result->document), &merger->trial->budget, violation);
    struct property origin = {.layer = 0};

    if (status == RK_OK) {
        return true;
    }
    if (status == RK_INVALID && violation->line >= 2 && violation->line - 2 < count) {
        origin = *settings[violation->line - 2].value->properties;
    }
    violation->line = origin.value.line;
    violation->column = origin.value.column;
    return merger_fail_with(merger, status == RK_INVALID ? SM_APP_SCHEMA : SM_APP_LIMIT,
                            origin.key);
}

bool spring_combine(struct merger *merger, bool has_sources)
{
    struct rk_buf list;

    rk_buf_init(&list, SIZE_MAX); /* the budget limits its size */
    const bool is_resolved = spring_profiles_apply(merger) && spring_resolve(merger, &list);
    struct spring_setting *settings = (void *)list.data;
    const size_t count = list.size / sizeof(*settings);
    const bool is_valid = is_resolved && spring_imports_join(merger, settings, count) &&
                          document_write(merger, settings, count) &&
                          (merger->schema == NULL || validate(merger, settings, count));
    /* Even without sources, their first byte must tell app_compose() which rules apply. */
    sources_write(merger, settings, is_valid && has_sources ? count : 0);
    rk_buf_done(&list);
    return is_valid;
}

struct spelling {
    struct rk_bytes name;
    uint64_t digest;
};

static int spelling_compare(const void *left, const void *right)
{
    const struct spelling *a = left;
    const struct spelling *b = right;
    const int order = spring_name_compare(a->name, b->name);

    return order != 0 ? order : (a->digest > b->digest) - (a->digest < b->digest);
}

size_t spring_conflicts_count(struct rk_bytes document)
{
    struct document *parsed = app_json_parse(document);
    size_t count = 0;

    if (parsed == NULL) {
        return 0;
    }
    const struct document_node *root = document_root(parsed);
    struct spelling *all = rk_heap_zalloc((size_t)root->count + 1, sizeof(*all));
    for (uint32_t i = 0; i < root->count; i++) {
        all[i] = (struct spelling){root->members[i].key.text,
                                   app_path_digest(&root->members[i].value, rk_bytes_of(""))};
    }
    qsort(all, root->count, sizeof(*all), spelling_compare);
    for (uint32_t i = 1; i < root->count; i++) {
        count += all[i - 1].digest != all[i].digest &&
                 spring_name_compare(all[i - 1].name, all[i].name) == 0;
    }
    rk_heap_free(all);
    document_free(parsed);
    return count;
}
