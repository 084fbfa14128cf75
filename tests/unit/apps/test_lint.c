/* The warnings of a merge. */
#include <fnmatch.h>

#include "unit/apps/apps_fixture.h"

#define ON "\n---\nspring.config.activate.on-profile: "

static const struct example {
    const char *items[4];
    const char *pattern; /* of the only warning; NULL if there is none */
    const char *profile;
    const char *schema;
} examples[] = {
    {.items = {"a.yml=db: {max-pool: VALUE}", "b.yml=\ndb: {maxPool: 2}"},
     .pattern = "b.yml: line 2: \"db.maxPool\" *\"db.max-pool\"*(see a.yml, line 1)"},
    {.items = {"a.yml=db.url: VALUE", "b.yml=db: {url: 2}"},
     .pattern = "b.yml: line 1: *with dots and nested*"},
    {.items = {"a.yml=db: {url: 1}\ndb.url: 2"},
     .pattern = "a.yml: line 2: *with dots and nested*"},
    {.items = {"a.yml=db: {url: 1}", "b.env=DB_URL=VALUE"},
     .pattern = "b.env: line 1: *another spelling*"},
    {.items = {"a.yml=Db: {MaxPool: 1}", "b.env=DB__MAXPOOL=2"},
     .pattern = "b.env: *another spelling*"},
    {.items = {"a.yml=Db: {a: 1, b: 1}", "f/db/a=2", "f/db/b=2"},
     .pattern = "f/db/: \"db\" *spelling*"},
    {.items = {"a.yml=max-pool: 1", "b.yml=maxPool: null"}, .pattern = "b.yml: *another spelling*"},
    {.items = {"a.yml=max-pool: 1", "b.yml={max-pool: null, maxPool: 1}"}},
    {.items = {"a.env=http_proxy=p\nHTTP_PROXY=p"}},
    {.items = {"a.yml={1-10: a, 11-0: a, -1: a, 1: a, _id: a, id: a}"}},
    {.items = {"a.yml={username: a, user: {name: a}}"}},
    {.items = {"a.yml={node-name: a, node: {name: a}}"}},
    {.items = {"a.properties=a.b=VALUE", "b.properties=a.b.c=1"},
     .pattern = "b.properties: line 1: \"a.b\" loses*"},
    {.items = {"a.properties=a.b.c=1", "f/a/b=VALUE"},
     .pattern = "f/a/b: *erases*(see a.properties, line 1)"},
    {.items = {"a.yml={a: '', b: [], c: {d: 1}}", "b.yml={a: {x: 1}, b: {x: 1}, c: false}"}},
    {.items = {"a.yml=protocols:\n  grpc:"}, .pattern = "a.yml: line 2: a name without a value*"},
    {.items = {"a.yml=password:\nother: null", "f/password=VALUE"}},
    {.items = {"a.yml=pay: true", "b.env=pay=1", "f/pay=VALUE"},
     .pattern = "f/pay: *overrides a boolean*yes or no*"},
    {.items = {"a.yml=pay: true", "b.env=pay=off", "f/pay=Yes"}},
    {.items = {"a.yml=pay: true", "b.yml=pay: 'false'"},
     .pattern = "b.yml: *overrides a boolean*quotes*"},
    {.items = {"a.yml=pay: true", "f/pay=false"},
     .schema = "{\"additionalProperties\":{\"type\":\"boolean\"}}"},
    {.items = {"a.yml=a: 'no'\r\nb: OFF\r\n\u00e9: no"}, .pattern = "a.yml: line 3: *YAML 1.1*"},
    {.items = {"a.env=A=1\nA=VALUE"}, .pattern = "a.env: line 2: the name is repeated*"},
    {.items = {"a.yml=a: 1" ON "prod\na: 2"},
     .pattern = "a.yml: line 3: *\"prd\" selects no*",
     .profile = "prd"},
    {.items = {"a.yml=a: 1"}, .pattern = "the profile *several profiles*", .profile = "prod,eu"},
    {.items = {"a.yml=a: 1" ON "dev\na: 2", "b.yml=a: 1" ON "prod\na: 2"}, .profile = "prod"},
    {.items = {"a.yml=a: 1" ON "default\na: 2"}, .pattern = "a.yml: line 3: *default profile*"},
    {.items = {"a.yml=spring.profiles.active: db" ON "db\na: 2"},
     .pattern = "a.yml: line 1: *selects no*"},
    {.items = {"a.yml=spring.profiles.group.p: db" ON "db\na: 2" ON "p\nb: 1"},
     .pattern = "a.yml: line 1: *selects no*",
     .profile = "p"},
};

static struct app_warnings warnings_find(void)
{
    const struct sm_root root = fixture_root();
    struct app_warnings warnings = {.count = 0};
    struct app_trial trial = {.root = &root, .budget = {APP_MERGE_STEPS}, .warnings = &warnings};
    struct app_merge merge;

    app_merge_try(&trial, &fixture.definition, &merge);
    rk_buf_append_byte(&merge.document, '\0');
    ck_assert_str_eq((const char *)merge.document.data, fixture_merge());
    app_merge_done(&merge);
    return warnings;
}

START_TEST(warning_names_its_place_but_no_value)
{
    const struct example *example = &examples[_i];
    char line[APP_WARNING_SIZE];

    fixture_load(example->items);
    fixture.definition.profile = bytes_of(example->profile != NULL ? example->profile : "");
    fixture.definition.schema = bytes_of(example->schema != NULL ? example->schema : "");
    struct app_warnings warnings = warnings_find();
    (void)app_warnings_line(&warnings, 0, line);
    ck_assert_msg(warnings.count == (example->pattern != NULL ? 1 : 0), "%u: %s", warnings.count,
                  line);
    ck_assert_msg(example->pattern == NULL || fnmatch(example->pattern, line, 0) == 0, "%s", line);
    ck_assert_ptr_null(strstr(line, "VALUE"));
    app_warnings_done(&warnings);
}
END_TEST

START_TEST(long_list_ends_with_a_note)
{
    char line[APP_WARNING_SIZE];

    for (uint32_t i = 0; i < 2 * APP_WARNINGS_MAX; i++) {
        rk_buf_append_u64(&fixture.text, i);
        rk_buf_append_text(&fixture.text, ":\n");
    }
    fixture_put("a.yml", rk_buf_bytes(&fixture.text));
    fixture_layer("a.yml");
    struct app_warnings warnings = warnings_find();
    ck_assert(app_warnings_line(&warnings, APP_WARNINGS_SHOWN_MAX, line));
    ck_assert_str_eq(line, "more warnings are omitted");
    ck_assert(!app_warnings_line(&warnings, APP_WARNINGS_SHOWN_MAX + 1, line));
    app_warnings_done(&warnings);
}
END_TEST

TEST_SUITE(lint)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_loop_test(tcase, warning_names_its_place_but_no_value, 0, COUNT(examples));
    tcase_add_test(tcase, long_list_ends_with_a_note);
}
