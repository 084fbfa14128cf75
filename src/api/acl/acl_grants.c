/* The fields that grant permissions to a token or a role, from JSON and to JSON: acl_json.h. */
#include "acl/identity.h"
#include "api/acl/acl_json.h"
#include "api/answer.h"
#include "api/app_access.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "base/text/json_usage.h"

/* Parses one element of the array `member`. */
typedef bool element_parser(struct acl_form *form, const struct rk_json_value *element);

static const struct {
    const char *name;
    const char *id;
} templates[] = {
    [ACL_SERVICE_TEMPLATE] = {"builtin/service", "00000000-0000-0000-0000-000000000003"},
    [ACL_NODE_TEMPLATE] = {"builtin/node", "00000000-0000-0000-0000-000000000004"},
    [ACL_DNS_TEMPLATE] = {"builtin/dns", "00000000-0000-0000-0000-000000000005"},
    [ACL_NOMAD_SERVER_TEMPLATE] = {"builtin/nomad-server", "00000000-0000-0000-0000-000000000006"},
    [ACL_NOMAD_CLIENT_TEMPLATE] = {"builtin/nomad-client", "00000000-0000-0000-0000-000000000009"},
    /* Consul has no such template, but its clients keep it when they update a token. They would drop a new field. */
    [ACL_APP_TEMPLATE] = {"builtin/app", "00000000-0000-0000-0000-000000000100"},
};
#define FIRST_TEMPLATE ACL_SERVICE_TEMPLATE
#define LAST_TEMPLATE  ACL_APP_TEMPLATE

static bool array_take(struct acl_form *form, const char *member, element_parser *parse)
{
    const struct rk_json_value all = record_pick(&form->body, member, NULL);
    struct rk_json_walk walk;
    struct rk_json_value element;
    bool is_good = true;

    if (all.kind != RK_JSON_ARRAY) {
        return all.kind == RK_JSON_NULL || record_fault(form->response, member, "must be an array");
    }
    rk_json_walk_begin(&walk, &all);
    for (uint32_t count = 0; is_good && rk_json_walk_element(&walk, &element); count++) {
        is_good = count < ACL_LINKS_MAX
                      ? parse(form, &element)
                      : record_fault(form->response, member, "must have at most 32 entries");
    }
    return is_good;
}

/* --- links to policies and roles --- */

static bool link_take(struct acl_form *form, const struct rk_json_value *link, enum acl_table table,
                      struct rk_buf *links)
{
    const struct omap_node *rows = form->call->access->root->registry.rows;
    const struct rk_json_value id = record_pick(link, "ID", NULL);
    const struct rk_json_value name = record_pick(link, "Name", NULL);
    const bool is_by_name = acl_value_is_empty(&id);
    char word[ACL_WORD_SIZE];
    const struct rk_bytes text = rk_bytes_of(acl_word_of(is_by_name ? &name : &id, word));
    struct acl_item item;

    if (is_by_name ? acl_resolve_name(rows, table, text, &item)
                   : acl_id_parse(text, &item.id) && acl_resolve_id(rows, table, item.id, &item)) {
        if (!acl_links_have(rk_buf_bytes(links), &item.id)) {
            rk_buf_append(links, item.id.bytes, RK_UUID_SIZE);
        }
        return true;
    }
    (void)acl_form_fault(form, "No such ACL ");
    rk_buf_printf(&form->response->body, "%s with %s ", acl_table_name(table),
                  is_by_name ? "name" : "ID");
    answer_append_quoted(&form->response->body, word);
    return false;
}

static bool policy_take(struct acl_form *form, const struct rk_json_value *link)
{
    return link_take(form, link, ACL_POLICIES, &form->fields[ACL_POLICY_LINKS]);
}

static bool role_take(struct acl_form *form, const struct rk_json_value *link)
{
    return link_take(form, link, ACL_ROLES, &form->fields[ACL_TOKEN_ROLES]);
}

/* --- identities --- */

static bool identity_add(struct acl_form *form, enum acl_identity_kind kind,
                         const struct rk_json_value *name, struct rk_bytes datacenters)
{
    const bool is_node = kind == ACL_NODE_IDENTITY || kind == ACL_NODE_TEMPLATE;
    char word[ACL_WORD_SIZE];
    const struct acl_identity identity = {
        .kind = kind, .name = rk_bytes_of(acl_word_of(name, word)), .datacenters = datacenters};
    const bool is_fixed = acl_identity_has_fixed_rules(kind);

    /* An update may send back a stored name, and a migration copies it from Consul, where it has no effect either. */
    if (is_fixed && (form->item.create_index != 0 || form->call->parameters.keep_id)) {
        rk_json_mark_ignored(name);
    } else if (is_fixed) {
        rk_json_mark_invalid(name, "does not limit builtin/dns or the builtin/nomad templates");
    }
    if (kind == ACL_APP_TEMPLATE) {
        if (!sm_app_name_is_valid(identity.name)) {
            return record_fault(form->response, "the name of an app identity",
                                "must have " APP_NAME_RULE);
        }
    } else if ((!is_fixed || identity.name.size > 0) &&
               !acl_identity_name_is_valid(identity.name)) {
        (void)acl_form_fault(form, is_node ? "Node identity " : "Service identity ");
        answer_append_quoted(&form->response->body, word);
        rk_buf_append_text(&form->response->body,
                           " has an invalid name. Only lowercase alphanumeric characters, '-' and "
                           "'_' are allowed");
        return false;
    }
    return acl_identity_add(&form->fields[ACL_IDENTITIES], &identity) ||
           record_fault(form->response, "ServiceIdentities, NodeIdentities and TemplatedPolicies",
                        "must have at most 32 entries in total");
}

static bool scoped_identity_add(struct acl_form *form, enum acl_identity_kind kind,
                                const struct rk_json_value *name,
                                const struct rk_json_value *object)
{
    struct rk_buf datacenters;

    rk_buf_init(&datacenters, 2 * (size_t)ACL_DATACENTERS_SIZE_MAX);
    const bool is_good = acl_form_datacenters(form, object, &datacenters) &&
                         identity_add(form, kind, name, rk_buf_bytes(&datacenters));
    rk_buf_done(&datacenters);
    return is_good;
}

static bool service_take(struct acl_form *form, const struct rk_json_value *object)
{
    const struct rk_json_value name = record_pick(object, "ServiceName", NULL);

    return scoped_identity_add(form, ACL_SERVICE_IDENTITY, &name, object);
}

static bool node_take(struct acl_form *form, const struct rk_json_value *object)
{
    const struct rk_json_value name = record_pick(object, "NodeName", NULL);
    const struct rk_json_value datacenter = record_pick(object, "Datacenter", NULL);
    char word[ACL_WORD_SIZE];
    struct rk_buf datacenters;

    if (*acl_word_of(&datacenter, word) == '\0') {
        return acl_form_fault(form, "Node identity is missing the datacenter field");
    }
    rk_buf_init(&datacenters, ACL_DATACENTERS_SIZE_MAX);
    rk_list_put(&datacenters, rk_bytes_of(word));
    const bool is_good = identity_add(form, ACL_NODE_IDENTITY, &name, rk_buf_bytes(&datacenters));
    rk_buf_done(&datacenters);
    return is_good;
}

static bool template_take(struct acl_form *form, const struct rk_json_value *object)
{
    const struct rk_json_value template = record_pick(object, "TemplateName", NULL);
    const struct rk_json_value variables = record_pick(object, "TemplateVariables", NULL);
    const struct rk_json_value name = record_pick(&variables, "Name", NULL);
    char word[ACL_WORD_SIZE];

    (void)record_pick(object, "TemplateID", NULL); /* Consul derives it from the name */
    (void)acl_word_of(&template, word);
    for (enum acl_identity_kind kind = FIRST_TEMPLATE; kind <= LAST_TEMPLATE; kind++) {
        if (strcmp(word, templates[kind].name) == 0) {
            return scoped_identity_add(form, kind, &name, object);
        }
    }
    (void)record_fault(form->response, "TemplatedPolicies",
                       "supports only builtin/service, builtin/node, builtin/dns, builtin/app, "
                       "builtin/nomad-client and builtin/nomad-server, not ");
    answer_append_quoted(&form->response->body, word);
    return false;
}

void acl_form_compile_identities(struct acl_form *form)
{
    acl_identities_compile(rk_buf_bytes(&form->fields[ACL_IDENTITIES]),
                           rk_bytes_of(form->call->options->datacenter),
                           &form->fields[ACL_IDENTITY_RULES]);
}

bool acl_form_grants(struct acl_form *form)
{
    const bool is_good = array_take(form, "Policies", policy_take) &&
                         (form->item.table != ACL_TOKENS || array_take(form, "Roles", role_take)) &&
                         array_take(form, "ServiceIdentities", service_take) &&
                         array_take(form, "NodeIdentities", node_take) &&
                         array_take(form, "TemplatedPolicies", template_take);

    acl_form_compile_identities(form);
    return is_good;
}

/* --- rendering --- */

/* Opens the array only when its first element is written, because Consul omits empty arrays. */
static void element_begin(struct rk_json *json, const char *member, bool *is_open)
{
    if (!*is_open) {
        rk_json_member_array_begin(json, member);
        *is_open = true;
    }
    rk_json_object_begin(json);
}

static void link_render(struct rk_json *json, const struct rk_uuid *id, struct rk_bytes name)
{
    acl_id_render(json, "ID", id);
    catalog_member_bytes(json, "Name", name);
    rk_json_object_end(json);
}

static void links_render(struct rk_json *json, const struct omap_node *rows, enum acl_table table,
                         struct rk_bytes links, bool is_open)
{
    struct acl_item item;

    while (acl_link_next(rows, table, &links, &item)) {
        element_begin(json, table == ACL_ROLES ? "Roles" : "Policies", &is_open);
        link_render(json, &item.id, item.fields[ACL_HANDLE]);
    }
    if (is_open) {
        rk_json_array_end(json);
    }
}

static void identity_render(struct rk_json *json, struct acl_identity identity)
{
    struct rk_bytes datacenter;

    if (identity.kind == ACL_SERVICE_IDENTITY) {
        catalog_member_bytes(json, "ServiceName", identity.name);
    } else if (identity.kind == ACL_NODE_IDENTITY) {
        catalog_member_bytes(json, "NodeName", identity.name);
        if (rk_list_next(&identity.datacenters, &datacenter)) {
            catalog_member_bytes(json, "Datacenter", datacenter);
        }
    } else {
        rk_json_member_text(json, "TemplateID", templates[identity.kind].id);
        rk_json_member_text(json, "TemplateName", templates[identity.kind].name);
    }
    if (identity.kind >= FIRST_TEMPLATE && identity.name.size > 0) {
        rk_json_member_object_begin(json, "TemplateVariables");
        catalog_member_bytes(json, "name", identity.name); /* lower case, as in Consul */
        rk_json_object_end(json);
    }
    if (identity.datacenters.size > 0) {
        rk_json_name(json, "Datacenters");
        catalog_list_render(json, identity.datacenters);
    }
    rk_json_object_end(json);
}

static void identities_render(struct rk_json *json, const char *member, struct rk_bytes list,
                              enum acl_identity_kind first, enum acl_identity_kind last)
{
    struct acl_identity identity;
    bool is_open = false;

    while (acl_identity_next(&list, &identity)) {
        if (identity.kind >= first && identity.kind <= last) {
            element_begin(json, member, &is_open);
            identity_render(json, identity);
        }
    }
    if (is_open) {
        rk_json_array_end(json);
    }
}

void acl_grants_render(struct rk_json *json, const struct omap_node *rows,
                       const struct acl_item *item)
{
    const struct rk_bytes identities = item->fields[ACL_IDENTITIES];
    const bool is_token = item->table == ACL_TOKENS;

    if (is_token) { /* released versions send this array even if it is empty */
        rk_json_member_array_begin(json, "Policies");
    }
    if (is_token && acl_mark_index(rows, ACL_BOOTSTRAPPED) == 0) {
        rk_json_object_begin(json); /* the policy is stored together with the first token */
        link_render(json, &acl_management_id, rk_bytes_of(ACL_MANAGEMENT_NAME));
    }
    links_render(json, rows, ACL_POLICIES, item->fields[ACL_POLICY_LINKS], is_token);
    links_render(json, rows, ACL_ROLES, item->fields[ACL_TOKEN_ROLES], false);
    identities_render(json, "ServiceIdentities", identities, ACL_SERVICE_IDENTITY,
                      ACL_SERVICE_IDENTITY);
    identities_render(json, "NodeIdentities", identities, ACL_NODE_IDENTITY, ACL_NODE_IDENTITY);
    identities_render(json, "TemplatedPolicies", identities, FIRST_TEMPLATE, LAST_TEMPLATE);
}
