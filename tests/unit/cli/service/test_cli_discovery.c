/* Service checks, maintenance, watches and invalid command lines. Part of test_cli. */
#include "unit/cli/cli_process.h"

static const char *const checks[][3] = {
    {"http:/healthz?a", "", "{\"HTTP\":\"http://localhost:80/healthz?a\",\"Interval\":\"2000ms\"}"},
    {"HTTPS", "::1", "{\"HTTP\":\"https://[::1]:80\","},
    {"http://a:1/b", "c", "{\"HTTP\":\"http://a:1/b\","},
    {"tcp", "c", "{\"TCP\":\"c:80\",\"I"},
    {"tls://a:1", "", "{\"TCP\":\"a:1\",\"TCPUseTLS\":true,"},
    {"grpc", "", "{\"GRPC\":\"localhost:80\",\"I"},
    {"grpcs:/a.B", "", "{\"GRPC\":\"localhost:80/a.B\",\"GRPCUseTLS\":true,"},
};

START_TEST(register_writes_the_check)
{
    START("service", "register", "web", "--port=80", "--interval=2s", "--check", checks[_i][0],
          *checks[_i][1] != '\0' ? "--address" : NULL, checks[_i][1]);
    ck_assert_contains(node_expect("PUT /v1/agent/service/register"), checks[_i][2]);
    node_answer(ANSWER("200"));
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

struct line {
    const char *words[10];
    const char *part;
};

#define SERVICE "raftkv", "service"

static const struct line requests[] = {
    {{SERVICE, "register", "w", "--tag=a,b", "--tag", "c"}, "\"Tags\":[\"a,b\",\"c\"]"},
    {{SERVICE, "register", "w", "--port=1", "--check=tcp", "--check=grpc"}, "},{\"GRPC\""},
    {{SERVICE, "maintenance", "w", "on", "--for=30 min", "--node=h"},
     " /v1/agent/service/maintenance/w?node=h&enable=true&for=30m0s&keep "},
    {{SERVICE, "maintenance", "--host", "on", "disk", "--for=1s", "--node=h"},
     " /v1/agent/maintenance?node=h&enable=true&reason=disk&for=1s "},
    {{SERVICE, "maintenance", "--all", "w", "on", "--for=1h"},
     " /v1/catalog/maintenance/w?enable=true&for=1h0m0s "},
    {{SERVICE, "maintenance", "w", "off", "--all"}, " /v1/catalog/maintenance/w?enable=false "},
};

START_TEST(line_becomes_its_request)
{
    process_start(requests[_i].words);
    ck_assert_contains(node_expect_after("GET /v1/catalog/node/h ", "PUT "), requests[_i].part);
    node_answer(ANSWER("200"));
    ck_assert_int_eq(process_end(), CLI_DONE);
}
END_TEST

static const struct line mistakes[] = {
    {{SERVICE, "register", "w", "--check=tcp"}, "this check needs --port"},
    {{SERVICE, "register", "w", "--check=/healthz"}, "expected http:/PATH"},
    {{SERVICE, "register", "w", "--check=http:healthz"}, "expected http:/PATH"},
    {{SERVICE, "register", "w", "--check=http:///a"}, "names no host"},
    {{SERVICE, "register", "w", "--check=tcp://[::1]"}, "names no port"},
    {{SERVICE, "register", "w", "--check=tcp:/a"}, "has no path"},
    {{SERVICE, "register", "w", "--interval=1s"}, "needs --check"},
    {{SERVICE, "run", "w", "--", "true"}, "--port is missing"},
    {{SERVICE, "run", "w", "--port=1", "--ttl=5ms", "--", "true"}, "at least 1s"},
    {{SERVICE, "run", "--port=1", "--", "nice", "true"}, "usage: raftkv service run"},
    {{SERVICE, "maintenance", "on"}, "usage: raftkv service maintenance"},
    {{SERVICE, "maintenance", "w", "off", "--for=1s"}, "usage: raftkv service maintenance"},
    {{SERVICE, "maintenance", "w", "on", "--host"}, "expected on or off, got w"},
    {{SERVICE, "maintenance", "w", "on", "--all", "--node=h"}, "cannot be combined"},
    {{"raftkv", "env", "--", "nice", "true"}, "usage: raftkv env"},
    {{"raftkv", "env", "a", "--signal=HOP", "--", "true"}, "HOP is not one of HUP"},
    {{"raftkv", "kv", "watch", "a", "true"}, "usage: raftkv kv watch"},
    {{"raftkv", "kv", "watch", "a", "--debounce=1s"}, "usage: raftkv kv watch"},
};

START_TEST(mistake_is_named_and_nothing_is_asked)
{
    process_start(mistakes[_i].words);
    ck_assert_int_eq(process_end(), CLI_USAGE);
    ck_assert_contains(err_text, mistakes[_i].part);
}
END_TEST

static const char stream[] =
    ANSWER("200") "id: 4\nevent: put\ndata: {\"Node\":{\"Node\":\"h\",\"Address\":\"a\"},"
                  "\"Service\":{\"ID\":\"w1\",\"Port\":80},\"Checks\":[]}\n\n"
                  "id: 5\nevent: delete\ndata: {\"Node\":{\"Node\":\"h\"},"
                  "\"Service\":{\"ID\":\"w1\"}}\n\n";

START_TEST(service_watch_prints_instances_and_resumes)
{
    START("service", "watch", "w", "--passing", "--tag=v2");
    node_serve("GET /v1/watch-service/w?passing&tag=v2 ", stream);
    process_prints("4\tput\tw1\th\ta:80\tpassing\t-\t-\n5\tdelete\tw1\th\n");
    ck_assert_contains(node_expect("GET /v1/watch-service/w?"), "Last-Event-ID: 5\r\n");
    node_answer(ANSWER("400"));
    ck_assert_int_eq(process_end(), CLI_REFUSED);
}
END_TEST

START_TEST(id_on_another_node_is_pointed_to)
{
    START("service", "deregister", "w1", "--node=h");
    node_serve("PUT ", ANSWER("404"));
    node_serve("GET /v1/catalog/services?filter=ServiceID%3D%3D%60w1%60 ",
               ANSWER("200") "{\"w\":[]}");
    node_serve("GET /v1/catalog/service/w?filter=ServiceID", ANSWER("200") "[{\"Node\":\"n1\"}]");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "looked for w1 on node h, but it is on n1; use --node");
}
END_TEST

START_TEST(maintenance_of_a_host_with_nothing_is_refused)
{
    START("service", "maintenance", "--host", "on", "--node=h");
    node_serve("GET /v1/catalog/node/h ", ANSWER("200") "null");
    node_serve("GET /v1/catalog/nodes ", ANSWER("200") "[{\"Node\":\"n1\"},{\"Node\":\"n2\"}]");
    ck_assert_int_eq(process_end(), CLI_REFUSED);
    ck_assert_contains(err_text, "nothing is registered on node h, but on n1, n2; use --node");
}
END_TEST

#define DENYING(status) \
    "HTTP/1.1 " status " X\r\nX-Consul-Index: 1\r\nX-Consul-Default-Acl-Policy: deny\r\n\r\n"

static const struct line listings[] = {
    {{SERVICE, "list"}, DENYING("200") "{}"},
    {{"raftkv", "kv", "list"}, DENYING("404")},
    {{"raftkv", "kv", "get", "--recurse", "a"}, DENYING("404")},
};

START_TEST(listing_without_a_token_says_what_it_lacks)
{
    process_start(listings[_i].words);
    node_serve("GET ", listings[_i].part);
    process_prints(_i == 0 ? "NAME\tTAGS\n" : "");
    ck_assert_int_eq(process_end(), CLI_DONE);
    ck_assert_contains(err_text, "no token was sent");
}
END_TEST

void discovery_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, register_writes_the_check, 0, sizeof(checks) / sizeof(checks[0]));
    tcase_add_loop_test(tcase, line_becomes_its_request, 0, sizeof(requests) / sizeof(requests[0]));
    tcase_add_loop_test(tcase, mistake_is_named_and_nothing_is_asked, 0,
                        sizeof(mistakes) / sizeof(mistakes[0]));
    tcase_add_test(tcase, service_watch_prints_instances_and_resumes);
    tcase_add_test(tcase, id_on_another_node_is_pointed_to);
    tcase_add_test(tcase, maintenance_of_a_host_with_nothing_is_refused);
    tcase_add_loop_test(tcase, listing_without_a_token_says_what_it_lacks, 0,
                        sizeof(listings) / sizeof(listings[0]));
}
