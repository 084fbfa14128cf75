#include "cli/migrate/inventory_fetch.h"

#include <string.h>

#include "base/array.h"
#include "base/net/http_status.h"
#include "cli/reply.h"

static const struct {
    const char *list_path;
    const char *read_path; /* NULL: the listing has every member */
    bool is_optional;      /* older versions of Consul lack the route */
} routes[ITEM_OBJECT_KINDS_COUNT] = {
    [ITEM_POLICY] = {"/v1/acl/policies", "/v1/acl/policy/", false},
    [ITEM_ROLE] = {"/v1/acl/roles", NULL, true},
    [ITEM_AUTH_METHOD] = {"/v1/acl/auth-methods", "/v1/acl/auth-method/", true},
    [ITEM_BINDING_RULE] = {"/v1/acl/binding-rules", NULL, true},
    [ITEM_TOKEN] = {"/v1/acl/tokens", "/v1/acl/token/", false},
    [ITEM_QUERY] = {"/v1/query", NULL, false},
    [ITEM_NODE] = {"/v1/catalog/nodes", NULL, false},
    [ITEM_CHECK] = {"/v1/health/state/any", NULL, false},
};

/* These are only counted, for the list of what is left out. */
static const struct {
    const char *path;
    const char *name;
} others[] = {
    {"/v1/session/list", "session"},
    {"/v1/connect/intentions", "intention"},
    {"/v1/peerings", "peering"},
    {"/v1/config/service-defaults", "config entry"},
    {"/v1/config/proxy-defaults", "config entry"},
    {"/v1/config/service-router", "config entry"},
    {"/v1/config/service-splitter", "config entry"},
    {"/v1/config/service-resolver", "config entry"},
    {"/v1/config/ingress-gateway", "config entry"},
    {"/v1/config/terminating-gateway", "config entry"},
    {"/v1/config/mesh", "config entry"},
    {"/v1/config/exported-services", "config entry"},
    {"/v1/config/sameness-group", "config entry"},
    {"/v1/config/api-gateway", "config entry"},
    {"/v1/config/http-route", "config entry"},
    {"/v1/config/tcp-route", "config entry"},
    {"/v1/config/inline-certificate", "config entry"},
    {"/v1/config/file-system-certificate", "config entry"},
    {"/v1/config/jwt-provider", "config entry"},
    {"/v1/config/control-plane-request-limit", "config entry"},
};

static bool needs_read(const struct endpoint *endpoint, enum item_kind kind, const json_t *stub)
{
    if (kind != ITEM_TOKEN) {
        return routes[kind].read_path != NULL;
    }
    /* Older versions of Consul omit the secret from the listing, and all omit legacy rules. */
    return endpoint->is_source && *reply_text(stub, "AccessorID") != '\0' &&
           (*reply_text(stub, "SecretID") == '\0' || json_is_true(json_object_get(stub, "Legacy")));
}

static bool element_add(struct endpoint *endpoint, enum item_kind kind, json_t *stub,
                        struct inventory *ret)
{
    if (!needs_read(endpoint, kind, stub)) {
        inventory_add(ret, kind, stub);
        return true;
    }
    json_t *object =
        endpoint_get(endpoint, routes[kind].read_path, reply_text(stub, inventory_id_member(kind)));
    if (object == NULL) {
        return endpoint_is_absent(endpoint); /* it was deleted after the listing */
    }
    inventory_add(ret, kind, object);
    json_decref(object);
    return true;
}

static bool kind_fetch(struct endpoint *endpoint, enum item_kind kind, struct inventory *ret)
{
    struct report *report = endpoint->report;
    json_t *list = endpoint_get(endpoint, routes[kind].list_path, "");

    if (list == NULL) {
        if (kind <= ITEM_TOKEN && endpoint_has_acls_disabled(endpoint)) {
            ret->has_acls_disabled = true;
            return true;
        }
        return routes[kind].is_optional && endpoint->response.status == HTTP_STATUS_NOT_FOUND;
    }
    bool is_good = json_is_array(list) || json_is_null(list) ||
                   report_error(report, "the %s's response to %s is not a list",
                                endpoint_name(endpoint), routes[kind].list_path);
    progress_begin(&report->progress, report->cli->err,
                   endpoint->is_source ? "reading the source" : "reading the target",
                   item_kind_plural(kind), json_array_size(list));
    for (size_t i = 0; is_good && i < json_array_size(list); i++) {
        progress_show(&report->progress, i);
        is_good = element_add(endpoint, kind, json_array_get(list, i), ret);
    }
    progress_end(&report->progress);
    json_decref(list);
    return is_good;
}

static bool services_fetch(struct endpoint *endpoint, const char *node_name, struct inventory *ret)
{
    json_t *node = endpoint_get(endpoint, "/v1/catalog/node/", node_name);
    const char *id = NULL;
    json_t *service = NULL;

    if (node == NULL) {
        return false;
    }
    json_object_foreach(json_object_get(node, "Services"), id, service)
    {
        (void)json_object_set_new(service, "Node", json_string(node_name));
        inventory_add(ret, ITEM_SERVICE, service);
    }
    json_decref(node);
    return true;
}

/* Reads the services of each node that an object in `objects` names, unless the node is in `skipped`. */
static bool nodes_visit(struct endpoint *endpoint, json_t *objects, json_t *skipped,
                        struct inventory *ret)
{
    json_t *visited = skipped != NULL ? json_copy(skipped) : json_object();
    bool is_good = true;
    const char *id = NULL;
    json_t *object = NULL;

    json_object_foreach(objects, id, object)
    {
        const char *name = reply_text(object, "Node");
        if (is_good && json_object_get(visited, name) == NULL) {
            (void)json_object_set_new(visited, name, json_true());
            is_good = services_fetch(endpoint, name, ret);
        }
    }
    json_decref(visited);
    return is_good;
}

/* Lists something that is not migrated. The caller frees *ret. A lasting failure makes the migration
 * incomplete, but does not prevent the copy of everything else. */
static bool left_out_fetch(struct endpoint *source, const char *path, const char *name,
                           json_t **ret)
{
    struct report *report = source->report;

    *ret = endpoint_get(source, path, "");
    if (json_is_array(*ret) || json_is_null(*ret) || endpoint_lacks_feature(source)) {
        return true;
    }
    if (*ret != NULL) {
        (void)report_error(report, "the source's response to %s is not a list", path);
    }
    if (endpoint_is_busy(source) || report->is_error_transient) {
        return false;
    }
    report_item(report, ITEM_OTHER, OUTCOME_FAILED, rk_bytes_of(name),
                "cannot list what is left out: %s", report->error);
    return true;
}

static bool others_count(struct endpoint *source, struct inventory *ret)
{
    for (size_t i = 0; i < RK_COUNT_OF(others); i++) {
        json_t *list = NULL;
        if (!left_out_fetch(source, others[i].path, others[i].name, &list)) {
            return false;
        }
        inventory_count_others(ret, others[i].name, json_array_size(list));
        json_decref(list);
    }
    return true;
}

/* Reports the namespaces or partitions of Consul Enterprise. All other listings cover only the default ones. */
static bool scopes_report(struct endpoint *source, const char *path, const char *kind)
{
    char label[REPORT_TEXT_SIZE];
    json_t *list = NULL;

    if (!left_out_fetch(source, path, kind, &list)) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = reply_text(json_array_get(list, i), "Name");
        const json_t *acls = json_object_get(json_array_get(list, i), "ACLs");

        (void)snprintf(label, sizeof(label), "%s %s", kind, name);
        if (strcmp(name, "default") != 0) {
            report_item(source->report, ITEM_OTHER, OUTCOME_LEFT_OUT, rk_bytes_of(label),
                        "RaftKV has no %ss, so nothing in it is copied", kind);
        } else if (json_array_size(json_object_get(acls, "PolicyDefaults")) > 0 ||
                   json_array_size(json_object_get(acls, "RoleDefaults")) > 0) {
            report_item(source->report, ITEM_OTHER, OUTCOME_FAILED, rk_bytes_of(label),
                        "its default policies and roles do not apply to the copied tokens; in "
                        "Consul, link them to the tokens instead");
        }
    }
    json_decref(list);
    return true;
}

bool inventory_fetch_source(struct endpoint *source, struct inventory *ret)
{
    for (enum item_kind kind = 0; kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        if (kind != ITEM_SERVICE && !kind_fetch(source, kind, ret)) {
            return false;
        }
    }
    return others_count(source, ret) && scopes_report(source, "/v1/partitions", "partition") &&
           scopes_report(source, "/v1/namespaces", "namespace") &&
           nodes_visit(source, ret->objects[ITEM_NODE], ret->agents, ret);
}

bool inventory_fetch_target(struct endpoint *target, const struct inventory *wanted,
                            struct inventory *ret)
{
    for (enum item_kind kind = 0; kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        if (kind != ITEM_SERVICE && json_object_size(wanted->objects[kind]) > 0 &&
            !kind_fetch(target, kind, ret)) {
            return false;
        }
    }
    return nodes_visit(target, wanted->objects[ITEM_SERVICE], NULL, ret);
}
