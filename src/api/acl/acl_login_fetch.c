/* The steps of a login that need a document from the identity provider; see acl_login.h. */
#include "api/acl/acl_login.h"
#include "auth/jose.h"
#include "auth/jwks_cache.h"

static const char bad_signature[] = "no key of the auth method verifies the JWT's signature";

struct rk_buf *login_source(struct login *login)
{
    return &login->form.call->access->jwks_source;
}

static bool fail(struct login *login, enum auth_document document, const char *error)
{
    static const char *const texts[AUTH_DOCUMENTS_COUNT] = {
        [AUTH_KEY_SET] = "Cannot fetch the provider's keys: ",
        [AUTH_DISCOVERY] = "Cannot use the provider's discovery document: ",
        [AUTH_TOKENS] = "Cannot redeem the authorization code at the provider: ",
        [AUTH_USERINFO] = "Cannot fetch the provider's UserInfo: ",
    };

    (void)acl_form_fault(&login->form,
                         auth_config_has(&login->config, AUTH_JWKS_URL)
                             ? "Cannot fetch the keys from the auth method's JWKSURL: "
                             : texts[document]);
    rk_buf_append_text(&login->form.response->body,
                       error[0] != '\0' ? error : "the auth method has changed; retry");
    return false;
}

/* Requests the document unless the cached one suffices. A login waits for each document at most once. */
static bool must_wait(struct login *login, enum auth_document document, bool cache_suffices)
{
    const struct jwks_fetches *fetches = login->form.call->access->fetches;

    if (cache_suffices || (fetches != NULL && fetches->of[document].was_requested)) {
        rk_buf_reset(login_source(login));
        return false;
    }
    login->form.call->wants_refresh = true;
    return true;
}

static void cached_get(struct login *login, enum auth_document document,
                       const struct rk_json_value *url, struct rk_buf *ret,
                       char error[JWKS_ERROR_SIZE])
{
    auth_source_write_public(&login->config, document, url, login_source(login));
    jwks_cache_get(login->form.call->access->guard->jwks, rk_buf_bytes(login_source(login)), ret,
                   error);
}

bool login_discover(struct login *login)
{
    const struct auth_config *config = &login->config;
    char error[JWKS_ERROR_SIZE];

    if (!auth_config_has(config, AUTH_DISCOVERY_URL)) {
        login->provider.keys_url = config->settings[AUTH_JWKS_URL];
        return true;
    }
    cached_get(login, AUTH_DISCOVERY, &config->settings[AUTH_DISCOVERY_URL], &login->discovery,
               error);
    const char *problem =
        login->discovery.size > 0
            ? oidc_provider_read(config, rk_buf_bytes(&login->discovery), &login->provider)
            : error;
    return !must_wait(login, AUTH_DISCOVERY, problem == NULL) &&
           (problem == NULL || fail(login, AUTH_DISCOVERY, problem));
}

/* The issuer may have added a key, so a login that no cached key verifies waits for one fetch. */
bool login_signature_verify(struct login *login)
{
    char error[JWKS_ERROR_SIZE];
    struct rk_buf jwks;

    if (auth_config_has(&login->config, AUTH_PUBLIC_KEYS)) {
        return jwt_verify_static(&login->jwt, &login->config) || login_passes(login, bad_signature);
    }
    rk_buf_init(&jwks, JWKS_SIZE_MAX);
    cached_get(login, AUTH_KEY_SET, &login->provider.keys_url, &jwks, error);
    const bool has_keys = jwks.size > 0;
    const bool is_valid = has_keys && jwt_verify_jwks(&login->jwt, rk_buf_bytes(&jwks));
    rk_buf_done(&jwks);
    if (must_wait(login, AUTH_KEY_SET, is_valid) || is_valid) {
        return is_valid;
    }
    return has_keys && error[0] == '\0' ? login_passes(login, bad_signature)
                                        : fail(login, AUTH_KEY_SET, error);
}

bool login_fetch_private(struct login *login, enum auth_document document,
                         struct rk_json_value *ret)
{
    if (login_source(login)->overflowed) {
        rk_buf_reset(login_source(login));
        return fail(login, document, "the request is larger than 128 KiB");
    }
    if (must_wait(login, document, false)) {
        return false;
    }
    const struct jwks_response *response = &login->form.call->access->fetches->of[document];
    return (response->body.size > 0 && jose_object_read(rk_buf_bytes(&response->body), ret)) ||
           fail(login, document, response->error);
}
