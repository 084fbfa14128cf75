/* The exact text that a merge patch produces, and the patches that are refused. */
#include <stdio.h>

#include "settings/patch.h"
#include "support/run.h"

#define YAML "a.yaml"
#define JSON "a.json"
#define BOM  "\xef\xbb\xbf"

static struct schema_violation violation;
static struct schema_budget budget;
static struct rk_buf out;

static void begin(size_t size_max, int64_t steps)
{
    rk_buf_done(&out);
    rk_buf_init(&out, size_max);
    budget.steps = steps;
}

static enum rk_status apply(const char *key, struct rk_bytes text, struct rk_bytes patch)
{
    struct document *parsed = NULL;

    ck_assert_int_eq(document_parse(patch, DOCUMENT_JSON, &(struct schema_budget){INT64_MAX},
                                    &parsed, &violation),
                     RK_OK);
    const enum rk_status status =
        settings_patch(&(struct settings_source){.key = rk_bytes_of(key), .text = text},
                       document_root(parsed), &budget, &out, &violation);
    document_free(parsed);
    return status;
}

static void expect(const char *key, const char *text, const char *patch, const char *result)
{
    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_msg(apply(key, rk_bytes_of(text), rk_bytes_of(patch)) == RK_OK, "%s",
                  violation.message);
    rk_buf_append_byte(&out, '\0');
    ck_assert_str_eq((const char *)out.data, result);
}

static const struct {
    const char *key;
    const char *text;
    const char *patch;
    const char *result;
} examples[] = {
    /* What layers accept. */
    {"a.env", "A=\"${H}:1\"", "{\"A\":\"${H}:2\"}", "A=\"${H}:2\""},
    {"a.env", "A=$H:1", "{\"A\":\"$H:2\"}", "A=$H:2"},
    {"a.env", "A=$H/a", "{\"A\":\"$H/a b\"}", "A=\"$H/a b\""},
    {"a.env", "A=${P:-1}", "{\"A\":\"${P:-2}\"}", "A=${P:-2}"},
    {"a.env", "A=x;", "{\"A\":\"k;pwd\"}", "A='k;pwd'"},
    {"a.env", "A=p;q=1", "{\"A\":\"k;pwd\"}", "A='k;pwd'"},
    {"a.env", "A=u?a=1&b=2", "{\"A\":\"u?a=1&pwd\"}", "A='u?a=1&pwd'"},
    {"a.env", "A=-a -b", "{\"A\":\"x echo RAN\"}", "A='x echo RAN'"},
    {"a.env", "A=a b", "{\"A\":\"c d e\"}", "A=c d e"},
    {"a.env", "A=a b", "{\"A\":\"c d;e\"}", "A='c d;e'"},
    {"a.env", "A=a\"b\"c", "{\"A\":\"a\\\"b\"}", "A='a\"b'"},
    {"a.env", "A=a\\ b", "{\"A\":\"c\\\\d\"}", "A='c\\d'"},
    {"a.env", "A=$2a$10$abc", "{\"A\":\"$2a$10$xyz\"}", "A='$2a$10$xyz'"},
    {"a.env", "A=$apr1$a$b", "{\"A\":\"$apr1$c$d\"}", "A='$apr1$c$d'"},
    {"a.env", "A=\"pa$word\"", "{\"A\":\"new$pass\"}", "A='new$pass'"},
    {"a.env", "A=\"cost 5$\"", "{\"A\":\"6$ x\"}", "A='6$ x'"},
    {"a.env", "A=$HI", "{\"A\":\"$H\"}", "A='$H'"},
    {"a.env", "A=\"`a`\"", "{\"A\":\"`b`\"}", "A='`b`'"},
    {"a.env", "A=${U:-a;b}", "{\"A\":\"x;b}\"}", "A='x;b}'"},
    {"a.env", "A=u?a=1&b=2", "{\"A\":\"v?a=2&b=3&c=4\"}", "A=v?a=2&b=3&c=4"},
    {"a.env", "A=p;q=1;", "{\"A\":\"k;q=2;\"}", "A=k;q=2;"},
    {"a.env", "A=-a -b", "{\"A\":\"-a -c -d\"}", "A=-a -c -d"},
    {"a.env", "A=a b", "{\"A\":\"c b\"}", "A=c b"},
    {"a.env", "A={\"a\":1}", "{\"A\":\"{\\\"b\\\":20}\"}", "A={\"b\":20}"},
    {"a.env", "A=a'b'c", "{\"A\":\"it's\"}", "A=\"it's\""},
    {"a.env", "A=$H$;", "{\"A\":\"$H$;pwd\"}", "A=\"$H$;pwd\""},
    {"a.env", "A= \nB = \n", "{\"A\":\"pwd\",\"B\":1}", "A=pwd\nB = 1\n"},
    {"app/env", "a=b: 1", "{\"a=b\":2}", "a=b: 2"},
    {"a", "{/a: 1, u: http://h, v: ' //'}", "{\"/a\":2}", "{/a: 2, u: http://h, v: ' //'}"},
    {"a", "#c\n{\"a\": 1}", "{\"a\":2}", "#c\n{\"a\": 2}"},
    {"a.env", "A=a b", "{\"A\":\"c;d\"}", "A='c;d'"},
    {"a.env", "A=$(a b)", "{\"A\":\"c d\"}", "A='c d'"},
    {"a.env", "A=a\\ b", "{\"A\":\"c d\"}", "A='c d'"},
    {"a.env", "A=a~b", "{\"A\":\"~/c\"}", "A='~/c'"},
    {"a.env", "A=\"a\"", "{\"A\":\"`b`\"}", "A='`b`'"},
    {"a.env", "A='$H'", "{\"A\":\"$H:2\"}", "A='$H:2'"},
    {"a.env", "A=\"\\$a\"", "{\"A\":\"$b\"}", "A=\"\\$b\""},
    {"a.env", "A=\"a\\nb\"", "{\"A\":\"c\\nd\"}", "A=\"c\\nd\""},
    {"a.env", "A=1", "{\"A\":\"c\\nd\"}", "A='c\nd'"},
    {"a.env", "A=1", "{\"A\":\"é?\"}", "A=é?"},
    {"a.env", "A=1", "{\"A\":\"'$b\"}", "A=\"'\\$b\""},
    {"a.env", "A=1", "{\"A\":\"\\\\\\\\b\"}", "A=\"\\\\\\\\b\""},
    {"a.env", "A=1", "{\"A\":\"b\\\\\"}", "A=\"b\\\\\""},
    {"a.env", "A='$H'", "{\"A\":\"'$H\"}", "A=\"'\\$H\""},
    {"shop/.env.local", "# c\nexport A=x: y", "{\"A\":2}", "# c\nexport A=2"},
    {".env.local", "A: 1", "{\"A\":\"a b\"}", "A: a b"},
    {"a", "{A: 1, b: c}", "{\"A\":2}", "{A: 2, b: c}"},
    {"a.json", "null", "{\"A\":1}", "{\"A\": 1}"},
    {"a", "[]", "{\"A\":1}", "{\"A\": 1}"},
    {"a.properties", "d.a = 1\nl[0] = x\nl[1] = y\n# end\n",
     "{\"d\":{\"a\":2,\"b c\":\"é\"},\"l\":[true]}",
     "d.a = 2\nl[0] = true\nd.b\\ c = \\u00E9\n# end\n"},
    {"a.properties", "a", "{\"a\":1,\"b\":2}", "a=1\nb=2"},
    {"a.properties", "a=1\n", "{\"a\":null}", ""},
    {"a.env", "A= # c\nexport B=1 # d\n", "{\"A\":1,\"B\":\"\",\"C\":\"$x\"}",
     "A=1 # c\nexport B=\"\" # d\nexport C='$x'\n"},
    {"a.env", "# c\n", "{\"A\":1}", "# c\nA=1\n"},
    {"a", "{\n  \"a\": 1 // c\n}", "{\"b\":2}", "{\n  \"a\": 1, // c\n  \"b\": 2\n}"},
    {YAML, "a: &a {x: 1}\nb:\n  !!merge <<: *a\n", "{\"b\":{\"x\":2}}",
     "a: &a {x: 1}\nb:\n  !!merge <<: *a\n  x: 2\n"},
    {YAML, "a: 1\n---\nd: {b: 1}\n", "{\"a\":2,\"d\":{\"c\":2}}", "a: 2\n---\nd: {b: 1, c: 2}\n"},
    {YAML, "spring.profiles: p\n---\na: 1\n", "{\"b\":2}", "spring.profiles: p\n---\na: 1\nb: 2\n"},
    /* Scalars. */
    {YAML, "# top\ndb:\n  pool:   20  # why\n\n  host: h\n", "{\"db\":{\"pool\":30}}",
     "# top\ndb:\n  pool:   30  # why\n\n  host: h\n"},
    {YAML, "é😀: ü # ö\nb: 1\n", "{\"é😀\":\"ä\",\"b\":2}", "é😀: ä # ö\nb: 2\n"},
    {YAML, "a: x\nb: 'x'\nc: \"x\"\n", "{\"a\":\"http://h:1/p\",\"b\":\"it's\",\"c\":\"z\"}",
     "a: http://h:1/p\nb: 'it''s'\nc: \"z\"\n"},
    {YAML, "a: x\nb: 'x'\nc: '1'\n", "{\"a\":\"x: z\",\"b\":\"\\n\",\"c\":2}",
     "a: \"x: z\"\nb: \"\\n\"\nc: 2\n"},
    {YAML, "a: 1\n", "{\"a\":12345678901234567890.10,\"b\":1E400}",
     "a: 12345678901234567890.10\nb: 1.0E+400\n"},
    {YAML, "a: one\n  two # c\nb: \"x\n  z\"\n", "{\"a\":\"k\",\"b\":\"l\"}",
     "a: k # c\nb: \"l\"\n"},
    {YAML, "a:\nb: # c\nc:\n  x\n", "{\"a\":1,\"b\":2,\"c\":3}", "a: 1\nb: 2 # c\nc:\n  3\n"},
    {YAML, "a: !!str 1\nb: &x 1\n", "{\"a\":2,\"b\":2}", "a: 2\nb: &x 2\n"},
    {YAML, "? a\n? b\n: 1\n", "{\"a\":1,\"b\":2}", "? a\n: 1\n? b\n: 2\n"},
    /* Equal values keep their text. */
    {YAML, "a: 0x10\nb: True\nc: 'x'\nd: [ 1.0 ]\ne: {}",
     "{\"a\":16,\"b\":true,\"c\":\"x\",\"d\":[1],\"e\":{},\"f\":null}",
     "a: 0x10\nb: True\nc: 'x'\nd: [ 1.0 ]\ne: {}"},
    /* Unless a YAML 1.1 reader takes the text for something else. */
    {YAML, "a: no # c\nb: 12:30\nc: 2020-01-01\nd: {e: 1_000}\nf: no\n",
     "{\"a\":\"no\",\"b\":\"12:30\",\"c\":\"2020-01-01\",\"d\":{\"e\":\"1_000\"}}",
     "a: \"no\" # c\nb: \"12:30\"\nc: \"2020-01-01\"\nd: {e: \"1_000\"}\nf: no\n"},
    {YAML, "a: 0644\nb: 0o17\nc: 1e3\nd: 1.5e3\ne: -.5\n",
     "{\"a\":644,\"b\":15,\"c\":1000,\"d\":1.5e3,\"e\":-0.5}",
     "a: 644\nb: 15\nc: 1000\nd: 1.5e+3\ne: -0.5\n"},
    {YAML, "a: 'no'\nb: !!str no\nc: 1.0e+3\nd: 0.50\ne: 0x1E\n",
     "{\"a\":\"no\",\"b\":\"no\",\"c\":1000,\"d\":0.5,\"e\":30}",
     "a: 'no'\nb: !!str no\nc: 1.0e+3\nd: 0.50\ne: 0x1E\n"},
    {YAML, "a: &a {x: &x no, z: &z 'no'}\nb: *x\nc: *z\nd:\n  <<: *a\n",
     "{\"b\":\"no\",\"c\":\"no\",\"d\":{\"x\":\"no\",\"z\":\"no\"}}",
     "a: &a {x: &x no, z: &z 'no'}\nb: \"no\"\nc: *z\nd:\n  <<: *a\n  x: \"no\"\n"},
    {YAML, "l: [no, 0644, {a: no, b: 1}]\n", "{\"l\":[\"no\",644,{\"a\":\"no\",\"b\":2}]}",
     "l: [no, 0644, {a: no, b: 2}]\n"},
    /* In YAML 1.1, an exponent needs a point and a sign. */
    {YAML, "a: 1\n", "{\"a\":1e-05,\"b\":[1.5e3,-2E+2]}",
     "a: 1.0e-05\nb:\n  - 1.5e+3\n  - -2.0E+2\n"},
    {JSON, "{\"a\":1e3}", "{\"a\":1000,\"b\":1e-05}", "{\"a\":1e3,\"b\":1e-05}"},
    /* Block scalars. */
    {YAML, "a: | # c\n    x\n\nb: 1\n", "{\"a\":\"k\\n\\n l\\n\"}",
     "a: | # c\n    k\n\n     l\n\nb: 1\n"},
    {YAML, "a: >\n  x\n", "{\"a\":\"k\\nl\"}", "a: >-\n  k\n\n  l\n"},
    {YAML, "a: |+\n  x\n\nb: 1\n", "{\"a\":\"k\\n\\n\\n\"}", "a: |+\n  k\n\n\nb: 1\n"},
    {YAML, "a: |2 # c\n   x\nb: |\n  x\n", "{\"a\":\" k\",\"b\":5}", "a: \" k\" # c\nb: 5\n"},
    {YAML, "a: |\n  x\n\n# c\n", "{\"b\":1}", "a: |\n  x\nb: 1\n\n# c\n"},
    {YAML, "a: |\n  x", "{\"b\":1}", "a: |-\n  x\nb: 1"},
    {YAML, "a: |\n  x\nb: 1", "{\"b\":null}", "a: |\n  x\n"},
    {YAML, "a: |\n  x\nb:\n  # c\n  d: 1\n", "{\"b\":null}", "a: |\n  x\n# c\n"},
    {YAML, "a: |+\n  x\nb: 1\n\nc: 1\n", "{\"b\":null}", "a: |+\n  x\nc: 1\n"},
    /* New members. */
    {YAML, "a:\n    b: 1\n      # on b\n\n# on c\nc: 1\n", "{\"a\":{\"d\":{\"e\":[1],\"f\":null}}}",
     "a:\n    b: 1\n      # on b\n    d:\n        e:\n            - 1\n\n# on c\nc: 1\n"},
    {YAML, "a:\n- 1\n", "{\"b\":[{\"c\":null,\"d\":[[1,2]]}]}",
     "a:\n- 1\nb:\n- c: null\n  d:\n  - - 1\n    - 2\n"},
    {YAML, "a: 5 # c\nb:\nc: {}\n", "{\"a\":{\"x\":1},\"b\":{\"x\":null},\"c\":{\"x\":1}}",
     "a: # c\n  x: 1\nb: {}\nc:\n  x: 1\n"},
    {YAML, "a:\n- 1\nb:\n  x: 1\n", "{\"a\":{\"x\":1},\"b\":[1]}", "a:\n  x: 1\nb:\n- 1\n"},
    /* Removals. */
    {YAML, "# on a\na: 1 # gone\n\nb:\n  # inside\n  c: |\n    # text\nd: 1\n",
     "{\"a\":null,\"b\":null}", "# on a\n\n  # inside\nd: 1\n"},
    {YAML, "a: # c\n  x: 1\nb: 1\n", "{\"a\":{\"x\":null}}", "a: {} # c\nb: 1\n"},
    {YAML, "a:\n    x: 1\n", "{\"a\":{\"x\":null,\"z\":1}}", "a:\n    z: 1\n"},
    {YAML, "---\n# c\na: 1\n", "{\"a\":null}", "---\n# c\n{}\n"},
    /* The items that an array repeats keep their comments. */
    {YAML, "l:\n- a # A\n- b # B\n- c # C\n", "{\"l\":[\"b\",\"x\",\"c\",\"d\"]}",
     "l:\n- b # B\n- x\n- c # C\n- d\n"},
    {YAML, "l:\n- a # A\n- b # B\n- c # C\n", "{\"l\":[\"c\",\"a\",\"b\"]}",
     "l:\n- c # C\n- a # A\n- b # B\n"},
    {YAML, "l:\n  - 'a'\n", "{\"l\":[\"a\",\"b\"]}", "l:\n  - 'a'\n  - 'b'\n"},
    {YAML, "l:\n- a: 1\n  b: 2 # B\n  c: 3\n", "{\"l\":[{\"b\":5,\"c\":null}]}",
     "l:\n- b: 5 # B\n  c: null\n"},
    {YAML, "l:\n- a: 1\n  # c\n  b: 2\n", "{\"l\":[{\"b\":2}]}", "l:\n-\n  # c\n  b: 2\n"},
    {YAML, "l:\n- 1\nm: [a: 1]\n", "{\"l\":[],\"m\":[{\"a\":1,\"b\":2}]}",
     "l: []\nm: [{a: 1, b: 2}]\n"},
    /* So do the items that it edits or moves. */
    {YAML, "l:\n  # primary\n  - name: a # EU\n    p: 1\n  # backup\n  - name: b # US\n    p: 2\n",
     "{\"l\":[{\"name\":\"b\",\"p\":3}]}",
     "l:\n  # primary\n  # backup\n  - name: b # US\n    p: 3\n"},
    {YAML, "l:\n  - {t: x, id: 1, p: 1} # A\n  - {t: x, id: 2, p: 2} # B\n",
     "{\"l\":[{\"id\":2,\"p\":5,\"t\":\"x\"},{\"id\":3,\"t\":\"x\"}]}",
     "l:\n  - {t: x, id: 2, p: 5} # B\n  - id: 3\n    t: x\n"},
    {YAML, "l:\n- id: 1 # A\n", "{\"l\":[{\"id\":0},{\"id\":1,\"p\":2}]}",
     "l:\n- id: 0\n- id: 1 # A\n  p: 2\n"},
    {YAML, "l:\n- {up: true, id: a} # A\n- {up: false, id: b} # B\n",
     "{\"l\":[{\"up\":false,\"id\":\"a\"},{\"up\":true,\"id\":\"b\"}]}",
     "l:\n- {up: false, id: a} # A\n- {up: true, id: b} # B\n"},
    {YAML, "l:\n  - a # first\n  - b # second\n", "{\"l\":[\"b\",\"a\"]}",
     "l:\n  - b # second\n  - a # first\n"},
    {YAML, "l:\n  - a: no # A\n    p: 1 # P\n  - b # B\n  - c # C",
     "{\"l\":[\"c\",\"b\",{\"a\":\"no\",\"p\":1}]}",
     "l:\n  - c # C\n  - b # B\n  - a: no # A\n    p: 1 # P"},
    {YAML, "l:\n  - a # A\n  - b # B\n  - c # C\n  - d # D\n", "{\"l\":[\"d\",\"b\",\"c\",\"a\"]}",
     "l:\n  - d # D\n  - b # B\n  - c # C\n  - a # A\n"},
    {YAML, "l: [\n  a, # A\n  b, # B\n  c, # C\n  d # D\n]\n", "{\"l\":[\"d\",\"b\",\"c\",\"a\"]}",
     "l: [\n  d,\n  b, # B\n  c, # C\n  a\n]\n"},
    {YAML, "l:\n- |\n  x\n- b\n- c\n  # C\n", "{\"l\":[\"b\",\"c\",\"x\\n\"]}",
     "l:\n- b\n- c\n  # C\n- \"x\\n\"\n"},
    /* Flow collections. */
    {YAML, "m: {a: 1, b: 2, # about b\n  c: 3}\n", "{\"m\":{\"b\":null}}", "m: {a: 1,\n  c: 3}\n"},
    {YAML, "m: {a: 1, b: 2, # about b\n  c: 3, d: 4 # about d\n  } # m\n",
     "{\"m\":{\"a\":null,\"d\":null}}", "m: {b: 2, # about b\n  c: 3\n  } # m\n"},
    {YAML, "a: { b: 1, c: 2 } # c\n", "{\"a\":{\"b\":null,\"d\":[\"x,z\"]}}",
     "a: { c: 2, d: [\"x,z\"] } # c\n"},
    {YAML, "a: {b, c: , d: 1}\n", "{\"a\":{\"b\":1,\"c\":2,\"d\":null}}", "a: {b: 1, c: 2 }\n"},
    {YAML, "a: {\n  b: 1, # B\n  # own\n  c: 2 # C\n}\n", "{\"a\":{\"c\":null}}",
     "a: {\n  b: 1 # B\n  # own\n}\n"},
    {YAML, "a: [\n  1 # one\n]\nb: [\n  1,\n]\n", "{\"a\":[1,2],\"b\":[1,2]}",
     "a: [\n  1, # one\n  2\n]\nb: [\n  1,\n  2,\n]\n"},
    {YAML, "a: [ # c\n  # own\n  1\n]\n", "{\"a\":5}", "a: 5 # c\n  # own\n"},
    {YAML, "{\"a\": \"x\"}", "{\"b\":\"z\"}", "{\"a\": \"x\", \"b\": \"z\"}"},
    {YAML, "{a: }", "{\"b\":1}", "{a: , b: 1 }"},
    {YAML, "{a: [ # c\n  1\n ]}", "{\"a\":1,\"b\":2}", "{a: 1 # c\n , b: 2}"},
    /* The frame of the file. */
    {YAML, BOM "---\r\na: 1\r\nb: 2\r\n...\r\n", "{\"a\":null,\"c\":{\"d\":1}}",
     BOM "---\r\nb: 2\r\nc:\r\n  d: 1\r\n...\r\n"},
    {YAML, "a: 1\r\nb: 2\nc: 3\r\n", "{\"b\":null}", "a: 1\r\nc: 3\r\n"},
    {YAML, "a: 1\nb: 2", "{\"b\":null}", "a: 1"},
    {YAML, "a: 1 # c", "{\"b\":2}", "a: 1 # c\nb: 2"},
    {YAML, "", "{\"a\":1}", "a: 1\n"},
    {YAML, "# c\n", "{\"a\":1}", "# c\na: 1\n"},
    {YAML, "# c", "{}", "# c\n{}"},
    {YAML, "---\n# c\n...\n", "{\"a\":1}", "---\n# c\na: 1\n...\n"},
    /* Anchors that the patch does not affect. */
    {YAML, "a: &a\n  x: 1\nb:\n  <<: *a\nc: *a\nd: *a\n",
     "{\"a\":{\"x\":1},\"b\":{\"x\":2},\"c\":{\"x\":1},\"d\":5}",
     "a: &a\n  x: 1\nb:\n  <<: *a\n  x: 2\nc: *a\nd: 5\n"},
    {YAML, "a: &a 1\nb: *a\nc: 1\n", "{\"a\":null,\"b\":null}", "c: 1\n"},
    /* JSON. */
    {JSON, "{\n\t\"a\": 1,\n\n\t\"b\": [1, 2],\n\t\"c\": 3\n}",
     "{\"b\":[0,1,2],\"c\":null,\"d\":{\"e\":[1]}}",
     "{\n\t\"a\": 1,\n\n\t\"b\": [0, 1, 2],\n\t\"d\": {\n\t\t\"e\": [\n\t\t\t1\n\t\t]\n\t}\n}"},
    {JSON, BOM "{\r\n    \"a\" : {},\r\n    \"b\" : 1\r\n}\r\n",
     "{\"a\":{\"x\":\"<é\\n\"},\"b\":null}",
     BOM "{\r\n    \"a\" : {\r\n        \"x\" : \"<é\\n\"\r\n    }\r\n}\r\n"},
    {JSON, "{ \"\\u0061\": 1.0, \"b\": 2, \"c\": 3 }", "{\"a\":1,\"b\":null,\"d\":[1,2]}",
     "{ \"\\u0061\": 1.0, \"c\": 3, \"d\": [1, 2] }"},
    {JSON, "{\n  \"a\": {\n    \"b\": 1\n  }\n}\n", "{\"a\":{\"b\":null}}", "{\n  \"a\": {}\n}\n"},
    /* RFC 7396, appendix A, where the patch is an object. */
    {JSON, "{\"a\":\"b\"}", "{\"a\":\"c\"}", "{\"a\":\"c\"}"},
    {JSON, "{\"a\":\"b\"}", "{\"b\":\"c\"}", "{\"a\":\"b\",\"b\":\"c\"}"},
    {JSON, "{\"a\":\"b\"}", "{\"a\":null}", "{}"},
    {JSON, "{\"a\":\"b\",\"b\":\"c\"}", "{\"a\":null}", "{\"b\":\"c\"}"},
    {JSON, "{\"a\":[\"b\"]}", "{\"a\":\"c\"}", "{\"a\":\"c\"}"},
    {JSON, "{\"a\":\"c\"}", "{\"a\":[\"b\"]}", "{\"a\":[\"b\"]}"},
    {JSON, "{\"a\":{\"b\":\"c\"}}", "{\"a\":{\"b\":\"d\",\"c\":null}}", "{\"a\":{\"b\":\"d\"}}"},
    {JSON, "{\"a\":[{\"b\":\"c\"}]}", "{\"a\":[1]}", "{\"a\":[1]}"},
    {JSON, "{\"e\":null}", "{\"a\":1}", "{\"e\":null,\"a\":1}"},
    {JSON, "{}", "{\"a\":{\"bb\":{\"ccc\":null}}}", "{\"a\": {\"bb\": {}}}"},
    /* Without a known extension, the text decides. */
    {"shop.v2", "{\"a\":\"\xe2\x80\xa8\"}", "{\"b\":1}", "{\"a\":\"\xe2\x80\xa8\",\"b\":1}"},
    {"shop.v2", "{\"a\":1}", "{\"b\":\"\\u007f\"}", "{\"a\":1,\"b\":\"\177\"}"},
    {"shop.v2", "a: 1\n", "{\"b\":\"x\"}", "a: 1\nb: x\n"},
};

START_TEST(patch_changes_only_the_named_settings)
{
    expect(examples[_i].key, examples[_i].text, examples[_i].patch, examples[_i].result);
    expect(examples[_i].key, examples[_i].result, examples[_i].patch, examples[_i].result);
}
END_TEST

START_TEST(string_is_quoted_if_a_reader_could_take_it_for_something_else)
{
    static const char *const quoted[] = {
        "yes",     "No",    "ON",   "y",          "~",
        "null",    "",      "010",  "0x1F",       "0b1",
        "1_000",   "1,000", "1:30", "1e3",        "+1",
        ".5",      "-.inf", ".NaN", "2024-01-02", "2001-12-14 21:59:43.10 -5",
        "<<",      "=",     "-",    "- a",        "---",
        "*a",      "&a",    "!a",   "@a",         "a:",
        "a #b",    " a",    "a ",   "\\u0085",    "\\u2028",
        "\\uFEFF",
    };
    static const char *const plain[] = {"30s", "512Mi", "1.2.3", "10.0.0.1:80", "--flag", "./a",
                                        "a#b", "a, b",  "it's",  "${A}",        "größe"};
    const size_t quoted_count = sizeof(quoted) / sizeof(quoted[0]);

    for (size_t i = 0; i < quoted_count + sizeof(plain) / sizeof(plain[0]); i++) {
        const char *string = i < quoted_count ? quoted[i] : plain[i - quoted_count];
        const char *quote = i < quoted_count ? "\"" : "";
        char patch[128];
        char result[128];
        (void)snprintf(patch, sizeof(patch), "{\"a\":\"%s\",\"%s\":1}", string, string);
        (void)snprintf(result, sizeof(result), "a: %s%s%s\n%s%s%s: 1\n", quote, string, quote,
                       quote, string, quote);
        expect(YAML, "a: x\n", patch, result);
    }
}
END_TEST

START_TEST(long_name_gets_the_explicit_notation)
{
    char patch[2048];
    char result[2048];

    (void)snprintf(patch, sizeof(patch), "{\"k%01100d\":1}", 0);
    (void)snprintf(result, sizeof(result), "a: 1\n? k%01100d\n: 1\n", 0);
    expect(YAML, "a: 1\n", patch, result);
}
END_TEST

#define ANCHORS "a: &a\n  x: hunter2\n  m: {k: 1}\nb:\n  <<: *a\n  x: 1\nc: *a\n"

static const struct {
    const char *key;
    const char *text;
    const char *patch;
    const char *expected; /* the start of "RULE LINE:COLUMN PATH MESSAGE" */
} refusals[] = {
    {YAML, "a: 1", "[\"hunter2\"]", "patch 0:0  the patch must be a JSON object"},
    {YAML, "a: 1", "null", "patch 0:0  the patch must be a JSON object"},
    {YAML, "a:hunter2\n", "{}", "patch 1:1  the document is not a mapping"},
    {JSON, "[1]", "{}", "patch 1:1  the document is not a mapping"},
    {"a.env", "A=1", "{\"A\":\"hunter2'`b`\"}", "patch 0:0 /A the new value"},
    {"a.env", "A=1", "{\"A\":\"b\\r\"}", "patch 0:0 /A the new value"},
    {"a.env", "A=$H", "{\"A\":\"$H$I\"}", "patch 0:0 /A the old value"},
    {"a.env", "A=${U:-a}", "{\"A\":\"${U:-<(b)}\"}", "patch 0:0 /A the old value"},
    {"a.env", "A=\"${U:-a}\"", "{\"A\":\"${U:-it's}\"}", "patch 0:0 /A the old value"},
    {"a", "{a: 1, \"b\": 2 // c\n}", "{}", "syntax "},
    {"a", "{a: 1/* c */}", "{}", "syntax "},
    {"a", "#c\n{\"a\": tru, \"b\":1}", "{}", "syntax "},
    {"a.env", "A=${P:-1}", "{\"A\":\"${P:-1\"}", "patch 0:0 /A the old value"},
    {"a.env", "A=\"\\$H $H\"", "{\"A\":\"$H 2\"}", "patch 0:0 /A the old value"},
    {"a", "{\"a\": tru}", "{}", "syntax 1:"},
    {"a", "{a\": 1}", "{}", "syntax 1:"},
    {"a", "[1 2]", "{}", "syntax 1:"},
    {"a", "{a:1}", "{}", "syntax 1:2  invalid JSON"},
    {"a.TOML", "[a]", "{}", "format 0:0  the key ends in .toml,"},
    {"a", "hunter2", "{}", "format 0:0  the value is neither JSON nor a YAML mapping"},
    {"a", "", "{}", "format 0:0  the value is neither JSON nor a YAML mapping"},
    {"a", "{\"a\": \"hunter2\"", "{}", "syntax 1:16  invalid JSON"},
    {"a", "a: 1\nb: [hunter2", "{}", "syntax 3:1  invalid YAML"},
    {JSON, "a: hunter2", "{}", "syntax 1:1  invalid JSON"},
    {YAML, "a: 1\na: 2\n", "{}", "syntax 2:1 /a duplicate key"},
    {YAML, "a:\xc2\x85 x: hunter2\n", "{}", "patch 1:3  the text has U+0085, U+2028 or U+2029"},
    {YAML, "a: 1\n# \xe2\x80\xa8x: 1\n", "{}", "patch 2:3  the text has U+0085, U+2028 or U+2029"},
    {YAML, "{a: 'x\xe2\x80\xa9'}", "{}", "patch 1:7  the text has U+0085, U+2028 or U+2029"},
    /* Without the space, the comment would become part of the number. */
    {YAML, "a: 'hunter2'#c\n", "{\"a\":1}", "patch 0:0  the text has a notation that cannot"},
    {YAML, ANCHORS, "{\"a\":{\"x\":\"hunter2!\"}}",
     "patch 1:4 /a the change affects a YAML anchor"},
    {YAML, ANCHORS, "{\"a\":null}", "patch 1:4 /a the change affects a YAML anchor"},
    {YAML, "a: &a 1\nb: *a\n", "{\"a\":2}", "patch 1:4 /a the change affects a YAML anchor"},
    {YAML, ANCHORS, "{\"c\":{\"x\":2}}", "patch 7:4 /c the mapping is a YAML alias"},
    {YAML, ANCHORS, "{\"b\":{\"m\":{\"k\":2}}}", "patch 3:6 /b/m the mapping is a YAML alias"},
    {YAML, ANCHORS, "{\"b\":{\"m\":null}}", "patch 3:6 /b/m the setting cannot be removed"},
    {YAML, ANCHORS, "{\"b\":{\"x\":null}}", "patch 6:6 /b/x the setting cannot be removed"},
};

START_TEST(refusal_gives_the_reason_and_no_value)
{
    char actual[1024];

    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_int_eq(
        apply(refusals[_i].key, rk_bytes_of(refusals[_i].text), rk_bytes_of(refusals[_i].patch)),
        RK_INVALID);
    ck_assert_uint_eq(out.size, 0);
    ck_assert_ptr_null(strstr(violation.message, "hunter2"));
    ck_assert_ptr_nonnull(strstr(violation.message, "the whole value"));
    ck_assert_int_eq(strstr(violation.message, "stored value") != NULL,
                     strcmp(violation.rule, "syntax") == 0);
    (void)snprintf(actual, sizeof(actual), "%s %u:%u %s %s", violation.rule, violation.line,
                   violation.column, violation.path, violation.message);
    actual[strlen(refusals[_i].expected)] = '\0';
    ck_assert_str_eq(actual, refusals[_i].expected);
}
END_TEST

START_TEST(setting_in_several_documents_needs_a_choice)
{
    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_int_eq(
        apply(YAML, rk_bytes_of("a: 1\n---\nb: 1\n---\na: 2\n"), rk_bytes_of("{\"a\":3}")),
        RK_INVALID);
    ck_assert_str_eq(violation.rule, "document");
    ck_assert_str_eq(violation.path, "/a");
    ck_assert_ptr_nonnull(strstr(violation.message, ": 1 (line 1), 3 (line 5)"));
}
END_TEST

START_TEST(result_is_appended_only_if_it_fits)
{
    const char *expected = "> a: 1\nb: 2";

    for (size_t size_max = 2; size_max <= strlen(expected); size_max++) {
        const bool fits = size_max == strlen(expected);
        begin(size_max, SETTINGS_PATCH_STEPS);
        rk_buf_append_text(&out, "> ");
        ck_assert_int_eq(apply(YAML, rk_bytes_of("a: 1"), rk_bytes_of("{\"b\":2}")),
                         fits ? RK_OK : RK_TOO_LARGE);
        ck_assert_uint_eq(out.size, fits ? size_max : 2);
        ck_assert_mem_eq(out.data, expected, out.size);
        ck_assert(fits || strstr(violation.message, "would be larger than") != NULL);
    }
}
END_TEST

START_TEST(exhausted_budget_gives_no_result)
{
    const struct rk_bytes text = rk_bytes_of("a: [1, 2, 3]\nb: {c: 1}\n");
    const struct rk_bytes patch = rk_bytes_of("{\"a\":[3,1,4],\"b\":{\"c\":null,\"d\":1}}");

    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_int_eq(apply(YAML, text, patch), RK_OK);
    for (int64_t steps = SETTINGS_PATCH_STEPS - budget.steps - 1; steps >= 0; steps--) {
        begin(SIZE_MAX, steps);
        ck_assert(apply(YAML, text, patch) == RK_TOO_LARGE && out.size == 0 &&
                  strcmp(violation.rule, "limit") == 0);
    }
}
END_TEST

/* In JSON, the value is one line. A third of the members are changed, a third removed, and as many added. */
START_TEST(large_patch_of_a_large_value_fits_the_budget)
{
    enum { COUNT = 15000 };
    const bool is_json = _i == 0;
    struct rk_buf text;
    struct rk_buf patch;
    struct settings_value result;

    rk_buf_init(&text, 512 << 10);
    rk_buf_init(&patch, 512 << 10);
    for (int i = 0; i < COUNT; i++) {
        if (is_json) {
            rk_buf_printf(&text, "%s\"setting%d\":\"some value\"", i == 0 ? "{" : ",", i);
        } else {
            rk_buf_printf(&text, "setting%d: some value # why\n", i);
        }
        rk_buf_printf(&patch, "%s\"%s%d\":%s", i == 0 ? "{" : ",", i % 3 == 2 ? "new" : "setting",
                      i, i % 3 == 0 ? "null" : "1");
    }
    rk_buf_append_text(&text, is_json ? "}" : "");
    rk_buf_append_text(&patch, "}");
    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_int_eq(apply("a", rk_buf_bytes(&text), rk_buf_bytes(&patch)), RK_OK);
    ck_assert_int_eq(settings_value_parse(&(struct settings_source){.key = rk_bytes_of("a"),
                                                                    .text = rk_buf_bytes(&out)},
                                          &budget, &result, &violation),
                     RK_OK);
    ck_assert_uint_eq(result.documents->count, COUNT);
    ck_assert_ptr_null(document_find(result.documents, rk_bytes_of("setting14997")));
    ck_assert_ptr_nonnull(document_find(result.documents, rk_bytes_of("new14999")));
    settings_value_done(&result);
    rk_buf_done(&text);
    rk_buf_done(&patch);
}
END_TEST

/* Each text and patch is a head, a part for each number, and a tail. */
static const struct {
    const char *key;
    const char *text[3];
    const char *patch[3];
} shapes[] = {
    {JSON, {"{", "\"k@\":[1],", "\"z\":1}"}, {"{", "\"k@\":[2,{\"a\":1},1],", "\"z\":null}"}},
    {YAML, {"{", "k@: '#', ", "z: 1} # c"}, {"{", "\"k@\":null,", "\"y\":1}"}},
    {YAML, {"l: [", "a: @, ", "z]"}, {"{\"l\":[", "{\"b\":@},", "1]}"}},
    {YAML, {"l:\n", "- - - a: @ # c\n", ""}, {"{\"l\":[", "[[{\"b\":@}]],", "1]}"}},
    {YAML, {"", "k@:\r  x: |\r    t\r  z:\r", ""}, {"{", "\"k@\":{\"z\":null},", "\"z\":1}"}},
    {YAML, {"l:\n", "- {a: @, b: 1}\n", ""}, {"{\"l\":[", "{\"a\":@,\"b\":2},", "1]}"}},
};

static void shape_write(struct rk_buf *buf, const char *const parts[3], int count)
{
    const char *mark = strchr(parts[1], '@');

    rk_buf_init(buf, SIZE_MAX);
    rk_buf_append_text(buf, parts[0]);
    for (int i = 0; i < count; i++) {
        rk_buf_printf(buf, "%.*s%d%s", (int)(mark - parts[1]), parts[1], i, mark + 1);
    }
    rk_buf_append_text(buf, parts[2]);
}

/* Scans are charged, so a scan of the whole line or text for each entry would exhaust the budget. */
START_TEST(work_is_not_quadratic)
{
    enum { COUNT = 4000 };
    struct rk_buf text;
    struct rk_buf patch;

    shape_write(&text, shapes[_i].text, COUNT);
    shape_write(&patch, shapes[_i].patch, COUNT);
    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_msg(apply(shapes[_i].key, rk_buf_bytes(&text), rk_buf_bytes(&patch)) == RK_OK, "%s",
                  violation.message);
    rk_buf_done(&text);
    rk_buf_done(&patch);
}
END_TEST

START_TEST(repeated_scans_of_a_line_are_charged)
{
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX);
    rk_buf_printf(&text, "a:\n%*s", 50000, "");
    for (int i = 0; i < 60; i++) {
        rk_buf_append_text(&text, "- ");
    }
    rk_buf_append_text(&text, "1\n");
    char patch[256] = "{\"a\":";
    (void)snprintf(patch + 5, sizeof(patch) - 5, "%060d2%060d}", 0, 0);
    memset(patch + 5, '[', 60);
    memset(patch + 66, ']', 60);
    begin(SIZE_MAX, SETTINGS_PATCH_STEPS);
    ck_assert_int_eq(apply(YAML, rk_buf_bytes(&text), rk_bytes_of(patch)), RK_OK);
    ck_assert_int_gt(SETTINGS_PATCH_STEPS - budget.steps, 60 * (int64_t)50000);
    rk_buf_done(&text);
}
END_TEST

TEST_SUITE(settings_patch)
{
    tcase_add_loop_test(tcase, patch_changes_only_the_named_settings, 0,
                        sizeof(examples) / sizeof(examples[0]));
    tcase_add_test(tcase, string_is_quoted_if_a_reader_could_take_it_for_something_else);
    tcase_add_test(tcase, long_name_gets_the_explicit_notation);
    tcase_add_loop_test(tcase, refusal_gives_the_reason_and_no_value, 0,
                        sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(tcase, setting_in_several_documents_needs_a_choice);
    tcase_add_test(tcase, result_is_appended_only_if_it_fits);
    tcase_add_test(tcase, exhausted_budget_gives_no_result);
    tcase_add_loop_test(tcase, large_patch_of_a_large_value_fits_the_budget, 0, 2);
    tcase_add_loop_test(tcase, work_is_not_quadratic, 0, sizeof(shapes) / sizeof(shapes[0]));
    tcase_add_test(tcase, repeated_scans_of_a_line_are_charged);
}
