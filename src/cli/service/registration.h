/* registration.h -- builds a service registration request from the command line.
 *
 * Thread: the main one. */
#ifndef RK_CLI_SERVICE_REGISTRATION_H
#define RK_CLI_SERVICE_REGISTRATION_H

#include "cli/own_host.h"

enum { REGISTRATION_SIZE_MAX = 64 << 10 };

#define REGISTRATION_PATH   "/v1/agent/service/register"
#define DEREGISTRATION_PATH "/v1/agent/service/deregister/"
/* Follows the node parameter. Removes checks that are no longer on the command line. */
#define REGISTRATION_QUERY "&replace-existing-checks=true"

struct registration {
    const char *what;         /* the command, which names its TTL check */
    const char *name;         /* of the service */
    const char *id;           /* NULL: the service's name */
    const char *heartbeat_id; /* ID of the TTL check, or NULL */
    const char *notes;        /* notes of that check */
    const char *app;          /* the app that the instance runs, or NULL */
    uint64_t ttl_ms;
};

/* Appends the request body. Prints an error and returns false if the command line is invalid. */
RK_MUST_USE bool registration_write(const struct cli *cli, const struct args *args,
                                    const struct registration *registration, struct rk_buf *body);

/* Takes the next trimmed tag from *rest, the value of --tags or NULL. Returns false at the end. */
bool registration_tag_next(const char **rest, struct rk_bytes *ret);

/* Returns --node, the proxy's name or the host name, because a host's address may change and it may have several. */
const char *registration_node(const struct args *args);
/* The same, but leaves the choice to own_host_choose() if the node would be the proxy's name. */
struct own_host registration_node_choose(struct call *call, const struct args *args, const char *id,
                                         bool is_check);

#endif
