/* record_ports.c -- parses the named ports of a service, with Consul's rules. */
#include "api/record_taking.h"
#include "registry/ports.h"

enum { PORTS_MAX = 64 };

static bool has_name(struct rk_bytes ports, struct rk_bytes name)
{
    struct registry_port port;

    while (registry_port_next(&ports, &port)) {
        if (port.name.size == name.size && rk_bytes_has_prefix(port.name, name)) {
            return true;
        }
    }
    return false;
}

static bool port_take(struct taking *taking, const struct rk_json_value *value,
                      uint32_t *defaults_count)
{
    const struct rk_json_value name = record_pick(value, "Name", NULL);
    const struct rk_json_value port = record_pick(value, "Port", NULL);
    const struct rk_json_value flag = record_pick(value, "Default", NULL);
    const bool is_default = flag.kind == RK_JSON_BOOL && *flag.text.data == 't';
    uint8_t head[REGISTRY_PORT_HEAD_SIZE] = {[2] = is_default};
    uint64_t number = 0;
    struct rk_buf entry;

    if (rk_json_read_u64(&port, &number) != RK_OK || number == 0 || number > UINT16_MAX) {
        return record_taking_fault(taking, "must hold objects with a Port from 1 to 65535");
    }
    *defaults_count += is_default;
    rk_le_put_u16(head, (uint16_t)number);
    rk_buf_init(&entry, sizeof(head) + REGISTRY_NAME_SIZE_MAX);
    rk_buf_append(&entry, head, sizeof(head));
    const bool is_named =
        record_text_read(&name, &entry) && entry.size > sizeof(head) &&
        !has_name(rk_buf_bytes(&taking->text),
                  (struct rk_bytes){.data = entry.data + sizeof(head),
                                    .size = (uint32_t)(entry.size - sizeof(head))});
    rk_list_put(&taking->text, rk_buf_bytes(&entry));
    rk_buf_done(&entry);
    return is_named || record_taking_fault(taking, "must have different names of 1 to 255 bytes");
}

bool record_ports_take(struct taking *taking, const struct rk_json_value *value)
{
    struct rk_json_walk walk;
    struct rk_json_value element;
    uint32_t defaults_count = 0;
    uint32_t count = 0;

    if (value->kind != RK_JSON_ARRAY) {
        return record_taking_fault(taking, "must be an array");
    }
    rk_json_walk_begin(&walk, value);
    while (rk_json_walk_element(&walk, &element)) {
        if (++count > PORTS_MAX) {
            return record_taking_fault(taking, "must have at most 64 entries");
        }
        if (!port_take(taking, &element, &defaults_count)) {
            return false;
        }
    }
    return count == 0 || defaults_count == 1
               ? record_text_put(taking)
               : record_taking_fault(taking, "must have exactly one port with Default set to true");
}
