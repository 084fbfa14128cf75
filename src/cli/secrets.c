#include "cli/secrets.h"

#include <stdlib.h>

#include "apps/json.h"
#include "base/equal.h"
#include "settings/quote.h"

struct secrets secrets_fetch(const struct cli *cli, const struct args *args, const char *folder)
{
    struct call call = call_begin(cli, "GET", "/v1/secret-prefixes", NULL);
    struct secrets secrets = {.are_shown = cli->shows_secrets};

    url_parameter(&call.url, "key", folder != NULL && *folder != '\0' ? folder : NULL);
    if (args != NULL && args_has(args, ARGS_STALE)) {
        url_query(&call.url, "stale");
    }
    call.is_paced = true;
    if (call_send(&call) && json_is_array(json_object_get(call_json(&call), "Prefixes"))) {
        secrets.prefixes = json_incref(json_object_get(call.json, "Prefixes"));
        secrets.is_filtered = reply_is_true(call.json, "Filtered");
        secrets.reads_other_keys = reply_is_true(call.json, "OtherKeysReadable");
    } else if (!secrets.are_shown) {
        fprintf(
            cli->err,
            "raftkv: %s: warning: all values are masked, because GET /v1/secret-prefixes failed",
            cli->what);
        if (call.response.status != 0) {
            fprintf(cli->err, " with status %u\n", call.response.status);
        } else {
            fprintf(cli->err, ": %s\n", call.response.error);
        }
    }
    call_done(&call);
    return secrets;
}

void secrets_done(struct secrets *secrets)
{
    json_decref(secrets->prefixes);
}

bool secrets_cover(const struct secrets *secrets, struct rk_bytes key)
{
    for (size_t i = 0; i < json_array_size(secrets->prefixes); i++) {
        /* The key of an app's setting is empty if it is unknown. */
        if (key.size == 0 || rk_bytes_has_prefix(key, rk_bytes_of(json_string_value(
                                                          json_array_get(secrets->prefixes, i))))) {
            return true;
        }
    }
    return secrets->prefixes == NULL;
}

bool secrets_hide(const struct secrets *secrets, struct rk_bytes key)
{
    return !secrets->are_shown && secrets_cover(secrets, key);
}

bool secrets_hide_any(const struct secrets *secrets)
{
    return secrets_hide(secrets, rk_bytes_of(""));
}

/* -- JSON with keys and values -- */

/* An overridden object may have been merged from other keys than the one that is named. */
bool secrets_hide_value_of(const struct secrets *secrets, const struct document_node *object)
{
    const struct document_member *key = document_find(object, rk_bytes_of("Key"));
    const struct document_member *value = document_find(object, rk_bytes_of("Value"));

    if (value == NULL || value->value.kind == DOCUMENT_NULL) {
        return false;
    }
    return key == NULL || key->value.kind != DOCUMENT_STRING ||
                   (value->value.kind == DOCUMENT_OBJECT && value->value.count > 0)
               ? secrets_hide_any(secrets)
               : secrets_hide(secrets, key->value.text);
}

static void node_mask(const struct secrets *secrets, const struct document_node *node,
                      struct rk_buf *out);

static void object_mask(const struct secrets *secrets, const struct document_node *object,
                        struct rk_buf *out)
{
    rk_buf_append_byte(out, '{');
    for (uint32_t i = 0; i < object->count; i++) {
        const struct document_member *member = &object->members[i];
        rk_buf_append_text(out, i > 0 ? "," : "");
        quote_json(out, member->key.text);
        rk_buf_append_byte(out, ':');
        if (!rk_bytes_equal_text(member->key.text, "Value")) {
            node_mask(secrets, &member->value, out);
        } else if (secrets_hide_value_of(secrets, object)) {
            rk_buf_append_text(out, "\"" SECRETS_MASK "\",\"Secret\":true");
        } else {
            app_json_node(out, &member->value);
        }
    }
    rk_buf_append_byte(out, '}');
}

static void node_mask(const struct secrets *secrets, const struct document_node *node,
                      struct rk_buf *out)
{
    if (node->kind == DOCUMENT_OBJECT) {
        object_mask(secrets, node, out);
    } else if (node->kind == DOCUMENT_ARRAY) {
        rk_buf_append_byte(out, '[');
        for (uint32_t i = 0; i < node->count; i++) {
            rk_buf_append_text(out, i > 0 ? "," : "");
            node_mask(secrets, &node->items[i], out);
        }
        rk_buf_append_byte(out, ']');
    } else {
        app_json_node(out, node);
    }
}

bool secrets_mask_json(const struct secrets *secrets, const struct cli *cli, struct rk_bytes text,
                       struct rk_buf *out)
{
    if (!secrets_hide_any(secrets)) {
        rk_buf_append(out, text.data, text.size);
        return true;
    }
    struct document *document = app_json_parse(text);
    if (document == NULL) {
        cli_note(cli, "cannot parse the response to mask its secrets");
        return false;
    }
    node_mask(secrets, document_root(document), out);
    document_free(document);
    return true;
}

/* -- the status of apps -- */

static bool text_mask(json_t *object, const char *name)
{
    return reply_bytes(object, name).size > 0 &&
           json_object_set_new(object, name, json_string("(hidden; pass --show-secrets)")) == 0;
}

static bool app_mask(json_t *app)
{
    const json_t *instances = json_object_get(app, "Instances");

    if (!reply_is_true(app, "HasSecrets")) {
        return false;
    }
    bool is_changed = text_mask(app, "FaultDetail");
    for (size_t i = 0; i < json_array_size(instances); i++) {
        is_changed |= text_mask(json_array_get(instances, i), "Detail");
        is_changed |= text_mask(json_array_get(instances, i), "Output");
    }
    return is_changed;
}

void secrets_mask_apps(struct call *call)
{
    struct rk_buf *body = &call->response.body;
    json_t *apps = call->cli->shows_secrets ? NULL : reply_load(rk_buf_bytes(body));
    bool is_changed = app_mask(apps);

    for (size_t i = 0; i < json_array_size(apps); i++) {
        is_changed |= app_mask(json_array_get(apps, i));
    }
    if (is_changed) {
        char *text = json_dumps(apps, JSON_COMPACT);
        rk_buf_reset(body);
        rk_buf_append_text(body, text != NULL ? text : "");
        free(text);
        json_decref(call->json);
        call->json = json_incref(apps);
    }
    json_decref(apps);
}
