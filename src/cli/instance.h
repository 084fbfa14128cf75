/* instance.h -- an instance that lives by heartbeats: the requests of `raftkv service run`.
 *
 * Thread: the main one. Memory: instance_done() frees.
 */
#ifndef RK_CLI_INSTANCE_H
#define RK_CLI_INSTANCE_H

#include "cli/cli.h"
#include "cli/source_address.h"

enum { INSTANCE_NAME_SIZE = 256 }; /* of an id or a node that a cluster takes, with its NUL */

struct instance {
    const struct args *args;
    const int *interrupts; /* as in client_request; borrowed, and set before the first request */
    char id[INSTANCE_NAME_SIZE];
    char heartbeat_id[INSTANCE_NAME_SIZE + 32];
    uint64_t ttl_ms;
    struct rk_buf body;
    struct source_address source;
    bool is_registered;     /* as far as is known */
    bool may_be_registered; /* a registration may have arrived, and no deregistration since */
    bool was_lost;          /* the cluster did not know it any more; the caller clears this */
    struct client_response answer; /* the last one */
};

/* False: the command line cannot be used, which is said. instance_done() follows in any case. */
RK_MUST_USE bool instance_init(struct instance *instance, const struct cli *cli,
                               const struct args *args);
void instance_done(struct instance *instance);

/* Whether heartbeats are known to arrive for this id on this node already. */
bool instance_is_alive(struct instance *instance);

/* Of these, false means that it is not known to be done; instance->answer says why. */
bool instance_register(struct instance *instance);
/* Registers it first where the cluster does not know it. */
bool instance_heartbeat(struct instance *instance);
/* Registers it again, which moves its node to this host's current address. Checks that others have added stay,
 * and after a failure heartbeats continue. */
bool instance_move(struct instance *instance);
/* Tries for about as long as an election takes, or until an interrupt. */
bool instance_deregister(struct instance *instance);

#endif
