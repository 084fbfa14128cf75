/* ports.h -- the named ports of a service instance.
 *
 * The field is a list. Each of its strings is a u16 port, a u8 that is 1 for the default port, and the name.
 *
 * Thread: any; no state. */
#ifndef RK_REGISTRY_PORTS_H
#define RK_REGISTRY_PORTS_H

#include "base/le.h"
#include "registry/record.h"

enum { REGISTRY_PORT_HEAD_SIZE = 3 };

struct registry_port {
    struct rk_bytes name;
    uint16_t number;
    bool is_default;
};

/* Takes the first port off the list. Returns false at the end. */
static inline bool registry_port_next(struct rk_bytes *ports, struct registry_port *ret)
{
    struct rk_bytes entry;

    if (!rk_list_next(ports, &entry) || entry.size < REGISTRY_PORT_HEAD_SIZE) {
        return false;
    }
    *ret = (struct registry_port){.name = {.data = entry.data + REGISTRY_PORT_HEAD_SIZE,
                                           .size = entry.size - REGISTRY_PORT_HEAD_SIZE},
                                  .number = rk_le_u16(entry.data),
                                  .is_default = entry.data[2] != 0};
    return true;
}

#endif
