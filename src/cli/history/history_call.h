/* history_call.h -- requests for the history of a key or a folder, and the fields of their responses.
 *
 * Failures are reported on cli->err.
 *
 * Thread: the main one. Memory: call_done() on `http` frees.
 */
#ifndef RK_CLI_HISTORY_HISTORY_CALL_H
#define RK_CLI_HISTORY_HISTORY_CALL_H

#include "base/limits.h"
#include "cli/call.h"

struct history_call {
    struct call http;
    char key[RK_KEY_SIZE_MAX + 1]; /* with --recurse: empty, or ends with a slash */
    bool is_recursive;
    bool is_history_optional; /* a disabled history counts as an empty one */
};

/* Takes the key from the first operand. With --recurse it names a folder, so that `app` never includes `app2/`.
 * Returns false, and needs no call_done(), if the key is invalid. */
RK_MUST_USE bool history_call_init(struct history_call *call, const struct cli *cli,
                                   const struct args *args);

/* Begins the URL of the next request with `path`, the key and ?recurse. */
void history_call_url(struct history_call *call, const char *path);

/* Sends the request and parses the response into call->http.json. Returns whether the status is 200, and reports nothing. */
bool history_call_send(struct history_call *call, const char *method);
/* The same without parsing. */
bool history_call_send_raw(struct history_call *call, const char *method);
/* Whether the response is the node's 404 for a key or prefix without entries. */
bool history_call_is_empty(const struct history_call *call);
/* Reports why the request failed. Returns CLI_REFUSED. */
enum cli_exit history_call_refused(const struct history_call *call);

/* Reports `finding` about the key or folder, with a hint in case the user meant the other. */
void history_call_miss_report(const struct history_call *call, const char *finding);

/* Reads the next page of at most `limit` versions into call->http.json, which is NULL if there are none. `since` may be
 * NULL. */
RK_MUST_USE bool history_call_versions(struct history_call *call, const struct point *since,
                                       uint64_t limit);

/* Initializes `ret` with the exact bytes of the key of a version, a key entry or a planned change. */
void history_key_take(const json_t *entry, struct rk_buf *ret);
/* Likewise for its value. */
void history_value_take(const json_t *entry, struct rk_buf *ret);

#endif
