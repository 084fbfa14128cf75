#include "api/catalog/machine.h"

#include <stdio.h>

#include "api/caller.h"
#include "api/warning.h"
#include "base/equal.h"
#include "base/net/local_proxy.h"
#include "registry/check.h"
#include "registry/endpoint.h"

static bool has(const struct sm_root *root, enum registry_kind kind, struct rk_bytes node,
                struct rk_bytes id)
{
    struct registry_item item;

    return registry_get(&root->registry, kind, node, id, &item);
}

bool machine_has_proxy(const struct sm_root *root, struct rk_bytes name)
{
    return has(root, REGISTRY_CHECK, name, REGISTRY_BYTES(PROXY_CHECK));
}

/* An address that several machines share stands for none of them. */
static bool name_at(const struct sm_root *root, const char *address,
                    char ret[REGISTRY_NAME_SIZE_MAX + 1])
{
    uint8_t ip[RK_IP_SIZE];
    struct rk_bytes name = REGISTRY_BYTES("");
    uint32_t count = 0;

    if (address == NULL || !rk_ip_parse(address, strlen(address), ip)) {
        return false;
    }
    while (count < 2) {
        name = registry_endpoint_next_node(&root->registry, rk_bytes_of(address), name);
        if (name.size == 0) {
            break;
        }
        if (machine_has_proxy(root, name)) {
            rk_bytes_copy(ret, name);
            ret[name.size] = '\0';
            count++;
        }
    }
    return count == 1 && strcmp(ret, address) != 0;
}

bool machine_other_host(const struct caller *caller, const struct sm_root *root, struct host *ret)
{
    char name[REGISTRY_NAME_SIZE_MAX + 1];

    if (caller->is_own) {
        host_named(caller, NULL, ret);
        return strcmp(ret->name, caller->proxy_name) != 0 &&
               has(root, REGISTRY_NODE, host_name(ret), REGISTRY_BYTES("")) &&
               !machine_has_proxy(root, host_name(ret));
    }
    if (!name_at(root, caller->given_name, name)) {
        return false;
    }
    host_named(caller, name, ret);
    return true;
}

void machine_locate(struct caller *caller, const struct sm_root *root, enum registry_kind kind,
                    struct rk_bytes id)
{
    const struct rk_bytes name = host_name(&caller->host);
    struct host other;

    if (!has(root, kind, name, id) && machine_other_host(caller, root, &other) &&
        ((id.size > 0 && has(root, kind, host_name(&other), id)) ||
         (!caller->is_own && !has(root, REGISTRY_NODE, name, REGISTRY_BYTES(""))))) {
        caller->host = other;
    }
}

void machine_list_begin(struct catalog_list *list, const struct caller *caller,
                        enum registry_kind kind)
{
    struct host other;

    registry_walk_all(&list->walk, &list->root.registry, kind, host_name(&caller->host));
    list->has_other_walk = machine_other_host(caller, &list->root, &other);
    if (list->has_other_walk) {
        registry_walk_all(&list->other_walk, &list->root.registry, kind, host_name(&other));
    }
}

bool machine_list_next(struct catalog_list *list, struct registry_item *ret)
{
    if (registry_walk_next(&list->walk, ret)) {
        list->after = ret->node;
        return true;
    }
    while (list->has_other_walk && registry_walk_next(&list->other_walk, ret)) {
        if (!has(&list->root, ret->record.kind, list->after, ret->id)) {
            return true;
        }
    }
    return false;
}

static bool may_write_all_instances(const struct api_call *call, const struct host *host)
{
    struct registry_walk walk;

    registry_walk_all(&walk, &call->root->registry, REGISTRY_SERVICE, host_name(host));
    for (struct registry_item instance; registry_walk_next(&walk, &instance);) {
        if (!acl_allows(&call->access->token.rights, ACL_SERVICE,
                        registry_text(&instance.record, REGISTRY_SERVICE_NAME), ACL_WRITE)) {
            return false;
        }
    }
    return true;
}

bool machine_is_allowed_from_address(const struct api_call *call, const struct host *host)
{
    char caller[RK_IP_TEXT_SIZE];
    struct registry_item item;

    if (call->access == NULL || !call->access->token.rights.has_machine_policy) {
        return false;
    }
    struct acl_rights unless_denied = call->access->token.rights;
    unless_denied.allows_by_default = true;
    caller_text(call, caller);
    return strcmp(caller, host->name) == 0 &&
           !acl_allows(&call->access->token.rights, ACL_NODE, host_name(host), ACL_WRITE) &&
           acl_allows(&unless_denied, ACL_NODE, host_name(host), ACL_READ) &&
           (!registry_get(&call->root->registry, REGISTRY_NODE, host_name(host), REGISTRY_BYTES(""),
                          &item) ||
            registry_number(&item.record, REGISTRY_NODE_IS_HOST) != 0) &&
           may_write_all_instances(call, host);
}

bool machine_is_allowed_by_address(const struct api_call *call, const struct host *host)
{
    char name[REGISTRY_NAME_SIZE_MAX + 1];
    char text[RK_IP_TEXT_SIZE];
    struct registry_item item;

    if (call->access == NULL || !registry_get(&call->root->registry, REGISTRY_NODE, host_name(host),
                                              REGISTRY_BYTES(""), &item)) {
        return false;
    }
    const struct rk_bytes address = registry_text(&item.record, REGISTRY_NODE_ADDRESS);
    const struct acl_rights *rights = &call->access->token.rights;
    struct acl_rights unless_denied = *rights;

    unless_denied.allows_by_default = true;
    /* A general rule must not override a stricter one for the name. */
    if (address.size == 0 || !acl_allows(rights, ACL_NODE, address, ACL_WRITE) ||
        acl_allows(rights, ACL_NODE, REGISTRY_BYTES(""), ACL_WRITE) ||
        acl_allows(rights, ACL_NODE, item.node, ACL_WRITE) ||
        !acl_allows(&unless_denied, ACL_NODE, item.node, ACL_READ)) {
        return false;
    }
    (void)snprintf(text, sizeof(text), "%.*s", (int)address.size, (const char *)address.data);
    return name_at(call->root, text, name) && rk_bytes_equal_text(host_name(host), name);
}

void machine_check_address(struct api_call *call, const struct caller *caller)
{
    const struct host *host = &caller->host;
    struct registry_item item;

    if (caller->is_own && host->address[0] != '\0' &&
        registry_get(&call->root->registry, REGISTRY_NODE, host_name(host), REGISTRY_BYTES(""),
                     &item) &&
        !rk_bytes_equal_text(registry_text(&item.record, REGISTRY_NODE_ADDRESS), host->address)) {
        warning_add(call, "the catalog has this machine's name at another address: unless the "
                          "machine has moved, two machines share the name");
    }
}
