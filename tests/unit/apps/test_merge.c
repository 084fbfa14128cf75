/* Reading, merging, converting and validating layers. */
#include <jansson.h>
#include <stdio.h>

#include "base/prng.h"
#include "unit/apps/apps_fixture.h"

struct example {
    const char *expected; /* the document with ' for ", or the start of the fault */
    const char *items[6]; /* see fixture_load() */
};

struct schema_example {
    const char *expected;
    const char *items[6];
    const char *schema;
};

static void merge_check(const char *const *items, const char *expected)
{
    const bool is_document = expected[0] == '{';

    fixture_load(items);
    for (const char *at = expected; *at != '\0'; at++) {
        rk_buf_append_byte(&fixture.text, *at == '\'' ? '"' : (uint8_t)*at);
    }
    const char *result = fixture_merge();
    ck_assert_msg(rk_bytes_has_prefix(bytes_of(result), rk_buf_bytes(&fixture.text)) &&
                      (!is_document || strlen(result) == fixture.text.size),
                  "expected %s, got %s", expected, result);
}

static const struct example merges[] = {
    {"{'a':{'x':1,'y':3,'z':4},'b':5}", {"1.yaml=a: {x: 1, y: 2}", "2.yml=a: {y: 3, z: 4}\nb: 5"}},
    {"{'hosts':['db']}", {"1.yaml=hosts: [a, b, localhost]", "2.json={\"hosts\": [\"db\"]}"}},
    {"{'a':{},'c':3}", {"1.yaml={a: {x: 1}, b: 2, c: 3}", "2.yaml={a: {x: null}, b: ~, d: null}"}},
    {"{'a':{'y':2}}", {"1.yaml=a: {x: 1}", "2.yaml=a: 5", "3.yaml=a: {y: 2}"}},
    {"{'a':{'y':2}}", {"1.yaml=a: {x: 1}", "2.yaml=a: null", "3.yaml=a: {y: 2, z: null}"}},
    {"{'a':[null,{'b':null,'c':1}]}", {"1.yaml=a: [~, {c: 1, b: null}]\nb:"}},
    {"{'':1,'B':2,'a':3,'aa':4,'b':5,'\u00e9':6}",
     {"1.yaml={b: 5, \u00e9: 6, aa: 4, a: 3, B: 2, '': 1}"}},
    {"{'a':'<\\'\\\\\\n\\u0000\\u001f>'}", {"1.yaml=a: \"<\\\"\\\\\\n\\0\\x1f>\""}},
    {"{'a':[1.10,18446744073709551617,-0,1E+400,5,0.5,-5.0,1.0e3,4096,8,0]}",
     {"1.yaml=a: [1.10, 18446744073709551617, -0, 1E+400, +5, .5, -5., 1.e3, 0x1000, 0o10, 0x0]"}},
    {"{'a':true,'b':false,'c':'no'}", {"1.yaml={a: True, b: FALSE, c: no}"}},
    {"{'a':1}", {"1.yaml=a: .inf", "2.yaml=a: 1"}},
    {"{'a':{'k':1},'b':{'k':1,'m':2}}", {"1.yaml=a: &x {k: 1}\nb: *x", "2.yaml=b: {m: 2}"}},
    {"{'a':{'b':1},'a.b':2}", {"1.yaml=a: {b: 1}", "2.yaml=a.b: 2"}},
    {"{'DB_URL':'x y','a.b':'1'}", {"1.env=DB_URL='x y'\na.b=1"}},
    {"{'db':{'pool':5,'url':'u'}}", {"1.yaml=db: {pool: 5, url: x}", "2.properties=db.url=u"}},
    {"{'l':['a',{'n':'b'},['c']],'m':{'x.y':'d'}}",
     {"1.yaml=l: [1, 2, 3, 4]", "2.properties=l[2][0]=c\nl[1].n=b\nm[x.y]=d\nl[0]=a"}},
    {"{'l':['0','1','2','3','4','5','6','7','8','9','10']}",
     {"1.properties=l[10]=10\nl[9]=9\nl[8]=8\nl[7]=7\nl[6]=6\nl[5]=5\nl[4]=4\nl[3]=3\nl[2]=2\n"
      "l[1]=1\nl[0]=0"}},
    {"{'a.b':'','db':{'0':'null','url':'u\\n'},'db-2':'x'}",
     {"s/db/url=u\n", "s/db/=", "s/db-2=x", "s/a.b=", "s/db/0=null"}},
    {"{'a':1}", {"?0.yaml", "1.yaml=a: 1", "?s/", "?2.yaml=\n", "3.env=# none yet"}},
    {"{}", {"?1.yaml"}},
};

START_TEST(layers_are_merged)
{
    merge_check(merges[_i].items, merges[_i].expected);
}
END_TEST

static const struct example faults[] = {
    {"missing-layer: 2.yaml: the key does not exist", {"1.yaml=a: 1", "2.yaml", "3.yaml"}},
    {"missing-layer: s/: the folder has no keys", {"1.yaml=a: 1", "s/=", "s/sub/="}},
    {"missing-layer: 2.env: the key is empty", {"1.yaml=a: 1", "2.env="}},
    {"missing-layer: 1.yaml: the key is empty", {"1.yaml=\xef\xbb\xbf---\r\n"}},
    {"syntax: 2.json: line 2, column 6: invalid JSON", {"1.yaml=a: 1", "?2.json={\n\"a\": }"}},
    {"syntax: 1.yaml: line 1, column 1: a layer must be an object", {"1.yaml=- a"}},
    {"syntax: 1.json: line 1, column 1: a layer must be an object", {"1.json=null"}},
    {"syntax: 1.yaml: line 1, column 1: inside brackets, quote", {"1.yaml=a: [?x]"}},
    {"syntax: 1.yaml: line 1, column 1: the name of an anchor", {"1.yaml=a: &x:y"}},
    {"syntax: 1.txt: the name must end with", {"1.txt=a: 1"}},
    {"syntax: 1.yaml: line 2, column 8: /b/1: JSON has no infinity", {"1.yaml=a: 1\nb: [1, .nan]"}},
    {"syntax: 1.yaml: line 1, column 7: /mode: a number with a leading zero",
     {"1.yaml=mode: 0644"}},
    {"syntax: 2.yaml: line 1, column 1: /db: the value is missing",
     {"1.yaml=db: {url: x}", "2.yaml=db:\n#  url: y"}},
    {"syntax: 1.properties: line 3, column 1: 'a' conflicts with 'a.b': a setting cannot have both",
     {"1.properties=a.b=2\nc=3\na=1"}},
    {"syntax: 1.properties: line 2, column 1: 'a.b' conflicts with 'a[0]': a setting cannot be "
     "both",
     {"1.properties=a[0]=1\na.b=2"}},
    {"syntax: 1.properties: line 2, column 1: 'a[b]' conflicts with 'a.b': both name",
     {"1.properties=a.b=1\na[b]=2"}},
    {"syntax: 1.properties: line 2, column 1: 'a[2]' skips an index",
     {"1.properties=a[0]=1\na[2]=2"}},
    {"syntax: 1.properties: line 1, column 1: '[0]' needs the name", {"1.properties=[0]=1"}},
    {"syntax: 1.properties: line 1, column 1: 'a[]' has invalid brackets", {"1.properties=a[]=1"}},
    {"syntax: 1.properties: line 1, column 1: 'a[0' has invalid brackets", {"1.properties=a[0=1"}},
    {"syntax: 1.properties: line 1, column 1: 'a[0]b' has invalid", {"1.properties=a[0]b=1"}},
    {"syntax: 1.properties: line 1, column 1: 'a..b' has an empty name", {"1.properties=a..b=1"}},
    {"syntax: 1.properties: line 1, column 1: 'a.' has an empty name", {"1.properties=a.=1"}},
    {"syntax: s/db/url: 'db/url' conflicts with 'db'", {"s/db=1", "s/db-x=2", "s/db/url=3"}},
    {"syntax: s/a//b: 'a//b' has an empty name", {"s/a//b=1"}},
    {"syntax: s/a/: a key that ends with a slash must be empty", {"s/a/=1"}},
    {"syntax: s/b: the value is not UTF-8", {"s/a=1", "s/b=\xff"}},
    {"syntax: s/\\u00ff: the name is not UTF-8", {"s/\xff=1"}},
};

START_TEST(fault_names_the_key_and_the_cause)
{
    merge_check(faults[_i].items, faults[_i].expected);
}
END_TEST

#define INTEGER "{type: integer}"

static const struct schema_example conversions[] = {
    {"{'b':true,'i':5432,'l':[1],'m':[],'n':1.50,'o':{'a':null,'b':'1'},'s':'1','z':null}",
     {"1.properties=b=TRUE\nn=1.50\ns=1\nl=[1]\nm=\nz=null\no={\"b\":\"1\",\"a\":null}",
      "s/i=5432\n"},
     "properties: {b: {type: boolean}, i: " INTEGER ", n: {type: number}, s: {type: string},"
     " l: {type: array}, m: {type: array}, o: {type: object}, z: {type: [integer, 'null']}}"},
    {"{'A':1,'B':'2'}", {"1.env=A=1\nB=2"}, "properties: {A: " INTEGER "}"},
    {"{'a':'1'}", {"s/a=1"}, "properties: {a: {type: [integer, string]}}"},
    {"{'a':{'b':1}}",
     {"s/a/b=1"},
     "{$ref: '#/$defs/x', $defs: {x: {additionalProperties: {anyOf: [" INTEGER
     ", {type: object, $ref: '#/$defs/x'}]}}}}"},
    {"{'a':'1','n1':2,'x':true}",
     {"1.env=a=1\nn1=2\nx=true"},
     "{properties: {a: {}}, patternProperties: {^n: " INTEGER
     "}, additionalProperties: {type: boolean}}"},
    {"{'l':[{'p':1},{'p':2}]}",
     {"1.properties=l[0].p=1\nl[1].p=2"},
     "properties: {l: {items: {properties: {p: " INTEGER "}}}}"},
    {"{'l':['1',2]}",
     {"1.properties=l[0]=1\nl[1]=2"},
     "properties: {l: {prefixItems: [{}], items: " INTEGER "}}"},
    {"{'l':[1,true]}",
     {"1.properties=l[0]=1\nl[1]=true"},
     "properties: {l: {items: [" INTEGER "], additionalItems: {type: boolean}}}"},
    {"{'a':1}", {"s/a=1"}, "allOf: [{}, {properties: {a: " INTEGER "}}]"},
    {"{'a':1}", {"s/a=1"}, "oneOf: [{type: 'null'}, {properties: {a: " INTEGER "}}]"},
    {"{'a':'1'}", {"s/a=1"}, "anyOf: [{properties: {a: " INTEGER "}}, {required: [a]}]"},
    {"{'a':5,'b':'auto','c':'7'}",
     {"1.env=a=5\nb=auto\nc=7"},
     "additionalProperties: {oneOf: [" INTEGER ", {enum: [auto, '7']}]}"},
    {"{'a':1,'b':'2'}",
     {"1.env=a=1\nb=2"},
     "{if: {required: [x]}, then: {additionalProperties: " INTEGER
     "}, else: {properties: {a: " INTEGER "}}}"},
    {"schema: 1.yaml: line 1, column 4: /a: expected integer, found string",
     {"1.yaml=a: '1'"},
     "properties: {a: " INTEGER "}"},
    {"schema: s/a/b: /a/b: expected integer, found string",
     {"s/a/a=1", "s/a/b=007", "s/a/c=2"},
     "properties: {a: {additionalProperties: " INTEGER "}}"},
    {"schema: s/a: /a: expected integer, found string",
     {"s/a=true"},
     "properties: {a: " INTEGER "}"},
    {"schema: 1.env: line 2, column 1: /l/1: expected integer",
     {"1.env=a=1\nl=[1,true]"},
     "properties: {l: {type: array, items: " INTEGER "}}"},
    {"schema: 2.yaml: line 3, column 3: /z/1: must be at most 5",
     {"1.yaml=a: \u20ac\u20ac\u20ac\nz: [1]", "2.yaml=z:\n- 5\n- 6\n- 4", "3.yaml=b: 1"},
     "properties: {z: {items: {maximum: 5}}}"},
    {"schema: 1.yaml: line 2, column 1: /prot: the property 'prot' is not allowed",
     {"1.yaml=a: 1\nprot: 1", "2.yaml=a: 2"},
     "{properties: {a: {}}, additionalProperties: false}"},
    {"schema: the required property 'a' is missing",
     {"1.yaml=a: 1", "2.yaml=a: null"},
     "required: [a]"},
    {"schema: cannot compile", {"1.yaml=a: 1"}, "type: 5"},
};

START_TEST(schema_converts_untyped_strings_and_validates)
{
    fixture.definition.schema = bytes_of(conversions[_i].schema);
    merge_check(conversions[_i].items, conversions[_i].expected);
}
END_TEST

START_TEST(schemas_of_one_size_are_not_confused)
{
    char schema[] = "properties: {a: {maximum: 5}}";

    fixture_load((const char *[]){"1.yaml=a: 5", NULL});
    fixture.definition.schema = bytes_of(schema);
    ck_assert_str_eq(fixture_merge(), "{\"a\":5}");
    *strchr(schema, '5') = '4';
    ck_assert_ptr_nonnull(strstr(fixture_merge(), "must be at most 4"));
}
END_TEST

START_TEST(profile_follows_the_common_settings_of_its_own_file)
{
    static const char *const cases[][2] = {
        {"", "{\"a\":1,\"b\":1,\"c\":\"2\"}"},
        {"dev", "{\"a\":\"dev\",\"b\":1,\"c\":\"2\"}"},
        {"prod", "{\"a\":\"prod\",\"c\":\"2\",\"d\":{\"e\":\"prod\"}}"},
    };

    fixture_load((const char *[]){
        "1.yaml={a: 1, b: 1, c: 1}\n---\n{spring.config.activate.on-profile: dev, a: dev}\n---\n"
        "{spring.config.activate.on-profile: prod, a: prod, b: null, c: prod}",
        "2.properties=c=2\n#---\nspring.config.activate.on-profile=prod\nd.e=prod", NULL});
    fixture.definition.profile = bytes_of(cases[_i][0]);
    ck_assert_str_eq(fixture_merge(), cases[_i][1]);
}
END_TEST

/* ---- limits ---- */

static void text_repeat(const char *part, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        rk_buf_append_text(&fixture.text, part);
    }
}

static void text_put(const char *key)
{
    fixture_put(key, rk_buf_bytes(&fixture.text));
    rk_buf_reset(&fixture.text);
}

START_TEST(document_may_have_exactly_the_maximum_size)
{
    fixture_layer("s/");
    text_repeat("x", SM_APP_DOCUMENT_SIZE_MAX - (uint32_t)strlen("{'a':''}") + (uint32_t)_i);
    text_put("s/a");
    const char *result = fixture_merge();
    if (_i == 0) {
        ck_assert_uint_eq(fixture.merge.document.size, SM_APP_DOCUMENT_SIZE_MAX);
    } else {
        ck_assert_str_eq(result, "limit: the merged document is larger than 512 KiB");
    }
}
END_TEST

START_TEST(dense_file_of_the_maximum_size_fits_the_work_limit)
{
    static const char *const formats[][3] = {{"1.yaml", "s", ":\n  port: 8080\n"},
                                             {"1.properties", "s", ".port=8080\n"}};

    for (uint32_t i = 0; i < 22000; i++) {
        rk_buf_append_text(&fixture.text, formats[_i][1]);
        rk_buf_append_u64(&fixture.text, 10000 + i);
        rk_buf_append_text(&fixture.text, formats[_i][2]);
    }
    text_put(formats[_i][0]);
    fixture_layer(formats[_i][0]);
    fixture.definition.schema = bytes_of("additionalProperties: {properties: {port: " INTEGER "}}");
    (void)fixture_merge();
    ck_assert_str_eq(fixture.merge.detail, "");
    ck_assert_uint_gt(fixture.merge.document.size, 490 << 10);
}
END_TEST

START_TEST(work_is_limited_for_all_layers_together)
{
    static char names[SM_APP_LAYERS_MAX][16];

    for (uint32_t i = 0; i < SM_APP_LAYERS_MAX; i++) {
        (void)snprintf(names[i], sizeof(names[i]), "%u.env", i);
        text_repeat("################################", 16000);
        text_put(names[i]);
        fixture_layer(names[i]);
    }
    ck_assert_ptr_nonnull(strstr(fixture_merge(), "within the work limit"));
    ck_assert_int_eq(fixture.merge.fault, SM_APP_LIMIT);
}
END_TEST

START_TEST(nesting_is_limited)
{
    const bool is_converted = _i >= 2;
    const uint32_t levels = (is_converted ? 63 : 64) + (uint32_t)_i % 2;

    text_repeat("a.", levels - 1);
    text_repeat("a=[]", 1);
    text_put("1.properties");
    fixture_layer("1.properties");
    fixture.definition.schema =
        bytes_of(is_converted ? "{type: [object, array], additionalProperties: {$ref: '#'}}" : "");
    ck_assert_int_eq(strstr(fixture_merge(), "more than 64 levels") != NULL, _i % 2 == 1);
    ck_assert_int_eq(fixture.merge.fault, _i % 2 == 1 ? SM_APP_SYNTAX : SM_APP_OK);
}
END_TEST

/* The flat formats and the explanation repeat the long name for each setting below it. */
START_TEST(full_names_are_limited)
{
    text_repeat("{\"", 1);
    text_repeat("n", 100000);
    text_repeat("\":[", 1);
    text_repeat("1,", 100);
    text_repeat("1]}", 1);
    text_put("1.json");
    fixture_layer("1.json");
    ck_assert_ptr_nonnull(strstr(fixture_merge(), "limit: the full names"));
}
END_TEST

/* ---- comparison with the algorithm of RFC 7396 ---- */

static json_t *random_value(struct rk_prng *prng, uint32_t depth)
{
    const uint64_t kind = depth == 0  ? 0
                          : depth > 3 ? 4 + rk_prng_below(prng, 2)
                                      : rk_prng_below(prng, 6);

    if (kind >= 4) {
        return kind == 4 ? json_null() : json_integer((json_int_t)rk_prng_below(prng, 1000));
    }
    json_t *parent = kind == 3 ? json_array() : json_object();
    for (uint64_t count = rk_prng_below(prng, 4); count > 0; count--) {
        const char *name = (const char *[]){"a", "b", "ab"}[rk_prng_below(prng, 3)];
        json_t *child = random_value(prng, depth + 1);
        (void)(kind == 3 ? json_array_append_new(parent, child)
                         : json_object_set_new(parent, name, child));
    }
    return parent;
}

/* Returns a new reference. `target` may be NULL. */
static json_t *merge_patch(json_t *target, json_t *patch)
{
    const char *name = NULL;
    json_t *value = NULL;

    if (!json_is_object(patch)) {
        return json_incref(patch);
    }
    json_t *result = json_is_object(target) ? json_copy(target) : json_object();
    json_object_foreach(patch, name, value)
    {
        (void)(json_is_null(value)
                   ? json_object_del(result, name)
                   : json_object_set_new(result, name,
                                         merge_patch(json_object_get(result, name), value)));
    }
    return result;
}

START_TEST(random_layers_merge_as_in_rfc_7396)
{
    static const char *const names[] = {"1.json", "2.yaml", "3.json", "4.yaml"};
    struct rk_prng prng;

    rk_prng_seed(&prng, 7396);
    for (uint32_t round = 0; round < 500; round++) {
        json_t *expected = json_object();
        fixture.definition.layers.count = 0;
        for (int i = 0; i < COUNT(names); i++) {
            json_t *patch = random_value(&prng, 0);
            json_t *target = expected;
            char *text = json_dumps(patch, 0);
            fixture_put(names[i], bytes_of(text));
            fixture_layer(names[i]);
            expected = merge_patch(target, patch);
            free(text);
            json_decref(patch);
            json_decref(target);
        }
        char *text = json_dumps(expected, JSON_COMPACT | JSON_SORT_KEYS);
        ck_assert_str_eq(fixture_merge(), text);
        free(text);
        json_decref(expected);
    }
}
END_TEST

TEST_SUITE(merge)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_loop_test(tcase, layers_are_merged, 0, COUNT(merges));
    tcase_add_loop_test(tcase, fault_names_the_key_and_the_cause, 0, COUNT(faults));
    tcase_add_loop_test(tcase, schema_converts_untyped_strings_and_validates, 0,
                        COUNT(conversions));
    tcase_add_test(tcase, schemas_of_one_size_are_not_confused);
    tcase_add_loop_test(tcase, profile_follows_the_common_settings_of_its_own_file, 0, 3);
    tcase_add_loop_test(tcase, document_may_have_exactly_the_maximum_size, 0, 2);
    tcase_add_loop_test(tcase, dense_file_of_the_maximum_size_fits_the_work_limit, 0, 2);
    tcase_add_test(tcase, work_is_limited_for_all_layers_together);
    tcase_add_loop_test(tcase, nesting_is_limited, 0, 4);
    tcase_add_test(tcase, full_names_are_limited);
    tcase_add_test(tcase, random_layers_merge_as_in_rfc_7396);
}
