/* idempotency_key.h -- reads the Idempotency-Key of a write. One that a proxy has added has a deadline, after which no copy is applied.
 *
 * Whenever such a key is the reason for a refusal, the status is 400, and the proxy can send the write without it.
 *
 * propose.c turns the key into the token and the 16-byte fingerprint of SM_COMMAND_ONCE. The first byte of a token shows its kind:
 *
 *  | kind | byte 0 | following bytes |
 *  |---|---|---|
 *  | a client's key | 0x21-0x7e | the rest of the key |
 *  | a proxy's key | 2 | 1-16: the hash of the request; 17-24 and 25-32: two hashes of the key's ID |
 *  | either, sent with an ACL token | 0 | 1-32: the SHA-256 of the accessor ID and the token above |
 *  | a derived write after a recorded conflict | 1 | 1-8 and 9-16: two hashes of the previous token |
 *
 * The fingerprint is the hash of the request, or with an ACL token the first half of that hash's SHA-256. With a proxy's key,
 * it is PROXY_KEY_MARK in bytes 0-7 and the deadline in bytes 8-15, which node/propose/proposals.c reads. Numbers are little-endian.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_IDEMPOTENCY_KEY_H
#define RK_API_IDEMPOTENCY_KEY_H

#include "api/api.h"

/* Returns false if `text` is NULL or a client's key. */
bool proxy_key_parse(const char *text, struct proxy_key *ret);

/* Sets call->token and call->proxy_key. Returns false, with a response, if the key is invalid, or is a proxy's that is too
 * old or would take room that clients' keys may need. */
bool idempotency_key_take(struct api_call *call, const struct node_view *node,
                          struct http_response *response);

/* Whether call->token is a proxy's key in its first attempt, whose result cannot be that of another copy. */
bool proxy_key_is_first(const struct api_call *call);
/* Whether call->token is a proxy's key of which a second copy may exist. */
bool proxy_key_may_have_copy(const struct api_call *call, const struct node_view *node);

/* Returns true, with a response, if the write has failed and might succeed without a proxy's key. */
bool proxy_key_finish(const struct api_call *call, enum rk_status status,
                      const struct sm_result *result, struct http_response *response);

#endif
