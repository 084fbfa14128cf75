/* The configuration of an auth method, and the structure and the claims of a JWT. */
#include "auth/jwt.h"

#include <check.h>
#include <stdio.h>

#include "auth/jose.h"
#include "support/bytes.h"
#include "support/run.h"

#define URL "\"JWKSURL\":\"http://127.0.0.1/\""

/* Returns the error, or "". */
static const char *config_read(const char *text, struct auth_config *config)
{
    static char message[256];
    struct rk_json_value object;
    struct rk_buf why;

    ck_assert(jose_object_read(bytes_of(text), &object));
    rk_buf_init(&why, sizeof(message) - 1);
    rk_buf_lend(&why, message, sizeof(message) - 1);
    const bool is_valid =
        auth_config_read(&object, config, &why) && auth_config_check(config, &why);
    ck_assert(is_valid == (why.size == 0));
    message[why.size] = '\0';
    return message;
}

static void assert_problem(const char *problem, const char *expected)
{
    problem = problem != NULL ? problem : "";
    ck_assert_msg(*expected == '\0' ? *problem == '\0' : strstr(problem, expected) != NULL,
                  "\"%s\" instead of \"%s\"", problem, expected);
}

static const char *const configs[][2] = {
    {"{" URL "}", ""},
    {"{\"jwksurl\":\"HTTPS://127.0.0.1/\",\"OIDCDiscoveryURL\":\"\",\"JWTValidationPubKeys\":[]}",
     ""},
    {"{}", "exactly one of"},
    {"{" URL ",\"JWTValidationPubKeys\":[\"x\"]}", "exactly one of"},
    {"{" URL ",\"OIDCDiscoveryURL\":\"x\"}", "exactly one of"},
    {"{" URL ",\"VerboseOIDCLogging\":true}", "\"VerboseOIDCLogging\" is not supported"},
    {"{" URL ",\"BoundAudience\":[\"x\"]}", "\"BoundAudience\" is not supported"},
    {"{" URL ",\"BoundIssuer\":[\"x\"]}", "BoundIssuer must be a string"},
    {"{" URL ",\"BoundAudiences\":[1]}", "BoundAudiences must be a list"},
    {"{" URL ",\"JWTSupportedAlgs\":[\"HS256\"]}", "unsupported algorithm \"HS256\""},
    {"{" URL ",\"JWTSupportedAlgs\":[\"none\"]}", "unsupported algorithm \"none\""},
    {"{" URL ",\"ClockSkewLeeway\":\"soon\"}", "ClockSkewLeeway must be a duration"},
    {"{" URL ",\"ClaimMappings\":{\"a\":1}}", "ClaimMappings must be an object"},
    {"{" URL ",\"ClaimMappings\":{\"a\":\"x\",\"b\":\"x\"}}", "multiple mappings for key \"x\""},
    {"{" URL ",\"JWKSCACert\":\"x\"}", "JWKSCACert is not a certificate"},
    {"{\"JWKSURL\":\"file:///keys\"}", "must be an http or https URL"},
    {"{\"JWKSURL\":\"127.0.0.1/keys\"}", "must be an http or https URL"},
    {"{\"JWKSURL\":\"http://127.0.0.1/\\u0000x\"}", "must be an http or https URL"},
    {"{\"JWTValidationPubKeys\":[\"x\"]}", "JWTValidationPubKeys[0] is not a public key"},
};

START_TEST(invalid_config_is_rejected_by_name)
{
    struct auth_config config;

    assert_problem(config_read(configs[_i][0], &config), configs[_i][1]);
}
END_TEST

#define RS256 "eyJhbGciOiJSUzI1NiJ9"

static const char *const tokens[][2] = {
    {RS256 ".e30.AA", ""},
    {RS256 ".e30.AA\r\n", ""},
    {"", "not a signed JWT"},
    {RS256 ".e30", "not a signed JWT"},
    {RS256 ".e30.AA.AA", "not a signed JWT"},
    {RS256 ".W10.AA", "not a signed JWT"},
    {RS256 ".e30.A+", "not a signed JWT"},
    {"..", "not a signed JWT"},
    {"e30.e30.AA", "not in JWTSupportedAlgs"},
    {"eyJhbGciOiJub25lIn0.e30.", "not in JWTSupportedAlgs"},    /* none */
    {"eyJhbGciOiJIUzI1NiJ9.e30.AA", "not in JWTSupportedAlgs"}, /* HS256 */
    {"eyJhbGciOiJFUzI1NiJ9.e30.AA", "not in JWTSupportedAlgs"}, /* ES256 */
    {"eyJhbGciOiJSUzI1NiIsImNyaXQiOlsieCJdfQ.e30.AA", "crit"},
};

START_TEST(token_needs_three_parts_and_a_pinned_algorithm)
{
    struct auth_config config;
    struct jwt jwt;

    assert_problem(config_read("{" URL ",\"JWTSupportedAlgs\":[\"RS256\"]}", &config), "");
    assert_problem(jwt_parse(bytes_of(tokens[_i][0]), &config, &jwt), tokens[_i][1]);
    jwt_done(&jwt);
}
END_TEST

/* The time is 1000. */
static const char *const claims[][3] = {
    {"", "{}", "no iat, nbf or exp"},
    {"", "{\"EXP\":1100}", "no iat, nbf or exp"},
    {"", "{\"exp\":\"1100\"}", "must be numbers"},
    {"", "{\"exp\":1e300}", "must be numbers"},
    {"", "{\"exp\":1.1005e3}", ""},
    {"", "{\"exp\":941}", ""},
    {"", "{\"exp\":940}", "expired"},
    {"", "{\"exp\":1210}", ""},
    {"", "{\"exp\":1211}", "not valid yet"},
    {"", "{\"iat\":791}", ""},
    {"", "{\"iat\":790}", "expired"},
    {"", "{\"nbf\":1060,\"exp\":9999}", ""},
    {"", "{\"nbf\":1061,\"exp\":9999}", "not valid yet"},
    {"", "{\"nbf\":1,\"iat\":1061,\"exp\":9999}", "not valid yet"},
    {",\"ClockSkewLeeway\":-1", "{\"exp\":1000}", "expired"},
    {",\"ClockSkewLeeway\":\"5m\"", "{\"exp\":701}", ""},
    {",\"ExpirationLeeway\":900000000000", "{\"iat\":100}", ""},
    {",\"NotBeforeLeeway\":\"1h\"", "{\"exp\":4000}", ""},
    {",\"BoundIssuer\":\"a/b\"", "{\"iat\":1000,\"iss\":\"a\\/b\"}", ""},
    {",\"BoundIssuer\":\"a\"", "{\"iat\":1000,\"iss\":\"A\"}", "issuer"},
    {",\"BoundIssuer\":\"a\"", "{\"iat\":1000}", "issuer"},
    {"", "{\"iat\":1000,\"aud\":\"a\"}", "no BoundAudiences"},
    {",\"BoundAudiences\":[\"a\",\"b\"]", "{\"iat\":1000,\"aud\":\"b\"}", ""},
    {",\"BoundAudiences\":[\"b\",\"a\"]", "{\"iat\":1000,\"aud\":[\"b\",\"c\"]}", ""},
    {",\"BoundAudiences\":[\"a\",\"b\",\"d\"]", "{\"iat\":1000,\"aud\":[\"c\",\"b\",\"e\"]}", ""},
    {",\"BoundAudiences\":\"b\"", "{\"iat\":1000,\"aud\":[\"c\",\"b\"]}", ""},
    {",\"BoundAudiences\":[\"a\"]", "{\"iat\":1000,\"aud\":[\"ab\"]}", "not in BoundAudiences"},
    {",\"BoundAudiences\":[\"a\"]", "{\"iat\":1000}", "not in BoundAudiences"},
};

START_TEST(period_issuer_and_audience_are_checked)
{
    char text[256];
    struct auth_config config;
    struct jwt jwt;

    (void)snprintf(text, sizeof(text), "{" URL "%s}", claims[_i][0]);
    assert_problem(config_read(text, &config), "");
    ck_assert(jose_object_read(bytes_of(claims[_i][1]), &jwt.claims));
    assert_problem(jwt_claims_problem(&jwt, &config, 1000), claims[_i][2]);
}
END_TEST

TEST_SUITE(jwt)
{
    tcase_add_loop_test(tcase, invalid_config_is_rejected_by_name, 0,
                        sizeof(configs) / sizeof(configs[0]));
    tcase_add_loop_test(tcase, token_needs_three_parts_and_a_pinned_algorithm, 0,
                        sizeof(tokens) / sizeof(tokens[0]));
    tcase_add_loop_test(tcase, period_issuer_and_audience_are_checked, 0,
                        sizeof(claims) / sizeof(claims[0]));
}
