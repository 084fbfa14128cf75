/* precheck.h -- asks the server whether values satisfy their schemas, without writing them.
 *
 * Thread: the main one. Memory: precheck_end() frees.
 */
#ifndef RK_CLI_SCHEMA_PRECHECK_H
#define RK_CLI_SCHEMA_PRECHECK_H

#include <jansson.h>

#include "cli/call.h"
#include "cli/point.h"
#include "cli/progress.h"

struct precheck {
    const struct cli *cli;
    json_t *schemas;
    struct call call;
    struct progress progress;
    uint64_t checked_count;
    uint32_t faults_count;
    bool is_stopped; /* a request failed, or enough violations were reported */
};

/* Reads the list of schemas. If the server refuses that request, nothing is checked.
 * If the server is unavailable, the check fails. */
void precheck_begin(struct precheck *check, const struct cli *cli);

/* Whether a schema covers the key and the check has not stopped. */
bool precheck_wants(const struct precheck *check, struct rk_bytes key);

/* Validates a value, and reports a violation or a failed request on cli->err. Returns whether it found a violation. */
bool precheck_rejects(struct precheck *check, struct rk_bytes key, struct rk_bytes value);

/* Likewise for the value that the key had at a point in the history. */
void precheck_old_value(struct precheck *check, struct rk_bytes key, const struct point *at);

/* Returns false, and reports that nothing was written, if a value violated its schema or could not be checked. */
bool precheck_end(struct precheck *check);

#endif
