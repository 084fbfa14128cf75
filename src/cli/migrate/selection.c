#include "cli/migrate/selection.h"

#include <string.h>

#include "acl/rules.h"
#include "base/array.h"
#include "cli/migrate/legacy_rules.h"
#include "cli/migrate/object_form.h"
#include "cli/reply.h"

struct selection {
    struct report *report;
    const struct inventory *source;
    struct inventory *selected;
    const char *source_datacenter; /* "": unknown */
    const char *target_datacenter;
    json_t *node_names; /* maps a name in lower case to the node's own spelling */
};

static bool has(const struct inventory *inventory, enum item_kind kind, const char *id)
{
    return json_object_get(inventory->objects[kind], id) != NULL;
}

static bool member_is(const json_t *object, const char *name, const char *text)
{
    return strcmp(reply_text(object, name), text) == 0;
}

/* The report lists an agent's node, but not each of its services and checks. */
static bool is_omitted_silently(const struct selection *selection, enum item_kind kind,
                                const json_t *object)
{
    if (kind == ITEM_SERVICE || kind == ITEM_CHECK) {
        return !has(selection->selected, ITEM_NODE, reply_text(object, "Node"));
    }
    return kind == ITEM_POLICY && member_is(object, "ID", MANAGEMENT_POLICY_ID);
}

static bool has_selected_service(const struct selection *selection, const json_t *check)
{
    json_t *service = json_pack("{ssss}", "Node", reply_text(check, "Node"), "ID",
                                reply_text(check, "ServiceID"));
    const bool is_selected = inventory_find(selection->selected, ITEM_SERVICE, service) != NULL;

    json_decref(service);
    return is_selected;
}

/* Why the object is left out by design; NULL: it is not. */
static const char *omission_reason(const struct selection *selection, enum item_kind kind,
                                   const json_t *object)
{
    if (kind == ITEM_AUTH_METHOD && !member_is(object, "Type", "jwt") &&
        !member_is(object, "Type", "oidc")) {
        return "RaftKV has only auth methods of type jwt or oidc";
    }
    if (kind == ITEM_BINDING_RULE &&
        !has(selection->selected, ITEM_AUTH_METHOD, reply_text(object, "AuthMethod"))) {
        return "its auth method is left out";
    }
    if (kind == ITEM_TOKEN && object_form_is_expired(object)) {
        return "it has expired";
    }
    if (kind == ITEM_QUERY && !member_is(object, "Session", "")) {
        return "it belongs to a session, and sessions are not migrated";
    }
    if (kind == ITEM_NODE &&
        json_object_get(selection->source->agents, reply_text(object, "Node")) != NULL) {
        return "it runs a Consul agent; register its services again from that host";
    }
    if (kind == ITEM_SERVICE && !member_is(object, "Kind", "")) {
        return "it is a proxy or gateway, and RaftKV has no service mesh";
    }
    if (kind == ITEM_CHECK && !member_is(object, "ServiceID", "") &&
        !has_selected_service(selection, object)) {
        return "its service is left out";
    }
    return NULL;
}

static bool list_has(const json_t *list, const char *member, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        const char *value = member != NULL ? reply_text(entry, member) : json_string_value(entry);
        if (value != NULL && strcmp(value, text) == 0) {
            return true;
        }
    }
    return false;
}

/* Consul ignores the rules of a legacy management token. It shows that type as a link to global-management. */
static bool has_legacy_rules(const json_t *token)
{
    return !member_is(token, "Rules", "") && !member_is(token, "Type", "management") &&
           !list_has(json_object_get(token, "Policies"), "ID", MANAGEMENT_POLICY_ID);
}

static bool are_translatable(const char *rules)
{
    struct rk_buf unused;

    rk_buf_init(&unused, CLIENT_BODY_SIZE_MAX);
    const bool is_translated = legacy_rules_translate(rules, &unused);
    rk_buf_done(&unused);
    return is_translated;
}

/* Since Consul 1.22, a service may have named Ports instead of a Port. Lookups then return the default one. */
static bool has_only_named_ports(const json_t *service)
{
    return json_integer_value(json_object_get(service, "Port")) == 0 &&
           json_array_size(json_object_get(service, "Ports")) > 0;
}

static json_t *default_port_find(const json_t *service)
{
    const json_t *ports = json_object_get(service, "Ports");

    for (size_t i = 0; i < json_array_size(ports); i++) {
        if (json_is_true(json_object_get(json_array_get(ports, i), "Default"))) {
            return json_object_get(json_array_get(ports, i), "Port");
        }
    }
    return NULL;
}

static bool names_datacenter(const json_t *grant, const char *datacenter)
{
    return list_has(json_object_get(grant, "Datacenters"), NULL, datacenter) ||
           member_is(grant, "Datacenter", datacenter);
}

/* Whether a policy or identity has no effect in the source, but would take effect in the target. */
static bool is_only_for_target(const struct selection *selection, const json_t *grant)
{
    return *selection->source_datacenter != '\0' &&
           !names_datacenter(grant, selection->source_datacenter) &&
           names_datacenter(grant, selection->target_datacenter);
}

static bool gains_rights(const struct selection *selection, const json_t *object)
{
    static const char *const lists[] = {"ServiceIdentities", "NodeIdentities", "TemplatedPolicies"};
    bool gains = is_only_for_target(selection, object);

    for (size_t i = 0; i < RK_COUNT_OF(lists); i++) {
        const json_t *identities = json_object_get(object, lists[i]);
        for (size_t j = 0; j < json_array_size(identities); j++) {
            gains = gains || is_only_for_target(selection, json_array_get(identities, j));
        }
    }
    return gains;
}

/* Why the object cannot be copied with the same meaning; NULL: it can. */
static const char *failure_reason(const struct selection *selection, enum item_kind kind,
                                  const json_t *object)
{
    const json_t *datacenters = json_object_get(object, "Datacenters");

    if (kind == ITEM_POLICY && list_has(datacenters, NULL, selection->source_datacenter) &&
        !list_has(datacenters, NULL, selection->target_datacenter)) {
        return "its Datacenters lack the target's datacenter, so its rules would no longer apply";
    }
    if (kind <= ITEM_TOKEN && gains_rights(selection, object)) {
        return "it names the target's datacenter but not the source's, so it would gain access to "
               "the copied data";
    }
    if (kind == ITEM_AUTH_METHOD &&
        json_array_size(json_object_get(object, "NamespaceRules")) > 0) {
        return "without its NamespaceRules, all logins would get the default namespace's rights";
    }
    if (kind == ITEM_SERVICE && has_only_named_ports(object) && default_port_find(object) == NULL) {
        return "none of its Ports is the default";
    }
    if (kind == ITEM_TOKEN && has_legacy_rules(object) &&
        !are_translatable(reply_text(object, "Rules"))) {
        return "Consul ignores some of its legacy rules, such as acl or key_prefix, but a policy "
               "would apply them; remove them in Consul";
    }
    if (kind == ITEM_TOKEN && member_is(object, "AccessorID", "")) {
        return "Consul has not yet given this legacy token an accessor; try again later";
    }
    if (kind == ITEM_TOKEN && !member_is(object, "AccessorID", ANONYMOUS_TOKEN_ID) &&
        (member_is(object, "SecretID", "") || member_is(object, "SecretID", HIDDEN_SECRET))) {
        return "the source hides its secret";
    }
    return kind == ITEM_QUERY && member_is(object, "Token", HIDDEN_SECRET)
               ? "the source hides its token"
               : NULL;
}

static void dangling_links_remove(const struct inventory *source, json_t *links,
                                  enum item_kind kind)
{
    for (size_t i = json_array_size(links); i > 0; i--) {
        const char *id = reply_text(json_array_get(links, i - 1), "ID");
        if (!has(source, kind, id)) {
            (void)json_array_remove(links, i - 1);
        }
    }
}

void selection_prune_links(const struct inventory *source, json_t *object)
{
    dangling_links_remove(source, json_object_get(object, "Policies"), ITEM_POLICY);
    dangling_links_remove(source, json_object_get(object, "Roles"), ITEM_ROLE);
}

static void policy_link(json_t *token, const char *id)
{
    if (!json_is_array(json_object_get(token, "Policies"))) {
        (void)json_object_set_new(token, "Policies", json_array());
    }
    (void)json_array_append_new(json_object_get(token, "Policies"), json_pack("{ss}", "ID", id));
}

/* Warns about a literal * in a rule. The target's own warning lacks the policy name and needs a write. */
static void asterisk_report(const struct selection *selection, const json_t *policy)
{
    char reason[REPORT_TEXT_SIZE];
    struct acl_fault fault;
    struct acl_rule rule;
    struct rk_buf rules;

    rk_buf_init(&rules, ACL_COMPILED_SIZE_MAX);
    if (acl_compile(rk_bytes_of(reply_text(policy, "Rules")), &rules, &fault) &&
        acl_rules_find_asterisk(rk_buf_bytes(&rules), &rule)) {
        (void)snprintf(reason, sizeof(reason),
                       "the * in %s%s \"%.*s\" is literal, not a wildcard, as in Consul",
                       acl_resource_text(rule.resource), rule.is_prefix ? "_prefix" : "",
                       (int)rule.name.size, (const char *)rule.name.data);
        inventory_report(selection->report, ITEM_POLICY, OUTCOME_NOTE, policy, reason);
    }
    rk_buf_done(&rules);
}

static void legacy_policy_add(const struct selection *selection, json_t *token)
{
    const char *accessor = reply_text(token, "AccessorID");
    struct rk_buf rules;

    rk_buf_init(&rules, CLIENT_BODY_SIZE_MAX);
    (void)legacy_rules_translate(reply_text(token, "Rules"), &rules);
    json_t *policy =
        json_pack("{ss ss+ ss ss%}", "ID", accessor, "Name", "legacy-", accessor, "Description",
                  "Rules of a legacy token", "Rules", (const char *)rules.data, rules.size);
    inventory_add(selection->selected, ITEM_POLICY, policy);
    asterisk_report(selection, policy);
    policy_link(token, accessor);
    inventory_report(selection->report, ITEM_TOKEN, OUTCOME_NOTE, token,
                     "its legacy rules become the policy legacy-ACCESSOR");
    json_decref(policy);
    rk_buf_done(&rules);
}

static void token_adapt(const struct selection *selection, json_t *token)
{
    if (has_legacy_rules(token)) {
        legacy_policy_add(selection, token);
    } else if (member_is(token, "Type", "management") &&
               json_array_size(json_object_get(token, "Policies")) == 0) {
        policy_link(token, MANAGEMENT_POLICY_ID);
    }
    if (!member_is(token, "AuthMethod", "") &&
        !has(selection->selected, ITEM_AUTH_METHOD, reply_text(token, "AuthMethod"))) {
        (void)json_object_del(token, "AuthMethod");
        inventory_report(selection->report, ITEM_TOKEN, OUTCOME_NOTE, token,
                         "its auth method is left out, so it becomes an ordinary token");
    }
}

/* A service or check keeps the spelling of the node's name with which it was registered. */
static void node_name_unify(const struct selection *selection, enum item_kind kind, json_t *object)
{
    json_t *lower = lower_case_new(reply_text(object, "Node"));
    const char *key = json_string_value(lower);

    if (kind == ITEM_NODE) {
        (void)json_object_set(selection->node_names, key, json_object_get(object, "Node"));
    } else {
        (void)json_object_set(object, "Node", json_object_get(selection->node_names, key));
    }
    json_decref(lower);
}

static void lost_fields_report(const struct selection *selection, enum item_kind kind,
                               const json_t *object)
{
    json_t *remainder = object_form_remainder(kind, object);
    const char *name = NULL;
    json_t *value = NULL;

    json_object_foreach(remainder, name, value)
    {
        inventory_report_field(selection->report, kind, object, name);
    }
    json_decref(remainder);
}

/* Consul reserves the slash for its built-in policies, and RaftKV does not allow it. */
static void builtin_rename(json_t *object, const char *member)
{
    if (member_is(object, member, "builtin/global-read-only")) {
        (void)json_object_set_new(object, member, json_string("builtin-global-read-only"));
    }
}

/* Changes `object`. */
static void object_select(const struct selection *selection, enum item_kind kind, json_t *object)
{
    if (kind >= ITEM_NODE) {
        node_name_unify(selection, kind, object);
    }
    if (is_omitted_silently(selection, kind, object)) {
        return;
    }
    const char *omission = omission_reason(selection, kind, object);
    const char *failure = failure_reason(selection, kind, object);
    if (omission != NULL || failure != NULL) {
        inventory_report(selection->report, kind,
                         omission != NULL ? OUTCOME_LEFT_OUT : OUTCOME_FAILED, object,
                         omission != NULL ? omission : failure);
        return;
    }
    selection_prune_links(selection->source, object);
    if (kind == ITEM_TOKEN) {
        token_adapt(selection, object);
    } else if (kind == ITEM_POLICY || kind == ITEM_BINDING_RULE) {
        builtin_rename(object, kind == ITEM_POLICY ? "Name" : "BindName");
    } else if (kind == ITEM_SERVICE && has_only_named_ports(object)) {
        (void)json_object_set(object, "Port", default_port_find(object));
    }
    if (kind == ITEM_POLICY) {
        asterisk_report(selection, object);
    }
    lost_fields_report(selection, kind, object);
    json_t *form = object_form_make(kind, object);
    inventory_add(selection->selected, kind, form);
    json_decref(form);
}

/* Returns "" if no node records it. */
static const char *datacenter_find(const struct inventory *source)
{
    const char *name = NULL;
    json_t *node = NULL;

    json_object_foreach(source->objects[ITEM_NODE], name, node)
    {
        if (!member_is(node, "Datacenter", "")) {
            return reply_text(node, "Datacenter");
        }
    }
    return "";
}

void selection_make(struct report *report, const struct inventory *source, const char *datacenter,
                    struct inventory *ret)
{
    const char *origin = datacenter_find(source);
    const struct selection selection = {.report = report,
                                        .source = source,
                                        .selected = ret,
                                        .source_datacenter = origin,
                                        .target_datacenter = datacenter,
                                        .node_names = json_object()};
    const char *name = NULL;
    json_t *value = NULL;

    if (*origin != '\0' && strcmp(origin, datacenter) != 0) {
        report_item(report, ITEM_OTHER, OUTCOME_NOTE, rk_bytes_of("datacenter"),
                    "the source is %s, but the target is %s; requests, DNS names and identities "
                    "that name %s will not work",
                    origin, datacenter, origin);
    }
    for (enum item_kind kind = 0; kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        json_object_foreach(source->objects[kind], name, value)
        {
            json_t *copy = json_deep_copy(value);
            object_select(&selection, kind, copy);
            json_decref(copy);
        }
    }
    json_decref(selection.node_names);
    json_object_foreach(source->others, name, value)
    {
        report_item(report, ITEM_OTHER, OUTCOME_LEFT_OUT, rk_bytes_of(name),
                    "%lld in the source; %s", (long long)json_integer_value(value),
                    strcmp(name, "session") == 0 ? "clients must create new sessions"
                                                 : "RaftKV has no equivalent");
    }
}
