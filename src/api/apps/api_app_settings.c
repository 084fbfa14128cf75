/* api_app_settings.c -- GET /v1/apps/settings: finds settings by name in the stable versions of all apps.
 *
 * The response has no secret value, so it is not audited as a read of secrets. Each step of the listing examines one app. */
#include "acl/secret_prefixes.h"
#include "api/answer.h"
#include "api/answer_list.h"
#include "api/apps/app_readable.h"
#include "api/router.h"
#include "apps/json.h"
#include "base/ascii.h"
#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/utf8.h"

enum { SETTINGS_MAX = 1000, NAME_SIZE_MAX = 256, VALUE_SIZE_MAX = 1024, SLICE_STEPS = 4 };

struct search {
    struct answer_list list; /* must be first */
    struct sm_root root;
    const struct api_access *access;
    struct sm_app app; /* the one that is being examined */
    bool is_partial;
    /* The matches in that app, with a struct match each. They are sorted before they are rendered, because in the order
     * of the layers their places would reveal the names in a hidden layer. */
    struct app_paths matches;
    struct rk_buf text;
    struct rk_buf objects;
    uint32_t count;
    bool is_truncated;
    uint32_t name_size;
    uint8_t name[NAME_SIZE_MAX];
};

/* The place of a rendered setting in `objects`. */
struct match {
    size_t start;
    size_t end;
};

static bool name_occurs(const struct search *it, struct rk_bytes path)
{
    for (uint32_t start = 0; start + it->name_size <= path.size; start++) {
        uint32_t size = 0;
        while (size < it->name_size &&
               rk_ascii_lower(path.data[start + size]) == rk_ascii_lower(it->name[size])) {
            size++;
        }
        if (size == it->name_size) {
            return true;
        }
    }
    return false;
}

/* If the key is unknown, the value is secret if any key that could have supplied it is. */
static bool is_secret(const struct search *it, const struct sources_setting *setting,
                      struct rk_bytes key)
{
    const struct rk_bytes rules = secret_prefixes_get(it->root.registry.rows).rules;

    if (key.size > 0) {
        return secret_prefixes_match(rules, key) > 0;
    }
    return setting->layer == NULL ? rules.size > 0
                                  : secret_prefixes_overlap(rules, setting->layer->name);
}

/* `it->text` has the setting's name. */
static void setting_render(struct search *it, const struct sources_setting *setting)
{
    struct rk_buf *text = &it->text;
    struct rk_json json;

    rk_json_init(&json, &it->objects, false);
    rk_json_object_begin(&json);
    app_text_render(&json, "App", it->app.definition.name);
    app_text_render(&json, "Path", rk_buf_bytes(text));
    app_text_render(&json, "Layer",
                    setting->layer != NULL ? setting->layer->name : rk_bytes_of(""));
    rk_buf_reset(text);
    sources_append_key_of(text, setting->layer, setting);
    app_text_render(&json, "Key", rk_buf_bytes(text));
    const bool is_masked = is_secret(it, setting, rk_buf_bytes(text));
    rk_buf_reset(text);
    if (is_masked) {
        rk_buf_append_text(text, "(secret)");
    } else {
        app_json_node(text, setting->value);
    }
    if (text->size > VALUE_SIZE_MAX) {
        text->size = rk_utf8_prefix_size(text->data, (uint32_t)text->size, VALUE_SIZE_MAX);
        rk_buf_append_text(text, "...");
    }
    app_text_render(&json, "Value", rk_buf_bytes(text));
    rk_json_member_bool(&json, "Partial", it->is_partial);
    rk_json_object_end(&json);
}

static bool setting_examine(void *context, const struct sources_setting *setting)
{
    struct search *it = context;
    const struct schema_path *path = setting->path;
    struct match match = {.start = it->objects.size};

    rk_buf_reset(&it->text);
    for (uint32_t i = 0; i < path->count; i++) {
        rk_buf_append_text(&it->text, i > 0 ? "." : "");
        rk_buf_append(&it->text, path->steps[i].name.data, path->steps[i].name.size);
    }
    if (setting->value == NULL || !name_occurs(it, rk_buf_bytes(&it->text))) {
        return true;
    }
    setting_render(it, setting);
    if (it->objects.overflowed) {
        it->is_truncated = true;
        return false;
    }
    match.end = it->objects.size;
    rk_buf_reset(&it->text);
    app_path_append_steps(&it->text, path);
    app_paths_add(&it->matches, rk_buf_bytes(&it->text), &match, sizeof(match));
    return true;
}

static void version_search(struct search *it, const struct sm_app_version *version)
{
    const struct app_partial readable = app_readable_part(it->access, version);

    it->is_partial = readable.hidden != 0;
    if (it->is_partial) {
        app_partial_visit(readable, setting_examine, it);
        return;
    }
    struct document *document = app_json_parse(version->document);
    if (document != NULL) {
        sources_visit(document_root(document), version->sources, &version->layers, setting_examine,
                      it);
    }
    document_free(document);
}

static void matches_render(struct search *it)
{
    app_paths_sort(&it->matches);
    for (size_t i = 0; i < it->matches.count; i++) {
        const struct match *match = it->matches.at[i].item;
        if (it->count++ == SETTINGS_MAX) {
            it->is_truncated = true;
            return;
        }
        rk_json_number(&it->list.json, /* copies any JSON text */
                       (struct rk_bytes){it->objects.data + match->start,
                                         (uint32_t)(match->end - match->start)});
    }
}

static bool search_step(struct answer_list *list)
{
    struct search *it = (struct search *)list;
    struct sm_app_version stable;

    if (it->is_truncated || !sm_app_next(&it->root, it->app.definition.name, &it->app)) {
        rk_json_array_end(&list->json);
        rk_json_member_bool(&list->json, "Truncated", it->is_truncated);
        rk_json_object_end(&list->json);
        return false;
    }
    if (app_access_shows(it->access, &it->app.definition) &&
        sm_app_version_get(&it->root, it->app.definition.name, it->app.stable_number, &stable)) {
        rk_buf_init(&it->text, SIZE_MAX); /* one name or value of the document */
        rk_buf_init(&it->objects, ANSWER_ELEMENT_SIZE_MAX / 2);
        app_paths_init(&it->matches);
        version_search(it, &stable);
        matches_render(it);
        app_paths_done(&it->matches);
        rk_buf_done(&it->objects);
        rk_buf_done(&it->text);
    }
    return true;
}

static void search_free(struct answer_list *list)
{
    rk_heap_free(list);
}

static enum api_action search_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct rk_bytes name = rk_bytes_of(call->parameters.name);

    (void)node;
    return name.size > 0 && name.size <= NAME_SIZE_MAX
               ? API_READ
               : answer_text(response, HTTP_STATUS_BAD_REQUEST,
                             "?name must be a part of a setting's name, of 1 to 256 bytes");
}

static void search_finish(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams)
{
    const struct rk_bytes name = rk_bytes_of(call->parameters.name);
    struct search *it = rk_heap_zalloc(1, sizeof(*it));

    it->list =
        (struct answer_list){.step = search_step, .free = search_free, .steps_max = SLICE_STEPS};
    it->root = *root;
    it->access = call->access;
    it->name_size = name.size;
    rk_bytes_copy(it->name, name);
    access_note_prefix(call->access, ACL_KEY, rk_bytes_of(""));
    answer_standing_headers(response, node);
    answer_list_begin(&it->list, call, response);
    rk_json_object_begin(&it->list.json);
    rk_json_member_array_begin(&it->list.json, "Settings");
    answer_list_finish(&it->list, response, ret_streams);
}

const struct api_route app_settings_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/apps/settings",
     .needs = NEEDS_FOR_EACH(APP),
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(name),
     .begin = search_begin,
     .finish_read = search_finish},
    {.path = NULL},
};
