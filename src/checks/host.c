#include "checks/host.h"

#include "base/text/parse.h"
#include "registry/check.h"

#define PORT_TEXT REGISTRY_HOST_PORT_TEXT

enum {
    OUTPUT_SIZE = 80,
    PORTS_MAX = 64 /* ports of a host's further instances are not probed */
};

struct ports {
    uint32_t count;
    uint16_t numbers[PORTS_MAX];
};

static void ports_read(const struct registry_root *root, struct rk_bytes node, struct ports *ret)
{
    struct registry_walk walk;
    struct registry_item service;

    ret->count = 0;
    registry_walk_all(&walk, root, REGISTRY_SERVICE, node);
    while (ret->count < PORTS_MAX && registry_walk_next(&walk, &service)) {
        ret->numbers[ret->count] =
            (uint16_t)registry_number(&service.record, REGISTRY_SERVICE_PORT);
        ret->count += ret->numbers[ret->count] != 0;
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

    ports_read(root, check->node, &ports);
    return known_among(&ports, check);
}

uint16_t host_next_port(const struct registry_root *root, const struct registry_item *check,
                        uint32_t misses)
{
    struct ports ports;

    ports_read(root, check->node, &ports);
    const uint16_t known = known_among(&ports, check);
    if (ports.count == 0 || (known != 0 && misses % 2 == 0)) {
        return known;
    }
    const uint32_t turn = known != 0 ? misses / 2 : misses;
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
    rk_buf_append_text(output, is_alive ? HOST_ALIVE_TEXT PORT_TEXT : HOST_SILENT_TEXT PORT_TEXT);
    rk_buf_append_u64(output, known_port);
}
