/* acl_call.h -- reads, writes and prints ACL objects as JSON.
 *
 * Thread: the main one. The caller owns each returned object. NULL means that a failure was reported on cli->err.
 */
#ifndef RK_CLI_SECURITY_ACL_CALL_H
#define RK_CLI_SECURITY_ACL_CALL_H

#include "cli/call.h"

/* Sends the request and returns the response. An empty name is an error, because it would select another route. */
json_t *acl_fetch(struct call call);
/* The same with `body`, which may be NULL. Frees `body`. */
json_t *acl_send(struct call call, json_t *body);

/* Prints `object` as JSON with --json, or else with `print` unless that is NULL, and frees it. A NULL object gives
 * CLI_REFUSED. */
enum cli_exit acl_print(const struct cli *cli, json_t *object, call_printer *print);

/* Sends the request with `body`, which may be NULL, and prints the response. Frees `body`. */
enum cli_exit acl_run(struct call call, json_t *body, call_printer *print);

/* Reads or deletes a policy or role under `path`, by name or ID. */
json_t *acl_object_find(const struct cli *cli, const char *path, const char *name);
enum cli_exit acl_object_delete(const struct cli *cli, const char *path, const char *name);

/* Returns an object that has only a name. */
json_t *acl_object_new(const struct cli *cli, const char *name);

/* Returns the ID, borrowed from `object`, or "" if it has none. */
const char *acl_object_id(const json_t *object);

/* Whether `text` is a UUID, as opposed to a name. */
bool acl_is_id(const char *text);

/* Sets a field to the UTF-8 string `text`. Does nothing if `text` is NULL. */
void acl_set_text(json_t *object, const char *name, const char *text);

#endif
