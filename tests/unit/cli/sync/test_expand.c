/* The leaves of each file format that `raftkv kv sync --expand` reads. */
#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "cli/sync/expand.h"
#include "support/run.h"

static const char *leaf_append(void *context, struct rk_bytes key, struct rk_bytes value,
                               uint32_t line)
{
    struct rk_buf *leaves = context;

    rk_buf_append_u64(leaves, line);
    rk_buf_append_byte(leaves, ' ');
    rk_buf_append(leaves, key.data, key.size);
    rk_buf_append_byte(leaves, '=');
    rk_buf_append(leaves, value.data, value.size);
    rk_buf_append_byte(leaves, '|');
    return NULL;
}

/* Returns "LINE KEY=VALUE|" for each leaf, or "error in line LINE". */
static const char *leaves_of(const char *name, const char *text)
{
    static char result[1024];
    struct rk_buf key;
    struct rk_buf leaves;
    struct expansion expansion = {.key = &key, .visit = leaf_append, .context = &leaves};
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct settings settings;

    if (settings_read(rk_bytes_of(text), settings_format_of(rk_bytes_of(name)), &budget, &settings,
                      &violation) != RK_OK) {
        (void)snprintf(result, sizeof(result), "error in line %u", violation.line);
        return result;
    }
    rk_buf_init(&key, 256);
    rk_buf_init(&leaves, sizeof(result));
    rk_buf_append(&key, name, (size_t)(strrchr(name, '.') - name));
    if (expand(&settings, &expansion)) {
        rk_buf_append_byte(&leaves, '\0');
        rk_bytes_copy(result, rk_buf_bytes(&leaves));
    } else {
        (void)snprintf(result, sizeof(result), "error in line %u", expansion.line);
    }
    settings_done(&settings);
    rk_buf_done(&key);
    rk_buf_done(&leaves);
    return result;
}

static const char *const cases[][3] = {
    {"f.env",
     "\xef\xbb\xbf"
     "A=1\r\n\r\n # c\r\nexport B = two words  # c\rC=",
     "1 f/A=1|4 f/B=two words|5 f/C=|"},
    {"f.env", "A=#fff\nB= # c\nC=a#b=$D\nexported=010",
     "1 f/A=#fff|2 f/B=|3 f/C=a#b=$D|4 f/exported=010|"},
    {"f.env", "A='\\n # '\nB=\"\\n\\\"\\\\\\d\" # c\nC=\"1\r\n2\"\nD=4",
     "1 f/A=\\n # |2 f/B=\n\"\\\\d|3 f/C=1\n2|5 f/D=4|"},
    {"f.env", "A=1\nB=\"open\nC=3\n", "error in line 2"},
    {"f.env", "A='a'b", "error in line 1"},
    {"f.env", "A=1\n\nB\n", "error in line 3"},
    {"f.env",
     "\xff\xfe"
     "A",
     "error in line 1"},
    {"f.properties",
     "\xef\xbb\xbf"
     "a.b=1\r\n! c\\\r\nc : 2 \r\nd 3\ne\nf==#",
     "1 f/a.b=1|3 f/c=2 |4 f/d=3|5 f/e=|6 f/f==#|"},
    {"f.properties", "a\\ b\\:=x,\\\r\n   y\\\\\nc=\\t\\u00e9\\ud83d\\ude00\\",
     "1 f/a b:=x,y\\|3 f/c=\té😀|"},
    {"f.properties", "a=1\npath=c:\\users", "error in line 2"},
    {"f.properties", "=1", "error in line 1"},
    {"f.YML",
     "\xef\xbb\xbf"
     "a: no\r\nb:\r\n  - 010\r\n  - c: 1.10\r\nd: ~\r\ne: {}\r\n",
     "1 f/a=no|3 f/b/0=010|4 f/b/1/c=1.10|5 f/d=~|6 f/e={}|"},
    {"f.yaml", "a: &x {b: 1}\nc: *x\n", "1 f/a/b=1|1 f/c/b=1|"},
    {"f.yaml", "# nothing\n", ""},
    {"f.yaml", "a: 1\na: 2\n", "error in line 2"},
    {"f.yaml", "a: 1\n---\nspring.profiles: p,q\na: 2\n", "1 f/a=1|4 f,p/a=2|4 f,q/a=2|"},
    {"f-p.yaml", "a: 1\n---\nspring.profiles: p\na: 2\n", "1 f-p/a=1|4 f-p,p/a=2|"},
    {"f-p.yaml", "spring.config.activate.on-profile: p\na: 2\n", "2 f-p/a=2|"},
    {"app.yaml", "spring.config.activate.on-profile: p\na: 2\n", "2 app,p/a=2|"},
    {"a.b.json", "\xef\xbb\xbf[1e3, null,\r\n\"\\n\"]", "1 a.b/0=1e3|1 a.b/1=null|2 a.b/2=\n|"},
    {"f.json", "true", "1 f=true|"},
    {"f.json", "{\"\": 1}", "error in line 1"},
};

START_TEST(file_yields_its_leaves)
{
    ck_assert_str_eq(leaves_of(cases[_i][0], cases[_i][1]), cases[_i][2]);
}
END_TEST

START_TEST(line_endings_do_not_change_random_assignments)
{
    static const char alphabet[] = "ab=: \n\n\\\"'#u0";
    struct rk_prng prng;

    rk_prng_seed(&prng, 1);
    for (uint32_t round = 0; round < 5000; round++) {
        const char *name = round % 2 == 0 ? "f.env" : "f.properties";
        char with_lf[32] = "a=";
        char with_crlf[64] = "a=";
        char expected[1024];
        for (size_t i = 2, size = 2, end = rk_prng_below(&prng, 24); i < end; i++) {
            with_lf[i] = alphabet[rk_prng_below(&prng, sizeof(alphabet) - 1)];
            if (with_lf[i] == '\n') {
                with_crlf[size++] = '\r';
            }
            with_crlf[size++] = with_lf[i];
        }
        (void)snprintf(expected, sizeof(expected), "%s", leaves_of(name, with_lf));
        ck_assert_str_eq(leaves_of(name, with_crlf), expected);
    }
}
END_TEST

TEST_SUITE(expand)
{
    tcase_add_loop_test(tcase, file_yields_its_leaves, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(tcase, line_endings_do_not_change_random_assignments);
}
