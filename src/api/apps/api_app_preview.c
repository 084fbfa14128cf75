/* api_app_preview.c -- POST /v1/apps/preview: shows what a set of changes to keys would do to apps, and writes nothing. */
#include "api/answer.h"
#include "api/apps/app_preview.h"
#include "api/body.h"
#include "api/key_format.h"
#include "api/kv/kv_derived.h"
#include "api/record_json.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "statemachine/versions/versions.h"

/* A response ends early, so that the other requests of the HTTP loop get their turn. */
enum { PAGE_MS = 25, PAGE_SIZE_MAX = 1 << 20, APPS_MAX = 1000 };

struct form {
    struct api_call *call;
    const struct sm_root *root;
    struct http_response *response;
    struct rk_buf texts;   /* never moves, because decoding makes no string longer */
    struct rk_buf patched; /* the result of the patch */
    bool has_patch;        /* there may be only one, which bounds the work */
    struct app_changes changes;
    struct rk_bytes apps[APPS_MAX];
    uint32_t apps_count;
};

static bool string_take(struct form *form, const struct rk_json_value *value, bool is_base64,
                        struct rk_bytes *ret)
{
    const size_t start = form->texts.size;
    struct rk_buf encoded;

    rk_buf_init(&encoded, value->text.size + 1);
    const bool is_valid =
        rk_json_read_text(value, is_base64 ? &encoded : &form->texts) == RK_OK &&
        (encoded.size == 0 || rk_base64_decode(rk_buf_bytes(&encoded), &form->texts) == RK_OK);
    rk_buf_done(&encoded);
    *ret = (struct rk_bytes){form->texts.data + start, (uint32_t)(form->texts.size - start)};
    return is_valid;
}

static bool key_take(struct form *form, const struct rk_json_value *object, struct rk_bytes *ret)
{
    const struct rk_json_value bytes = record_pick(object, "KeyBytes", NULL);
    const bool is_exact = bytes.kind != RK_JSON_NULL;
    const struct rk_json_value key = is_exact ? bytes : record_pick(object, "Key", NULL);
    const bool is_string = string_take(form, &key, is_exact, ret);

    *ret = is_exact ? *ret : request_strip_slashes(*ret);
    return (is_string && ret->size > 0 && sm_versions_key_is_legal(*ret)) ||
           record_fault(form->response, "each change", "must be an object with a valid Key");
}

static bool old_value_find(const struct form *form, raft_index index, struct app_change *change)
{
    struct sm_kv_entry entry = {.create_index = 0};
    struct sm_versions_point oldest;

    if (sm_versions_check(form->root, (struct sm_versions_scope){.key = change->key}, index,
                          &oldest) != SM_VERSIONS_AVAILABLE) {
        answer_text(form->response, 410, "The history does not have the requested version of ");
        rk_buf_append(&form->response->body, change->key.data, change->key.size);
        return false;
    }
    change->is_deletion = !sm_versions_get(form->root, change->key, index, &entry);
    change->value = entry.value;
    return true;
}

/* Replaces the patch in change->value with its result. */
static bool patch_apply(struct form *form, const struct rk_json_value *object,
                        struct app_change *change)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *patch = NULL;
    struct sm_kv_entry entry;
    const struct rk_json_value chosen = record_pick(object, "Document", NULL);
    uint64_t document = 0;
    bool is_applied = false;

    if (document_parse(change->value, DOCUMENT_JSON, &budget, &patch, &violation) != RK_OK ||
        document_root(patch)->kind != DOCUMENT_OBJECT) {
        (void)record_fault(form->response, "Patch", "must be a JSON object, in base64");
    } else if (rk_json_is_given(&chosen) &&
               (rk_json_read_u64(&chosen, &document) != RK_OK || document > UINT32_MAX)) {
        (void)record_fault(form->response, "Document", "must be a number from 1");
    } else if (!sm_kv_get(form->root, change->key, &entry)) {
        answer_error(form->response, HTTP_STATUS_NOT_FOUND, ERROR_KEY_NOT_FOUND,
                     "The key to patch does not exist");
    } else {
        struct settings_source source =
            key_format_source(form->call, form->root, entry.key, entry.value);
        source.document = (uint32_t)document;
        is_applied = kv_derived_value_patch(form->call, &source, document_root(patch),
                                            &form->patched, form->response);
        change->value = rk_buf_bytes(&form->patched);
    }
    document_free(patch);
    return is_applied;
}

static bool change_take(struct form *form, const struct rk_json_value *object)
{
    const struct rk_json_value value = record_pick(object, "Value", NULL);
    const struct rk_json_value patch = record_pick(object, "Patch", NULL);
    const bool is_patch = rk_json_is_given(&patch);
    const struct rk_json_value at = record_pick(object, "At", NULL);
    const struct rk_json_value deletes = record_pick(object, "Delete", NULL);
    struct app_change change = {.value = {.data = form->texts.data},
                                .is_deletion =
                                    deletes.kind == RK_JSON_BOOL && *deletes.text.data == 't'};
    raft_index index = 0;

    if (!key_take(form, object, &change.key)) {
        return false;
    }
    if (rk_json_is_given(&value) + is_patch + rk_json_is_given(&at) + change.is_deletion != 1) {
        return record_fault(form->response, "each change",
                            "needs one of Value, At and Delete, or a Patch");
    }
    if (is_patch && (form->has_patch || !string_take(form, &patch, true, &change.value))) {
        return record_fault(form->response, "Patch", "must be in base64, and in only one change");
    }
    form->has_patch |= is_patch;
    if (value.kind != RK_JSON_NULL && (!string_take(form, &value, true, &change.value) ||
                                       change.value.size > RK_VALUE_SIZE_MAX)) {
        return record_fault(form->response, "Value", "must be at most 512 KiB, in base64");
    }
    if (rk_json_is_given(&at) && (rk_json_read_u64(&at, &index) != RK_OK || index == 0)) {
        return record_fault(form->response, "At", "must be a log index from 1");
    }
    /* Such a key is in no readable layer, and its history must not show in the response. */
    if (!access_shows(form->call->access, ACL_KEY, change.key)) {
        return true;
    }
    if ((index > 0 && !old_value_find(form, index, &change)) ||
        (is_patch && !patch_apply(form, object, &change))) {
        return false;
    }
    change.is_refusable = !change.is_deletion;
    app_changes_add(&form->changes, change);
    return true;
}

static bool app_take(struct form *form, const struct rk_json_value *name)
{
    return (form->apps_count < APPS_MAX &&
            string_take(form, name, false, &form->apps[form->apps_count]) &&
            sm_app_name_is_valid(form->apps[form->apps_count++])) ||
           record_fault(form->response, "Apps", "must be at most 1,000 names of apps");
}

static bool list_take(struct form *form, const struct rk_json_value *body, const char *name,
                      bool (*take)(struct form *form, const struct rk_json_value *element))
{
    const struct rk_json_value list = record_pick(body, name, NULL);
    struct rk_json_value element;
    struct rk_json_walk walk;

    if (list.kind != RK_JSON_ARRAY) {
        return record_fault(form->response, name, "must be an array");
    }
    for (rk_json_walk_begin(&walk, &list); rk_json_walk_element(&walk, &element);) {
        if (!take(form, &element)) {
            return false;
        }
    }
    return true;
}

static void page_render(struct form *form)
{
    const struct api_call *call = form->call;
    struct app_unreported services = {.first = NULL};
    uint64_t end_ms = 0;
    uint32_t count = 0;
    struct rk_json json;
    struct sm_app app;

    answer_json_begin(call, form->response, &json);
    rk_json_object_begin(&json);
    rk_json_member_array_begin(&json, "Apps");
    for (bool has_room = true; has_room && count < form->apps_count; count++) {
        if (sm_app_get(form->root, form->apps[count], &app) &&
            app_access_shows(call->access, &app.definition)) {
            const uint64_t instances_count =
                app_preview_count(call->access, form->root, &app.definition, &services);
            /* The clock starts now, or each page could end after walking the same large service. */
            end_ms = end_ms > 0 ? end_ms : rk_monotonic_ms() + PAGE_MS;
            app_preview_render(&json, call->access, form->root, &app.definition, &form->changes,
                               instances_count);
            has_room = json.buf->size < PAGE_SIZE_MAX && rk_monotonic_ms() < end_ms;
        }
    }
    app_unreported_done(&services);
    rk_json_array_end(&json);
    rk_json_member_u64(&json, "Examined", count);
    rk_json_member_u64(&json, "MaxKeySize", call->options->key_size_max);
    rk_json_member_u64(&json, "MaxValueSize", call->options->value_size_max);
    rk_json_member_u64(&json, "MaxTxnOps", call->options->txn_ops_max);
    rk_json_object_end(&json);
}

static void preview_finish(struct api_call *call, const struct sm_root *root,
                           const struct node_view *node, struct http_response *response,
                           bool *ret_streams)
{
    struct form form = {.call = call, .root = root, .response = response};
    struct rk_json_value body;

    (void)ret_streams;
    if (api_defers(call)) {
        return;
    }
    rk_buf_init(&form.texts, (size_t)call->request->body.size + 1);
    rk_buf_reserve(&form.texts, form.texts.size_max);
    rk_buf_init(&form.patched, call->options->value_size_max);
    app_changes_init(&form.changes);
    if (body_read(call, response, &body) && list_take(&form, &body, "Apps", app_take) &&
        list_take(&form, &body, "Changes", change_take)) {
        app_changes_seal(&form.changes);
        page_render(&form);
    }
    app_changes_done(&form.changes);
    rk_buf_done(&form.patched);
    rk_buf_done(&form.texts);
    answer_standing_headers(response, node);
}

const struct api_route app_preview_routes[] = {
    {.method = HTTP_POST,
     .path = "/v1/apps/preview",
     .needs = NEEDS_FOR_EACH(APP),
     .parameters = PARAMETERS_UNBLOCKED_READ,
     .has_raw_body = true,
     .finish_read = preview_finish},
    {.path = NULL},
};
