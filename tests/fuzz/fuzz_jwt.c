/* fuzz_jwt.c -- every parser that a login uses. The input has one part on each line. The claims have a line of their
 * own, because mutations of base64 rarely yield JSON. */
#include "auth/binding.h"
#include "auth/identity.h"
#include "auth/jose.h"
#include "auth/jwt.h"
#include "base/assert.h"
#include "fuzz/fuzz.h"

enum { CONFIG, TOKEN, JWKS, CLAIMS, SELECTOR, TEMPLATE, LINES_COUNT };

static void claims_try(const struct rk_bytes *lines, const struct auth_config *config,
                       struct rk_buf *why)
{
    struct jwt jwt;
    struct rk_json_value parsed;
    struct rk_buf identity;
    struct rk_buf name;

    if (!jose_object_read(lines[CLAIMS], &jwt.claims)) {
        return;
    }
    (void)jwt_claims_problem(&jwt, config, 1000);
    rk_buf_init(&identity, AUTH_IDENTITY_SIZE_MAX);
    rk_buf_init(&name, 256);
    if (auth_identity_write(config, &jwt.claims, &identity, why)) {
        RK_ASSERT(jose_object_read(rk_buf_bytes(&identity), &parsed));
        RK_ASSERT(
            !auth_rule_matches(lines[SELECTOR], lines[TEMPLATE], config, rk_buf_bytes(&identity)) ||
            auth_selector_check(lines[SELECTOR], config, why));
        (void)auth_bind_name_write(lines[TEMPLATE], config, rk_buf_bytes(&identity), &name, why);
    }
    rk_buf_done(&identity);
    rk_buf_done(&name);
}

static void token_try(const struct rk_bytes *lines, const struct auth_config *config)
{
    struct jwt jwt;

    if (jwt_parse(lines[TOKEN], config, &jwt) == NULL) {
        (void)jwt_verify_static(&jwt, config);
        (void)jwks_problem(lines[JWKS]);
        (void)jwt_verify_jwks(&jwt, lines[JWKS]);
        (void)jwt_claims_problem(&jwt, config, 1000);
    }
    jwt_done(&jwt);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rk_bytes lines[LINES_COUNT] = {{.data = data}};
    struct rk_json_value object;
    struct auth_config config;
    struct rk_buf why;

    for (size_t at = 0, line = 0; at < size; at++) {
        if (data[at] == '\n' && line + 1 < LINES_COUNT) {
            lines[++line].data = data + at + 1;
        } else {
            lines[line].size++;
        }
    }
    rk_buf_init(&why, 4096);
    if (jose_object_read(lines[CONFIG], &object) && auth_config_read(&object, &config, &why)) {
        (void)auth_config_check(&config, &why);
        token_try(lines, &config);
        claims_try(lines, &config, &why);
    }
    rk_buf_done(&why);
    return 0;
}
