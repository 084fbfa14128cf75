#include "api/catalog/catalog_render.h"

#include "api/access.h"
#include "api/catalog/catalog_checks.h"
#include "api/timestamp.h"
#include "base/le.h"
#include "base/min.h"
#include "base/net/network.h"
#include "registry/check.h"
#include "registry/ports.h"

const char *catalog_status_text(uint64_t status)
{
    return status == REGISTRY_PASSING   ? "passing"
           : status == REGISTRY_WARNING ? "warning"
                                        : "critical";
}

uint64_t catalog_check_status(const struct registry_item *check)
{
    return registry_number(&check->record, REGISTRY_CHECK_STATUS);
}

void catalog_member_bytes(struct rk_json *json, const char *name, struct rk_bytes text)
{
    rk_json_name(json, name);
    (void)rk_json_bytes(json, text);
}

static void member_object(struct rk_json *json, const char *name)
{
    rk_json_name(json, name);
    rk_json_object_begin(json);
    rk_json_object_end(json);
}

void catalog_list_render(struct rk_json *json, struct rk_bytes list)
{
    struct rk_bytes text;

    rk_json_array_begin(json);
    while (rk_list_next(&list, &text)) {
        (void)rk_json_bytes(json, text);
    }
    rk_json_array_end(json);
}

void catalog_map_render(struct rk_json *json, const char *name, struct rk_bytes map)
{
    struct rk_bytes key;
    struct rk_bytes value;

    rk_json_name(json, name);
    rk_json_object_begin(json);
    while (rk_list_next(&map, &key) && rk_list_next(&map, &value)) {
        rk_json_name_bytes(json, key);
        (void)rk_json_bytes(json, value);
    }
    rk_json_object_end(json);
}

static void indexes_render(struct rk_json *json, const struct registry_item *item)
{
    rk_json_member_u64(json, "CreateIndex", item->create_index);
    rk_json_member_u64(json, "ModifyIndex", item->modify_index);
}

/* --- nodes --- */

/* Where the node is, as both the node and an instance on it say it. */
static void place_render(struct rk_json *json, const char *datacenter,
                         const struct catalog_node *place)
{
    const struct registry_item *node = &place->item;
    uint8_t ip[RK_IP_SIZE];
    const struct rk_bytes address = registry_text(&node->record, REGISTRY_NODE_ADDRESS);
    const struct rk_bytes tagged = registry_text(&node->record, REGISTRY_NODE_TAGGED_ADDRESSES);

    catalog_member_bytes(json, "ID", registry_text(&node->record, REGISTRY_NODE_ID));
    catalog_member_bytes(json, "Node", node->node);
    catalog_member_bytes(json, "Address", address);
    rk_json_member_text(json, "Datacenter", datacenter);
    if (tagged.size > 0) {
        catalog_map_render(json, "TaggedAddresses", tagged);
        return;
    }
    rk_json_name(json, "TaggedAddresses");
    rk_json_object_begin(json);
    catalog_member_bytes(json, "lan", address);
    catalog_member_bytes(json, "wan", address);
    /* Consul adds these for nodes that run an agent. */
    if ((place->is_member || registry_number(&node->record, REGISTRY_NODE_IS_HOST) != 0) &&
        address.size > 0 && rk_ip_parse((const char *)address.data, address.size, ip)) {
        const bool is_v6 = memchr(address.data, ':', address.size) != NULL;
        catalog_member_bytes(json, is_v6 ? "lan_ipv6" : "lan_ipv4", address);
        catalog_member_bytes(json, is_v6 ? "wan_ipv6" : "wan_ipv4", address);
    }
    rk_json_object_end(json);
}

void catalog_node_render(struct rk_json *json, const char *datacenter,
                         const struct catalog_node *node)
{
    rk_json_object_begin(json);
    place_render(json, datacenter, node);
    catalog_map_render(json, "Meta", registry_text(&node->item.record, REGISTRY_NODE_META));
    indexes_render(json, &node->item);
    rk_json_object_end(json);
}

/* --- services --- */

void catalog_addresses_render(struct rk_json *json, const char *name, struct rk_bytes map)
{
    struct rk_bytes key;
    struct rk_bytes value;

    rk_json_name(json, name);
    rk_json_object_begin(json);
    while (rk_list_next(&map, &key) && rk_list_next(&map, &value) && value.size >= 2) {
        rk_json_name_bytes(json, key);
        rk_json_object_begin(json);
        catalog_member_bytes(json, "Address",
                             (struct rk_bytes){.data = value.data + 2, .size = value.size - 2});
        rk_json_member_u64(json, "Port", rk_le_u16(value.data));
        rk_json_object_end(json);
    }
    rk_json_object_end(json);
}

void catalog_ports_render(struct rk_json *json, const char *name,
                          const struct registry_record *record)
{
    struct rk_bytes ports = registry_text(record, REGISTRY_SERVICE_PORTS);
    struct registry_port port;

    if (ports.size == 0) {
        return;
    }
    rk_json_name(json, name);
    rk_json_array_begin(json);
    while (registry_port_next(&ports, &port)) {
        rk_json_object_begin(json);
        catalog_member_bytes(json, "Name", port.name);
        rk_json_member_u64(json, "Port", port.number);
        rk_json_member_bool(json, "Default", port.is_default);
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

void catalog_weights_render(struct rk_json *json, const char *name,
                            const struct registry_record *record)
{
    rk_json_name(json, name);
    rk_json_object_begin(json);
    rk_json_member_u64(json, "Passing", registry_number(record, REGISTRY_SERVICE_WEIGHT_PASSING));
    rk_json_member_u64(json, "Warning", registry_number(record, REGISTRY_SERVICE_WEIGHT_WARNING));
    rk_json_object_end(json);
}

static void proxy_render(struct rk_json *json, const char *name)
{
    rk_json_name(json, name);
    rk_json_object_begin(json);
    rk_json_member_text(json, "Mode", "");
    member_object(json, "MeshGateway");
    member_object(json, "Expose");
    rk_json_object_end(json);
}

void catalog_connect_render(struct rk_json *json, const char *name,
                            const struct registry_record *record)
{
    rk_json_name(json, name);
    rk_json_object_begin(json);
    if (registry_number(record, REGISTRY_SERVICE_IS_NATIVE) != 0) {
        rk_json_member_bool(json, "Native", true);
    }
    rk_json_object_end(json);
}

void catalog_optional_render(struct rk_json *json, const char *name, struct rk_bytes text)
{
    if (text.size > 0) {
        catalog_member_bytes(json, name, text);
    }
}

void catalog_service_render(struct rk_json *json, const struct registry_item *service)
{
    const struct registry_record *record = &service->record;

    rk_json_object_begin(json);
    catalog_optional_render(json, "Kind", registry_text(record, REGISTRY_SERVICE_KIND));
    catalog_member_bytes(json, "ID", service->id);
    catalog_member_bytes(json, "Service", registry_text(record, REGISTRY_SERVICE_NAME));
    rk_json_name(json, "Tags");
    catalog_list_render(json, registry_text(record, REGISTRY_SERVICE_TAGS));
    catalog_member_bytes(json, "Address", registry_text(record, REGISTRY_SERVICE_ADDRESS));
    catalog_addresses_render(json, "TaggedAddresses",
                             registry_text(record, REGISTRY_SERVICE_TAGGED_ADDRESSES));
    catalog_map_render(json, "Meta", registry_text(record, REGISTRY_SERVICE_META));
    rk_json_member_u64(json, "Port", registry_number(record, REGISTRY_SERVICE_PORT));
    catalog_ports_render(json, "Ports", record);
    catalog_optional_render(json, "SocketPath",
                            registry_text(record, REGISTRY_SERVICE_SOCKET_PATH));
    catalog_weights_render(json, "Weights", record);
    rk_json_member_bool(json, "EnableTagOverride",
                        registry_number(record, REGISTRY_SERVICE_TAG_OVERRIDE) != 0);
    proxy_render(json, "Proxy");
    catalog_connect_render(json, "Connect", record);
    rk_json_member_text(json, "PeerName", "");
    indexes_render(json, service);
    rk_json_object_end(json);
}

void catalog_instance_render(struct rk_json *json, const char *datacenter,
                             const struct catalog_instance *instance)
{
    const struct registry_item *service = &instance->service;
    const struct registry_record *record = &service->record;

    rk_json_object_begin(json);
    place_render(json, datacenter, &instance->node);
    catalog_map_render(json, "NodeMeta",
                       registry_text(&instance->node.item.record, REGISTRY_NODE_META));
    catalog_member_bytes(json, "ServiceKind", registry_text(record, REGISTRY_SERVICE_KIND));
    catalog_member_bytes(json, "ServiceID", service->id);
    catalog_member_bytes(json, "ServiceName", registry_text(record, REGISTRY_SERVICE_NAME));
    rk_json_name(json, "ServiceTags");
    catalog_list_render(json, registry_text(record, REGISTRY_SERVICE_TAGS));
    catalog_member_bytes(json, "ServiceAddress", registry_text(record, REGISTRY_SERVICE_ADDRESS));
    catalog_addresses_render(json, "ServiceTaggedAddresses",
                             registry_text(record, REGISTRY_SERVICE_TAGGED_ADDRESSES));
    catalog_weights_render(json, "ServiceWeights", record);
    catalog_map_render(json, "ServiceMeta", registry_text(record, REGISTRY_SERVICE_META));
    rk_json_member_u64(json, "ServicePort", registry_number(record, REGISTRY_SERVICE_PORT));
    catalog_ports_render(json, "ServicePorts", record);
    catalog_member_bytes(json, "ServiceSocketPath",
                         registry_text(record, REGISTRY_SERVICE_SOCKET_PATH));
    rk_json_member_bool(json, "ServiceEnableTagOverride",
                        registry_number(record, REGISTRY_SERVICE_TAG_OVERRIDE) != 0);
    proxy_render(json, "ServiceProxy");
    catalog_connect_render(json, "ServiceConnect", record);
    rk_json_name(json, "ServiceLocality");
    rk_json_null(json);
    indexes_render(json, service);
    rk_json_object_end(json);
}

uint64_t catalog_health_render(struct rk_json *json, const struct api_access *access,
                               const char *datacenter, const struct sm_root *root,
                               const struct catalog_instance *instance)
{
    const struct registry_item *service = NULL;
    struct registry_item check;
    struct catalog_checks checks;
    uint64_t worst = REGISTRY_PASSING;

    rk_json_name(json, "Node");
    catalog_node_render(json, datacenter, &instance->node);
    rk_json_name(json, "Service");
    catalog_service_render(json, &instance->service);
    rk_json_name(json, "Checks");
    rk_json_array_begin(json);
    catalog_checks_begin(&checks, root, instance);
    while (catalog_checks_next(&checks, &check, &service)) {
        const uint64_t status = catalog_check_status(&check);
        worst = status > worst ? status : worst;
        catalog_check_render(json, &check, service,
                             access_masks_check(access, &root->registry, &check));
    }
    rk_json_array_end(json);
    return worst;
}

void catalog_failure_render(struct rk_json *json, const struct sm_root *root,
                            const struct catalog_instance *instance)
{
    const uint64_t epoch_ms = root->versions.state.wall_ms - root->versions.state.wall_set_ms;
    const struct registry_item *service = NULL;
    struct registry_item it;
    struct catalog_checks checks;
    uint64_t ms = UINT64_MAX;

    for (catalog_checks_begin(&checks, root, instance);
         catalog_checks_next(&checks, &it, &service);) {
        if (catalog_check_status(&it) == REGISTRY_CRITICAL && !registry_check_is_maintenance(&it)) {
            ms = rk_min_u64(ms, registry_failing_since_ms(&root->registry, &it, epoch_ms));
        }
    }
    if (ms != 0 && ms != UINT64_MAX) {
        timestamp_render(json, "FailingSince", ms);
    }
}
