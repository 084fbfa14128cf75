/* Edge cases of the rule syntax, and validation of compiled rules, records, rows and ACL commands. */
#include <stdio.h>

#include "acl/store.h"
#include "base/heap.h"
#include "statemachine/command.h"
#include "statemachine/image/image.h"
#include "support/run.h"

#define BYTES(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}

/* Returns a copy of the exact size, so that AddressSanitizer detects a read past its end. */
static struct rk_bytes exact_copy(const void *data, size_t size)
{
    static uint8_t *copy;

    rk_heap_free(copy);
    copy = rk_heap_alloc(size + 1);
    return (struct rk_bytes){.data = memcpy(copy + 1, data, size), .size = (uint32_t)size};
}

/* Returns the compiled rules in a short notation, or the line and the reason of the error. */
static const char *compile(const char *text, size_t size)
{
    static char shown[512];
    struct acl_fault fault;
    struct rk_buf compiled;
    int at = 0;

    rk_buf_init(&compiled, ACL_COMPILED_SIZE_MAX);
    shown[0] = '\0';
    if (!acl_compile(exact_copy(text, size), &compiled, &fault)) {
        (void)snprintf(shown, sizeof(shown), "%u: %s", fault.line, fault.reason);
    }
    const struct rk_bytes rules = rk_buf_bytes(&compiled);
    ck_assert(acl_rules_are_legal(rules) && (rules.size == 0) == (acl_rules_count(rules) == 0));
    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        const struct acl_rule rule = acl_rule_at(rules, i);
        at += snprintf(shown + at, sizeof(shown) - (size_t)at, "%s:%.*s%s=%s ",
                       acl_resource_text(rule.resource), (int)rule.name.size,
                       (const char *)rule.name.data, rule.is_prefix ? "*" : "",
                       acl_level_text(rule.level));
    }
    rk_buf_done(&compiled);
    return shown;
}

#define BAD_STRING "1: unterminated string, or invalid escape or character in a string"
#define BAD_WORD   "1: expected a word or a string"
#define BAD_LEVEL  "1: expected \"read\", \"write\", \"deny\" or (for key rules only) \"list\""
#define BAD_RESOURCE                                                                        \
    "1: expected key, session, service, node, agent, event, query or app, with or without " \
    "_prefix; "                                                                             \
    "or acl, operator or keyring"

static const char *const texts[][2] = {
    {"", ""},
    {" \t\n", ""},
    {"{}", ""},
    {"# only a comment", ""},
    {"/**/acl/***/=/* / */read//", "acl:=read "},
    {"#\racl=read #\n,keyring=deny", "acl:=read keyring:=deny "},
    {"/*/ acl=read", BAD_WORD},
    {"key azAZ09_- {policy=list}", "key:azAZ09_-=list "},
    {"key \"a\\\"\\\\\" {policy=read}", "key:a\"\\=read "},
    {"key {a {policy=read} b {policy=deny}}", "key:a=read key:b=deny "},
    {"key a {policy=deny policy=read} key b {policy=read policy=write}", "key:a=deny key:b=write "},
    {"key a {policy=read} key a {policy=deny} key a {policy=write}", "key:a=deny "},
    {"key {a {policy=deny} b {policy=read}}", "key:a=deny key:b=read "},
    {"key \"/\" {policy=read}", "1: a key name in a rule must not begin with /"},
    {"node \"/\" {policy=read}", "node:/=read "},
    {"key AZ {policy=read} query AZ {policy=read} query_prefix \"@AZ[\" {policy=deny} query B "
     "{policy=read}",
     "key:AZ=read query:az=read query:b=read query:@az[*=deny "},
    {"service a {intentions=write policy=read}", "service:a=read "},
    {"key a {policy=Read} key b {policy=\"LIST\"} operator=wRITE",
     "key:a=read key:b=list operator:=write "},
    {"Key_Prefix A {Policy=Deny} key_prefix A {policy=write}", "key:A*=deny "},
    {"{\"ACL\":\"Write\"}", "acl:=write "},
    {"node a {policy=List}", BAD_LEVEL},
    {"identity a {policy=write intentions=read}", ""},
    {"identity_prefix a {policy=deny} service a {policy=read} identity a {policy=write} acl=read",
     "service:a=read acl:=read "},
    {"{\"identity\":{\"a\":{\"policy\":\"read\"},\"b\":{\"policy\":\"read\"}},\"acl\":\"read\"}",
     "acl:=read "},
    {"identity a {policy=list}", BAD_LEVEL},
    {"identity a {}", "1: the rule has no policy"},
    {"service a {other=write policy=read}", "1: expected policy"},
    {"node a {intentions=write policy=read}", "1: expected policy"},
    {"key a {policy read}", "1: expected ="},
    {"key a {policy=}", BAD_WORD},
    {"key a {=read}", BAD_WORD},
    {"key a {policy=\"\"}", BAD_LEVEL},
    {"acl=reads", BAD_LEVEL},
    {"acl=}", BAD_WORD},
    {"acl=", "1: unexpected end of input inside a rule"},
    {"key_prefiz a {policy=read}", BAD_RESOURCE},
    {"\"\\x\" a {policy=read}", BAD_STRING},
    {"key \"\\x\" {policy=read}", BAD_STRING},
    {"key a {\"\\x\"=read}", BAD_STRING},
    {"key a {policy=\"\\x\"}", BAD_STRING},
    {"acl=\"\\", BAD_STRING},
    {"{\"acl\":\"read\",\"mesh\":\"write\"}", "acl:=read mesh:=write "},
    {"{\"keys\":{},\"acl\":\"read\"}", BAD_RESOURCE},
    {"{\"acl\":\"all\"}", BAD_LEVEL},
    {"{\"key\":{\"a\":{}}}", "1: the rule has no policy"},
    {"{\"key\":{\"/\":{\"policy\":\"read\"}}}", "1: a key name in a rule must not begin with /"},
    {"{\"key\":{\"a\":{\"policy\":\"read\",\"x\":1}}}", "1: expected policy"},
    {"{\"key\":[1,{}]}", "1: expected an object"},
    {"{\"key\":[{\"a\":{\"policy\":\"read\"}},{\"b\":{\"policy\":\"deny\"}}]}",
     "key:a=read key:b=deny "},
};

START_TEST(text_compiles_to_the_expected_rules_or_error)
{
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        const char *shown = compile(texts[i][0], strlen(texts[i][0]));
        ck_assert_msg(strcmp(shown, texts[i][1]) == 0, "%s: %s", texts[i][0], shown);
    }
}
END_TEST

START_TEST(every_truncated_rule_is_an_error)
{
    const char *text = _i == 0 ? "key /* c */ \"a\\\"\" # d\n= { policy = read }"
                               : "{\"key\":{\"a\":{\"policy\":\"read\"}}}";

    for (size_t size = 1; size < strlen(text); size++) {
        const char *shown = compile(text, size);
        ck_assert_msg((shown[0] == '1' || shown[0] == '2') && strstr(shown, "null") == NULL,
                      "%zu bytes: %s", size, shown);
    }
}
END_TEST

START_TEST(bare_word_ends_at_any_other_character)
{
    for (const char *other = "@[`/:.^"; *other != '\0'; other++) {
        char text[] = "key a? {policy=read}";
        text[5] = *other;
        ck_assert_str_eq(compile(text, strlen(text)), "1: expected a name and then {");
    }
}
END_TEST

START_TEST(text_has_at_most_32768_bytes)
{
    static char text[ACL_TEXT_SIZE_MAX + 1];

    memset(text, ' ', sizeof(text));
    ck_assert_str_eq(compile(text, ACL_TEXT_SIZE_MAX), "");
    ck_assert_str_eq(compile(text, sizeof(text)), "1: rules have at most 32768 bytes");
}
END_TEST

/* clang-format off */
static const struct rk_bytes invalid_rules[] = {
    BYTES("\0"), BYTES("\0\0"), BYTES("\4\0"), BYTES("\2\0x"),
    BYTES("\4\0\6\0" "\0\0"),                       /* shorter than a rule's head */
    BYTES("\4\0\10\0" "\0\0\1"),                    /* ends after the data */
    BYTES("\4\0\7\0" "\0\0\1x"),                    /* trailing byte */
    BYTES("\4\0\7\0" "\16\0\1"),                    /* resource */
    BYTES("\4\0\7\0" "\0\0\0"), BYTES("\4\0\7\0" "\0\0\5"), /* level */
    BYTES("\6\0\11\0\14\0" "\0\0\1" "\0\0\3"),      /* duplicate */
    BYTES("\6\0\11\0\14\0" "\1\0\1" "\0\1\1"),      /* order */
    BYTES("\10\0\13\0\16\0\21\0" "\0\0\1" "\2\0\1" "\1\0\1"),
};
/* clang-format on */

START_TEST(invalid_compiled_rules_are_rejected)
{
    ck_assert(acl_rules_are_legal(exact_copy((uint8_t[]){2, 0}, 2)));
    ck_assert(
        acl_rules_are_legal(exact_copy((uint8_t[]){6, 0, 9, 0, 12, 0, 0, 0, 1, 11, 0, 4}, 12)));
    for (size_t i = 0; i < sizeof(invalid_rules) / sizeof(invalid_rules[0]); i++) {
        ck_assert_msg(
            !acl_rules_are_legal(exact_copy(invalid_rules[i].data, invalid_rules[i].size)),
            "case %zu", i);
    }
}
END_TEST

START_TEST(compiled_policy_has_at_most_1024_rules)
{
    static struct acl_rule rules[ACL_RULES_MAX + 1];
    static uint8_t names[ACL_RULES_MAX + 1][2];
    struct rk_buf compiled;

    for (uint32_t i = 0; i <= ACL_RULES_MAX; i++) {
        names[i][0] = (uint8_t)(i >> 8);
        names[i][1] = (uint8_t)i;
        rules[i] = (struct acl_rule){.level = ACL_READ, .name = {.data = names[i], .size = 2}};
    }
    rk_buf_init(&compiled, ACL_COMPILED_SIZE_MAX);
    acl_rules_write(rules, ACL_RULES_MAX + (uint32_t)_i, &compiled);
    ck_assert(acl_rules_are_legal(rk_buf_bytes(&compiled)) == (_i == 0));
    rk_buf_done(&compiled);
}
END_TEST

static const struct {
    enum acl_table table;
    uint32_t sizes[ACL_FIELDS_COUNT];
    bool is_valid;
} records[] = {
    {ACL_TOKENS, {128, 0, 32 * 16}, true},
    {ACL_TOKENS, {129}, false},
    {ACL_TOKENS, {0, 0, 33 * 16}, false},
    {ACL_TOKENS, {0, 0, 17}, false},
    {ACL_POLICIES, {0, 0, 17}, true},
    {ACL_POLICIES, {0, 0, 0, 1}, false},
    {ACL_POLICIES, {0, 40960, 40960 - 12}, true},
    {ACL_POLICIES, {0, 40960, 40960 - 11}, false},
    {(enum acl_table)'x', {0}, false},
};

START_TEST(record_fields_are_validated)
{
    static const uint8_t zeros[40960];
    struct acl_item item = {.table = records[_i].table};
    struct rk_buf record;

    for (uint32_t i = 0; i < ACL_FIELDS_COUNT; i++) {
        item.fields[i] = (struct rk_bytes){.data = zeros, .size = records[_i].sizes[i]};
    }
    rk_buf_init(&record, 2 * ACL_RECORD_SIZE_MAX);
    acl_record_write(&item, &record);
    ck_assert(acl_record_read(rk_buf_bytes(&record), &item) == records[_i].is_valid);
    rk_buf_done(&record);
}
END_TEST

/* clang-format off */
#define ID    "0123456789abcdef"
#define EMPTY "\0\0\0\0\0\0\0\0\0\0\0\0" /* a record of six empty fields */

static const struct {
    struct rk_bytes key;
    struct rk_bytes value;
    bool is_valid;
} rows[] = {
    {BYTES("ab"), BYTES(""), true},          {BYTES("ac"), BYTES(""), true},
    {BYTES("bb"), BYTES(""), false},         {BYTES("ax"), BYTES(""), false},
    {BYTES("abx"), BYTES(""), false},        {BYTES("ac"), BYTES("x"), false},
    {BYTES("aTx"), BYTES(ID), true},         {BYTES("aPx"), BYTES(ID), true},
    {BYTES("aPx"), BYTES(ID "x"), false},    {BYTES("aXx"), BYTES(ID), false},
    {BYTES("at" ID), BYTES(EMPTY), true},    {BYTES("ap" ID), BYTES(EMPTY), true},
    {BYTES("at" ID "x"), BYTES(EMPTY), false},
    {BYTES("at" ID), BYTES(EMPTY "\0\0"), false},
    {BYTES("at" ID), BYTES("\0\0"), false},
};

#define NONE   "\0\0\0\0"
#define RECORD "\14\0\0\0" EMPTY
#define BROKEN "\1\0\0\0x"
#define COMMAND(type, table, parts) type "\1\0\0" table ID NONE NONE parts
#define BOOTSTRAP "\46"
#define SET       "\47"
#define DELETE    "\50"
#define GUARDED   "\45\1\0\0" ID

static const struct {
    struct rk_bytes bytes;
    bool is_valid;
} commands[] = {
    {BYTES(COMMAND(BOOTSTRAP, "t", RECORD RECORD)), true},
    {BYTES(COMMAND(BOOTSTRAP, "p", RECORD RECORD)), false},
    {BYTES(COMMAND(BOOTSTRAP, "t", BROKEN RECORD)), false},
    {BYTES(COMMAND(BOOTSTRAP, "t", RECORD BROKEN)), false},
    {BYTES(COMMAND(SET, "p", RECORD NONE)), true},
    {BYTES(COMMAND(SET, "p", RECORD NONE "x")), false},
    {BYTES(COMMAND(SET, "p", RECORD RECORD)), false},
    {BYTES(COMMAND(SET, "p", BROKEN NONE)), false},
    {BYTES(COMMAND(DELETE, "p", NONE NONE)), true},
    {BYTES(COMMAND(DELETE, "q", NONE NONE)), false},
    {BYTES(COMMAND(DELETE, "p", RECORD NONE)), false},
    {BYTES(GUARDED COMMAND(DELETE, "p", NONE NONE)), true},
    {BYTES(GUARDED GUARDED COMMAND(DELETE, "p", NONE NONE)), false},
    {BYTES(GUARDED), false},
};
/* clang-format on */

START_TEST(snapshot_rows_are_validated)
{
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        const struct omap_entry row = {.key = rows[i].key, .value = rows[i].value};
        ck_assert_msg(acl_row_is_legal(&row) == rows[i].is_valid, "case %zu", i);
    }
}
END_TEST

START_TEST(commands_are_validated)
{
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        const struct rk_bytes bytes = exact_copy(commands[i].bytes.data, commands[i].bytes.size);
        struct sm_command command;
        ck_assert_msg((sm_command_decode(bytes, &command) == RK_OK) == commands[i].is_valid,
                      "case %zu", i);
    }
}
END_TEST

/* A restore record with a row whose key is "z", followed by one whose key is `letter`. */
static bool record_shows_tokens(uint8_t record_type, char letter)
{
    const uint8_t body[2 * 41] = {[0] = 1, [40] = 'z', [41] = 1, [81] = (uint8_t)letter};
    const struct sm_command record = {
        .type = SM_COMMAND_RESTORE_RECORD,
        .restore = {
            .id = 1, .number = 1, .record_type = record_type, .body = {body, sizeof(body)}}};
    struct rk_buf bytes;

    rk_buf_init(&bytes, 256);
    sm_command_encode(&record, &bytes);
    const bool shows = sm_command_shows_tokens(rk_buf_bytes(&bytes));
    rk_buf_done(&bytes);
    return shows;
}

START_TEST(log_shows_tokens_by_bootstraps_authorized_writes_and_restored_rows)
{
    ck_assert(sm_command_shows_tokens(exact_copy(BOOTSTRAP, 1)));
    ck_assert(sm_command_shows_tokens(exact_copy(GUARDED, 1)));
    ck_assert(!sm_command_shows_tokens(exact_copy("", 0)));
    ck_assert(!sm_command_shows_tokens(exact_copy(&(uint8_t){SM_COMMAND_KV_PUT}, 1)));
    ck_assert(!sm_command_shows_tokens(exact_copy(&(uint8_t){SM_COMMAND_RESTORE_RECORD}, 1)));
    ck_assert(record_shows_tokens(SM_IMAGE_REGISTRY, ACL_ROW));
    ck_assert(!record_shows_tokens(SM_IMAGE_REGISTRY, 'n'));
    ck_assert(!record_shows_tokens(SM_IMAGE_TTLS, ACL_ROW));
}
END_TEST

TEST_SUITE(acl_formats)
{
    tcase_add_test(tcase, text_compiles_to_the_expected_rules_or_error);
    tcase_add_loop_test(tcase, every_truncated_rule_is_an_error, 0, 2);
    tcase_add_test(tcase, bare_word_ends_at_any_other_character);
    tcase_add_test(tcase, text_has_at_most_32768_bytes);
    tcase_add_test(tcase, invalid_compiled_rules_are_rejected);
    tcase_add_loop_test(tcase, compiled_policy_has_at_most_1024_rules, 0, 2);
    tcase_add_loop_test(tcase, record_fields_are_validated, 0,
                        sizeof(records) / sizeof(records[0]));
    tcase_add_test(tcase, snapshot_rows_are_validated);
    tcase_add_test(tcase, commands_are_validated);
    tcase_add_test(tcase, log_shows_tokens_by_bootstraps_authorized_writes_and_restored_rows);
}
