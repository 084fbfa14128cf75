/* ?filter= on every list that takes it. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/api_harness.h"

/* Two nodes, each with an instance of `web`, and one of `db`. */
static void set_up_all(void)
{
    static const char *const bodies[] = {
        "{\"Node\":\"n1\",\"Address\":\"10.0.0.1\",\"NodeMeta\":{\"os\":\"linux\"},"
        "\"Service\":{\"ID\":\"w1\",\"Service\":\"web\",\"Tags\":[\"prod\"],\"Port\":80,\"Meta\":{"
        "\"version\":\"1\"}},"
        "\"Checks\":[{\"Name\":\"up\",\"CheckID\":\"c1\",\"ServiceID\":\"w1\",\"Status\":"
        "\"passing\"}]}",
        "{\"Node\":\"n1\",\"SkipNodeUpdate\":true,\"Service\":{\"ID\":\"d1\",\"Service\":\"db\"}}",
        "{\"Node\":\"n2\",\"Address\":\"10.0.0.2\",\"NodeMeta\":{\"os\":\"bsd\"},"
        "\"Service\":{\"ID\":\"w2\",\"Service\":\"web\",\"Tags\":[\"test\"],\"Port\":81,\"Meta\":{"
        "\"version\":\"2\"}},"
        "\"Checks\":[{\"Name\":\"up\",\"CheckID\":\"c2\",\"ServiceID\":\"w2\",\"Status\":"
        "\"critical\"}]}",
    };

    harness_open();
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        expect("PUT", "/v1/catalog/register", bodies[i], 200, "true");
    }
}

/* The response must contain `has` and must not contain `lacks`. */
static const struct {
    const char *target;
    const char *has;
    const char *lacks;
} lists[] = {
    {"/v1/catalog/nodes?filter=Node%20==%20n1", "\"Node\":\"n1\"", "\"Node\":\"n2\""},
    {"/v1/catalog/nodes?filter=Meta.os%20!=%20linux", "\"Node\":\"n2\"", "\"Node\":\"n1\""},
    {"/v1/catalog/services?filter=%22prod%22%20in%20ServiceTags", "{\"web\":[\"prod\"]}", "test"},
    {"/v1/catalog/service/web?filter=ServicePort%20==%2081", "\"ServiceID\":\"w2\"",
     "\"ServiceID\":\"w1\""},
    {"/v1/catalog/node/n1?filter=Service%20==%20web", "\"ID\":\"w1\"", "\"ID\":\"d1\""},
    {"/v1/catalog/node/n1?filter=Service%20==%20x", "\"Node\":\"n1\"", "\"ID\":\"w1\""},
    {"/v1/catalog/node-services/n1?filter=Service%20==%20db", "\"ID\":\"d1\"", "\"ID\":\"w1\""},
    {"/v1/health/service/web?filter=Service.Meta.version%20==%202", "\"ID\":\"w2\"",
     "\"ID\":\"w1\""},
    {"/v1/health/service/web?filter=Checks.Status%20==%20critical", "\"ID\":\"w2\"",
     "\"ID\":\"w1\""},
    {"/v1/health/checks/web?filter=Status%20==%20passing", "\"CheckID\":\"c1\"",
     "\"CheckID\":\"c2\""},
    {"/v1/health/node/n1?filter=CheckID%20matches%20%60%5Ec%60", "\"CheckID\":\"c1\"",
     "\"CheckID\":\"c2\""},
    {"/v1/health/state/any?filter=ServiceID%20==%20w2", "\"CheckID\":\"c2\"", "\"CheckID\":\"c1\""},
    {"/v1/health/state/any?pretty&filter=ServiceID%20==%20w2", "\"CheckID\": \"c2\"",
     "\"CheckID\": \"c1\""},
    {"/v1/catalog/nodes?filter=", "\"Node\":\"n2\"", "\"Node\":\"n3\""},
};

START_TEST(list_has_what_the_filter_takes)
{
    const struct answer *answer = get(lists[_i].target);

    ck_assert_uint_eq(answer->status, 200);
    ck_assert_msg(strstr(answer->body, lists[_i].has) != NULL, "%s: %s", lists[_i].target,
                  answer->body);
    ck_assert_msg(strstr(answer->body, lists[_i].lacks) == NULL, "%s: %s", lists[_i].target,
                  answer->body);
    ck_assert_ptr_null(strstr(answer->body, ",,"));
    ck_assert_ptr_null(strstr(answer->body, "[,"));
}
END_TEST

START_TEST(list_of_which_nothing_is_taken_is_empty)
{
    expect("GET", "/v1/catalog/service/web?filter=Node%20==%20n3", "", 200, "[]");
    expect("GET", "/v1/catalog/services?filter=Node%20==%20n3", "", 200, "{}");
    expect("GET", "/v1/health/ingress/foo?filter=Node.Node%20!=%20%60%60%20", "", 200, "[]");
}
END_TEST

START_TEST(selector_of_another_list_is_a_fault)
{
    expect("GET", "/v1/catalog/nodes?filter=Service.Port%20==%2080", "", 400,
           "Failed to create boolean expression evaluator: selector is not valid: no such field, "
           "at character 1");
}
END_TEST

TEST_SUITE(api_filter)
{
    tcase_add_checked_fixture(tcase, set_up_all, harness_close);
    tcase_add_loop_test(tcase, list_has_what_the_filter_takes, 0, sizeof(lists) / sizeof(lists[0]));
    tcase_add_test(tcase, list_of_which_nothing_is_taken_is_empty);
    tcase_add_test(tcase, selector_of_another_list_is_a_fault);
}
