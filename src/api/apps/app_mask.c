#include "api/apps/app_mask.h"

#include "acl/secret_prefixes.h"
#include "api/app_access.h"
#include "api/secret_reads.h"
#include "apps/json.h"
#include "apps/redact.h"
#include "apps/sources.h"
#include "base/array.h"
#include "statemachine/apps/heartbeat.h"

struct collector {
    const struct api_access *access; /* NULL if the caller may know every layer */
    struct rk_bytes prefixes;
    struct rk_buf key;
    struct redactor redactor;
};

/* A caller who may not read a secret could test guesses by looking at what is masked. */
static bool may_have_secrets(const struct collector *collector, const struct sm_app_layer *layer)
{
    return secret_reads_has_layer(collector->access, collector->prefixes, layer->name);
}

static void value_collect(struct collector *collector, const struct document_node *value)
{
    if (value->kind == DOCUMENT_STRING || value->kind == DOCUMENT_NUMBER) {
        redactor_add(&collector->redactor, value->text);
    }
    for (uint32_t i = 0; i < value->count; i++) {
        value_collect(collector,
                      value->kind == DOCUMENT_ARRAY ? &value->items[i] : &value->members[i].value);
    }
}

/* A setting whose key is unknown counts as secret. */
static bool setting_collect(void *context, const struct sources_setting *setting)
{
    struct collector *collector = context;

    if (setting->value == NULL || setting->is_defined ||
        (setting->layer != NULL ? !may_have_secrets(collector, setting->layer)
                                : collector->access != NULL)) {
        return true;
    }
    rk_buf_reset(&collector->key);
    sources_append_key_of(&collector->key, setting->layer, setting);
    if (collector->key.size == 0 ||
        secret_prefixes_match(collector->prefixes, rk_buf_bytes(&collector->key)) > 0) {
        value_collect(collector, setting->value);
    }
    return true;
}

static void version_collect(struct collector *collector, const struct sm_app_version *version)
{
    bool has_secrets = false;

    for (uint32_t i = 0; i < version->layers.count; i++) {
        has_secrets |= may_have_secrets(collector, &version->layers.items[i]);
    }
    struct document *document = has_secrets ? app_json_parse(version->document) : NULL;
    if (document != NULL) {
        sources_visit(document_root(document), version->sources, &version->layers, setting_collect,
                      collector);
    }
    document_free(document);
}

static uint64_t number_of(const struct sm_root *root, struct rk_bytes name,
                          const struct rk_uuid *id)
{
    struct sm_app_version version;

    return sm_app_id_is_set(id) && sm_app_version_find(root, name, id, &version) ? version.number
                                                                                 : 0;
}

static void versions_collect(struct collector *collector, const struct sm_root *root,
                             const struct sm_app_report *report, const struct sm_app *app)
{
    const uint64_t numbers[] = {app->stable_number, app->unpromoted_number,
                                number_of(root, report->app, &report->applied),
                                number_of(root, report->app, &report->rejected)};
    struct sm_app_version version;

    for (size_t i = 0; i < RK_COUNT_OF(numbers); i++) {
        bool is_new = true;
        for (size_t k = 0; k < i; k++) {
            is_new &= numbers[k] != numbers[i];
        }
        if (is_new && sm_app_version_get(root, report->app, numbers[i], &version)) {
            version_collect(collector, &version);
        }
    }
}

void app_mask_append(const struct sm_root *root, const struct api_access *access,
                     const struct sm_app_report *report, struct rk_bytes text, uint32_t size_max,
                     struct rk_buf *out)
{
    struct collector collector = {.prefixes = secret_prefixes_get(root->registry.rows).rules};
    struct sm_app app;

    rk_buf_init(&collector.key, SIZE_MAX); /* a layer and a path of the document */
    redactor_init(&collector.redactor);
    if (collector.prefixes.size > 0 && sm_app_get(root, report->app, &app)) {
        collector.access = app_access_is_instance(access, report->app) ? NULL : access;
        versions_collect(&collector, root, report, &app);
    }
    redactor_append(&collector.redactor, text, size_max, out);
    redactor_done(&collector.redactor);
    rk_buf_done(&collector.key);
}

bool app_mask_is_impossible(const struct api_call *call, const struct sm_app_report *report)
{
    struct sm_app app;

    return sm_app_id_is_set(&report->rejected) &&
           number_of(call->root, report->app, &report->rejected) == 0 &&
           sm_app_get(call->root, report->app, &app) &&
           secret_reads_app_has_any(call->root, &app.definition);
}
