/* Files that `curl -d @FILE` has uploaded without their line breaks. */
#include <string.h>

#include "statemachine/apps/apps.h"
#include "support/sm_commands.h"
#include "unit/api/apps/app_steps.h"

#define FORM "application/x-www-form-urlencoded"
#define HINT "--data-binary"

enum outcome { STORED, WARNED, REFUSED };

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
    const char *warning = header("X-Raftkv-Warning");

    ck_assert_msg(answer->status == (outcome == REFUSED ? 422 : 200), "%s: %s", value,
                  answer->body);
    ck_assert_int_eq(strstr(answer->body, HINT) != NULL, outcome == REFUSED);
    ck_assert_int_eq(warning != NULL && strstr(warning, HINT) != NULL, outcome == WARNED);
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
    {"unused.yaml", "# Productiondb:  pool: 2", WARNED},
    {"unused.env", "# ProductionPOOL=2", WARNED},
    {"base.yaml", "# db: none\n", STORED},
    {"base.yaml", "# no settings", STORED},
    {"base.yaml", "pool: 2 # was: 1", STORED},
    {"shop/color", "#ff0000", STORED},
    {"shop/channel", "#ops: alerts=on", STORED},
    {"color", "#ff0000", STORED},
    {"color.yaml", "#ff0000", STORED},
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

/* Otherwise, defining an app would let anybody block the writes to other people's keys. */
START_TEST(layer_that_the_definer_could_not_write_only_warns)
{
    const struct sm_app_definition definition = {
        .name = bytes_of("guest"),
        .service = bytes_of("guest"),
        .layers = {.count = 1, .items = {{.name = bytes_of("team.yaml")}}}};
    const struct sm_place place = {.term = 3, .index = ++harness.index, .time_ms = harness.time_ms};
    struct rk_buf record;

    rk_buf_init(&record, RK_COMMAND_SIZE_MAX);
    sm_app_definition_encode(&definition, &record);
    const struct sm_command command = {
        .type = SM_COMMAND_APP_SET,
        .app_set = {.name = definition.name, .record = rk_buf_bytes(&record)}};
    ck_assert_int_eq(sm_do_at(harness.sm, &place, &command).reason, SM_DONE);
    rk_buf_done(&record);
    expect_put("team.yaml", "# pool: 2", WARNED);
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
    tcase_add_test(tcase, layer_that_the_definer_could_not_write_only_warns);
    tcase_add_test(tcase, rejection_has_the_hint_only_where_line_breaks_can_be_the_cause);
}
