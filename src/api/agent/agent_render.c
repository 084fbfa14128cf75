#include "api/agent/agent_render.h"

/* The hash only detects changed registrations, so it need not be cryptographic. */
static uint64_t hash_field(uint64_t state, struct rk_bytes field)
{
    for (uint32_t i = 0; i < field.size; i++) {
        state = (state ^ field.data[i]) * UINT64_C(0x100000001b3);
    }
    return (state ^ field.size) * UINT64_C(0x100000001b3);
}

uint64_t agent_service_hash(const struct registry_item *service)
{
    uint64_t state = hash_field(UINT64_C(0xcbf29ce484222325), service->id);

    /* Even an empty field changes the hash, which clients and proxies compare across upgrades. */
    for (uint32_t tag = 0; tag <= REGISTRY_CHECK_LASTS; tag++) {
        state = hash_field(state, service->record.fields[tag]);
    }
    return state;
}

void agent_service_render(struct rk_json *json, const char *datacenter,
                          const struct registry_item *service, uint64_t hash)
{
    const struct registry_record *record = &service->record;

    rk_json_object_begin(json);
    catalog_optional_render(json, "Kind", registry_text(record, REGISTRY_SERVICE_KIND));
    catalog_member_bytes(json, "ID", service->id);
    catalog_member_bytes(json, "Service", registry_text(record, REGISTRY_SERVICE_NAME));
    rk_json_name(json, "Tags");
    catalog_list_render(json, registry_text(record, REGISTRY_SERVICE_TAGS));
    catalog_map_render(json, "Meta", registry_text(record, REGISTRY_SERVICE_META));
    rk_json_member_u64(json, "Port", registry_number(record, REGISTRY_SERVICE_PORT));
    catalog_ports_render(json, "Ports", record);
    catalog_member_bytes(json, "Address", registry_text(record, REGISTRY_SERVICE_ADDRESS));
    catalog_optional_render(json, "SocketPath",
                            registry_text(record, REGISTRY_SERVICE_SOCKET_PATH));
    if (registry_text(record, REGISTRY_SERVICE_TAGGED_ADDRESSES).size > 0) {
        catalog_addresses_render(json, "TaggedAddresses",
                                 registry_text(record, REGISTRY_SERVICE_TAGGED_ADDRESSES));
    }
    catalog_weights_render(json, "Weights", record);
    rk_json_member_bool(json, "EnableTagOverride",
                        registry_number(record, REGISTRY_SERVICE_TAG_OVERRIDE) != 0);
    if (hash != 0) {
        rk_json_name(json, "ContentHash");
        rk_json_hex64(json, hash);
    }
    if (registry_number(record, REGISTRY_SERVICE_IS_NATIVE) != 0) {
        catalog_connect_render(json, "Connect", record);
    }
    rk_json_member_text(json, "Datacenter", datacenter);
    rk_json_object_end(json);
}
