/* precheck.h -- asks the server whether values satisfy their schemas, without writing them.
 *
 * Thread: the main one. Memory: precheck_end() frees.
 */
#ifndef RK_CLI_SCHEMA_PRECHECK_H
#define RK_CLI_SCHEMA_PRECHECK_H

#include <jansson.h>

#include "cli/cli.h"

struct precheck {
    const struct cli *cli;
    const char *what; /* the command, for messages */
    json_t *schemas;
    struct client_response response;
    uint32_t faults_count;
    bool is_stopped; /* a request failed, or enough violations were reported */
};

/* Reads the list of schemas. If the server does not provide it, as older versions do not, nothing is checked.
 * Writes are validated in any case. */
void precheck_begin(struct precheck *check, const struct cli *cli, const char *what);

/* Whether a schema covers the key and the check has not stopped. */
bool precheck_wants(const struct precheck *check, struct rk_bytes key);

/* Validates a value, and reports a violation or a failed request on cli->err. Returns whether it found a violation. */
bool precheck_rejects(struct precheck *check, struct rk_bytes key, struct rk_bytes value);

/* Reports a failed request on cli->err, and stops the check. */
void precheck_fail(struct precheck *check, const struct client_response *response);

/* Returns false if a value violated its schema or could not be checked. */
bool precheck_end(struct precheck *check);

#endif
