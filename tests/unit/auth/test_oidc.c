/* The state, the redirect URIs and the discovery document of an OIDC login. Nothing here uses the network. */
#include "auth/oidc.h"

#include <check.h>
#include <stdio.h>

#include "auth/jose.h"
#include "support/bytes.h"
#include "support/run.h"

static struct auth_config config_make(void)
{
    static const char text[] =
        "{\"OIDCDiscoveryURL\":\"https://id.test\",\"OIDCClientID\":\"a\",\"AllowedRedirectURIs\":"
        "[\"https://kv.test:8501/cb\",\"http://localhost:8550/cb\",\"http://[::1]/cb\"]}";
    struct rk_json_value object;
    struct auth_config config;

    ck_assert(jose_object_read(bytes_of(text), &object) &&
              auth_config_read(&object, &config, NULL));
    return config;
}

static bool is_accepted(struct oidc_state state, const struct rk_buf *text, uint64_t now_ms)
{
    struct rk_buf room;

    rk_buf_init(&room, OIDC_STATE_SIZE_MAX);
    const char *problem = oidc_state_read(rk_buf_bytes(text), now_ms, &room, &state);
    rk_buf_done(&room);
    return problem == NULL;
}

START_TEST(state_is_valid_only_unchanged_and_in_time)
{
    const struct oidc_state state = {.key = bytes_of("key"),
                                     .client_nonce = bytes_of("nonce"),
                                     .expires_ms = 1000,
                                     .redirect_uri = bytes_of("uri"),
                                     .meta = bytes_of("meta")};
    struct rk_buf text;

    rk_buf_init(&text, OIDC_STATE_SIZE_MAX);
    oidc_state_write(&state, &text);
    ck_assert(is_accepted(state, &text, 999));
    ck_assert(!is_accepted(state, &text, 1000));
    for (size_t i = 0; i + 1 < text.size; i++) { /* the last character has unused bits */
        const uint8_t original = text.data[i];
        text.data[i] = original == 'A' ? 'B' : 'A';
        ck_assert_msg(!is_accepted(state, &text, 0), "byte %zu", i);
        text.data[i] = original;
    }
    while (text.size > 0) {
        text.size--;
        ck_assert(!is_accepted(state, &text, 0));
    }
    rk_buf_done(&text);
}
END_TEST

START_TEST(redirect_matches_exactly_except_for_a_loopback_port)
{
    static const char *const allowed[] = {"https://kv.test:8501/cb", "http://localhost:1/cb",
                                          "http://localhost/cb", "http://[::1]:9/cb"};
    static const char *const refused[] = {"",
                                          "https://kv.test:8502/cb",
                                          "http://kv.test:8501/cb",
                                          "https://kv.test:8501/c",
                                          "https://kv.test:8501/cb?a",
                                          "http://localhost:1@kv.test/cb",
                                          "http://localhost.test/cb",
                                          "http://localhost:1/cb/..",
                                          "http://localhost:",
                                          "http://127.0.0.1:8550/cb"};
    const struct auth_config config = config_make();

    for (size_t i = 0; i < sizeof(allowed) / sizeof(allowed[0]); i++) {
        ck_assert_msg(oidc_redirect_is_allowed(&config, bytes_of(allowed[i])), "%s", allowed[i]);
    }
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        ck_assert_msg(!oidc_redirect_is_allowed(&config, bytes_of(refused[i])), "%s", refused[i]);
    }
}
END_TEST

START_TEST(discovery_requires_the_issuer_and_https_endpoints)
{
    static const char *const fields[] = {"issuer", "jwks_uri", "authorization_endpoint",
                                         "token_endpoint", "userinfo_endpoint"};
    static const char *const values[] = {"https://id.test", "http://id.test", "javascript:1", ""};
    const struct auth_config config = config_make();
    struct oidc_provider provider;
    char text[512];

    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        (void)snprintf(text, sizeof(text),
                       "{\"issuer\":\"https://id.test\",\"jwks_uri\":\"https://id.test\","
                       "\"authorization_endpoint\":\"https://id.test\","
                       "\"token_endpoint\":\"https://id.test\",\"%s\":\"%s\"}",
                       fields[_i], values[i]);
        ck_assert_msg((oidc_provider_read(&config, bytes_of(text), &provider) == NULL) == (i == 0),
                      "%s", text);
    }
}
END_TEST

TEST_SUITE(oidc)
{
    tcase_add_test(tcase, state_is_valid_only_unchanged_and_in_time);
    tcase_add_test(tcase, redirect_matches_exactly_except_for_a_loopback_port);
    tcase_add_loop_test(tcase, discovery_requires_the_issuer_and_https_endpoints, 0, 5);
}
