/* A policy from JSON and to JSON: acl_json.h. */
#include "api/acl/acl_json.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "base/assert.h"

enum { DATACENTERS_SIZE_MAX = 1024 };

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

static bool name_check(struct acl_form *form)
{
    char name[ACL_NAME_SIZE_MAX + 1] = "";

    rk_bytes_copy(name, rk_buf_bytes(&form->fields[ACL_HANDLE]));
    const size_t size =
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
    return (size > 0 && size == form->fields[ACL_HANDLE].size) ||
           acl_form_fault(form, "Invalid Policy: invalid Name. Only alphanumeric characters, '-' "
                                "and '_' are allowed");
}

static bool datacenter_take(struct acl_form *form, const struct rk_json_value *value)
{
    struct rk_buf *list = &form->fields[ACL_POLICY_DATACENTERS];
    struct rk_buf name;

    rk_buf_init(&name, ACL_NAME_SIZE_MAX);
    const bool is_text = rk_json_read_text(value, &name) == RK_OK;
    rk_list_put(list, rk_buf_bytes(&name));
    rk_buf_done(&name);
    return is_text && list->size <= DATACENTERS_SIZE_MAX;
}

static bool datacenters_take(struct acl_form *form)
{
    const struct rk_json_value all = record_pick(&form->body, "Datacenters", NULL);
    bool is_good = all.kind == RK_JSON_NULL || all.kind == RK_JSON_ARRAY;
    struct rk_json_walk walk;
    struct rk_json_value one;

    if (all.kind == RK_JSON_ARRAY) {
        for (rk_json_walk_begin(&walk, &all); is_good && rk_json_walk_element(&walk, &one);) {
            is_good = datacenter_take(form, &one);
        }
    }
    return is_good || record_fault(form->response, "Datacenters", "must be a short array of names");
}

static bool builtin_check(struct acl_form *form)
{
    return !rk_uuid_equal(&form->item.id, &acl_management_id) ||
           (form->fields[ACL_POLICY_DATACENTERS].size == 0 &&
            catalog_bytes_compare(form->item.fields[ACL_POLICY_TEXT],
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

/* A policy for other datacenters has no rules here. */
static bool compile(struct acl_form *form)
{
    const struct rk_bytes datacenters = rk_buf_bytes(&form->fields[ACL_POLICY_DATACENTERS]);
    struct acl_fault fault;

    if (!acl_compile(rk_buf_bytes(&form->fields[ACL_POLICY_TEXT]), &form->fields[ACL_POLICY_RULES],
                     &fault)) {
        (void)acl_form_fault(form, "Failed to parse ACL rules: line ");
        rk_buf_append_u64(&form->response->body, fault.line);
        rk_buf_append_text(&form->response->body, ": ");
        rk_buf_append_text(&form->response->body, fault.reason);
        return false;
    }
    if (datacenters.size > 0 &&
        !registry_list_has(datacenters, extra_bytes(form->call->options->datacenter))) {
        rk_buf_reset(&form->fields[ACL_POLICY_RULES]);
    }
    hash_make(form);
    return true;
}

/* Tokens keep their links to a deleted policy: its ID must not come back. */
static bool id_check(struct acl_form *form)
{
    const struct rk_json_value id = record_pick(&form->body, "ID", NULL);

    return form->item.create_index > 0 || acl_value_is_empty(&id) ||
           record_fault(form->response, "ID", "cannot be specified when creating a policy");
}

bool acl_form_policy(struct acl_form *form)
{
    return id_check(form) && acl_form_common(form, "ID") &&
           acl_form_text(form, "Name", ACL_HANDLE, ACL_NAME_SIZE_MAX) && name_check(form) &&
           acl_form_text(form, "Rules", ACL_POLICY_TEXT, ACL_TEXT_SIZE_MAX) &&
           datacenters_take(form) && builtin_check(form) && compile(form);
}

void acl_form_management(struct acl_form *form)
{
    rk_buf_append_text(&form->fields[ACL_HANDLE], ACL_MANAGEMENT_NAME);
    rk_buf_append_text(&form->fields[ACL_DESCRIPTION],
                       "Builtin Policy that grants unlimited access");
    rk_buf_append_text(&form->fields[ACL_POLICY_TEXT], management_rules);
    const bool is_compiled = compile(form);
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
