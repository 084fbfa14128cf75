#include "cli/security/acl_grants.h"

#include <string.h>

#include "base/array.h"
#include "base/equal.h"
#include "cli/output.h"

static json_t *link_make(const char *text)
{
    return json_pack("{ss}", acl_is_id(text) ? "ID" : "Name", text);
}

/* NAME or NAME:DATACENTER,DATACENTER, as in the consul command. */
static json_t *service_make(const char *text)
{
    size_t size = strcspn(text, ":");
    json_t *identity = json_pack("{ss%s[]}", "ServiceName", text, size, "Datacenters");

    while (text[size] != '\0') {
        text += size + 1;
        size = strcspn(text, ",");
        (void)json_array_append_new(json_object_get(identity, "Datacenters"),
                                    json_stringn(text, size));
    }
    return identity;
}

/* NAME:DATACENTER. The node reports a missing datacenter. */
static json_t *node_make(const char *text)
{
    const size_t size = strcspn(text, ":");

    return json_pack("{ss%ss}", "NodeName", text, size, "Datacenter",
                     text + size + (text[size] != '\0'));
}

/* Replaces the app identities, and keeps the other templated policies. */
static void apps_set(json_t *object, const struct args_list *apps)
{
    static const char template[] = "builtin/app";
    const json_t *old = json_object_get(object, "TemplatedPolicies");
    json_t *array = json_array();

    for (size_t i = 0; i < json_array_size(old); i++) {
        if (!rk_bytes_equal_text(reply_bytes(json_array_get(old, i), "TemplateName"), template)) {
            (void)json_array_append(array, json_array_get(old, i));
        }
    }
    for (uint32_t i = 0; i < apps->count; i++) {
        (void)json_array_append_new(array, json_pack("{sss{ss}}", "TemplateName", template,
                                                     "TemplateVariables", "name", apps->values[i]));
    }
    (void)json_object_set_new(object, "TemplatedPolicies", array);
}

json_t *acl_grants_apply(const struct args *args, json_t *object)
{
    const struct {
        const char *member;
        const enum args_flag *flags;
        const struct args_list *values;
        json_t *(*make)(const char *text);
    } lists[] = {
        {"Policies", ARGS_LIST(ARGS_POLICY, ARGS_NO_POLICIES), &args->policies, link_make},
        {"Roles", ARGS_LIST(ARGS_ROLE, ARGS_NO_ROLES), &args->roles, link_make},
        {"ServiceIdentities", ARGS_LIST(ARGS_SERVICE_IDENTITY, ARGS_NO_IDENTITIES),
         &args->service_identities, service_make},
        {"NodeIdentities", ARGS_LIST(ARGS_NODE_IDENTITY, ARGS_NO_IDENTITIES),
         &args->node_identities, node_make},
    };

    acl_set_text(object, "Description", args->description);
    if (args_has(args, ARGS_NO_IDENTITIES)) {
        (void)json_object_del(object, "TemplatedPolicies");
    }
    if (args_has(args, ARGS_APP)) {
        apps_set(object, &args->app_identities);
    }
    for (size_t i = 0; i < RK_COUNT_OF(lists); i++) {
        if (!args_has_any(args, lists[i].flags)) {
            continue;
        }
        json_t *array = json_array();
        for (uint32_t at = 0; at < lists[i].values->count; at++) {
            (void)json_array_append_new(array, lists[i].make(lists[i].values->values[at]));
        }
        (void)json_object_set_new(object, lists[i].member, array);
    }
    return object;
}

void acl_grants_append(struct rk_buf *buf, const json_t *object)
{
    static const struct {
        const char *member;
        const char *prefix;
        const char *name;
    } lists[] = {{"Policies", "", "Name"},
                 {"Roles", "role:", "Name"},
                 {"ServiceIdentities", "service:", "ServiceName"},
                 {"NodeIdentities", "node:", "NodeName"},
                 {"TemplatedPolicies", "", "TemplateName"}};
    const size_t start = buf->size;

    for (size_t i = 0; i < RK_COUNT_OF(lists); i++) {
        const json_t *array = json_object_get(object, lists[i].member);
        for (size_t at = 0; at < json_array_size(array); at++) {
            const json_t *element = json_array_get(array, at);
            const json_t *variable =
                json_object_get(json_object_get(element, "TemplateVariables"), "name");
            rk_buf_append_text(buf, buf->size > start ? "," : "");
            rk_buf_append_text(buf, lists[i].prefix);
            output_append_safe(
                buf, rk_bytes_of(json_string_value(json_object_get(element, lists[i].name))));
            rk_buf_append_text(buf, variable != NULL ? ":" : "");
            output_append_safe(buf, rk_bytes_of(json_string_value(variable)));
        }
    }
    rk_buf_append_text(buf, buf->size > start ? "\t" : "-\t");
}
