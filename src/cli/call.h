/* call.h -- a request of a command, together with its response.
 *
 *     struct call call = call_begin(cli, "GET", "/v1/session/info/", id);
 *     url_query(&call.url, "stale");
 *     return call_run(call, sessions_print);
 *
 * Thread: the main one. Memory: call_done() frees, and so does every function that takes a call by value.
 */
#ifndef RK_CLI_CALL_H
#define RK_CLI_CALL_H

#include "cli/cli.h"
#include "cli/reply.h"
#include "cli/url.h"

struct call {
    const struct cli *cli;
    const char *what; /* the prefix of error messages; initially the name of the command */
    const char *name; /* the key or name in the path; borrowed; may be NULL */
    struct rk_buf url;
    struct client_request request; /* the caller may set the body and the options */
    bool is_paced;                 /* retry after HTTP 429, for commands that send many requests */
    struct client_response response;
    struct rk_buf cursor; /* start of the next page, percent-encoded; empty after the last */
    json_t *json;         /* the parsed response, once call_json() or call_fetch() has run */
};

typedef enum cli_exit call_printer(const struct cli *cli, const json_t *response);

/* Prepares a request for `path`, followed by `name` unless that is NULL. */
struct call call_begin(const struct cli *cli, const char *method, const char *path,
                       const char *name);
/* Reuses the call for another request. The options and the cursor are kept, and the body is cleared. */
void call_next(struct call *call, const char *method, const char *path, const char *name);
void call_done(struct call *call);
/* Frees the call and returns `result`. */
enum cli_exit call_end(struct call *call, enum cli_exit result);

/* Adds ?start-after if the previous response has a further page. */
void call_continue(struct call *call);
/* Takes the cursor from the field ContinueAfter, for routes that do not send it as a header. */
void call_cursor_take(struct call *call);

/* Sends the request and returns whether the status is 200. Reports nothing. */
bool call_send(struct call *call);
/* Reports why the request failed. Returns CLI_REFUSED. */
enum cli_exit call_refused(const struct call *call);
/* Sends the request and reports a failure, which includes a listing of which the token may read nothing.
 * Returns CLI_DONE, CLI_REFUSED, or CLI_USAGE if the URL is too long. */
enum cli_exit call_require(struct call *call);

/* Returns reply_parse() of the response. The call owns the result until the next request is sent. */
json_t *call_json(struct call *call);
/* Runs call_require() and parses the response, which may be any JSON value. Returns NULL after reporting a failure. */
json_t *call_fetch(struct call *call);

/* With --json, prints the response as it was received. Otherwise calls `print`, unless that is NULL. */
enum cli_exit call_print(struct call *call, call_printer *print);
/* Runs call_require() and, if that succeeds, call_print(). */
enum cli_exit call_run(struct call call, call_printer *print);

#endif
