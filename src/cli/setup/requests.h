/* requests.h -- the requests that the set-up commands send to the cluster.
 *
 * Unless stated otherwise, a function that returns false or NULL has printed an error. The caller owns a returned object.
 * Thread: the main one. */
#ifndef RK_CLI_SETUP_REQUESTS_H
#define RK_CLI_SETUP_REQUESTS_H

#include "cli/call.h"
#include "cli/setup/site.h"

enum { REQUESTS_TIMEOUT_MS = 5000 };

/* Directs later requests to `addresses`, with TLS. `ca` is borrowed. */
bool requests_connect(struct cli *cli, const char *addresses, const char *ca, const char *token);

/* Sends a request once, and frees `body`, which may be NULL. Prints nothing. */
bool requests_send(struct call *call, json_t *body);
/* Describes why that request failed, in one line that is safe to print. */
void requests_describe(const struct call *call, char *ret, size_t ret_size);

/* Like requests_send(), but retries temporary failures until the deadline. Returns the response. */
json_t *requests_fetch(struct site *site, const char *method, const char *path, json_t *body);

/* Returns /v1/status/node of the node at the client address `address`. Prints nothing, but stores why it returns NULL. */
json_t *requests_node_status(const struct cli *cli, const char *address, char *ret_why,
                             size_t why_size);
/* Whether the element of /v1/cluster/members responds at its client address. Prints nothing. */
bool requests_member_responds(const struct cli *cli, const json_t *member);

/* Creates a token with `fields`, which it frees. */
bool requests_create_token(struct site *site, json_t *fields, char ret[CREDENTIALS_TOKEN_SIZE]);
/* Deletes all tokens with this description. */
bool requests_delete_tokens(struct site *site, const char *description);
/* Finds out whether the cluster accepts `secret`, which may be "". */
bool requests_check_token(struct site *site, const char *secret, bool *ret_is_valid);
/* Asks once, and returns true only if a node says that it does not know the token in use. Prints nothing. */
bool requests_token_is_unknown(const struct cli *cli);
/* Finds out whether the key file at `path` has the key that the cluster encrypts with. */
bool requests_check_keys(struct site *site, const char *path, bool *ret_has_key);

#endif
