/* presence.h -- keeps the check that puts a named proxy's machine into the catalog, and on which its sessions depend.
 *
 * The check's Notes identify this boot of this machine. So a restarted proxy continues the check, a rebooted machine replaces it,
 * which ends its old sessions, and another machine with the same name leaves it alone.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_PRESENCE_H
#define RK_CLI_PROXY_PRESENCE_H

#include "cli/proxy/errand.h"

struct proxy_presence {
    struct proxy *proxy;
    struct proxy_errand errand;
    enum { PRESENCE_READING, PRESENCE_REMOVING, PRESENCE_REGISTERING, PRESENCE_RENEWING } step;
    char boot[96];
    uint64_t began_ms; /* of the latest renewal */
    uint64_t due_ms;
    uint64_t read_due_ms;
    uint64_t register_due_ms; /* 0 unless the check was refused */
    uint32_t epoch;           /* of the registrations, when the check was last read */
};

void proxy_presence_init(struct proxy_presence *presence, struct proxy *proxy);
void proxy_presence_tick(struct proxy_presence *presence, uint64_t now_ms);

#endif
