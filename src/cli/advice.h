/* advice.h -- cause and remedy, in words, of what TLS or the tokens of a cluster refused.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_ADVICE_H
#define RK_CLI_ADVICE_H

#include "cli/transfer.h"

/* Sets `advice` and `is_denied` of a response whose transfer ended with `code`, and blanks out the token
 * where a refusal repeats it. */
void advice_give(struct client_response *response, CURLcode code,
                 const struct credentials *credentials);

/* Marks `response` as denied for a missing permission, and gives the advice for that. */
void advice_missing_right(struct client_response *response, const struct credentials *credentials);

#endif
