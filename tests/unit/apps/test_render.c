/* The output formats. */
#include "apps/render.h"

#include <stdlib.h>

#include "base/equal.h"
#include "base/prng.h"
#include "settings/quote.h"
#include "settings/settings.h"
#include "unit/apps/apps_fixture.h"

/* Renders the last merge into fixture.text. Returns the output, or the error. */
static const char *render(enum app_format format, enum rk_status *ret_status)
{
    struct rk_buf why;

    rk_buf_init(&why, 4096);
    rk_buf_reset(&fixture.text);
    *ret_status =
        app_render(&(struct app_rendition){.document = rk_buf_bytes(&fixture.merge.document),
                                           .sources = rk_buf_bytes(&fixture.merge.sources),
                                           .layers = &fixture.definition.layers},
                   format, &fixture.text, &why);
    ck_assert_uint_eq(*ret_status == RK_OK ? why.size : fixture.text.size, 0);
    const char *text = fixture_string(rk_buf_bytes(*ret_status == RK_OK ? &fixture.text : &why));
    rk_buf_done(&why);
    return text;
}

struct example {
    const char *format;
    const char *items[4];
    const char *expected;
};

#define SHOP \
    "1.yaml={db: {url: 'pg://h/x', hosts: [a, {p: 1, q: [2]}]}, max-size: 1.10, e: {}, t: True}"

static const struct example outputs[] = {
    {"json", {"1.yaml={b: 1, a: x}"}, "{\"a\":\"x\",\"b\":1}"},
    {"yaml", {"1.yaml={}"}, "{}\n"},
    {"env", {"1.yaml={}"}, ""},
    {"yaml",
     {SHOP},
     "db:\n  hosts:\n    - a\n    - p: 1\n      q:\n        - 2\n  url: \"pg://h/x\"\ne: {}\n"
     "max-size: 1.10\nt: true\n"},
    {"env",
     {SHOP},
     "DB_HOSTS='[\"a\",{\"p\":1,\"q\":[2]}]'\nDB_URL=pg://h/x\nE='{}'\nMAX_SIZE=1.10\nT=true\n"},
    {"properties",
     {SHOP},
     "db.hosts[0]=a\ndb.hosts[1].p=1\ndb.hosts[1].q[0]=2\ndb.url=pg://h/x\ne=\nmax-size=1.10\n"
     "t=true\n"},
    /* YAML 1.1 would read the unquoted strings as booleans, numbers, dates and a merge key. */
    {"yaml",
     {"1.yaml={on: [No, y, '1:20', '1_000', 2024-01-01, '=', 1e3, 2.5E-3], '<<': \"\\N\\L\"}"},
     "\"<<\": \"\\u0085\\u2028\"\n\"on\":\n  - \"No\"\n  - \"y\"\n  - \"1:20\"\n  - \"1_000\"\n"
     "  - \"2024-01-01\"\n  - \"=\"\n  - 1.0e+3\n  - 2.5E-3\n"},
    {"env",
     {"1.yaml={2fa: '$(x) `y`', b: \"it's $HOME\", c: 'C:\\', d: \"1\\r\\n2\", e: '~', \u00e9: "
      "''}"},
     "B=\"it's \\$HOME\"\nC=\"C:\\\\\"\nD=\"1\\r\n2\"\nE='~'\n_=\n_2FA='$(x) `y`'\n"},
    {"properties",
     {"1.yaml={'#a b=:': \" \\u00e9\\U0001F600\\\\\\n#= \"}"},
     "\\#a\\ b\\=\\:=\\u0020\\u00E9\\uD83D\\uDE00\\\\\\n#=\\u0020\n"},
};

static const struct example errors[] = {
    {"env",
     {"1.env=DB_A=0\nDB_URL=1\nZ=3", "s/db/url=2"},
     "the settings /DB_URL (from 1.env) and /db/url (from s/db/url) are both named DB_URL in this "
     "format"},
    {"properties",
     {"1.yaml=a: {l: [1, 2]}", "2.yaml={'a.l[1]': 3, 'a.k': 4}"},
     "the settings /a/l/1 (from 1.yaml) and /a.l[1] (from 2.yaml) are both named a.l[1] in this "
     "format"},
    {"env",
     {"1.yaml={a: 1, b: \"x\\0\"}"},
     "the setting /b (from 1.yaml) has a NUL character, which a variable cannot hold"},
    {"env",
     {"s/a=1", "s/b='`"},
     "the setting /b (from s/b) has a backtick and does not fit in single quotes, so an env file "
     "cannot hold it safely; use another format"},
    {"properties", {"1.yaml='': 1"}, "the setting / (from 1.yaml) has an empty name"},
};

static void example_check(const struct example *example, enum rk_status expected_status)
{
    enum app_format format = APP_FORMAT_JSON;
    enum rk_status status = RK_OK;

    ck_assert(app_format_parse(bytes_of(example->format), &format));
    fixture_load(example->items);
    (void)fixture_merge();
    ck_assert_str_eq(render(format, &status), example->expected);
    ck_assert_int_eq(status, expected_status);
}

START_TEST(document_is_rendered)
{
    example_check(&outputs[_i], RK_OK);
}
END_TEST

START_TEST(error_names_the_settings_and_their_keys)
{
    example_check(&errors[_i], RK_INVALID);
}
END_TEST

START_TEST(output_that_does_not_fit_is_an_error)
{
    struct rk_buf out;

    rk_buf_init(&out, 8);
    rk_buf_append_byte(&out, '#');
    ck_assert_int_eq(app_render(&(struct app_rendition){.document = bytes_of("{\"name\":12345}")},
                                (enum app_format)_i, &out, &fixture.text),
                     RK_INVALID);
    ck_assert(rk_bytes_equal_text(rk_buf_bytes(&out), "#") && rk_buf_status(&out) == RK_OK);
    rk_buf_done(&out);
}
END_TEST

static void variable_append(void *context, struct rk_bytes name, struct rk_bytes value)
{
    rk_buf_append(context, name.data, name.size);
    rk_buf_append_byte(context, '=');
    rk_buf_append(context, value.data, value.size);
    rk_buf_append_byte(context, ';');
}

START_TEST(variables_are_unquoted_and_none_is_visited_after_an_error)
{
    static const char *const cases[][2] = {
        {"{\"a\":{\"b\":\"'`\\n\"},\"l\":[\"x\"],\"n\":null}", "A_B='`\n;L=[\"x\"];N=;"},
        {"{\"a\":1,\"b\":2,\"B\":3}", "the settings /b and /B are both named B in this format"},
        {"[1]", "the document is not a JSON object"},
    };

    ck_assert_int_eq(app_variables(&(struct app_rendition){.document = bytes_of(cases[_i][0])},
                                   variable_append, &fixture.text, &fixture.text),
                     _i == 0 ? RK_OK : RK_INVALID);
    ck_assert_str_eq(fixture_string(rk_buf_bytes(&fixture.text)), cases[_i][1]);
}
END_TEST

/* ---- round trips ---- */

static void random_string(struct rk_prng *prng, const char *prefix, uint32_t skipped_count)
{
    /* The first three are special in the names of properties. */
    static const char *const parts[] = {
        ".",      "[",      "]",          "a",  "null", "no",   "1",    "e5",       " ",
        "\n",     "\r",     "\t",         "\f", "'",    "\"",   "\\",   "$",        "#",
        "!",      "=",      ":",          "-",  "~",    "\x01", "\x7f", "\xc2\x85", "\u00e9",
        "\u2028", "\ufeff", "\U0001F600", "`",  "{",    "&"};
    struct rk_buf text;

    rk_buf_init(&text, 4096);
    rk_buf_append_text(&text, prefix);
    for (uint64_t count = rk_prng_chance(prng, 10) ? 600 : rk_prng_below(prng, 5); count > 0;
         count--) {
        rk_buf_append_text(
            &text, parts[skipped_count + rk_prng_below(prng, COUNT(parts) - skipped_count)]);
    }
    quote_json(&fixture.text, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

/* Writes JSON whose scalars are strings, and whose lists and objects are not empty. */
static void random_value(struct rk_prng *prng, uint32_t depth)
{
    const uint64_t kind = depth == 0 ? 0 : depth > 3 ? 2 : rk_prng_below(prng, 5);

    if (kind >= 2) {
        random_string(prng, "", 0);
        return;
    }
    for (uint64_t i = 0, count = 1 + rk_prng_below(prng, 3); i < count; i++) {
        rk_buf_append_text(&fixture.text, i > 0 ? "," : kind == 0 ? "{" : "[");
        if (kind == 0) {
            random_string(prng, i == 0 ? "x" : i == 1 ? "#" : "1", 3);
            rk_buf_append_byte(&fixture.text, ':');
        }
        random_value(prng, depth + 1);
    }
    rk_buf_append_text(&fixture.text, kind == 0 ? "}" : "]");
}

static void file_merge(const char *key)
{
    fixture_put(key, rk_buf_bytes(&fixture.text));
    fixture.definition.layers.count = 0;
    fixture_layer(key);
    (void)fixture_merge();
    ck_assert_str_eq(fixture.merge.detail, "");
}

static void random_merge(struct rk_prng *prng)
{
    rk_buf_reset(&fixture.text);
    random_value(prng, 0);
    file_merge("random.json");
}

START_TEST(yaml_and_properties_are_read_back_unchanged)
{
    enum rk_status status = RK_OK;
    struct rk_prng prng;

    rk_prng_seed(&prng, 1);
    for (uint32_t round = 0; round < 500; round++) {
        random_merge(&prng);
        char *expected = strdup(fixture_string(rk_buf_bytes(&fixture.merge.document)));
        (void)render(_i == 0 ? APP_FORMAT_YAML : APP_FORMAT_PROPERTIES, &status);
        file_merge(_i == 0 ? "copy.yaml" : "copy.properties");
        ck_assert_str_eq(fixture_string(rk_buf_bytes(&fixture.merge.document)), expected);
        free(expected);
    }
}
END_TEST

static void variable_check(void *context, struct rk_bytes name, struct rk_bytes value)
{
    const struct document_member *member = document_find(context, name);

    ck_assert_msg(member != NULL && rk_bytes_equal(member->value.text, value), "%s",
                  fixture_string(rk_buf_bytes(&fixture.text)));
}

START_TEST(env_is_read_back_as_the_variables)
{
    struct schema_violation violation;
    enum rk_status status = RK_OK;
    uint32_t rendered_count = 0;
    struct settings settings;
    struct rk_prng prng;

    rk_prng_seed(&prng, 2);
    for (uint32_t round = 0; round < 1000; round++) {
        random_merge(&prng);
        const char *text = render(APP_FORMAT_ENV, &status);
        if (status != RK_OK) {
            ck_assert_ptr_nonnull(strstr(text, "backtick"));
            continue;
        }
        rendered_count++;
        ck_assert_int_eq(settings_read(rk_buf_bytes(&fixture.text), SETTINGS_ENV,
                                       &(struct schema_budget){SCHEMA_BUDGET_STEPS}, &settings,
                                       &violation),
                         RK_OK);
        ck_assert_int_eq(app_variables(&(struct app_rendition){.document = rk_buf_bytes(
                                                                   &fixture.merge.document)},
                                       variable_check, &settings.sections[0].root, &fixture.text),
                         RK_OK);
        settings_done(&settings);
    }
    ck_assert_uint_gt(rendered_count, 700);
}
END_TEST

TEST_SUITE(render)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_loop_test(tcase, document_is_rendered, 0, COUNT(outputs));
    tcase_add_loop_test(tcase, error_names_the_settings_and_their_keys, 0, COUNT(errors));
    tcase_add_loop_test(tcase, output_that_does_not_fit_is_an_error, APP_FORMAT_JSON,
                        APP_FORMAT_PROPERTIES + 1);
    tcase_add_loop_test(tcase, variables_are_unquoted_and_none_is_visited_after_an_error, 0, 3);
    tcase_add_loop_test(tcase, yaml_and_properties_are_read_back_unchanged, 0, 2);
    tcase_add_test(tcase, env_is_read_back_as_the_variables);
}
