/* readable.h -- tells missing permission from missing data.
 *
 * A node leaves out of a listing what the token may not read, so the listing alone looks like a deletion.
 * response->readable says whether the token's rules cover all, some or none of what was requested.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_READABLE_H
#define RK_CLI_READABLE_H

#include <jansson.h>

#include "cli/cli.h"

/* Turns `response` into a denial, for cli_refused(), of read permission on its resource.
 * `name` is the key, prefix or service that was requested. */
void readable_deny(const struct cli *cli, const char *name, struct client_response *response);

/* False: the token may read nothing of what was requested, and `response` is now a denial. */
bool readable_require(const struct cli *cli, const char *name, struct client_response *response);

/* Initializes `name` with the field `member` of a listing's entry or of an event, percent-encoded and with a NUL. */
void readable_name_take(struct rk_buf *name, const json_t *object, const char *member);

/* Requests one key or node by its percent-encoded name. False: it may not be read, or the request failed;
 * *response says why. */
bool readable_probe(const struct cli *cli, bool is_node, const char *name,
                    const int interrupts[CLIENT_INTERRUPTS_MAX], struct client_response *response);

#endif
