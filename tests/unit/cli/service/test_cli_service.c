/* raftkv service: its requests and its output. Part of test_cli. */
#include <string.h>
#include <unistd.h>

#include "unit/cli/cli_run.h"

#define OK_JSON  "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"
#define OK_EMPTY "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"

START_TEST(service_register_says_where_it_runs)
{
    struct http_stub *node = node_start(OK_EMPTY);

    ck_assert_int_eq(RUN("service", "register", "web", "--port", "8080", "--tags", "v2 ,, prod, ",
                         "--node", "h 1", "--id", "web-1"),
                     CLI_DONE);
    ck_assert_begins(
        http_stub_request(node),
        "PUT /v1/agent/service/register?node=h%201&replace-existing-checks=true HTTP/1.1\r\n");
    ck_assert_contains(http_stub_request(node),
                       "\r\n\r\n{\"Name\":\"web\",\"ID\":\"web-1\",\"Port\":8080,"
                       "\"Tags\":[\"v2\",\"prod\"]}");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_definition_is_sent_with_its_own_token)
{
    struct http_stub *node = node_start(OK_EMPTY);
    const char *const words[] = {"raftkv", "service", "register", "--file",
                                 "-",      "--token", "general",  NULL};

    ck_assert_int_eq(run_words("service { name = \"web\" token = \"own\" }", words), CLI_DONE);
    ck_assert_contains(http_stub_request(node), "X-Consul-Token: own\r\n");
    ck_assert_contains(http_stub_request(node), "\r\n\r\n{\"Name\":\"web\",\"ID\":\"web\"}");
    http_stub_stop(node);
}
END_TEST

/* The host name identifies the catalog node, because a host's addresses may be several and may change. */
START_TEST(service_belongs_to_this_host_by_its_name)
{
    struct http_stub *node = node_start(OK_EMPTY);
    char host[256] = "";
    char line[400];

    ck_assert_int_eq(gethostname(host, sizeof(host) - 1), 0);
    ck_assert_int_eq(RUN("service", "deregister", "a/b#1"), CLI_DONE);
    (void)snprintf(line, sizeof(line),
                   "PUT /v1/agent/service/deregister/a/b%%231?node=%s HTTP/1.1\r\n", host);
    ck_assert_begins(http_stub_request(node), line);
    http_stub_stop(node);
}
END_TEST

START_TEST(service_maintenance_has_a_reason)
{
    struct http_stub *node = node_start(OK_EMPTY);

    ck_assert_int_eq(RUN("service", "maintenance", "web", "on", "new disk & more", "--node", "h1"),
                     CLI_DONE);
    ck_assert_begins(http_stub_request(node),
                     "PUT /v1/agent/service/maintenance/web?node=h1&enable=true&reason="
                     "new%20disk%20%26%20more&keep HTTP/1.1\r\n");
    ck_assert_int_eq(RUN("service", "maintenance", "web", "of", "--node", "h1"), CLI_USAGE);
    ck_assert_contains(err_text, "expected on or off, got of");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_list_has_their_tags)
{
    struct http_stub *node = node_start(OK_JSON "{\"consul\":[],\"web\":[\"a\",\"b\\u001bc\"]}");

    ck_assert_int_eq(RUN("service", "list"), CLI_DONE);
    ck_assert_str_eq(out_text, "NAME\tTAGS\nconsul\t-\nweb\ta,b?c\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_instances_shows_the_worst_check)
{
    struct http_stub *node = node_start(
        OK_JSON
        "[{\"Node\":{\"Node\":\"h1\",\"Address\":\"10.0.0.1\"},\"Service\":{\"ID\":\"web\","
        "\"Address\":\"\","
        "\"Port\":80,\"Tags\":[\"v1\"]},\"Checks\":[{\"Status\":\"passing\",\"Output\":\"ok\"},"
        "{\"Status\":\"critical\",\"Output\":\"refused\"},{\"Status\":\"warning\",\"Output\":"
        "\"slow\"}]},"
        "{\"Node\":{\"Node\":\"h2\",\"Address\":\"10.0.0.2\"},\"Service\":{\"ID\":\"web\","
        "\"Address\":\"10.1.1.1\","
        "\"Port\":81,\"Tags\":[]},\"Checks\":[]}]");

    ck_assert_int_eq(RUN("service", "instances", "web", "--passing", "--tags", "v1, x"), CLI_DONE);
    ck_assert_begins(http_stub_request(node),
                     "GET /v1/health/service/web?passing&tag=v1&tag=x&expanded HTTP/1.1\r\n");
    ck_assert_str_eq(out_text, "ID\tNODE\tADDRESS\tSTATUS\tTAGS\tOUTPUT\n"
                               "web\th1\t10.0.0.1:80\tcritical\tv1\trefused\n"
                               "web\th2\t10.1.1.1:81\tpassing\t-\t-\n");
    http_stub_stop(node);
}
END_TEST

#define INSTANCE(address, checks)                                                       \
    "{\"Node\":{\"Node\":\"h1\",\"Address\":\"10.0.0.1\"},\"Service\":{\"ID\":\"web\"," \
    "\"Address\":\"" address "\",\"Port\":80,\"Tags\":[]},\"Checks\":[" checks "]}"

/* The maintenance reason is in Notes. A check that never ran has no output. */
START_TEST(service_instances_says_why_one_is_in_maintenance)
{
    struct http_stub *node = node_start(
        OK_JSON "[" INSTANCE("", "{\"Status\":\"critical\",\"Output\":\"\",\"Notes\":\"\"},"
                                 "{\"Status\":\"critical\",\"Output\":\"\",\"Notes\":\"disk "
                                 "swap\"}") "]");

    ck_assert_int_eq(RUN("service", "instances", "web"), CLI_DONE);
    ck_assert_contains(out_text, "\nweb\th1\t10.0.0.1:80\tcritical\t-\tdisk swap\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_instances_shows_all_that_a_check_may_say)
{
    char answer[8192];
    char output[4096 + 1] = "";

    memset(output, 'x', sizeof(output) - 1);
    (void)snprintf(answer, sizeof(answer),
                   OK_JSON "[" INSTANCE("", "{\"Status\":\"warning\",\"Output\":\"%s\"}") "]",
                   output);
    struct http_stub *node = node_start(answer);

    ck_assert_int_eq(RUN("service", "instances", "web"), CLI_DONE);
    ck_assert(strstr(out_text, output) != NULL);
    http_stub_stop(node);
}
END_TEST

START_TEST(service_instances_has_ipv6_in_brackets)
{
    struct http_stub *node =
        node_start(OK_JSON "[" INSTANCE("::1", "") "," INSTANCE("[fd00::2]", "") "]");

    ck_assert_int_eq(RUN("service", "instances", "web"), CLI_DONE);
    ck_assert_contains(out_text, "\t[::1]:80\t");
    ck_assert_contains(out_text, "\t[fd00::2]:80\t");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_that_nobody_has_is_refused)
{
    struct http_stub *node = node_start(OK_JSON "[]");

    ck_assert_int_eq(RUN("service", "instances", "web"), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: service instances: no such service: web\n");
    ck_assert_str_eq(out_text, "");
    ck_assert_int_eq(RUN("service", "instances", "web", "--passing"), CLI_REFUSED);
    ck_assert_str_eq(err_text, "raftkv: service instances: no such instance of web\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_list_may_be_empty_but_not_something_else)
{
    struct http_stub *node = node_start(OK_JSON "{}");

    ck_assert_int_eq(RUN("service", "list"), CLI_DONE);
    ck_assert_str_eq(out_text, "NAME\tTAGS\n");
    ck_assert_int_eq(RUN("service", "instances", "web"), CLI_REFUSED);
    ck_assert_contains(err_text, "the response is not a list of services");
    http_stub_stop(node);
}
END_TEST

START_TEST(services_are_read_as_keys_are)
{
    struct http_stub *node = node_start(OK_JSON "{}");

    ck_assert_int_eq(RUN("service", "list", "--stale"), CLI_DONE);
    ck_assert_begins(http_stub_request(node), "GET /v1/catalog/services?stale HTTP/1.1\r\n");
    http_stub_stop(node);
    node = node_start(OK_JSON "[" INSTANCE("", "") "]");
    ck_assert_int_eq(RUN("service", "instances", "web", "--tags", "a", "--consistent"), CLI_DONE);
    ck_assert_begins(http_stub_request(node),
                     "GET /v1/health/service/web?consistent&tag=a&expanded HTTP/1.1\r\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(service_port_is_checked)
{
    ck_assert_int_eq(RUN("service", "register", "web", "--port", "70000"), CLI_USAGE);
    ck_assert_contains(err_text, "--port: 70000 is not a port, from 0 to 65535");
}
END_TEST

START_TEST(name_that_dns_cannot_find_gets_a_warning)
{
    struct http_stub *node = node_start(OK_EMPTY);

    ck_assert_int_eq(RUN("service", "register", "my.web"), CLI_DONE);
    ck_assert_contains(err_text, "DNS will not find my.web: the name has a dot");
    ck_assert_int_eq(RUN("service", "register", "My-web"), CLI_DONE);
    ck_assert_str_eq(err_text, "");
    http_stub_stop(node);
}
END_TEST

START_TEST(watch_that_breaks_off_says_so_and_asks_the_next_node)
{
    static const struct http_stub_answer answers[] = {
        {NULL, "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nid: 4\n\n"},
        {NULL, "HTTP/1.1 400 X\r\n\r\nthe same node"},
    };
    struct http_stub *first = http_stub_start_sequence(answers, 2);
    struct http_stub *second = node_start("HTTP/1.1 400 X\r\n\r\nthe next node");

    (void)snprintf(addr, sizeof(addr), "127.0.0.1:%u,127.0.0.1:%u", http_stub_port(first),
                   http_stub_port(second));
    ck_assert_int_eq(RUN("service", "watch", "web"), CLI_REFUSED);
    ck_assert_contains(err_text, "lost the connection to");
    ck_assert_contains(err_text, "the next node");
    http_stub_stop(first);
    http_stub_stop(second);
}
END_TEST

void service_tests_add(TCase *tcase)
{
    tcase_add_test(tcase, service_register_says_where_it_runs);
    tcase_add_test(tcase, service_definition_is_sent_with_its_own_token);
    tcase_add_test(tcase, service_belongs_to_this_host_by_its_name);
    tcase_add_test(tcase, service_maintenance_has_a_reason);
    tcase_add_test(tcase, service_list_has_their_tags);
    tcase_add_test(tcase, service_instances_shows_the_worst_check);
    tcase_add_test(tcase, service_instances_says_why_one_is_in_maintenance);
    tcase_add_test(tcase, service_instances_shows_all_that_a_check_may_say);
    tcase_add_test(tcase, service_instances_has_ipv6_in_brackets);
    tcase_add_test(tcase, service_that_nobody_has_is_refused);
    tcase_add_test(tcase, service_list_may_be_empty_but_not_something_else);
    tcase_add_test(tcase, services_are_read_as_keys_are);
    tcase_add_test(tcase, service_port_is_checked);
    tcase_add_test(tcase, name_that_dns_cannot_find_gets_a_warning);
    tcase_add_test(tcase, watch_that_breaks_off_says_so_and_asks_the_next_node);
}
