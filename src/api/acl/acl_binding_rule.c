/* Converts binding rules from and to JSON; see acl_auth.h. */
#include "acl/identity.h"
#include "api/acl/acl_auth.h"
#include "api/answer.h"
#include "api/app_access.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "auth/binding.h"

enum { TEMPLATE_SIZE_MAX = 1024, WHY_SIZE_MAX = 2048 };

enum acl_bind_type acl_bind_type_of(const struct acl_item *rule)
{
    static const char *const names[] = {[ACL_BIND_SERVICE] = "service",
                                        [ACL_BIND_NODE] = "node",
                                        [ACL_BIND_ROLE] = "role",
                                        [ACL_BIND_POLICY] = "policy",
                                        [ACL_BIND_APP] = "app"};
    enum acl_bind_type type = ACL_BIND_SERVICE;

    while (type < ACL_BIND_UNKNOWN &&
           rk_bytes_compare(rule->fields[ACL_BINDING_TYPE], rk_bytes_of(names[type])) != 0) {
        type++;
    }
    return type;
}

bool acl_bind_name_write(const struct acl_item *rule, const struct auth_config *config,
                         struct rk_bytes identity, struct rk_buf *name, struct rk_buf *why)
{
    if (!auth_bind_name_write(rule->fields[ACL_BINDING_NAME], config, identity, name, why)) {
        return false;
    }
    if (acl_bind_type_of(rule) == ACL_BIND_APP) {
        const bool is_valid = sm_app_name_is_valid(rk_buf_bytes(name));
        rk_buf_append_text(why, is_valid ? "" : "the name must have " APP_NAME_RULE);
        return is_valid;
    }
    const bool is_identity = acl_bind_type_of(rule) <= ACL_BIND_NODE;
    if (is_identity ? acl_identity_name_is_valid(rk_buf_bytes(name))
                    : acl_name_is_valid(rk_buf_bytes(name))) {
        return true;
    }
    rk_buf_append_text(why, is_identity ? "the name must consist of lowercase letters and digits, "
                                          "with '-' and '_' allowed between them"
                                        : "the name must consist of letters, digits, '-' and '_'");
    return false;
}

static bool method_take(struct acl_form *form, struct acl_item *ret)
{
    struct rk_buf *name = &form->fields[ACL_BINDING_METHOD];
    const struct rk_bytes old = form->item.fields[ACL_BINDING_METHOD];
    const struct rk_json_value given = record_pick(&form->body, "AuthMethod", NULL);
    char word[ACL_WORD_SIZE];

    if (!acl_form_text(form, "AuthMethod", ACL_BINDING_METHOD, ACL_NAME_SIZE_MAX)) {
        return false;
    }
    if (name->size == 0) {
        rk_buf_append(name, old.data, old.size);
    } else if (old.size > 0 && rk_bytes_compare(old, rk_buf_bytes(name)) != 0) {
        return acl_form_fault(form, "the AuthMethod field of a Binding Rule is immutable");
    }
    if (name->size == 0) {
        return acl_form_fault(form, "Invalid Binding Rule: no AuthMethod is set");
    }
    if (acl_find(form->call->access->root->registry.rows, ACL_METHODS, rk_buf_bytes(name), ret)) {
        return true;
    }
    (void)acl_form_fault(form, "cannot find auth method with name ");
    answer_append_quoted(&form->response->body, acl_word_of(&given, word));
    return false;
}

static bool type_check(struct acl_form *form)
{
    const struct rk_json_value type = record_pick(&form->body, "BindType", NULL);
    char word[ACL_WORD_SIZE];

    if (acl_bind_type_of(&form->item) != ACL_BIND_UNKNOWN) {
        return true;
    }
    (void)acl_form_fault(form, "Invalid Binding Rule: BindType must be service, node, app, role or "
                               "policy, not ");
    answer_append_quoted(&form->response->body, acl_word_of(&type, word));
    return false;
}

static bool expressions_check(struct acl_form *form, const struct acl_item *method)
{
    const char *problem = NULL;
    struct auth_config config;
    struct rk_buf name;
    struct rk_buf why;

    rk_buf_init(&name, ACL_ROLE_NAME_SIZE_MAX);
    rk_buf_init(&why, WHY_SIZE_MAX);
    if (!acl_method_config(method, &config, &why)) {
        problem = "Invalid Auth Method: ";
    } else if (!auth_selector_check(form->item.fields[ACL_BINDING_SELECTOR], &config, &why)) {
        problem = "Invalid Binding Rule: Selector is invalid: ";
    } else if (!acl_bind_name_write(&form->item, &config, rk_bytes_of(NULL), &name, &why)) {
        problem = "Invalid Binding Rule: invalid BindName: ";
    }
    if (problem != NULL) {
        (void)acl_form_fault(form, problem);
        rk_buf_append(&form->response->body, why.data, why.size);
    }
    rk_buf_done(&name);
    rk_buf_done(&why);
    return problem == NULL;
}

bool acl_form_binding_rule(struct acl_form *form)
{
    struct acl_item method;

    if (!acl_form_id_check(form) || !acl_form_common(form, "ID") || !method_take(form, &method) ||
        !acl_form_text(form, "Selector", ACL_BINDING_SELECTOR, FILTER_SIZE_MAX) ||
        !acl_form_text(form, "BindType", ACL_BINDING_TYPE, ACL_NAME_SIZE_MAX) ||
        !acl_form_text(form, "BindName", ACL_BINDING_NAME, TEMPLATE_SIZE_MAX)) {
        return false;
    }
    acl_form_seal(form);
    return type_check(form) && acl_form_unsupported_check(form, "BindVars") &&
           expressions_check(form, &method);
}

void acl_binding_rule_render(struct rk_json *json, const struct acl_item *rule)
{
    acl_id_render(json, "ID", &rule->id);
    catalog_member_bytes(json, "Description", rule->fields[ACL_DESCRIPTION]);
    catalog_member_bytes(json, "AuthMethod", rule->fields[ACL_BINDING_METHOD]);
    catalog_member_bytes(json, "Selector", rule->fields[ACL_BINDING_SELECTOR]);
    catalog_member_bytes(json, "BindType", rule->fields[ACL_BINDING_TYPE]);
    catalog_member_bytes(json, "BindName", rule->fields[ACL_BINDING_NAME]);
}
