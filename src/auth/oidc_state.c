#include "auth/oidc_state.h"

#include <gnutls/crypto.h>

#include "auth/jose.h"
#include "base/assert.h"
#include "base/le.h"
#include "base/list.h"

enum { ID_AT = OIDC_DIGEST_SIZE, EXPIRES_AT = ID_AT + RK_UUID_SIZE, LIST_AT = EXPIRES_AT + 8 };

/* The first byte of the MAC's input keeps the three uses of the key apart. */
enum purpose { FOR_STATE = 's', FOR_NONCE = 'n', FOR_VERIFIER = 'v' };

static void mac_compute(const struct oidc_state *state, enum purpose purpose, struct rk_bytes data,
                        uint8_t ret[OIDC_DIGEST_SIZE])
{
    struct rk_buf input;

    rk_buf_init(&input, (size_t)data.size + state->client_nonce.size + 16);
    rk_buf_append_byte(&input, (uint8_t)purpose);
    rk_list_put(&input, data);
    rk_buf_append(&input, state->client_nonce.data, state->client_nonce.size);
    const int error = gnutls_hmac_fast(GNUTLS_MAC_SHA256, state->key.data, state->key.size,
                                       input.data, input.size, ret);
    RK_ASSERT(error == 0 && !input.overflowed);
    rk_buf_done(&input);
}

void oidc_key_generate(struct rk_buf *key)
{
    const int error =
        gnutls_rnd(GNUTLS_RND_KEY, rk_buf_extend(key, OIDC_DIGEST_SIZE), OIDC_DIGEST_SIZE);

    RK_ASSERT(error == 0);
}

static struct rk_bytes tail_of(const struct rk_buf *buf, uint32_t at)
{
    return (struct rk_bytes){.data = buf->data + at, .size = (uint32_t)buf->size - at};
}

void oidc_state_write(const struct oidc_state *state, struct rk_buf *text)
{
    struct rk_buf raw;

    rk_buf_init(&raw, OIDC_STATE_SIZE_MAX);
    uint8_t *fixed = rk_buf_extend(&raw, LIST_AT);
    memcpy(fixed + ID_AT, state->id.bytes, RK_UUID_SIZE);
    rk_le_put_u64(fixed + EXPIRES_AT, state->expires_ms);
    rk_list_put(&raw, state->redirect_uri);
    rk_list_put(&raw, state->meta);
    mac_compute(state, FOR_STATE, tail_of(&raw, ID_AT), raw.data);
    jose_base64_encode(rk_buf_bytes(&raw), text);
    rk_buf_done(&raw);
}

const char *oidc_state_read(struct rk_bytes text, uint64_t now_ms, struct rk_buf *room,
                            struct oidc_state *state)
{
    static const char invalid[] =
        "the State does not match the ClientNonce, or the auth method has changed; log in again";
    uint8_t mac[OIDC_DIGEST_SIZE];

    if (text.size > OIDC_STATE_SIZE_MAX || !jose_base64_decode(text, room) ||
        room->size < LIST_AT) {
        return invalid;
    }
    struct rk_bytes list = tail_of(room, LIST_AT);
    mac_compute(state, FOR_STATE, tail_of(room, ID_AT), mac);
    if (gnutls_memcmp(mac, room->data, sizeof(mac)) != 0 ||
        !rk_list_next(&list, &state->redirect_uri) || !rk_list_next(&list, &state->meta)) {
        return invalid;
    }
    memcpy(state->id.bytes, room->data + ID_AT, RK_UUID_SIZE);
    state->expires_ms = rk_le_u64(room->data + EXPIRES_AT);
    return now_ms < state->expires_ms ? NULL : "the login took more than 10 minutes; log in again";
}

static void derive(const struct oidc_state *state, enum purpose purpose, struct rk_buf *text)
{
    uint8_t mac[OIDC_DIGEST_SIZE];

    mac_compute(state, purpose, (struct rk_bytes){state->id.bytes, RK_UUID_SIZE}, mac);
    jose_base64_encode((struct rk_bytes){mac, sizeof(mac)}, text);
}

void oidc_nonce_write(const struct oidc_state *state, struct rk_buf *text)
{
    derive(state, FOR_NONCE, text);
}

void oidc_verifier_write(const struct oidc_state *state, struct rk_buf *text)
{
    derive(state, FOR_VERIFIER, text);
}

void oidc_challenge_write(const struct oidc_state *state, struct rk_buf *text)
{
    uint8_t digest[OIDC_DIGEST_SIZE];
    struct rk_buf verifier;

    rk_buf_init(&verifier, OIDC_STATE_SIZE_MAX);
    oidc_verifier_write(state, &verifier);
    const int error = gnutls_hash_fast(GNUTLS_DIG_SHA256, verifier.data, verifier.size, digest);
    RK_ASSERT(error == 0);
    jose_base64_encode((struct rk_bytes){digest, sizeof(digest)}, text);
    rk_buf_done(&verifier);
}
