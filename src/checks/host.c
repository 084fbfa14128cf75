#include "checks/host.h"

#include "base/equal.h"
#include "base/text/parse.h"
#include "registry/probed.h"

#define PORT_TEXT REGISTRY_HOST_PORT_TEXT

enum {
    OUTPUT_SIZE = 80,
    PORTS_MAX = 64 /* ports of a host's further instances are not probed */
};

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

static uint16_t port_of_output(struct rk_bytes output)
{
    char text[OUTPUT_SIZE] = "";
    uint64_t port = 0;

    if (output.size < sizeof(text)) {
        rk_bytes_copy(text, output);
    }
    const char *words = strstr(text, PORT_TEXT);
    const bool is_named = words != NULL && rk_parse_u64(words + strlen(PORT_TEXT), &port) == RK_OK;
    return is_named && port <= UINT16_MAX ? (uint16_t)port : 0;
}

/* A critical host keeps its known port after deregistration, as it may have no other port to recover with. */
static uint16_t known_among(const struct ports *ports, const struct registry_item *check)
{
    const uint16_t port = port_of_output(registry_text(&check->record, REGISTRY_CHECK_OUTPUT));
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

uint16_t host_answered(const struct registry_root *root, const struct registry_item *check,
                       bool is_accepted, struct host_probes *probes)
{
    struct ports ports;

    ports_read(root, check, &ports);
    const uint16_t known = known_among(&ports, check);
    if (ports.has_own_instance || is_accepted) {
        *probes = (struct host_probes){.port = probes->port,
                                       .accepted_port = ports.has_own_instance ? 0 : probes->port};
        return probes->port;
    }
    /* A program that has accepted connections and then exits must still leave with its machine. */
    const bool is_kept = known != 0 && known == probes->accepted_port;
    probes->refusals = is_kept ? 0 : probes->refusals + probes->misses + 1;
    probes->misses = 0;
    return is_kept ? known : 0;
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

void host_output_write(bool is_alive, uint16_t known_port, struct rk_buf *output)
{
    rk_buf_append_text(output, is_alive ? HOST_ALIVE_TEXT : HOST_SILENT_TEXT);
    if (known_port != 0) {
        rk_buf_append_text(output, PORT_TEXT);
        rk_buf_append_u64(output, known_port);
    }
}
