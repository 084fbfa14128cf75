/* raftkv kv patch and kv get --pointer, against a stub of a node. */
#include <string.h>

#include "unit/cli/cli_run.h"

#define OK_FALSE "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nfalse"

static const char *patch_response;

static const char *respond(void *context, const char *request)
{
    (void)context;
    return *request == 'P' ? patch_response
                           : "HTTP/1.1 200 OK\r\nX-Consul-Index: 5\r\nContent-Length: "
                             "15\r\n\r\n{\"Prefixes\":[]}";
}

/* The key has none of the patched settings, and is not secret. */
static struct http_stub *patched_node_start(const char *response)
{
    patch_response = response;
    struct http_stub *stub = http_stub_start_with(respond, NULL);
    snprintf(addr, sizeof(addr), "http://127.0.0.1:%u", http_stub_port(stub));
    return stub;
}

static const char *body_of(struct http_stub *node)
{
    const char *end = strstr(http_stub_request(node), "\r\n\r\n");

    ck_assert_ptr_nonnull(end);
    return end + 4;
}

static const struct {
    const char *words[3];
    const char *expected;
} patches[] =
    {
        {{"db.pool=30"}, "{\"db\":{\"pool\":30}}"},
        {{"z.b=true", "m=null", "z.a=[1, 2]"}, "{\"z\":{\"b\":true,\"a\":[1, 2]},\"m\":null}"},
        {{"a=1.10", "b=1E999", "c=-123456789012345678901"},
         "{\"a\":1.10,\"b\":1E999,\"c\":-123456789012345678901}"},
        {{"a=\"30\"", "b=010", "c=1.2.3"}, "{\"a\":\"30\",\"b\":\"010\",\"c\":\"1.2.3\"}"},
        {{"a=", "b=x=y", "c=@file"}, "{\"a\":\"\",\"b\":\"x=y\",\"c\":\"@file\"}"},
        {{"a=1,\"b\":2", "c=C:\\n\n"}, "{\"a\":\"1,\\\"b\\\":2\",\"c\":\"C:\\\\n\\n\"}"},
        {{"log.com\\.shop=1", "a\\=b\\\\.c=2", "\\@\"é=3"},
         "{\"log\":{\"com.shop\":1},\"a=b\\\\\":{\"c\":2},\"@\\\"é\":3}"},
        {{"a\\.b=1", "a=2", "ab.a={\"x\":null}"},
         "{\"a.b\":1,\"a\":2,\"ab\":{\"a\":{\"x\":null}}}"},
        {{"{\"a\": \"b=c\"}"}, "{\"a\": \"b=c\"}"},
        {{"-"}, "{\"from\": \"input\"}"},
},
  mistakes[] = {
      {{"a=1", "a.b=hunter2"}, "a.b: an earlier argument"},
      {{"a.b.c=1", "x=1", "a.b=hunter2"}, "a.b: an earlier argument"},
      {{"a=1", "\\a=hunter2"}, "an earlier argument"},
      {{"a={\"c\":1}", "a.b=2"}, "an earlier argument"},
      {{"a=1", "hunter2"}, "argument 2 after the key is not of the form NAME=VALUE"},
      {{"a\\=1"}, "NAME=VALUE"},
      {{"a\\"}, "NAME=VALUE"},
      {{""}, "NAME=VALUE"},
      {{"=hunter2"}, "is empty"},
      {{"a..b=1"}, "is empty"},
      {{"a.=1"}, "is empty"},
      {{"a=\xff"}, "UTF-8"},
      {{"a=1", "-"}, "only argument"},
      {{"@a=1", "b=2"}, "only argument"},
      {{"@/nonexistent/patch.json"}, "kv patch: /nonexistent/patch.json"},
      {{NULL}, "usage"},
};

static enum cli_exit patch_run(const char *const words[3])
{
    return run_words(
        "{\"from\": \"input\"}",
        (const char *const[]){"raftkv", "kv", "patch", "k", words[0], words[1], words[2], NULL});
}

START_TEST(arguments_become_a_merge_patch)
{
    struct http_stub *node = patched_node_start(OK_TRUE);

    ck_assert_int_eq(patch_run(patches[_i].words), CLI_DONE);

    ck_assert_str_eq(body_of(node), patches[_i].expected);
    ck_assert_ptr_null(strstr(err_text, "warning"));
    http_stub_stop(node);
}
END_TEST

START_TEST(invalid_arguments_write_nothing_and_quote_no_value)
{
    struct http_stub *node = patched_node_start(OK_TRUE);

    ck_assert_int_eq(patch_run(mistakes[_i].words), CLI_USAGE);

    ck_assert_contains(err_text, mistakes[_i].expected);
    ck_assert_ptr_null(strstr(err_text, "hunter2"));
    ck_assert_ptr_null(strstr(http_stub_request(node), "PATCH"));
    http_stub_stop(node);
}
END_TEST

START_TEST(list_that_lost_its_quotes_causes_a_warning)
{
    struct http_stub *node = patched_node_start(OK_TRUE);

    ck_assert_int_eq(RUN("kv", "patch", "k", "tags=[a,b]"), CLI_DONE);

    ck_assert_begins(http_stub_request(node), "PATCH /v1/kv/k?cas=5 ");
    ck_assert_str_eq(body_of(node), "{\"tags\":\"[a,b]\"}");
    ck_assert_contains(err_text, "tags: warning: the value is not valid JSON");
    http_stub_stop(node);
}
END_TEST

START_TEST(name_in_the_form_of_a_pointer_causes_a_warning)
{
    struct http_stub *node = patched_node_start(OK_TRUE);

    ck_assert_int_eq(RUN("kv", "patch", "k", "/a=3", "\\/b=4", "paths./c=5"), CLI_DONE);

    ck_assert_str_eq(body_of(node), "{\"/a\":3,\"/b\":4,\"paths\":{\"/c\":5}}");
    ck_assert_begins(err_text, "raftkv: kv patch: /a: warning: the slash is part of the name; "
                               "separate nested names with dots, as in db.pool\n/a: (new)");
    http_stub_stop(node);
}
END_TEST

START_TEST(patch_has_its_type_condition_and_message)
{
    struct http_stub *node = patched_node_start(OK_FALSE);

    ck_assert_int_eq(RUN("kv", "patch", "a b", "x=1", "--cas=7", "-m", "why"), CLI_REFUSED);

    const char *request = http_stub_request(node);
    ck_assert_begins(request, "PATCH /v1/kv/a%20b?cas=7 HTTP/1.1\r\n");
    ck_assert_contains(request, "\r\nContent-Type: application/merge-patch+json\r\n");
    ck_assert_ptr_null(strstr(request, "octet-stream"));
    ck_assert_contains(request, "\r\nX-Raftkv-Message: why\r\n");
    ck_assert_str_eq(err_text,
                     "raftkv: kv patch: nothing was written: the modify index of a b is not 7\n");
    http_stub_stop(node);
}
END_TEST

START_TEST(pointer_is_sent_as_a_parameter)
{
    struct http_stub *node = node_start("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n1");

    ck_assert_int_eq(RUN("kv", "get", "k", "--pointer", "/a&b"), CLI_DONE);

    ck_assert_begins(http_stub_request(node), "GET /v1/kv/k?pointer=/a%26b&raw HTTP/1.1\r\n");
    ck_assert_str_eq(out_text, "1");
    http_stub_stop(node);
}
END_TEST

void patch_tests_add(TCase *tcase)
{
    tcase_add_loop_test(tcase, arguments_become_a_merge_patch, 0,
                        sizeof(patches) / sizeof(patches[0]));
    tcase_add_loop_test(tcase, invalid_arguments_write_nothing_and_quote_no_value, 0,
                        sizeof(mistakes) / sizeof(mistakes[0]));
    tcase_add_test(tcase, list_that_lost_its_quotes_causes_a_warning);
    tcase_add_test(tcase, name_in_the_form_of_a_pointer_causes_a_warning);
    tcase_add_test(tcase, patch_has_its_type_condition_and_message);
    tcase_add_test(tcase, pointer_is_sent_as_a_parameter);
}
