/* machine_name.h -- chooses the name of a machine with a proxy, and binds the invitation's token to it. Thread: the main one. */
#ifndef RK_CLI_SETUP_MACHINE_NAME_H
#define RK_CLI_SETUP_MACHINE_NAME_H

#include "base/net/local_proxy.h"
#include "cli/setup/machine_token.h"

/* `wanted` is the name that the machine must have. If it is NULL, the machine keeps the name in proxy.env, unless another live
 * machine has that. `proxy_port` is that of the machine's running proxy, or 0. `name` receives the proxy's name, or "" if that
 * gets none. Needs machine_token_choose(), and replaces a token that does not cover the name. Returns false after printing an error. */
bool machine_name_claim(struct machine_token *token, const char *wanted, uint16_t proxy_port,
                        char name[RK_NODE_NAME_SIZE_MAX + 1]);

#endif
