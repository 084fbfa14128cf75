/* presence.h -- keeps the check that puts a named proxy's machine into the catalog, and on which its sessions depend.
 *
 * It sends the requests that name.h decides on, and tells the store when the machine's name or address has changed.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_PRESENCE_H
#define RK_CLI_PROXY_PRESENCE_H

#include "cli/proxy/errand.h"

struct proxy_presence {
    struct proxy *proxy;
    struct proxy_errand errand;
    bool is_reading;
    enum proxy_name_step step; /* of the running request, unless that reads the check */
    bool has_verdict;          /* the store knows whether the name is taken */
    bool has_claimed;          /* since the last verdict */
    uint64_t began_ms;         /* of the latest renewal */
    uint64_t due_ms;
    uint64_t read_due_ms;
    uint64_t claim_due_ms; /* 0 unless a request was refused */
    uint32_t epoch;        /* of the store, when the check was last read */
    uint32_t held_epoch;   /* likewise, when it was last this machine's */
};

/* Also sets proxy->identity. */
void proxy_presence_init(struct proxy_presence *presence, struct proxy *proxy);
void proxy_presence_tick(struct proxy_presence *presence, uint64_t now_ms);

#endif
