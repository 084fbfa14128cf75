/* Files that `curl -d @FILE` has uploaded without their line breaks. */
#include <string.h>

#include "base/array.h"
#include "unit/api/apps/app_steps.h"

#define FORM "application/x-www-form-urlencoded"
#define HINT "--data-binary"

enum outcome { STORED, REFUSED };

static void setup(void)
{
    shop_open();
    change("/v1/apps/definition/other",
           "{`Layers`:[{`Name`:`base.yaml`},{`Name`:`a.env`,`Optional`:true},"
           "{`Name`:`a.properties`,`Optional`:true},{`Name`:`a.json`,`Optional`:true}]}");
    with_header("Content-Type", FORM);
}

static void expect_put(const char *key, const char *value, enum outcome outcome)
{
    const raft_index index = harness.index;
    const struct answer *answer = put(quoted("/v1/kv/%s", key), value);

    ck_assert_msg(answer->status == (outcome == REFUSED ? 422 : 200), "%s: %s", value,
                  answer->body);
    ck_assert_int_eq(strstr(answer->body, HINT) != NULL, outcome == REFUSED);
    ck_assert_uint_eq(harness.index, index + (outcome != REFUSED));
}

static const struct {
    const char *key;
    const char *value;
    enum outcome outcome;
} puts_of_one_line[] = {
    {"base.yaml", "# Productiondb:  pool: 2", REFUSED},
    {"base.yaml?cas=1", "# Productiondb:  pool: 2", REFUSED},
    {"base.yaml?ttl=1h", "\xef\xbb\xbf  # Productiondb:  pool: 2", REFUSED},
    {"base.yaml", "---# Productionpool: 2", REFUSED},
    {"a.env", "# ProductionPOOL=2", REFUSED},
    {"a.properties", "# Productionpool 2", REFUSED},
    {"a.properties", "! Productionpool=2", REFUSED},
    {"shop/log.yml", "# Logginglevel: info", REFUSED},
    {"base.yaml", "db:  pool: 2  host: a", REFUSED}, /* a syntax error */
    {"unused.yaml", "# Productiondb:  pool: 2", REFUSED},
    {"unused.env", "# ProductionPOOL=2", REFUSED},
    {"base.yaml", "# db: none\n", STORED},
    {"base.yaml", "# no settings", REFUSED},
    {"base.yaml", "pool: 2 # was: 1", STORED},
    {"shop/color", "#ff0000", STORED},
    {"shop/channel", "#ops: alerts=on", STORED},
    {"color", "#ff0000", STORED},
    {"color.yaml", "#ff0000", REFUSED},
};

START_TEST(only_a_settings_file_that_lost_its_settings_is_reported)
{
    expect_put(puts_of_one_line[_i].key, puts_of_one_line[_i].value, puts_of_one_line[_i].outcome);
}
END_TEST

START_TEST(only_the_content_type_of_a_form_is_suspect)
{
    with_header("content-type", "Application/X-WWW-Form-Urlencoded; charset=utf-8");
    expect_put("base.yaml", "# pool: 2", REFUSED);
    with_header("Content-Type", "multipart/form-data; boundary=b");
    expect_put("unused.env", "--b\r\n\r\nA=1\r\n--b--\r\n", REFUSED);
    with_header("Content-Type", "application/yaml");
    expect_put("base.yaml", "# pool: 2", STORED);
    harness.headers_count = 0;
    expect_put("base.yaml", "# pool: 3", STORED);
}
END_TEST

START_TEST(body_of_a_queued_acquire_is_checked_too)
{
    const struct answer *answer = put(
        "/v1/locks/base.yaml?queue=1s&acquire=00000000-0000-0000-0000-000000000001", "# pool: 2");

    ck_assert_msg(answer->status == 422 && strstr(answer->body, HINT) != NULL, "%s", answer->body);
}
END_TEST

static const struct {
    const char *target;
    const char *stored; /* NULL: the key is new */
    const char *body;
    const char *reason; /* NULL: accepted */
} uploads[] = {
    {"/v1/kv/b.yaml", NULL, "db:  host: db1", "--data-binary"},
    {"/v1/kv/b.json", NULL, "{\"a\": 1, // why \"b\": 2}", "--data-binary"},
    {"/v1/kv/b.yaml", NULL, "# The serverworkers: 4", "one comment"},
    {"/v1/kv/b.yml", NULL, "\xef\xbb\xbf--- # The server", "one comment"},
    {"/v1/kv/b.yaml", NULL, "---workers: 4", "follows ---"},
    {"/v1/kv/b.json", NULL, "// Why{\"a\": 1}", "one comment"},
    {"/v1/kv/b.properties", NULL, "! Maila=1", "one comment"},
    {"/v1/kv/b.env", NULL, "HOST=db1POOL=20", "a second ="},
    {"/v1/kv/b.properties", NULL, "a=1b=2", "a second ="},
    {"/v1/kv/b.yaml", "hosts:\n- a\n", "hosts:- a- b", "would replace several"},
    {"/v1/kv/b.properties", "a: 1\r\nb: 2\r\n", "a: 1b: 3", "would replace several"},
    {"/v1/kv/b.json", "{\n}", "", "an empty body"},
    {"/v1/kv/b.yaml", NULL, "pool: 20", NULL},
    {"/v1/kv/b.yaml", "\npool: 20\n\n", "pool: 30", NULL},
    {"/v1/kv/b.env", NULL, "POOL=20", NULL},
    {"/v1/kv/b.env", "A=1\nB=2\n", "URL=x?a=b\n", NULL},
    {"/v1/kv/b.json", "{\n\"a\": 1\n}\n", "{\"a\": 2}", NULL},
    {"/v1/kv/b.yaml", "a: 1\nb: 2\n", "{\"a\": 2}", NULL},
    {"/v1/kv/b.yaml", NULL, "a: {{ .A }}: b\nc: 1\n", NULL},
    {"/v1/kv/b.yaml", NULL, "", NULL},
    {"/v1/kv/notes", "a\nb\n", "# a=b=c", NULL},
};

static const struct answer *upload(const char *target, const char *body, const char *type)
{
    with_header("Content-Type", type);
    return put(target, body);
}

START_TEST(joined_lines_are_refused_unless_the_type_is_not_that_of_a_form)
{
    if (uploads[_i].stored != NULL) {
        ck_assert_uint_eq(upload(uploads[_i].target, uploads[_i].stored, "text/plain")->status,
                          200);
    }
    const raft_index index = harness.index;
    const struct answer *answer = upload(uploads[_i].target, uploads[_i].body, FORM);
    if (uploads[_i].reason == NULL) {
        ck_assert_str_eq(answer->body, "true");
        return;
    }
    ck_assert_msg(answer->status == 422 && strstr(answer->body, uploads[_i].reason) != NULL,
                  "%u %s", answer->status, answer->body);
    ck_assert_uint_eq(harness.index, index);
    ck_assert_str_eq(upload(uploads[_i].target, uploads[_i].body, "text/plain")->body, "true");
}
END_TEST

START_TEST(lagging_node_judges_by_the_current_value)
{
    static const struct sm_root empty;

    expect("PUT", "/v1/kv/b.yaml", "a: 1\nb: 2\n", 200, "true");
    harness.lagging_root = &empty;
    ck_assert_uint_eq(upload("/v1/kv/b.yaml", "a: 2", FORM)->status, 422);
}
END_TEST

static void expect_no_hint(const char *target, const char *body)
{
    ck_assert_uint_eq(put(target, quoted("%s", body))->status, 422);
    ck_assert_msg(strstr(harness.answer.body, HINT) == NULL, "%s", harness.answer.body);
}

START_TEST(rejection_has_the_hint_only_where_line_breaks_can_be_the_cause)
{
    change("/v1/schema/y/?format=yaml", "{`type`:`object`,`properties`:{`a`:{`type`:`integer`}}}");
    change("/v1/schema/j/", "{}");
    expect_put("y/k", "a: 1b: 2", REFUSED);
    expect_put("y/k", "# Productiona: 1", REFUSED);
    expect_no_hint("/v1/kv/y/k", "a: text");
    expect_no_hint("/v1/kv/y/k", "a: 1b: 2\n");
    expect_no_hint("/v1/kv/j/k", "{");
    expect_no_hint("/v1/kv/a.json", "{");
    expect_no_hint("/v1/txn", "[{`KV`:{`Verb`:`set`,`Key`:`base.yaml`,`Value`:`ew==`}}]");
}
END_TEST

TEST_SUITE(api_line_breaks)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_loop_test(tcase, only_a_settings_file_that_lost_its_settings_is_reported, 0,
                        sizeof(puts_of_one_line) / sizeof(puts_of_one_line[0]));
    tcase_add_test(tcase, only_the_content_type_of_a_form_is_suspect);
    tcase_add_test(tcase, body_of_a_queued_acquire_is_checked_too);
    tcase_add_loop_test(tcase, joined_lines_are_refused_unless_the_type_is_not_that_of_a_form, 0,
                        RK_COUNT_OF(uploads));
    tcase_add_test(tcase, lagging_node_judges_by_the_current_value);
    tcase_add_test(tcase, rejection_has_the_hint_only_where_line_breaks_can_be_the_cause);
}
