/* checks.h -- runs the machine's own checks for `raftkv proxy --local-checks`. It lists them, probes them and reports the changes.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_CHECKS_H
#define RK_CLI_PROXY_CHECKS_H

#include "cli/proxy/proxy.h"

struct proxy_checks;

/* `listen` is the proxy's own address, and is borrowed. `allowed` has further targets. Returns NULL if descriptors are short. */
struct proxy_checks *proxy_checks_new(struct proxy *proxy, const char *listen,
                                      const struct rk_networks *allowed);
void proxy_checks_free(struct proxy_checks *checks); /* NULL is allowed */

/* Call proxy_checks_turn() in each iteration of the loop, which polls this descriptor until the deadline. */
int proxy_checks_fd(const struct proxy_checks *checks);
uint64_t proxy_checks_deadline_ms(const struct proxy_checks *checks, uint64_t now_ms);
void proxy_checks_turn(struct proxy_checks *checks, uint64_t now_ms);

#endif
