/* idempotency_key.h -- reads the Idempotency-Key of a write. One that a proxy has added has a deadline, after which no copy is applied.
 *
 * Whenever such a key is the reason for a refusal, the status is 400, and the proxy can send the write without it.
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
