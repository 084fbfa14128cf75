/* oidc_state.h -- the `state` parameter of an OIDC login, and the values that are derived from it.
 *
 * The cluster stores nothing while a person is at the provider. The state carries the login's data, authenticated with
 * HMAC-SHA256 under a replicated key of the auth method, so any node can finish the login. The MAC also covers the
 * client nonce, which appears in no URL. Somebody who sees the redirect therefore cannot redeem its code.
 *
 *     base64url(MAC | random ID | u64 expires_ms | list of the redirect URI and the metadata)
 *
 * Thread: any.
 */
#ifndef RK_AUTH_OIDC_STATE_H
#define RK_AUTH_OIDC_STATE_H

#include "base/buf.h"
#include "base/uuid.h"

enum { OIDC_DIGEST_SIZE = 32, OIDC_STATE_SIZE_MAX = 8192, OIDC_STATE_LIFETIME_MS = 10 * 60 * 1000 };

struct oidc_state {
    struct rk_bytes key; /* of the auth method */
    struct rk_bytes client_nonce;
    struct rk_uuid id;
    uint64_t expires_ms;
    struct rk_bytes redirect_uri;
    struct rk_bytes meta;
};

/* Appends a new random key for an auth method. */
void oidc_key_generate(struct rk_buf *key);

void oidc_state_write(const struct oidc_state *state, struct rk_buf *text);
/* Verifies `text` with the key and the client nonce of `state`, and fills in the other fields, which point into the
 * initially empty `room`. Returns NULL, or why the state is not valid. */
const char *oidc_state_read(struct rk_bytes text, uint64_t now_ms, struct rk_buf *room,
                            struct oidc_state *state);

/* Append the login's nonce, its PKCE code verifier, and the verifier's S256 challenge (RFC 7636). */
void oidc_nonce_write(const struct oidc_state *state, struct rk_buf *text);
void oidc_verifier_write(const struct oidc_state *state, struct rk_buf *text);
void oidc_challenge_write(const struct oidc_state *state, struct rk_buf *text);

#endif
