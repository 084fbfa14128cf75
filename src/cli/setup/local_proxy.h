/* local_proxy.h -- sets up this machine's `raftkv proxy`, through systemd or as a background process.
 *
 * The proxy has one token for all services of the machine. proxy.env records its port and that token's grants.
 * Functions that return false have printed an error. Thread: the main one. */
#ifndef RK_CLI_SETUP_LOCAL_PROXY_H
#define RK_CLI_SETUP_LOCAL_PROXY_H

#include "cli/setup/machine_token.h"

/* Fails if the invitation would take a service or a policy away from the machine. Changes nothing. */
bool local_proxy_check(const struct site *site, const struct invitation *invitation);

/* Writes the token and client.env, and returns when the proxy reaches the cluster. Needs ca.pem and machine_token_choose(). With `port` 0, the
 * proxy keeps its port, and with `name` NULL its name. A proxy that works is not restarted. */
bool local_proxy_set_up(struct machine_token *token, const struct invitation *invitation,
                        uint16_t port, const char *name);

#endif
