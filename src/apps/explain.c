#include "apps/explain.h"

#include "apps/json.h"
#include "apps/sources.h"

struct explanation {
    const struct sm_app_layers *layers;
    struct rk_json *json;
    struct rk_buf text; /* the value of the next field */
};

static void text_flush(struct explanation *explanation, const char *name)
{
    rk_json_name(explanation->json, name);
    (void)rk_json_bytes(explanation->json, rk_buf_bytes(&explanation->text));
    rk_buf_reset(&explanation->text);
}

static void path_render(struct explanation *explanation, const struct schema_path *path)
{
    struct rk_buf *text = &explanation->text;

    for (uint32_t i = 0; i < path->count; i++) {
        rk_buf_append_text(text, i > 0 ? "." : "");
        rk_buf_append(text, path->steps[i].name.data, path->steps[i].name.size);
    }
    text_flush(explanation, "Path");
    for (uint32_t i = 0; i < path->count; i++) {
        const struct rk_bytes name = path->steps[i].name;
        rk_buf_append_byte(text, '/');
        for (uint32_t k = 0; k < name.size; k++) {
            if (name.data[k] == '~' || name.data[k] == '/') {
                rk_buf_append_text(text, name.data[k] == '~' ? "~0" : "~1");
            } else {
                rk_buf_append_byte(text, name.data[k]);
            }
        }
    }
    text_flush(explanation, "Pointer");
}

static void layer_render(struct explanation *explanation, const struct sm_app_layer *layer,
                         const struct sources_setting *setting)
{
    if (layer != NULL) {
        rk_buf_append(&explanation->text, layer->name.data, layer->name.size);
    }
    text_flush(explanation, "Layer");
    sources_append_key_of(&explanation->text, layer, setting);
    text_flush(explanation, "Key");
}

static void value_render(struct rk_json *json, struct rk_bytes value)
{
    if (value.size > 0) {
        rk_json_name(json, "Value");
        rk_json_number(json, value); /* copies any JSON text */
    }
}

static bool setting_render(void *context, const struct sources_setting *setting)
{
    struct explanation *explanation = context;
    struct rk_json *json = explanation->json;
    struct rk_bytes overrides = setting->overrides;
    const struct sm_app_layer *layer = NULL;
    struct rk_bytes value;

    rk_json_object_begin(json);
    path_render(explanation, setting->path);
    if (setting->value != NULL) {
        app_json_node(&explanation->text, setting->value);
        value_render(json, rk_buf_bytes(&explanation->text));
        rk_buf_reset(&explanation->text);
    } else {
        rk_json_member_bool(json, "Removed", true);
    }
    layer_render(explanation, setting->layer, setting);
    rk_json_member_array_begin(json, "Overrides");
    while (sources_next_override(&overrides, explanation->layers, &layer, &value)) {
        rk_json_object_begin(json);
        layer_render(explanation, layer, setting);
        value_render(json, value);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
    rk_json_object_end(json);
    return !json->buf->overflowed;
}

void app_explain(const struct sm_app_version *version, struct rk_json *json)
{
    struct explanation explanation = {.layers = &version->layers, .json = json};
    struct document *document = app_json_parse(version->document);

    rk_buf_init(&explanation.text, SIZE_MAX); /* one name or value of the document */
    rk_json_array_begin(json);
    if (document != NULL) {
        sources_visit(document_root(document), version->sources, &version->layers, setting_render,
                      &explanation);
    }
    rk_json_array_end(json);
    rk_buf_done(&explanation.text);
    document_free(document);
}

/* -- partial explanations -- */

struct sorter {
    struct explanation explanation;
    struct rk_buf objects;  /* the rendered settings */
    struct app_paths paths; /* with a struct span each */
};

struct span {
    size_t start;
    size_t end;
};

static bool setting_collect(void *context, const struct sources_setting *setting)
{
    struct sorter *it = context;
    struct rk_buf *path = &it->explanation.text;
    struct span span = {.start = it->objects.size};

    rk_json_init(it->explanation.json, &it->objects, false);
    if (!setting_render(&it->explanation, setting)) {
        return false;
    }
    span.end = it->objects.size;
    app_path_append_steps(path, setting->path);
    app_paths_add(&it->paths, rk_buf_bytes(path), &span, sizeof(span));
    rk_buf_reset(path);
    return true;
}

/* The settings are sorted, because in the order of the layers their places would reveal the names in a hidden layer. */
void app_explain_partial(struct app_partial partial, struct rk_json *json)
{
    struct rk_json object;
    struct sorter it = {.explanation = {.layers = &partial.version->layers, .json = &object}};

    rk_buf_init(&it.explanation.text, SIZE_MAX);
    rk_buf_init(&it.objects, json->buf->size_max);
    app_paths_init(&it.paths);
    app_partial_visit(partial, setting_collect, &it);
    app_paths_sort(&it.paths);
    rk_json_array_begin(json);
    for (size_t i = 0; i < it.paths.count; i++) {
        const struct span *span = it.paths.at[i].item;
        rk_json_number(json, (struct rk_bytes){it.objects.data + span->start,
                                               (uint32_t)(span->end - span->start)});
    }
    rk_json_array_end(json);
    json->buf->overflowed |= it.objects.overflowed;
    app_paths_done(&it.paths);
    rk_buf_done(&it.objects);
    rk_buf_done(&it.explanation.text);
}
