/* port_wait.h -- holds back an instance without checks until its port is open.
 *
 * It reads the kernel's socket tables, which covers UDP and causes no connection. The wait is limited, because the port
 * may be one that a container engine forwards. Thread: the main one. */
#ifndef RK_CLI_SERVICE_PORT_WAIT_H
#define RK_CLI_SERVICE_PORT_WAIT_H

#include "cli/cli.h"

enum { PORT_WAIT_POLL_MS = 200 };

struct port_wait {
    uint64_t port;
    uint64_t until_ms; /* of rk_boottime_ms(); 0 once the wait is over */
};

/* Whether something listens on the port, or the system has no socket tables. */
bool port_wait_is_open(uint64_t port);

/* Call when the program starts. */
struct port_wait port_wait_begin(const struct args *args);
/* Prints a warning if the wait ends with a closed port. */
bool port_wait_is_over(struct port_wait *wait, const struct cli *cli);

#endif
