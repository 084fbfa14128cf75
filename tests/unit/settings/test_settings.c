/* The trees, warnings and errors of each settings format. */
#include <stdio.h>

#include "settings/settings.h"
#include "support/run.h"

#define ON "spring.config.activate.on-profile"

static struct settings settings;
static struct schema_violation violation;

static enum rk_status read_within(enum settings_format format, const char *text, int64_t steps)
{
    return settings_read(rk_bytes_of(text), format, &(struct schema_budget){steps}, &settings,
                         &violation);
}

static void node_print(FILE *out, const struct document_node *node)
{
    const bool is_array = node->kind == DOCUMENT_ARRAY;

    if (!is_array && node->kind != DOCUMENT_OBJECT) {
        fprintf(out, node->kind == DOCUMENT_STRING ? "%.*s" : "<%.*s>", (int)node->text.size,
                node->text.data);
        return;
    }
    fputc(is_array ? '[' : '{', out);
    for (uint32_t i = 0; i < node->count; i++) {
        fputs(i > 0 ? "|" : "", out);
        if (!is_array) {
            node_print(out, &node->members[i].key);
            fputc('=', out);
        }
        node_print(out, is_array ? &node->items[i] : &node->members[i].value);
    }
    fputc(is_array ? ']' : '}', out);
}

static const struct example {
    enum settings_format format;
    uint32_t line; /* line of the error or of the only warning; 0 if there is none */
    const char *text;
    const char *trees;   /* with <> around scalars that are not strings; NULL for an error */
    const char *message; /* a substring of the error or warning */
} examples[] = {
#define ENV SETTINGS_ENV
    {ENV, 0, "# none\n", "", ""},
    {ENV, 0, "A: 80\nexport B = 'x ${A} \\\\' # c\nC=5$ # d", "{A=80|B=x ${A} \\\\|C=5$}", ""},
    {ENV, 0, "K=\"a\\n\nQQ==\nQUE=\"", "{K=a\n\nQQ==\nQUE=}", ""},
    {ENV, 0, "A=1\n#---\n" ON "=x", "{A=1|" ON "=x}", ""},
    {ENV, 3, "A=1\nB=2\nA=3\nC=4", "{B=2|A=3|C=4}", "repeated"},
    {ENV, 3, "A=1\nB=2\nB=3", "{A=1|B=3}", "repeated"},
    {ENV, 2, "A=1\nB=${A}/$A", "{A=1|B=${A}/$A}", "not substituted"},
    {ENV, 2, "A=\"\n$B\"", "{A=\n$B}", "not substituted"},
    {ENV, 1, "A='O\\'Neill'", "{A=O'Neill}", "dotenv keeps"},
    {ENV, 1, "A='c:\\' # c\nB='x'", "{A=c:\\|B=x}", "Compose reads"},
    {ENV, 1, "A=\"\\t\\$B\"", "{A=\t$B}", "dotenv keeps"},
    {ENV, 1, "A=\"\\b\"", "{A=\\b}", "Compose reads"},
    {ENV, 1, "A='c:\\'#c\nB='x'", "{A=c:\\|B=x}", "Compose reads"},
    {ENV, 1, "A='a\\'#b'", "{A=a'#b}", "dotenv keeps"},
    {ENV, 2, "A=[\"a\"]\nB=[\"a #1\"]", "{A=[\"a\"]|B=[\"a}", "unmatched"},
    {ENV, 1, "A=a#b", "{A=a#b}", "dotenv starts"},
    {ENV, 1, "A= #fff", "{A=}", "Compose makes"},
    {ENV, 1, "A=1\t# c", "{A=1}", "Compose makes"},
    {ENV, 1, "A=`b`", "{A=`b`}", "backticks"},
    {ENV, 1, "A:1", "{A=1}", "colon"},
    {ENV, 1, "A[0]=1", "{A[0]=1}", "brackets"},
    {ENV, 1, "A=1 B=2", "{A=1 B=2}", "second"},
    {ENV, 1, "A=1\\\nB=2", "{A=1\\|B=2}", "continue"},
    {ENV, 1, "A=\"1\nB=2\"", "{A=1\nB=2}", "closing quote"},
    {ENV, 1, "A=\u201cb\u201d", "{A=\u201cb\u201d}", "typographic"},
    {ENV, 1, "A=1\u00a0", "{A=1\u00a0}", "invisible"},
    {ENV, 2, "A=1\nB", NULL, "environment"},
    {ENV, 2, "A=1\nB=\xe9", NULL, "UTF-8"},
#define PROPS SETTINGS_PROPERTIES
    {PROPS, 0, "# \u00e9\na.b=${c} \\#,\\\n  d=\\u0020", "{a.b=${c} #,d= }", ""},
    {PROPS, 0, "a=1\n#---\n" ON "=dev\na=2\n!--- \r\na=3\n" ON "[0]=qa", "{a=1}dev{a=2}qa{a=3}",
     ""},
    {PROPS, 3, "a=1\n# c\n#---\n" ON "=dev\na=2", "{a=1}dev{a=2}", "move the comment"},
    {PROPS, 2, "a=1\n#---\n# c\n" ON "=dev\na=2", "{a=1}dev{a=2}", "move the comment"},
    {PROPS, 0, "a=1\n#---\n# c\n#---\nb=2\n#---\n" ON "=p\nc=3", "{a=1|b=2}p{c=3}", ""},
    {PROPS, 4, "a=1\n#---\n" ON "=p\n#---\n# c\nb=2", "{a=1}p{b=2}", "continues"},
    {PROPS, 3, ON "=p\n# c\n#---\nb=2", "p{b=2}", "continues"},
    {PROPS, 4, "a=1\n#---\n# c\n#---\nb=2\n spring.profiles=p", "{a=1}p{b=2}", "move the comment"},
    {PROPS, 1, "a=c:\\temp\nb=c:\\n d", "{a=c:\temp|b=c:\n d}", "path"},
    {PROPS, 2, "a=1\n#----\n" ON "=dev\nb=2", "dev{a=1|b=2}", "not exactly"},
    {PROPS, 2, "a=1\n #---\n" ON "=dev\nb=2", "dev{a=1|b=2}", "not exactly"},
    {PROPS, 2, "a=1\n\\u0061=2", "{a=2}", "repeated"},
    {PROPS, 2, "a=1\nb=\xe9\xa7!", "{a=1|b=\u00e9\u00a7!}", "read as ISO 8859-1"},
    {PROPS, 1, "a=\u00e9\nb=\u00e9", "{a=\u00e9|b=\u00e9}", "read as UTF-8"},
    {PROPS, 1, "a=\\d+", "{a=d+}", "dropped"},
    {PROPS, 1, "a=C:\\temp", "{a=C:\temp}", "path"},
    {PROPS, 2, "a=1\\\nb=2", "{a=1b=2}", "continues"},
    {PROPS, 0, "\\\n#a=1\n\\\n\nb=2\n ", "{b=2}", ""},
    {PROPS, 1, "a=1 ", "{a=1 }", "whitespace"},
    {PROPS, 1, "a=1 # c", "{a=1 # c}", "own line"},
    {PROPS, 1, "a='1'", "{a='1'}", "quotes"},
    {PROPS, 1, "[db]\na=1", "{[db]=|a=1}", "first word"},
    {PROPS, 1, ";a=1", "{;a=1}", "comment"},
    {PROPS, 1, "db:\n  a: 1", "{db=|a=1}", "nest"},
    {PROPS, 1, "a[]=1,2", "{a[]=1,2}", "splits"},
    {PROPS, 1, "spring.config.import=x", "{spring.config.import=x}", "not followed"},
    {PROPS, 1, "a=\x80", NULL, "UTF-8"},
    {PROPS, 2, "a=\u00e9\nb=\xe9", NULL, "UTF-8"},
#define JSON SETTINGS_JSON
    {JSON, 0, "// c\r{\"a\":[1,true, /* \" */ ],\"b\":null, // d\n}//", "{a=[<1>|<true>]|b=<null>}",
     ""},
    {JSON, 0, "[\"//\\\\\", \"\\\"/*,]\"]", "[//\\|\"/*,]]", ""},
    {JSON, 3, "/*\n*/ // c\n[,]", NULL, "invalid JSON"},
    {JSON, 1, "[1,,]", NULL, "invalid JSON"},
    {JSON, 1, "[1/**/2]", NULL, "invalid JSON"},
    {JSON, 1, "", NULL, "invalid JSON"},
    {JSON, 2, "{}\n/*/\n", NULL, "no closing"},
    {JSON, 1, "\xff\xfe{", NULL, "not UTF-8 text"},
#define YAML SETTINGS_YAML
    {YAML, 0, "---\n---\n[1, no]\n---\n# c\n", "[<1>|no]", ""},
    {YAML, 0, "a: &x\n- [? b, c?]\nd: # c\ne:\n  http://x", "{a=[[{b=<>}|c?]]|d=<>|e=http://x}",
     ""},
    {YAML, 0, "a: 1\n---\nspring:\n  config.activate: {onProfile: p}\n  b: 2",
     "{a=<1>}p{spring={b=<2>}}", ""},
    {YAML, 0, ON ": [p, 'q | r, p']\na: x", "p{a=x}q{a=x}r{a=x}", ""},
    {YAML, 0, "spring.profiles: {active: p}\n---\nspring: {profiles: p}\na: x",
     "{spring.profiles={active=p}}p{a=x}", ""},
    {YAML, 0, "{}\n---\n" ON ": p", "", ""},
    {YAML, 5, ON ": p,q\na: {b: [x, y], c: x}\n---\n" ON ": p\na: {b: [z]}",
     "p{a={c=x|b=[z]}}q{a={b=[x|y]|c=x}}", "repeated"},
    {YAML, 3, "a: x\n---\nb: y", "{a=x|b=y}", "merged"},
    {YAML, 4, ON ": p\na: x\n---\na: y", "p{a=x}{a=y}", "move it up"},
    {YAML, 2, "a: &x k\n*x: y", "{a=k|k=y}", "alias"},
    {YAML, 1, "a: 'x\xc2\x85y'", "{a=x y}", "line breaks"},
    {YAML, 2, "a:\nb: #fff\nc: x", "{a=<>|b=<>|c=x}", "starts with #"},
    {YAML, 3, "a: #\nb: ## c\nc: #f00 # red", "{a=<>|b=<>|c=<>}", "starts with #"},
    {YAML, 2, "a: x\nspring.profiles: p", "{a=x|spring.profiles=p}", "one document"},
    {YAML, 1, "a: &secret", "{a=<>}", "starts with &"},
    {YAML, 1, "{a: [x], b:1}", "{a=[x]|b:1=<>}", "no value"},
    {YAML, 2, "a:\n  b:1\n  c:2", "{a=b:1 c:2}", "one string"},
    {YAML, 2, "a:\n  b:1\nc: x", "{a=b:1|c=x}", "one string"},
    {YAML, 1, "a: !\nb: x", "{a=|b=x}", "& or !"},
    {YAML, 1, "- a\n  - b", "[a - b]", "one string"},
    {YAML, 1, "a=1\nb=2", "a=1 b=2", "whole file"},
    {YAML, 2, "a:\n\u00a0 b: x", "{a=<>|\u00a0 b=x}", "invisible"},
    {YAML, 2, "\u00e9: 1\nb: [x, ?y]", NULL, "starts with ?"},
    {YAML, 1, "[a, ?,]", NULL, "quote the string ?"},
    {YAML, 1, "[&a :b]", "[{=b}]", "empty"},
    {YAML, 3, "kind: a\n---\nkind: b\napiVersion: v1", NULL, "Kubernetes"},
    {YAML, 1, "a: &db:prod 1\nb: 2", NULL, "anchor"},
    {YAML, 3, "a: &x 1\n---\nb: *x", NULL, "no anchor"},
    {YAML, 3, "a: 1\n---\n- b", NULL, "mapping"},
    {YAML, 1, ON ": ['!p', q]", NULL, "profile names"},
    {YAML, 1, ON ": p & q", NULL, "profile names"},
    {YAML, 1, ON ": p/q", NULL, "profile names"},
    {YAML, 1, ON ": []", NULL, "profile names"},
    {YAML, 1, "spring.config.activate.on-cloud-platform: x", NULL, "only supported"},
};

START_TEST(file_gives_its_trees_and_its_message)
{
    const struct example *example = &examples[_i];
    const enum rk_status status = read_within(example->format, example->text, SCHEMA_BUDGET_STEPS);
    char trees[256] = "";

    ck_assert_msg(status == (example->trees != NULL ? RK_OK : RK_INVALID), "%s", example->text);
    if (example->trees == NULL) {
        ck_assert_uint_eq(violation.line, example->line);
        ck_assert_msg(strstr(violation.message, example->message), "%s", violation.message);
        return;
    }
    FILE *out = fmemopen(trees, sizeof(trees), "w");
    for (uint32_t i = 0; i < settings.sections_count; i++) {
        const struct settings_section *section = &settings.sections[i];
        fprintf(out, "%.*s", (int)section->profile.size, section->profile.data);
        node_print(out, &section->root);
    }
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_str_eq(trees, example->trees);
    ck_assert_uint_eq(settings.warnings_count, example->line != 0);
    if (example->line != 0) {
        ck_assert_uint_eq(settings.warnings[0].line, example->line);
        ck_assert_ptr_nonnull(strstr(settings.warnings[0].message, example->message));
    }
    settings_done(&settings);
}
END_TEST

START_TEST(exhausted_budget_gives_no_partial_result)
{
    for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++) {
        enum rk_status status = RK_TOO_LARGE;
        for (int64_t steps = 0; status == RK_TOO_LARGE; steps += 29) {
            struct schema_budget budget = {steps};
            status = settings_read(rk_bytes_of(examples[i].text), examples[i].format, &budget,
                                   &settings, &violation);
            ck_assert(status != RK_OK || (steps > 0 && budget.steps >= 0));
        }
        ck_assert_int_eq(status, examples[i].trees != NULL ? RK_OK : RK_INVALID);
        settings_done(&settings);
    }
}
END_TEST

START_TEST(frequent_warning_does_not_hide_another)
{
    const char *text = "A=$X\nA=$X\nB=$X\nC=$X\nD=$X\nE=$X\nF=$X";

    ck_assert_int_eq(read_within(ENV, text, SCHEMA_BUDGET_STEPS), RK_OK);
    ck_assert_uint_eq(settings.warnings_count, 6);
    ck_assert_uint_eq(settings.omitted_warnings_count, 2);
    ck_assert_ptr_nonnull(strstr(settings.warnings[2].message, "repeated"));
    settings_done(&settings);
}
END_TEST

/* The profiles are named by one document, or by one document each. */
START_TEST(profiles_are_limited)
{
    char text[8192] = "a=1\n#---\na=1\n" ON "=p1";

    for (uint32_t count = 2; count <= SETTINGS_SECTIONS_MAX; count++) {
        ck_assert_int_eq(read_within(PROPS, text, SCHEMA_BUDGET_STEPS), RK_OK);
        ck_assert_uint_eq(settings.sections_count, count);
        settings_done(&settings);
        (void)snprintf(text + strlen(text), 64, "%sp%u", _i == 0 ? "," : "\n#---\na=1\n" ON "=",
                       count);
    }
    ck_assert_int_eq(read_within(PROPS, text, SCHEMA_BUDGET_STEPS), RK_INVALID);
    ck_assert_str_eq(violation.message, "the file has more than 63 profiles");
}
END_TEST

TEST_SUITE(settings_files)
{
    tcase_add_loop_test(tcase, file_gives_its_trees_and_its_message, 0,
                        sizeof(examples) / sizeof(examples[0]));
    tcase_add_test(tcase, exhausted_budget_gives_no_partial_result);
    tcase_add_test(tcase, frequent_warning_does_not_hide_another);
    tcase_add_loop_test(tcase, profiles_are_limited, 0, 2);
}
