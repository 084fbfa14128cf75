/* Converts ACL policies from and to JSON; see acl_json.h. */
#include <inttypes.h>
#include <stdio.h>

#include "acl/read_only.h"
#include "api/acl/acl_json.h"
#include "api/catalog/catalog_render.h"
#include "api/warning.h"
#include "base/assert.h"

static const char management_rules[] = "acl = \"write\"\n"
                                       "agent_prefix \"\" { policy = \"write\" }\n"
                                       "event_prefix \"\" { policy = \"write\" }\n"
                                       "key_prefix \"\" { policy = \"write\" }\n"
                                       "keyring = \"write\"\n"
                                       "node_prefix \"\" { policy = \"write\" }\n"
                                       "operator = \"write\"\n"
                                       "query_prefix \"\" { policy = \"write\" }\n"
                                       "service_prefix \"\" { policy = \"write\" }\n"
                                       "session_prefix \"\" { policy = \"write\" }\n";

/* One slash is allowed, as in Consul's builtin/global-read-only. */
static bool name_check(struct acl_form *form)
{
    const struct rk_bytes name = rk_buf_bytes(&form->fields[ACL_HANDLE]);
    uint32_t size = 0;

    while (size < name.size && name.data[size] != '/') {
        size++;
    }
    return (acl_name_is_valid((struct rk_bytes){.data = name.data, .size = size}) &&
            (size == name.size ||
             acl_name_is_valid(
                 (struct rk_bytes){.data = name.data + size + 1, .size = name.size - size - 1}))) ||
           acl_form_fault(form, "Invalid Policy: invalid Name. Only alphanumeric characters, '-' "
                                "and '_' are allowed");
}

static bool builtin_check(struct acl_form *form)
{
    if (acl_is_read_only_policy(ACL_POLICIES, &form->item.id)) {
        return acl_form_fault(form,
                              "Changing the builtin/global-read-only policy is not permitted");
    }
    return !rk_uuid_equal(&form->item.id, &acl_management_id) ||
           (form->fields[ACL_POLICY_DATACENTERS].size == 0 &&
            rk_bytes_compare(form->item.fields[ACL_POLICY_TEXT],
                             rk_buf_bytes(&form->fields[ACL_POLICY_TEXT])) == 0) ||
           acl_form_fault(form, "Changing the Rules or Datacenters of the builtin "
                                "global-management policy is not permitted");
}

static void hash_make(struct acl_form *form)
{
    uint8_t digest[ACL_DIGEST_SIZE];
    struct rk_buf record;

    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_form_write(form, &record);
    form->call->access->guard->sha256(rk_buf_bytes(&record), digest);
    rk_buf_append(&form->fields[ACL_POLICY_HASH], digest, sizeof(digest));
    rk_buf_done(&record);
}

static bool has_wildcard(struct rk_bytes name)
{
    return name.size > 0 &&
           (name.data[name.size - 1] == '*' || memmem(name.data, name.size, "*/", 2) != NULL);
}

/* Rules that are stored already, here or in the cluster from which ?keep-id copies them, stay valid. */
static bool new_wildcard_denial_find(const struct acl_form *form, struct acl_rule *ret)
{
    const struct rk_bytes rules = rk_buf_bytes(&form->fields[ACL_POLICY_RULES]);
    const struct rk_bytes stored = form->item.fields[ACL_POLICY_RULES];

    for (uint32_t i = 0; !form->call->parameters.keep_id && i < acl_rules_count(rules); i++) {
        *ret = acl_rule_at(rules, i);
        const uint32_t rank = acl_rules_rank(stored, ret);
        const struct acl_rule old = rank > 0 ? acl_rule_at(stored, rank - 1) : *ret;
        if (ret->level == ACL_DENY && has_wildcard(ret->name) &&
            (rank == 0 || old.level != ACL_DENY || acl_rule_compare(&old, ret) != 0)) {
            return true;
        }
    }
    return false;
}

/* Such a rule grants too little, which its author notices, or denies nothing, which nobody does. */
static bool asterisk_check(struct acl_form *form)
{
    char text[WARNINGS_SIZE_MAX];
    struct acl_rule rule;
    const bool is_refused = new_wildcard_denial_find(form, &rule);

    if (is_refused ||
        acl_rules_find_asterisk(rk_buf_bytes(&form->fields[ACL_POLICY_RULES]), &rule)) {
        const char *resource = acl_resource_text(rule.resource);
        (void)snprintf(text, sizeof(text),
                       "\"*\" in a %srule for %s%s is literal, not a wildcard: to match all names "
                       "with a prefix, use %s_prefix without \"*\"",
                       is_refused ? "deny " : "", resource, rule.is_prefix ? "_prefix" : "",
                       resource);
        if (is_refused) {
            return acl_form_fault(form, text);
        }
        warning_add(form->call, text);
    }
    return true;
}

/* A policy that is restricted to other datacenters compiles to an empty rule set. */
bool acl_form_compile_policy(struct acl_form *form)
{
    const struct rk_bytes datacenters = rk_buf_bytes(&form->fields[ACL_POLICY_DATACENTERS]);
    struct acl_fault fault;

    if (!acl_compile(rk_buf_bytes(&form->fields[ACL_POLICY_TEXT]), &form->fields[ACL_POLICY_RULES],
                     &fault)) {
        (void)acl_form_fault(form, "Failed to parse ACL rules: line ");
        rk_buf_printf(&form->response->body, "%" PRIu32 ": %s", fault.line, fault.reason);
        return false;
    }
    if (!asterisk_check(form)) {
        return false;
    }
    if (datacenters.size > 0 &&
        !registry_list_has(datacenters, rk_bytes_of(form->call->options->datacenter))) {
        rk_buf_reset(&form->fields[ACL_POLICY_RULES]);
    }
    hash_make(form);
    return true;
}

bool acl_form_policy(struct acl_form *form)
{
    return acl_form_id_check(form) && acl_form_common(form, "ID") &&
           acl_form_text(form, "Name", ACL_HANDLE, ACL_NAME_SIZE_MAX) && name_check(form) &&
           acl_form_text(form, "Rules", ACL_POLICY_TEXT, ACL_TEXT_SIZE_MAX) &&
           acl_form_datacenters(form, &form->body, &form->fields[ACL_POLICY_DATACENTERS]) &&
           builtin_check(form) && acl_form_compile_policy(form);
}

void acl_form_management(struct acl_form *form)
{
    rk_buf_append_text(&form->fields[ACL_HANDLE], ACL_MANAGEMENT_NAME);
    rk_buf_append_text(&form->fields[ACL_DESCRIPTION],
                       "Builtin Policy that grants unlimited access");
    rk_buf_append_text(&form->fields[ACL_POLICY_TEXT], management_rules);
    const bool is_compiled = acl_form_compile_policy(form);
    RK_ASSERT(is_compiled);
}

void acl_policy_render(struct rk_json *json, const struct acl_item *policy, bool with_rules)
{
    acl_id_render(json, "ID", &policy->id);
    catalog_member_bytes(json, "Name", policy->fields[ACL_HANDLE]);
    catalog_member_bytes(json, "Description", policy->fields[ACL_DESCRIPTION]);
    if (with_rules) {
        catalog_member_bytes(json, "Rules", policy->fields[ACL_POLICY_TEXT]);
    }
    rk_json_name(json, "Datacenters");
    catalog_list_render(json, policy->fields[ACL_POLICY_DATACENTERS]);
    rk_json_name(json, "Hash");
    rk_json_base64(json, policy->fields[ACL_POLICY_HASH]);
}
