#include "checks/host.h"

#include "base/equal.h"
#include "registry/probed.h"

enum { PORTS_MAX = 64 }; /* ports of a host's further instances are not probed */

struct ports {
    uint32_t count;
    uint16_t numbers[PORTS_MAX]; /* those of the host's own instances come first */
    bool has_own_instance;       /* with or without a port */
};

static bool has_opted_out(const struct registry_item *service)
{
    struct rk_bytes value;

    return registry_map_get(registry_text(&service->record, REGISTRY_SERVICE_META),
                            REGISTRY_BYTES(HOST_CHECK_META), &value) &&
           (rk_bytes_equal_text(value, "off") || rk_bytes_equal_text(value, "false"));
}

static void ports_read(const struct registry_root *root, const struct registry_item *check,
                       struct ports *ret)
{
    struct registry_walk walk;
    struct registry_item service;
    uint32_t own_count = 0;

    ret->count = 0;
    ret->has_own_instance = false;
    registry_walk_all(&walk, root, REGISTRY_SERVICE, check->node);
    while (ret->count < PORTS_MAX && registry_walk_next(&walk, &service)) {
        const uint16_t port = (uint16_t)registry_number(&service.record, REGISTRY_SERVICE_PORT);
        const bool is_own = registry_host_has_address(
            check, registry_text(&service.record, REGISTRY_SERVICE_ADDRESS));
        if (has_opted_out(&service)) {
            continue;
        }
        ret->has_own_instance = ret->has_own_instance || is_own;
        if (port != 0) {
            const uint32_t at = is_own ? own_count++ : ret->count;
            memmove(&ret->numbers[at + 1], &ret->numbers[at], (ret->count++ - at) * sizeof(port));
            ret->numbers[at] = port;
        }
    }
}

static struct registry_output output_of(const struct registry_item *check)
{
    return registry_output_read(registry_check_output(&check->record));
}

/* A critical host keeps its known port after deregistration, as it may have no other port to recover with. */
static uint16_t known_among(const struct ports *ports, const struct registry_item *check)
{
    const uint16_t port = output_of(check).port;
    bool is_kept = registry_check_status(check) == REGISTRY_CRITICAL;

    for (uint32_t i = 0; i < ports->count; i++) {
        is_kept = is_kept || ports->numbers[i] == port;
    }
    return is_kept ? port : 0;
}

uint16_t host_known_port(const struct registry_root *root, const struct registry_item *check)
{
    struct ports ports;

    ports_read(root, check, &ports);
    return known_among(&ports, check);
}

uint16_t host_result_write(const struct registry_root *root, const struct registry_item *check,
                           enum probe_connection connection, struct host_probes *probes,
                           struct rk_buf *output)
{
    const bool is_alive = connection == PROBE_ANSWERED || connection == PROBE_REFUSED;
    struct ports ports;

    ports_read(root, check, &ports);
    uint16_t port = known_among(&ports, check);
    /* A program that has accepted connections and then exits must still leave with its machine. */
    bool listens = port != 0 && output_of(check).has_listened;
    if (connection == PROBE_ANSWERED || (is_alive && ports.has_own_instance)) {
        port = probes->port;
        listens = !ports.has_own_instance;
    } else if (is_alive && !listens) {
        port = 0;
        probes->refusals += probes->misses + 1;
    }
    probes->misses = is_alive ? 0 : probes->misses + 1;
    registry_output_write_host(output, is_alive, port, listens);
    return port;
}

uint16_t host_next_port(const struct registry_root *root, const struct registry_item *check,
                        uint32_t misses, uint32_t refusals)
{
    struct ports ports;

    ports_read(root, check, &ports);
    const uint16_t known = known_among(&ports, check);
    if (ports.count == 0 || (known != 0 && misses % 2 == 0)) {
        return known;
    }
    const uint32_t turn =
        known != 0 ? misses / 2 : misses + (ports.has_own_instance ? 0 : refusals);
    const uint16_t port = ports.numbers[turn % ports.count];
    return port != known ? port : ports.numbers[(turn + 1) % ports.count];
}

void host_target_write(const struct registry_item *check, uint16_t port, struct rk_buf *target)
{
    const struct rk_bytes address = registry_text(&check->record, REGISTRY_CHECK_ORIGIN);
    const bool is_ipv6 = memchr(address.data, ':', address.size) != NULL;

    rk_buf_append_text(target, is_ipv6 ? "[" : "");
    rk_buf_append(target, address.data, address.size);
    rk_buf_append_text(target, is_ipv6 ? "]:" : ":");
    rk_buf_append_u64(target, port);
}
