/* own_host.h -- decides under which catalog node a command writes for this machine.
 *
 * A machine with a named proxy goes by its address while another live machine has the name. What it registers in that time
 * stays on the host of the address.
 *
 * The functions send their requests with the options of `call`. They return false or no node after a failure that may pass,
 * and call->response then describes a write that was not done.
 *
 * Thread: the main one. */
#ifndef RK_CLI_OWN_HOST_H
#define RK_CLI_OWN_HOST_H

#include "cli/call.h"

/* Stores the name of the machine's proxy, or NULL if it has none or has had to give it up. */
RK_MUST_USE bool own_host_name(struct call *call, const char **ret);

/* Returns the port in the text of the setting PROXY_PORT, or the default if it has none. */
uint16_t own_host_proxy_port_parse(const char *setting);

/* Whether the proxy at this loopback port goes by `name`, and has confirmed that it is its own. */
bool own_host_proxy_has_name(uint16_t port, const char *name);

struct own_host {
    const char *node;    /* NULL after a failure */
    const char *address; /* the machine's, as the members see it, or "" */
};

/* The node is the machine's address if `name`, that of its proxy, is given up, or if the host of the address has the instance or
 * check `id`. "" stands for any ID, and NULL for none. Otherwise it is `name`. The next call overwrites the address.
 * Until then, all requests tell the members that the address stands for no name. */
struct own_host own_host_choose(struct call *call, const char *name, const char *id, bool is_check);

#endif
