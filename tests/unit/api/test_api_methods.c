/* HEAD, OPTIONS and Allow on every path of the route table. */
#include <stdio.h>
#include <string.h>

#include "api/router.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

#define REGISTER "/v1/agent/service/register"

enum { TEXT_SIZE = 2048 };

static void allow_check(const char *path)
{
    static const char *const methods[] = {"GET", "HEAD", "PUT", "DELETE", "POST", "PATCH", "TRACE"};
    char served[TEXT_SIZE] = "OPTIONS";
    char allow[TEXT_SIZE];

    ck_assert_uint_eq(send_text("OPTIONS", path, "")->status, 200);
    (void)snprintf(allow, sizeof(allow), "%s", header("Allow"));
    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        if (send_text(methods[i], path, "")->status == 405) {
            ck_assert_pstr_eq(header("Allow"), allow);
        } else {
            (void)snprintf(served + strlen(served), sizeof(served) - strlen(served), ",%s",
                           methods[i]);
        }
    }
    ck_assert_msg(strcmp(allow, served) == 0, "%s allows %s, but serves %s", path, allow, served);
}

/* Paths that other rows also match: with and without the suffix, and with an extra one. */
START_TEST(allow_lists_exactly_the_methods_that_are_served)
{
    char path[TEXT_SIZE];

    harness.options.refuses_get_writes = _i == 1;
    for (uint32_t at = 0; route_at(at) != NULL; at++) {
        const struct api_route *route = route_at(at);
        allow_check(route->path);
        if (route->rest != NULL) {
            (void)snprintf(path, sizeof(path), "%sa", route->path);
            allow_check(path);
            path[strlen(route->path) - 1] = '\0';
            allow_check(path);
        }
    }
}
END_TEST

static void describe(const struct answer *answer, char ret[TEXT_SIZE])
{
    (void)snprintf(ret, TEXT_SIZE, "%u, action %d, has a body: %d", answer->status, answer->action,
                   answer->body_size > 0);
    for (uint32_t i = 0; i < answer->response.headers_count; i++) {
        const struct http_field *field = &answer->response.headers[i];
        (void)snprintf(ret + strlen(ret), TEXT_SIZE - strlen(ret), ", %s: %s", field->name,
                       field->value);
    }
}

START_TEST(head_equals_get_and_never_writes)
{
    char path[TEXT_SIZE];
    char of_get[TEXT_SIZE];
    char of_head[TEXT_SIZE];

    expect("PUT", "/v1/kv/a", "value", 200, "true");
    expect("PUT", REGISTER, "{\"Name\":\"a\",\"Check\":{\"CheckID\":\"a\",\"TTL\":\"1h\"}}", 200,
           "");
    const raft_index index = harness.index;
    for (uint32_t at = 0; route_at(at) != NULL; at++) {
        const struct api_route *route = route_at(at);
        (void)snprintf(path, sizeof(path), "%s%s", route->path, route->rest != NULL ? "a" : "");
        describe(send_text("HEAD", path, ""), of_head);
        if (route->takes_get) {
            ck_assert_uint_eq(harness.answer.status, 405);
        } else if (route->method == HTTP_GET) {
            describe(get(path), of_get);
            ck_assert_msg(strcmp(of_head, of_get) == 0, "%s: %s; GET: %s", path, of_head, of_get);
        }
    }
    ck_assert_uint_eq(harness.index, index);
}
END_TEST

START_TEST(refusal_leads_to_the_right_request)
{
    expect("POST", REGISTER, "{}", 405, "method POST not allowed; use PUT");
    ck_assert_str_eq(header("Allow"), "OPTIONS,GET,HEAD,PUT");
    expect("PUT", REGISTER "/", "{}", 405,
           "method PUT not allowed; use PUT " REGISTER ", without the trailing slash");
    expect("POST", REGISTER "/", "{}", 405,
           "method POST not allowed; use PUT " REGISTER ", without the trailing slash");
    expect("POST", "/v1/session/create/", "", 404,
           "Invalid URL path: not a recognized HTTP API endpoint\n"
           "Use PUT /v1/session/create, without the trailing slash\n");
    expect_containing("GET", "/healthz/", "", 404, "Use GET /healthz, without");
    expect("PUT", "/v1/acl/login", "", 405, "method PUT not allowed; use POST");
    expect("POST", "/v1/acl/replication", "", 401, "ACL support disabled");
    expect("OPTIONS", "*", "", 200, "");
    expect("GET", "*", "", 400, "400 Bad Request");
}
END_TEST

TEST_SUITE(api_methods)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, allow_lists_exactly_the_methods_that_are_served, 0, 2);
    tcase_add_test(tcase, head_equals_get_and_never_writes);
    tcase_add_test(tcase, refusal_leads_to_the_right_request);
}
