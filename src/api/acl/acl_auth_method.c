/* Converts auth methods from and to JSON; see acl_auth.h. */
#include <stdio.h>

#include "api/acl/acl_auth.h"
#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "api/warning.h"
#include "auth/binding.h"
#include "auth/jose.h"
#include "auth/oidc_state.h"
#include "base/le.h"
#include "base/text/parse.h"
#include "base/time_units.h"

enum { TTL_MS_MIN = 1000, WHY_SIZE_MAX = 1024 };

static bool invalid(struct acl_form *form, const char *text)
{
    (void)acl_form_fault(form, "Invalid Auth Method: ");
    rk_buf_append_text(&form->response->body, text);
    return false;
}

bool acl_form_unsupported_check(struct acl_form *form, const char *member)
{
    const struct rk_json_value value = record_pick(&form->body, member, NULL);

    if (acl_value_is_empty(&value)) {
        return true;
    }
    (void)acl_form_fault(form, member);
    rk_buf_append_text(&form->response->body, " is not supported");
    return false;
}

static bool name_take(struct acl_form *form)
{
    const struct rk_bytes in_path = request_key(form->call);
    struct rk_buf *name = &form->fields[ACL_HANDLE];

    if (!acl_form_text(form, "Name", ACL_HANDLE, ACL_NAME_SIZE_MAX)) {
        return false;
    }
    if (name->size == 0) {
        rk_buf_append(name, in_path.data, in_path.size);
    } else if (in_path.size > 0 && rk_bytes_compare(in_path, rk_buf_bytes(name)) != 0) {
        answer_text(form->response, 400, "Auth method Name in URL and payload do not match");
        return false;
    }
    if (name->size == 0) {
        return invalid(form, "no Name is set");
    }
    if (name->size > ACL_NAME_SIZE_MAX || !acl_name_is_valid(rk_buf_bytes(name))) {
        return invalid(form, "invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
    }
    if (!acl_find(form->call->access->root->registry.rows, ACL_METHODS, rk_buf_bytes(name),
                  &form->item)) {
        form->item = (struct acl_item){.table = ACL_METHODS, .id = acl_id_generate()};
    }
    return true;
}

bool acl_method_has_type(const struct acl_item *method, const char *type)
{
    return rk_bytes_compare(method->fields[ACL_METHOD_TYPE], rk_bytes_of(type)) == 0;
}

static bool type_take(struct acl_form *form)
{
    const struct rk_json_value given = record_pick(&form->body, "Type", NULL);
    const bool exists = form->item.create_index > 0;
    char word[ACL_WORD_SIZE];
    const char *type = acl_word_of(&given, word);

    if (exists && acl_value_is_empty(&given)) {
        type = acl_method_has_type(&form->item, "oidc") ? "oidc" : "jwt";
    }
    if (strcmp(type, "oidc") == 0) {
        /* With a new key, no login that began under the previous configuration can finish. */
        oidc_key_generate(&form->fields[ACL_METHOD_STATE_KEY]);
    } else if (strcmp(type, "jwt") != 0) {
        (void)invalid(form, "Type must be \"jwt\" or \"oidc\"; the type ");
        answer_append_quoted(&form->response->body, type);
        rk_buf_append_text(&form->response->body, " is not supported");
        return false;
    }
    rk_buf_append_text(&form->fields[ACL_METHOD_TYPE], type);
    return !exists || acl_method_has_type(&form->item, type) ||
           invalid(form, "the Type cannot be changed");
}

static bool ttl_take(struct acl_form *form)
{
    const struct rk_json_value ttl = record_pick(&form->body, "MaxTokenTTL", NULL);
    char word[ACL_WORD_SIZE];
    int64_t ns = 0;

    const bool is_duration = acl_value_is_empty(&ttl) || rk_json_read_i64(&ttl, &ns) == RK_OK ||
                             rk_parse_duration(acl_word_of(&ttl, word), &ns) == RK_OK;
    if (!is_duration || (ns != 0 && ns / NS_PER_MS < TTL_MS_MIN)) {
        return invalid(form, "MaxTokenTTL must be 0 or a duration of at least 1s, such as \"1h\"");
    }
    rk_le_put_u64(rk_buf_extend(&form->fields[ACL_METHOD_MAX_TTL], sizeof(uint64_t)),
                  (uint64_t)ns / NS_PER_MS);
    return true;
}

static bool locality_take(struct acl_form *form)
{
    const struct rk_json_value locality = record_pick(&form->body, "TokenLocality", NULL);

    jose_string_append(&locality, &form->fields[ACL_METHOD_LOCALITY]);
    return acl_value_is_empty(&locality) || jose_string_is(&locality, "local") ||
           jose_string_is(&locality, "global") ||
           invalid(form, "TokenLocality should be one of 'local' or 'global'");
}

/* Warns about binding rules that use an attribute which `config` does not map. This is not an error,
 * because the auth method must be updated before its rules can switch to a new attribute. */
static void unmapped_selectors_warn(struct acl_form *form, const struct auth_config *config,
                                    struct rk_buf *why)
{
    struct acl_item rule = {.table = ACL_BINDING_RULES};
    char id[RK_UUID_TEXT_SIZE];
    char text[WARNINGS_SIZE_MAX];

    while (acl_next(form->call->access->root->registry.rows, ACL_BINDING_RULES, rule.id, &rule)) {
        if (rk_bytes_compare(rule.fields[ACL_BINDING_METHOD],
                             rk_buf_bytes(&form->fields[ACL_HANDLE])) == 0 &&
            !auth_selector_check(rule.fields[ACL_BINDING_SELECTOR], config, why)) {
            rk_uuid_format(&rule.id, id);
            (void)snprintf(text, sizeof(text),
                           "the binding rule %s matches no login, because its selector names an "
                           "unmapped attribute",
                           id);
            warning_add(form->call, text);
        }
    }
}

static bool client_check(struct acl_form *form, const struct auth_config *config)
{
    const bool is_oidc = form->fields[ACL_METHOD_STATE_KEY].size > 0;

    if (is_oidc != auth_config_has(config, AUTH_CLIENT_ID)) {
        return invalid(form, is_oidc ? "the type \"oidc\" requires OIDCClientID"
                                     : "OIDCClientID requires the type \"oidc\"");
    }
    return !jose_string_is(&config->settings[AUTH_CLIENT_SECRET], ACL_HIDDEN) ||
           invalid(form, "OIDCClientSecret is " ACL_HIDDEN "; reading it requires acl:write");
}

static bool config_take(struct acl_form *form)
{
    const struct rk_json_value object = record_pick(&form->body, "Config", NULL);
    struct auth_config config;
    struct rk_buf why;

    if (object.text.size > ACL_FIELD_SIZE_MAX) {
        return invalid(form, "Config is larger than 65535 bytes");
    }
    rk_buf_append(&form->fields[ACL_METHOD_CONFIG], object.text.data, object.text.size);
    rk_buf_init(&why, WHY_SIZE_MAX);
    const bool is_valid =
        auth_config_read(&object, &config, &why) && auth_config_check(&config, &why);
    if (is_valid) {
        unmapped_selectors_warn(form, &config, &why);
    } else {
        (void)invalid(form, "");
        rk_buf_append(&form->response->body, why.data, why.size);
    }
    rk_buf_done(&why);
    return is_valid && client_check(form, &config);
}

bool acl_form_method(struct acl_form *form)
{
    return name_take(form) && type_take(form) &&
           acl_form_text(form, "Description", ACL_DESCRIPTION, ACL_DESCRIPTION_SIZE_MAX) &&
           acl_form_text(form, "DisplayName", ACL_METHOD_DISPLAY_NAME, ACL_DESCRIPTION_SIZE_MAX) &&
           acl_form_unsupported_check(form, "NamespaceRules") &&
           acl_form_unsupported_check(form, "TokenNameFormat") && ttl_take(form) &&
           locality_take(form) && config_take(form);
}

bool acl_method_config(const struct acl_item *method, struct auth_config *ret, struct rk_buf *why)
{
    struct rk_json_value object = {.kind = RK_JSON_NULL};

    (void)jose_object_read(method->fields[ACL_METHOD_CONFIG], &object);
    return auth_config_read(&object, ret, why);
}

static void config_render(struct rk_json *json, const struct rk_json_value *config,
                          bool with_secret)
{
    const uint8_t *rest = config->text.data;
    struct rk_json_walk walk;
    struct rk_bytes name;
    struct rk_json_value value;
    struct rk_buf text;

    rk_buf_init(&text, (size_t)2 * ACL_FIELD_SIZE_MAX);
    for (rk_json_walk_begin(&walk, config); rk_json_walk_member(&walk, &name, &value);) {
        if (!with_secret && rk_json_name_is(name, "OIDCClientSecret") &&
            !acl_value_is_empty(&value)) {
            rk_buf_append(&text, rest, (size_t)(value.text.data - rest));
            rk_buf_append_text(&text, "\"" ACL_HIDDEN "\"");
            rest = value.text.data + value.text.size;
        }
    }
    rk_buf_append(&text, rest, config->text.size - (size_t)(rest - config->text.data));
    rk_json_name(json, "Config");
    rk_json_number(json, rk_buf_bytes(&text)); /* copies any well-formed value */
    rk_buf_done(&text);
}

static void optional_render(struct rk_json *json, const char *member, struct rk_bytes text)
{
    if (text.size > 0) {
        catalog_member_bytes(json, member, text);
    }
}

void acl_method_render(struct rk_json *json, const struct acl_item *method, bool with_config,
                       bool with_secret)
{
    const uint64_t ttl_ms = acl_token_ms(method, ACL_METHOD_MAX_TTL);
    struct rk_json_value config;
    struct rk_buf ttl;

    catalog_member_bytes(json, "Name", method->fields[ACL_HANDLE]);
    catalog_member_bytes(json, "Type", method->fields[ACL_METHOD_TYPE]);
    optional_render(json, "DisplayName", method->fields[ACL_METHOD_DISPLAY_NAME]);
    optional_render(json, "Description", method->fields[ACL_DESCRIPTION]);
    rk_buf_init(&ttl, 64);
    if (ttl_ms > 0) {
        rk_duration_append(ttl_ms, &ttl);
    }
    optional_render(json, "MaxTokenTTL", rk_buf_bytes(&ttl));
    rk_buf_done(&ttl);
    optional_render(json, "TokenLocality", method->fields[ACL_METHOD_LOCALITY]);
    if (with_config && jose_object_read(method->fields[ACL_METHOD_CONFIG], &config)) {
        config_render(json, &config, with_secret);
    }
}
