/* advice.h -- explains TLS and ACL failures to the user and suggests a fix.
 *
 * Thread: the main one. */
#ifndef RK_CLI_ADVICE_H
#define RK_CLI_ADVICE_H

#include "cli/transfer.h"

/* Sets `advice` and `is_denied` for a transfer that ended with `code`. Masks the ACL token if an error
 * response echoes it. */
void advice_give(struct client_response *response, CURLcode code,
                 const struct credentials *credentials);

/* Marks `response` as denied for a missing permission, and gives the advice for that. */
void advice_missing_right(struct client_response *response, const struct credentials *credentials);

/* Returns the advice for a watch of keys or of a service that has paused because a different cluster sent `response`. */
const char *advice_other_cluster(const struct client_response *response, bool is_of_service);

/* Returns advice_token_needs_https if `code` is a failure of TLS that only a token had selected, and otherwise NULL. */
extern const char advice_token_needs_https[];
const char *advice_implied_https(const struct nodes *nodes, CURLcode code);

/* The advice for a node whose certificate has expired. */
extern const char advice_expired[];

#endif
