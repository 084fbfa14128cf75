/* Requests from web pages: cross-origin requests and DNS rebinding. */
#include <stdio.h>
#include <string.h>

#include "api/router.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

enum { HEADERS_MAX = 4 };

#define SITE    "Sec-Fetch-Site"
#define ORIGINS "allowed-origins"
#define HOSTS   "allowed-hosts"

static const struct {
    const char *refusal; /* the setting that the 403 names; NULL: the write succeeds */
    const char *host;
    const char *origin;
    struct http_field more[2];
} cases[] = {
    /* Not a browser. */
    {NULL, "other.test:8500", NULL, {{"Sec-Fetch-Mode", "cors"}, {"Referer", "http://a.test"}}},
    /* Sec-Fetch-Site decides where it is present. */
    {NULL, "127.0.0.1:8500", "https://kv.test", {{SITE, "same-origin"}}},
    {NULL, "127.0.0.1:8500", NULL, {{SITE, "none"}}},
    {ORIGINS, "127.0.0.1:8500", NULL, {{"sec-fetch-site", "cross-site"}}},
    {ORIGINS, "localhost:8500", "http://localhost:3000", {{SITE, "same-site"}}},
    {ORIGINS, "localhost:8500", "http://a.test", {{SITE, "cross-site"}, {"X-Raftkv-Page", "1"}}},
    /* Otherwise Origin does. */
    {NULL, "LOCALHOST:8500", "http://localhost:8500", {{0}}},
    {NULL, "[::1]:8500", "http://[::1]:8500", {{0}}},
    {NULL, "10.0.0.1", "https://10.0.0.1:443", {{0}}},
    {ORIGINS, "localhost:8500", "http://localhost", {{0}}},
    {ORIGINS, "localhost:8500", "http://localhost:74036", {{0}}},
    {ORIGINS, "localhost:8500", "http://localhost.a.test:8500", {{0}}},
    {ORIGINS, "localhost:8500", "null", {{0}}},
    {ORIGINS, "localhost:8500", "", {{0}}},
    /* allowed-origins. */
    {NULL, "other.test:8500", "https://admin.test", {{SITE, "cross-site"}}},
    {NULL, "localhost:8500", "http://b.test:81", {{0}}},
    {ORIGINS, "localhost:8500", "http://admin.test:443", {{0}}},
    {ORIGINS, "localhost:8500", "http://b.test", {{0}}},
    /* Reverse proxies that replace Host, and that keep it. */
    {NULL, "127.0.0.1:8500", "http://kv.test", {{"X-Raftkv-Page", "1"}}},
    {NULL, "127.0.0.1:8500", "http://kv.test", {{"X-Forwarded-Host", "kv.test"}}},
    {NULL, "kv.test", "https://kv.test", {{SITE, "same-origin"}, {"X-Forwarded-For", "10.0.0.9"}}},
    {ORIGINS, "kv.test", "http://a.test", {{"X-Forwarded-Host", "kv.test"}}},
    /* DNS rebinding. The page can send any header that is not the browser's own. */
    {HOSTS, "a.test:8500", "http://a.test:8500", {{0}}},
    {HOSTS, "a.test:9500", "http://a.test:9500", {{SITE, "same-origin"}}},
    {HOSTS, "a.test:8500", "http://a.test:8500", {{"X-Forwarded-For", "10.0.0.9"}}},
    {HOSTS, "a.test:8500", "http://a.test:8500", {{"X-Consul-Token", "made-up"}}},
    {HOSTS, "a$b.test:8500", "http://a$b.test:8500", {{"X-Raftkv-Page", "1"}}},
    {HOSTS, "notlocalhost:8500", "http://notlocalhost:8500", {{0}}},
    {NULL, "kv.localhost:8500", "http://kv.localhost:8500", {{0}}},
    {NULL, "mine.test:8500", "http://mine.test:8500", {{0}}},
    {NULL, "n1.test:8500", "http://n1.test:8500", {{0}}},
};

static struct http_field headers[HEADERS_MAX];

static void add_header(const char *name, const char *value)
{
    if (value != NULL) {
        headers[harness.headers_count++] = (struct http_field){.name = name, .value = value};
    }
}

static void setup(void)
{
    harness_open();
    harness.headers = headers;
    harness.options.client_listen = "127.0.0.1:8500";
    harness.options.client_advertise = "n1.test:8500";
    harness.options.allowed_origins = "https://Admin.test/, http://b.test:81";
    harness.options.allowed_hosts = "x.test,MINE.test";
}

START_TEST(write_is_validated_by_origin_and_host)
{
    const char *refusal = cases[_i].refusal;

    add_header("Host", cases[_i].host);
    add_header("Origin", cases[_i].origin);
    add_header(cases[_i].more[0].name, cases[_i].more[0].value);
    add_header(cases[_i].more[1].name, cases[_i].more[1].value);
    const struct answer *answer = put("/v1/kv/a", "1");
    ck_assert_uint_eq(answer->status, refusal != NULL ? 403 : 200);
    ck_assert_ptr_nonnull(strstr(answer->body, refusal != NULL ? refusal : "true"));
    harness.headers_count = 0;
    ck_assert_uint_eq(get("/v1/kv/a")->status, refusal != NULL ? 404 : 200);
}
END_TEST

START_TEST(refusal_quotes_the_start_of_the_host)
{
    char host[1000] = "<b>\"\x1b\xff";

    memset(host + strlen(host), 'a', sizeof(host) - strlen(host) - 1);
    add_header("Host", _i == 0 ? "a.test:8500" : host);
    add_header(SITE, "same-origin");
    const struct answer *answer = get("/v1/kv/a");
    ck_assert_uint_eq(answer->status, 403);
    ck_assert_ptr_nonnull(
        strstr(answer->body, _i == 0 ? "Host \"a.test:8500\" " : "Host \"<b>\\\"\\x1b\\xffaaa"));
    ck_assert_uint_lt(strlen(answer->body), 400);
}
END_TEST

static const struct {
    bool is_refused;
    const char *host;
    struct http_field more[2];
} reads[] = {
    /* A page can suppress Referer and empty Accept-Language. */
    {true, "a.test:8500", {{"Referer", "http://a.test:8500/"}}},
    {true, "a.test:8500", {{"Accept-Language", ""}}},
    {true, "a.test:8500", {{"Accept-Language", "en"}, {"X-Forwarded-For", "10.0.0.9"}}},
    {true, "a.test:8500", {{"Accept-Language", "*"}, {"Connection", "keep-alive"}}},
    {false, "a.test:8500", {{"Accept-Language", "*"}}},
    {true, "a.test:8500", {{"Accept-Language", "en"}, {"X-Consul-Token", "made-up"}}},
    {true, "a.test:9500", {{SITE, "same-origin"}, {"Sec-Fetch-Mode", "cors"}}},
    /* curl, PowerShell and Node's fetch. */
    {false, "a.test:8500", {{0}}},
    {false, "a.test:8500", {{"User-Agent", "Mozilla/5.0 WindowsPowerShell/5.1"}}},
    {false, "a.test:8500", {{"Accept-Language", "*"}, {"Sec-Fetch-Mode", "cors"}}},
    /* An SSH tunnel, a reverse proxy, configured names, and a link on another site. */
    {false, "localhost:9500", {{"Accept-Language", "en"}}},
    {false, "kv.test", {{"Accept-Language", "en"}, {"X-Forwarded-For", "10.0.0.9"}}},
    {false, "mine.test:8500", {{"Accept-Language", "en"}}},
    {false, "b.test:81", {{"Accept-Language", "en"}}},
    {false, "localhost:8500", {{SITE, "cross-site"}}},
};

START_TEST(read_of_a_page_is_validated_by_host)
{
    put("/v1/kv/a", "1");
    add_header("Host", reads[_i].host);
    add_header(reads[_i].more[0].name, reads[_i].more[0].value);
    add_header(reads[_i].more[1].name, reads[_i].more[1].value);
    ck_assert_uint_eq(get("/v1/kv/a")->status, reads[_i].is_refused ? 403 : 200);
    ck_assert_uint_eq(get("/healthz")->status, 200);
}
END_TEST

START_TEST(every_route_with_data_rejects_a_rebound_page)
{
    const struct api_route *route = NULL;
    char target[128];

    add_header("Host", "a.test:8500");
    add_header("Accept-Language", "en");
    for (uint32_t i = 0; (route = route_at(i)) != NULL; i++) {
        (void)snprintf(target, sizeof(target), "%s%s", route->path, route->rest != NULL ? "x" : "");
        if ((route->method == HTTP_GET || route->takes_get) && !route->is_of_acl &&
            strstr(" / /ui /ui/x /healthz /readyz /openapi.yaml /favicon.ico", target) == NULL) {
            ck_assert_msg(get(target)->status == 403, "%s", target);
        }
    }
}
END_TEST

START_TEST(host_is_validated_only_on_a_loopback_listener)
{
    add_header("Host", "a.test:8500");
    add_header("Origin", "http://a.test:8500");
    harness.options.client_listen = "0.0.0.0:8500";
    ck_assert_uint_eq(put("/v1/kv/a", "1")->status, 200);
    harness.options.client_listen = "[::1]:8500";
    ck_assert_uint_eq(put("/v1/kv/a", "1")->status, 403);
    harness.options.client_listen = "localhost:8500";
    ck_assert_uint_eq(put("/v1/kv/a", "1")->status, 403);
}
END_TEST

START_TEST(host_without_a_port_names_a_listener_on_port_80)
{
    add_header("Host", "a.test");
    add_header("Origin", "http://a.test");
    add_header("X-Forwarded-For", "10.0.0.9");
    harness.options.client_listen = "127.0.0.1:80";
    ck_assert_uint_eq(put("/v1/kv/a", "1")->status, 403);
}
END_TEST

START_TEST(every_writing_route_rejects_a_cross_origin_request)
{
    const struct api_route *route = NULL;
    char target[128];

    add_header(SITE, "cross-site");
    for (uint32_t i = 0; (route = route_at(i)) != NULL; i++) {
        (void)snprintf(target, sizeof(target), "%s%s", route->path, route->rest != NULL ? "x" : "");
        if (route->method == HTTP_GET) {
            ck_assert_msg(route->finish_write == NULL, "GET %s writes", target);
            continue;
        }
        const uint32_t status = send_text(route_method_name(route->method), target, "")->status;
        ck_assert_msg(status == (route->is_of_acl ? 401 : 403), "%s: %u", target, status);
        ck_assert(!route->takes_get || get(target)->status == 403);
    }
}
END_TEST

TEST_SUITE(api_browser)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_loop_test(tcase, refusal_quotes_the_start_of_the_host, 0, 2);
    tcase_add_loop_test(tcase, write_is_validated_by_origin_and_host, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, read_of_a_page_is_validated_by_host, 0,
                        sizeof(reads) / sizeof(reads[0]));
    tcase_add_test(tcase, every_route_with_data_rejects_a_rebound_page);
    tcase_add_test(tcase, host_is_validated_only_on_a_loopback_listener);
    tcase_add_test(tcase, host_without_a_port_names_a_listener_on_port_80);
    tcase_add_test(tcase, every_writing_route_rejects_a_cross_origin_request);
}
