#include "api/catalog/node_alias.h"

#include "acl/store.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/machine.h"
#include "api/read_options.h"
#include "api/request.h"
#include "api/router.h"
#include "base/equal.h"
#include "base/min.h"
#include "base/net/local_proxy.h"
#include "registry/check.h"
#include "registry/endpoint.h"
#include "statemachine/lookup.h"

struct search {
    const struct sm_root *root;
    struct rk_bytes address;
    struct rk_bytes found;
    bool is_ambiguous;
};

bool node_alias_applies(const struct sm_root *root, struct rk_bytes name)
{
    uint8_t ip[RK_IP_SIZE];

    return rk_ip_parse((const char *)name.data, name.size, ip) &&
           sm_lookup_node(root, NULL, name).size == 0;
}

static void host_consider(struct search *search, struct rk_bytes name)
{
    struct registry_item host;

    if (registry_get(&search->root->registry, REGISTRY_NODE, name, REGISTRY_BYTES(""), &host) &&
        registry_number(&host.record, REGISTRY_NODE_IS_HOST) != 0 &&
        rk_bytes_equal(registry_text(&host.record, REGISTRY_NODE_ADDRESS), search->address)) {
        search->is_ambiguous |= search->found.size > 0 && !rk_bytes_equal(search->found, name);
        search->found = host.node;
    }
}

static void claimed_hosts_consider(struct search *search)
{
    struct acl_item policy = {.table = ACL_POLICIES};

    while (acl_next(search->root->registry.rows, ACL_POLICIES, policy.id, &policy)) {
        const struct rk_bytes rules = policy.fields[ACL_POLICY_RULES];
        const bool is_claim =
            rk_bytes_has_prefix(policy.fields[ACL_HANDLE], REGISTRY_BYTES(PROXY_MACHINE_POLICY));
        for (uint32_t i = 0; is_claim && i < acl_rules_count(rules); i++) {
            const struct acl_rule rule = acl_rule_at(rules, i);
            if (rule.resource == ACL_NODE && !rule.is_prefix) {
                host_consider(search, rule.name);
            }
        }
    }
}

struct rk_bytes node_alias_resolve(const struct sm_root *root, struct rk_bytes name)
{
    struct search search = {.root = root, .address = name};
    bool has_unwatched = false;
    struct sm_node member;

    if (!node_alias_applies(root, name)) {
        return name;
    }
    struct rk_bytes next = registry_endpoint_next_node(&root->registry, name, REGISTRY_BYTES(""));
    for (uint32_t i = 0; next.size > 0 && i < REGISTRY_ENDPOINT_SEARCH_MAX; i++) {
        if (machine_has_proxy(root, next)) {
            host_consider(&search, next);
        } else {
            has_unwatched = true;
        }
        next = registry_endpoint_next_node(&root->registry, name, next);
    }
    if (has_unwatched) {
        claimed_hosts_consider(&search);
    }
    const bool is_unique = search.found.size > 0 && !search.is_ambiguous && next.size == 0;
    return is_unique && !sm_node_get(root, search.found, &member) ? search.found : name;
}

/* Any other node can change what an address, an ID or another spelling stands for, and a hidden node must look like a missing
 * one, so these watch whole tables. Only the topic of the apps covers both nodes and checks. */
static struct sm_topic topic_of(const struct api_call *call, const struct sm_root *root)
{
    const struct rk_bytes name = request_key(call);
    const struct rk_bytes found = sm_lookup_node(root, catalog_reader(call), name);
    const bool has_checks = call->route->topic == SM_TOPIC_NODE_HEALTH;

    if (found.size > 0 && rk_bytes_equal(found, name)) {
        return (struct sm_topic){.kind = call->route->topic, .key = name};
    }
    if (found.size > 0 ? has_checks : node_alias_applies(root, name)) {
        return (struct sm_topic){.kind = SM_TOPIC_APPS};
    }
    return (struct sm_topic){.kind = has_checks ? SM_TOPIC_CHECKS : SM_TOPIC_CATALOG};
}

enum api_action node_alias_read_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    const struct sm_topic topic = topic_of(call, call->root);

    (void)node;
    (void)response;
    read_options_watch(call, topic.kind, topic.key);
    return API_READ;
}

raft_index node_alias_read_index(const struct api_call *call, const struct sm_root *root)
{
    const struct sm_topic topic = topic_of(call, root);

    /* The index must not fall when the node is removed, and its own index covers its instances. */
    return rk_max_u64(sm_topic_state(root, &topic).index,
                      topic.kind == SM_TOPIC_CHECKS ? sm_catalog_index(root) : 0);
}

/* No index covers the policies too, so the response for an address is not cached. */
raft_index node_alias_data_index(struct api_call *call, const struct sm_root *root)
{
    return node_alias_applies(root, request_key(call))
               ? 0
               : rk_max_u64(sm_catalog_index(root), node_alias_read_index(call, root));
}
