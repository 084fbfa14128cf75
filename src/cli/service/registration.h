/* registration.h -- an instance as the command line describes it, in the words of the API.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SERVICE_REGISTRATION_H
#define RK_CLI_SERVICE_REGISTRATION_H

#include "cli/cli.h"

enum { REGISTRATION_SIZE_MAX = 64 << 10 };

#define REGISTRATION_PATH   "/v1/agent/service/register"
#define DEREGISTRATION_PATH "/v1/agent/service/deregister/"
/* Behind the node: else a check that the command line no longer names would stay. */
#define REGISTRATION_QUERY "&replace-existing-checks=true"

struct registration {
    const char *what;         /* the command, for messages */
    const char *id;           /* NULL: the service's name */
    const char *heartbeat_id; /* of a TTL check; NULL: it has none */
    const char *notes;        /* of that check */
    uint64_t ttl_ms;
};

/* Appends the body that registers it. False: the command line cannot be used, which is said. */
RK_MUST_USE bool registration_write(const struct cli *cli, const struct args *args,
                                    const struct registration *registration, struct rk_buf *body);

/* Takes a tag off the value of --tags, or NULL, without the blanks around it. False: there are no more. */
bool registration_tag_next(const char **rest, struct rk_bytes *ret);

/* --node, or this host's name: its address may change, and it may have several. */
const char *registration_node(const struct args *args);

#endif
