/* history_call.h -- requests for the history of a key or a folder, and the fields of their responses.
 *
 * A node of an older version ignores ?history and ?at, and responds with the current values. These functions detect
 * that and fail. Failures are reported on cli->err.
 *
 * Thread: the main one. Memory: history_call_done() frees.
 */
#ifndef RK_CLI_HISTORY_HISTORY_CALL_H
#define RK_CLI_HISTORY_HISTORY_CALL_H

#include <jansson.h>

#include "base/limits.h"
#include "cli/cli.h"

struct history_call {
    const struct cli *cli;
    const char *what;              /* the command, for messages */
    char key[RK_KEY_SIZE_MAX + 1]; /* with --recurse: empty, or ends with a slash */
    bool is_recursive;
    struct rk_buf url;
    struct client_response response;
    struct rk_buf cursor; /* of the response; percent-encoded; empty on the last page */
    json_t *body;         /* of the response; NULL unless it is a 200 with JSON */
};

/* Takes the key from the first operand. With --recurse it names a folder, so that `app` never includes `app2/`.
 * Returns false, and needs no history_call_done(), if the key is invalid. */
RK_MUST_USE bool history_call_init(struct history_call *call, const struct cli *cli,
                                   const struct args *args, const char *what);
void history_call_done(struct history_call *call);

/* Begins the URL of the next request with `path`, the key and ?recurse. */
void history_call_url(struct history_call *call, const char *path);
/* Adds a parameter. `value` needs no escaping. */
void history_call_parameter(struct history_call *call, const char *name, const char *value);
void history_call_number(struct history_call *call, const char *name, uint64_t value);
/* Adds ?start-after if the previous response has a further page. */
void history_call_continue(struct history_call *call);
/* Takes the cursor from a response that has it in the body, as those of a revert do. */
void history_call_take_continuation(struct history_call *call);

/* Sends the request. Returns whether the status is 200, and reports nothing. */
bool history_call_send(struct history_call *call, const char *method);
bool history_call_send_body(struct history_call *call, const char *method, struct rk_bytes body);
/* Whether the response is the node's 404 for a key or prefix without entries. */
bool history_call_is_empty(const struct history_call *call);
/* Reports why the request failed. Returns CLI_REFUSED. */
enum cli_exit history_call_refused(const struct history_call *call);

/* Reports `finding` about the key or folder, with a hint in case the user meant the other. */
void history_call_miss_report(const struct history_call *call, const char *finding);

/* Reads the next page of at most `limit` versions into call->body, which is NULL if there are none. `since` may be
 * NULL. */
RK_MUST_USE bool history_call_versions(struct history_call *call, const struct point *since,
                                       uint64_t limit);

/* Initializes `ret` with the exact bytes of the key of a version, a key entry or a planned change. */
void history_key_take(const json_t *entry, struct rk_buf *ret);
/* Likewise for its value. */
void history_value_take(const json_t *entry, struct rk_buf *ret);

#endif
