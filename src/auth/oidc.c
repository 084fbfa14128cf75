#include "auth/oidc.h"

#include "auth/jose.h"
#include "base/array.h"
#include "base/equal.h"
#include "base/text/parse.h"
#include "base/utf8.h"

#define BYTES(literal) {.data = (const uint8_t *)(literal), .size = sizeof(literal) - 1}

enum { PART_SIZE_MAX = 512 * 1024 }; /* enough for any configuration and code after encoding */
enum { ERROR_PART_SIZE_MAX = 400 };

/* --- discovery --- */

const char *oidc_provider_read(const struct auth_config *config, struct rk_bytes document,
                               struct oidc_provider *ret)
{
    static const struct rk_json_value basic = {.kind = RK_JSON_TEXT,
                                               .text = BYTES("\"client_secret_basic\"")};
    struct rk_json_value object = {.kind = RK_JSON_NULL};

    (void)jose_object_read(document, &object);
    const struct rk_json_value issuer = jose_member(&object, "issuer");
    const struct rk_json_value methods =
        jose_member(&object, "token_endpoint_auth_methods_supported");
    const struct rk_json_value sends_issuer =
        jose_member(&object, "authorization_response_iss_parameter_supported");
    if (!jose_strings_equal(&issuer, &config->settings[AUTH_DISCOVERY_URL])) {
        return "its issuer is not exactly the OIDCDiscoveryURL";
    }
    *ret = (struct oidc_provider){
        .keys_url = jose_member(&object, "jwks_uri"),
        .authorization_url = jose_member(&object, "authorization_endpoint"),
        .token_url = jose_member(&object, "token_endpoint"),
        .userinfo_url = jose_member(&object, "userinfo_endpoint"),
        .takes_basic_auth = methods.kind == RK_JSON_NULL || jose_list_has(&methods, &basic),
        .sends_issuer = rk_bytes_equal_text(sends_issuer.text, "true"),
    };
    if (rk_bytes_equal_text(config->settings[AUTH_DISABLE_USERINFO].text, "true")) {
        ret->userinfo_url = (struct rk_json_value){.kind = RK_JSON_NULL};
    }
    const enum auth_scheme least = auth_url_scheme(&issuer);
    const bool has_endpoints =
        !auth_config_has(config, AUTH_CLIENT_ID) ||
        (auth_url_scheme(&ret->authorization_url) >= least &&
         auth_url_scheme(&ret->token_url) >= least &&
         (ret->userinfo_url.kind == RK_JSON_NULL || auth_url_scheme(&ret->userinfo_url) >= least));
    return has_endpoints && auth_url_scheme(&ret->keys_url) >= least
               ? NULL
               : "an endpoint is missing or is not an https URL";
}

/* --- the authorization request --- */

/* Returns the size of the scheme and the host of a loopback URI, or 0 for another URI. */
static uint32_t loopback_host_size(struct rk_bytes uri)
{
    static const struct rk_bytes hosts[] = {BYTES("http://localhost:"), BYTES("http://127.0.0.1:"),
                                            BYTES("http://[::1]:")};

    for (size_t i = 0; i < RK_COUNT_OF(hosts); i++) {
        if (rk_bytes_has_prefix(uri, hosts[i])) {
            return hosts[i].size - 1;
        }
    }
    return 0;
}

static void loopback_port_remove(struct rk_buf *uri)
{
    const size_t start = loopback_host_size(rk_buf_bytes(uri));
    size_t end = start + 1;

    while (end < uri->size && uri->data[end] >= '0' && uri->data[end] <= '9') {
        end++;
    }
    if (start > 0 && end < uri->size && uri->data[end] == '/') {
        memmove(uri->data + start, uri->data + end, uri->size - end);
        uri->size -= end - start;
    }
}

bool oidc_redirect_is_allowed(const struct auth_config *config, struct rk_bytes uri)
{
    struct jose_list list = jose_list_of(&config->settings[AUTH_REDIRECT_URIS]);
    struct rk_json_value element;
    struct rk_buf wanted;
    struct rk_buf allowed;
    bool is_allowed = false;

    rk_buf_init(&wanted, AUTH_URL_SIZE_MAX);
    rk_buf_init(&allowed, AUTH_URL_SIZE_MAX);
    rk_buf_append(&wanted, uri.data, uri.size);
    loopback_port_remove(&wanted);
    while (!is_allowed && wanted.size > 0 && jose_list_next(&list, &element)) {
        rk_buf_reset(&allowed);
        jose_string_append(&element, &allowed);
        loopback_port_remove(&allowed);
        is_allowed =
            allowed.size == wanted.size && memcmp(allowed.data, wanted.data, wanted.size) == 0;
    }
    rk_buf_done(&wanted);
    rk_buf_done(&allowed);
    return is_allowed;
}

static void encoded_append(const char *prefix, const struct rk_json_value *value,
                           struct rk_buf *buf)
{
    struct rk_buf text;

    rk_buf_init(&text, value->text.size);
    jose_string_append(value, &text);
    rk_buf_append_text(buf, prefix);
    rk_percent_encode(rk_buf_bytes(&text), "", buf);
    rk_buf_done(&text);
}

void oidc_auth_url_write(const struct auth_config *config, const struct oidc_provider *provider,
                         const struct oidc_state *state, struct rk_buf *url)
{
    struct jose_list scopes = jose_list_of(&config->settings[AUTH_SCOPES]);
    struct jose_list classes = jose_list_of(&config->settings[AUTH_ACR_VALUES]);
    struct rk_json_value word;

    jose_string_append(&provider->authorization_url, url);
    rk_buf_append_byte(url, memchr(url->data, '?', url->size) != NULL ? '&' : '?');
    encoded_append("response_type=code&client_id=", &config->settings[AUTH_CLIENT_ID], url);
    rk_buf_append_text(url, "&redirect_uri=");
    rk_percent_encode(state->redirect_uri, "", url);
    rk_buf_append_text(url, "&scope=openid");
    while (jose_list_next(&scopes, &word)) {
        if (!jose_string_is(&word, "openid")) {
            encoded_append("%20", &word, url);
        }
    }
    for (const char *prefix = "&acr_values="; jose_list_next(&classes, &word); prefix = "%20") {
        encoded_append(prefix, &word, url);
    }
    rk_buf_append_text(url, "&code_challenge_method=S256&code_challenge=");
    oidc_challenge_write(state, url);
    rk_buf_append_text(url, "&nonce=");
    oidc_nonce_write(state, url);
    rk_buf_append_text(url, "&state=");
    oidc_state_write(state, url);
}

/* RFC 9207: one provider's code must not be sent to another. */
const char *oidc_issuer_problem(const struct auth_config *config,
                                const struct oidc_provider *provider,
                                const struct rk_json_value *issuer)
{
    if (issuer == NULL) {
        return provider->sends_issuer
                   ? "Issuer is missing, but this provider adds an iss parameter to every redirect"
                   : NULL;
    }
    return jose_strings_equal(issuer, &config->settings[AUTH_DISCOVERY_URL])
               ? NULL
               : "the authorization code comes from another issuer";
}

/* --- the token request --- */

bool oidc_uses_basic_auth(const struct auth_config *config, const struct oidc_provider *provider)
{
    return auth_config_has(config, AUTH_CLIENT_SECRET) && provider->takes_basic_auth;
}

/* RFC 6749, section 2.3.1: both parts are percent-encoded first. */
static void basic_auth_write(const struct auth_config *config, struct rk_buf *header)
{
    struct rk_buf pair;

    rk_buf_init(&pair, PART_SIZE_MAX);
    encoded_append("", &config->settings[AUTH_CLIENT_ID], &pair);
    encoded_append(":", &config->settings[AUTH_CLIENT_SECRET], &pair);
    rk_base64_encode(rk_buf_bytes(&pair), header);
    rk_buf_done(&pair);
}

void oidc_token_source_write(const struct auth_config *config, const struct oidc_provider *provider,
                             enum auth_document document, const struct oidc_state *state,
                             struct rk_bytes code, struct rk_buf *source)
{
    const bool has_secret = auth_config_has(config, AUTH_CLIENT_SECRET);
    struct rk_buf header;
    struct rk_buf form;

    rk_buf_init(&header, PART_SIZE_MAX);
    rk_buf_init(&form, PART_SIZE_MAX);
    rk_buf_append_text(&form, "grant_type=authorization_code&code=");
    rk_percent_encode(code, "", &form);
    rk_buf_append_text(&form, "&redirect_uri=");
    rk_percent_encode(state->redirect_uri, "", &form);
    rk_buf_append_text(&form, "&code_verifier=");
    oidc_verifier_write(state, &form);
    if (document == AUTH_TOKENS && oidc_uses_basic_auth(config, provider)) {
        rk_buf_append_text(&header, "Authorization: Basic ");
        basic_auth_write(config, &header);
    } else {
        encoded_append("&client_id=", &config->settings[AUTH_CLIENT_ID], &form);
        if (has_secret) {
            encoded_append("&client_secret=", &config->settings[AUTH_CLIENT_SECRET], &form);
        }
    }
    auth_source_write(config, document, &provider->token_url, rk_buf_bytes(&header),
                      rk_buf_bytes(&form), source);
    rk_buf_done(&header);
    rk_buf_done(&form);
}

/* --- errors --- */

bool oidc_rejects_client(uint32_t status, const struct rk_json_value *response)
{
    const struct rk_json_value error = jose_member(response, "error");

    return status == 401 || jose_string_is(&error, "invalid_client") ||
           jose_string_is(&error, "unauthorized_client");
}

/* Overwrites each occurrence of `secret` in `text`, and empties `secret`. */
static void mask(struct rk_buf *text, struct rk_buf *secret)
{
    for (size_t at = 0; secret->size > 0 && at + secret->size <= text->size; at++) {
        if (memcmp(text->data + at, secret->data, secret->size) == 0) {
            memset(text->data + at, '*', secret->size);
        }
    }
    rk_buf_reset(secret);
}

/* A provider may quote the request, and anonymous callers see the error. */
static void credentials_mask(const struct auth_config *config,
                             const struct rk_json_value *access_token, struct rk_buf *text)
{
    struct rk_buf secret;

    rk_buf_init(&secret, PART_SIZE_MAX);
    basic_auth_write(config, &secret);
    mask(text, &secret);
    encoded_append("", &config->settings[AUTH_CLIENT_SECRET], &secret);
    mask(text, &secret);
    jose_string_append(&config->settings[AUTH_CLIENT_SECRET], &secret);
    mask(text, &secret);
    jose_string_append(access_token, &secret);
    mask(text, &secret);
    rk_buf_done(&secret);
}

void oidc_error_write(const struct auth_config *config, const struct rk_json_value *response,
                      const struct rk_json_value *access_token, struct rk_buf *text)
{
    const struct rk_json_value error = jose_member(response, "error");
    /* Microsoft Graph, which serves UserInfo for Entra ID, sends an object as the error. */
    const struct rk_json_value parts[] = {error, jose_member(&error, "code"),
                                          jose_member(&error, "message"),
                                          jose_member(response, "error_description")};
    struct rk_buf part;

    rk_buf_init(&part, PART_SIZE_MAX);
    for (size_t i = 0; i < RK_COUNT_OF(parts); i++) {
        rk_buf_reset(&part);
        jose_string_append(&parts[i], &part);
        if (part.size == 0) {
            continue;
        }
        credentials_mask(config, access_token, &part);
        const uint32_t size =
            rk_utf8_prefix_size(part.data, (uint32_t)part.size, ERROR_PART_SIZE_MAX);
        rk_buf_append_text(text, ": ");
        for (uint32_t at = 0; at < size; at++) {
            rk_buf_append_byte(text, part.data[at] < ' ' ? ' ' : part.data[at]);
        }
    }
    rk_buf_done(&part);
}

/* --- claims --- */

static bool is_filled(const struct rk_json_value *value)
{
    return value->kind == RK_JSON_TEXT && !jose_string_is(value, "");
}

const char *oidc_claims_problem(const struct auth_config *config, const struct oidc_state *state,
                                const struct rk_json_value *claims)
{
    const struct rk_json_value nonce = jose_member(claims, "nonce");
    const struct rk_json_value party = jose_member(claims, "azp");
    const struct rk_json_value subject = jose_member(claims, "sub");
    struct rk_buf expected;

    rk_buf_init(&expected, OIDC_STATE_SIZE_MAX);
    oidc_nonce_write(state, &expected);
    const bool has_nonce = jose_string_equals(&nonce, rk_buf_bytes(&expected));
    rk_buf_done(&expected);
    if (!has_nonce) {
        return "the ID token's nonce is not that of this login";
    }
    if (party.kind != RK_JSON_NULL &&
        !jose_strings_equal(&party, &config->settings[AUTH_CLIENT_ID])) {
        return "the ID token was issued to another client (azp)";
    }
    return is_filled(&subject) && jose_member(claims, "exp").kind == RK_JSON_NUMBER
               ? NULL
               : "the ID token lacks the sub or exp claim";
}

const char *oidc_userinfo_source_write(const struct auth_config *config,
                                       const struct oidc_provider *provider,
                                       const struct rk_json_value *tokens, struct rk_buf *source)
{
    const struct rk_json_value token = jose_member(tokens, "access_token");
    bool is_valid = is_filled(&token);
    struct rk_buf header;

    rk_buf_init(&header, PART_SIZE_MAX);
    rk_buf_append_text(&header, "Authorization: Bearer ");
    jose_string_append(&token, &header);
    for (size_t i = 0; is_valid && i < header.size; i++) {
        is_valid = header.data[i] >= ' ' && header.data[i] <= '~';
    }
    if (is_valid) {
        auth_source_write(config, AUTH_USERINFO, &provider->userinfo_url, rk_buf_bytes(&header),
                          (struct rk_bytes)BYTES(""), source);
    }
    rk_buf_done(&header);
    return is_valid ? NULL : "the provider sent no valid access token";
}

const char *oidc_claims_merge(const struct rk_json_value *userinfo, struct rk_buf *room,
                              struct rk_json_value *claims)
{
    const struct rk_json_value subject = jose_member(claims, "sub");
    const struct rk_json_value other = jose_member(userinfo, "sub");

    if (!jose_strings_equal(&subject, &other)) {
        return "the provider's UserInfo response describes another subject";
    }
    /* Neither object is empty, and of two members with the same name, jose_member() returns the last. */
    rk_buf_append(room, userinfo->text.data, userinfo->text.size - 1);
    rk_buf_append_byte(room, ',');
    rk_buf_append(room, claims->text.data + 1, claims->text.size - 1);
    return jose_object_read(rk_buf_bytes(room), claims) ? NULL : "the claims are too large";
}

void oidc_person_write(const struct rk_json_value *claims, struct rk_buf *name)
{
    const struct rk_json_value email = jose_member(claims, "email");
    const struct rk_json_value verified = jose_member(claims, "email_verified");
    const struct rk_json_value subject = jose_member(claims, "sub");
    const struct rk_json_value hint =
        is_filled(&email) ? email : jose_member(claims, "preferred_username");

    if (is_filled(&email) && verified.kind == RK_JSON_BOOL && *verified.text.data == 't') {
        jose_string_append(&email, name);
        return;
    }
    jose_string_append(&subject, name);
    if (is_filled(&hint)) {
        rk_buf_append_text(name, " (");
        jose_string_append(&hint, name);
        rk_buf_append_byte(name, ')');
    }
}
