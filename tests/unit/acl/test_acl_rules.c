/* ACL rules: syntax, compiled encoding and precedence. */
#include <stdio.h>

#include "acl/rights.h"
#include "base/prng.h"
#include "support/bytes.h"
#include "support/run.h"

static struct acl_fault fault;

/* The result is valid until `slot` is reused. A compile error is stored in `fault`. */
static struct rk_bytes compile(uint32_t slot, const char *text)
{
    static uint8_t rooms[2][ACL_COMPILED_SIZE_MAX];
    struct rk_buf buf;

    rk_buf_init(&buf, ACL_COMPILED_SIZE_MAX);
    rk_buf_lend(&buf, rooms[slot], ACL_COMPILED_SIZE_MAX);
    const bool is_compiled = acl_compile(bytes_of(text), &buf, &fault);
    ck_assert(is_compiled == (fault.reason == NULL));
    return rk_buf_bytes(&buf);
}

static const char *const spellings[] = {
    "key_prefix \"a/\" { policy = \"write\" } operator = \"read\"",
    "operator=\"read\" # x\r\n/* key \"\" {} */ key_prefix \"a\\u002f\" {\n policy = \"write\" // "
    "y\n}",
    "key_prefix = { \"a/\" = { policy = \"write\" }, \"a/\" { policy = \"read\" } } operator = "
    "\"read\"",
    " {\"key_prefix\":{\"a/\":{\"policy\":\"write\"}},\"operator\":\"read\"}",
    "{\"operator\":\"read\",\"key_prefix\":[{\"a/\":[{\"policy\":\"write\"}]}]}",
};

START_TEST(every_spelling_has_the_same_bytes)
{
    static const uint8_t golden[] = {6, 0, 11, 0, 14, 0, 0, 1, 3, 'a', '/', 8, 0, 1};
    struct rk_bytes rules = compile(0, spellings[_i]);

    ck_assert_uint_eq(rules.size, sizeof(golden));
    ck_assert_mem_eq(rules.data, golden, sizeof(golden));
    for (; rules.size > 0; rules.size--) {
        ck_assert(acl_rules_are_legal(rules) == (rules.size == sizeof(golden)));
    }
}
END_TEST

static const char *const mistakes[][2] = {
    {"\nkeys \"\" {}", "expected key,"},
    {"\nacl_prefix = \"read\"", "expected key,"},
    {"\nkey \"a\" {}", "no policy"},
    {"key \"a\" {\npolice = \"read\" }", "expected policy"},
    {"\nnode \"a\" { policy = \"list\" }", "for key rules only"},
    {"\noperator \"a\" { policy = \"read\" }", "takes no name"},
    {"\nkey = \"read\"", "a name and then {"},
    {"\nkey \"a { policy = read }", "unterminated string"},
    {"\nkey \"a\" { policy = \"read\"", "end of input inside"},
    {"\n/* key \"a\" { policy = \"deny\" }", "expected a word"},
    {"{\n\"key\":\"read\"}", "expected an object"},
    {"{\n\"operator\":true}", "expected \"read\""},
};

START_TEST(mistake_is_named_with_its_line)
{
    ck_assert_uint_eq(compile(0, mistakes[_i][0]).size, 0);
    ck_assert_uint_eq(fault.line, 2);
    ck_assert_msg(strstr(fault.reason, mistakes[_i][1]) != NULL, "%s", fault.reason);
}
END_TEST

START_TEST(rules_are_bounded)
{
    static char text[ACL_TEXT_SIZE_MAX];
    size_t size = 0;

    for (uint32_t i = 0; i < ACL_RULES_MAX; i++) {
        size += (size_t)snprintf(text + size, sizeof(text) - size, "key k%u {policy=read}", i);
    }
    ck_assert_uint_eq(acl_rules_count(compile(0, text)), ACL_RULES_MAX);
    (void)snprintf(text + size, sizeof(text) - size, "acl=read");
    ck_assert_uint_eq(compile(0, text).size, 0);
}
END_TEST

START_TEST(default_never_grants_acl)
{
    const struct acl_rights rights = {.allows_by_default = true};

    ck_assert(acl_allows(&rights, ACL_OPERATOR, bytes_of(""), ACL_WRITE));
    ck_assert(!acl_allows(&rights, ACL_ACL, bytes_of(""), ACL_READ));
}
END_TEST

/* --- against a model that tries every rule --- */

/* Only the first seven names get rules. The others represent the names in between. */
static const char *const names[] = {"",   "a",   "b",   "aa",  "ab",   "ba",  "aab", "A", "aA",
                                    "bA", "aaA", "abA", "baA", "aabA", "aac", "ac",  "c"};
enum { RULED_COUNT = 7, NAMES_COUNT = sizeof(names) / sizeof(names[0]), DRAWN_COUNT = 6 };
static struct acl_rule drawn[DRAWN_COUNT];

static bool begins(const char *name, struct rk_bytes prefix)
{
    return prefix.size == 0 || strncmp(name, (const char *)prefix.data, prefix.size) == 0;
}

static struct acl_rights draw(struct rk_prng *prng)
{
    char texts[2][256] = {"node_prefix \"\" {policy=write}", ""};

    for (uint32_t i = 0; i < DRAWN_COUNT; i++) {
        const char *name = names[rk_prng_below(prng, RULED_COUNT)];
        drawn[i].name = bytes_of(name);
        drawn[i].is_prefix = rk_prng_below(prng, 3) > 0;
        drawn[i].level = (enum acl_level)(1 + rk_prng_below(prng, 4));
        (void)snprintf(strchr(texts[i % 2], '\0'), 48, "key%s \"%s\" {policy=%s}",
                       drawn[i].is_prefix ? "_prefix" : "", name, acl_level_text(drawn[i].level));
    }
    const struct rk_bytes first = compile(0, texts[0]);
    return (struct acl_rights){.allows_by_default = rk_prng_below(prng, 2) > 0,
                               .count = 2,
                               .rules = {first, compile(1, texts[1])}};
}

static bool model_allows(const struct acl_rights *rights, const char *name, enum acl_level level)
{
    uint32_t best = 0;

    for (const struct acl_rule *rule = drawn; rule < drawn + DRAWN_COUNT; rule++) {
        const uint32_t score = (rule->is_prefix ? rule->name.size : 9) * 10 + rule->level;
        if (begins(name, rule->name) && (rule->is_prefix || name[rule->name.size] == '\0') &&
            score > best) {
            best = score;
        }
    }
    return best == 0 ? rights->allows_by_default : best % 10 != ACL_DENY && best % 10 >= level;
}

static bool agrees(const struct acl_rights *rights, const char *text, enum acl_level level)
{
    const struct rk_bytes name = bytes_of(text);
    bool seen[2] = {false, false};

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        seen[model_allows(rights, names[i], level)] |= begins(names[i], name);
    }
    return acl_allows(rights, ACL_KEY, name, level) == model_allows(rights, text, level) &&
           acl_allows_all(rights, ACL_KEY, name, level) == !seen[0] &&
           acl_allows_some(rights, ACL_KEY, name, level) == seen[1];
}

static bool skips_only_hidden(const struct acl_rights *rights, const char *key)
{
    const struct omap_cut cut = acl_key_range_end(rights, bytes_of(key));
    bool is_good = true;

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        const bool is_skipped = strcmp(names[i], key) > 0 &&
                                (omap_bytes_compare(bytes_of(names[i]), cut.key) < 0 ||
                                 (cut.side == OMAP_AFTER_PREFIX && begins(names[i], cut.key)));
        is_good = is_good && !(is_skipped && model_allows(rights, names[i], ACL_READ) !=
                                                 model_allows(rights, key, ACL_READ));
    }
    return is_good;
}

START_TEST(exact_counts_then_the_longest_prefix_then_the_strongest_level)
{
    struct rk_prng prng;

    rk_prng_seed(&prng, 1);
    for (uint32_t round = 0; round < 500; round++) {
        const struct acl_rights rights = draw(&prng);
        uint32_t i = 0;
        while (i < NAMES_COUNT && agrees(&rights, names[i], ACL_READ) &&
               agrees(&rights, names[i], ACL_WRITE) && skips_only_hidden(&rights, names[i])) {
            i++;
        }
        ck_assert_msg(i == NAMES_COUNT, "round %u, name %u", round, i);
    }
}
END_TEST

static void spelling_draw(struct rk_prng *prng, char name[5])
{
    memset(name, 0, 5);
    for (uint64_t i = 0, size = rk_prng_below(prng, 5); i < size; i++) {
        name[i] = "aAbB-_"[rk_prng_below(prng, 6)];
    }
}

static struct acl_rule scan_any_case(struct rk_bytes rules, struct acl_rule wanted)
{
    struct acl_rule best = {.level = ACL_NO_RULE};

    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        const struct acl_rule rule = acl_rule_at(rules, i);
        if (rule.resource == wanted.resource && rule.is_prefix == wanted.is_prefix &&
            (rule.is_prefix || rule.name.size == wanted.name.size) &&
            strncasecmp((const char *)rule.name.data, (const char *)wanted.name.data,
                        rule.name.size) == 0 &&
            rule.name.size * 10 + rule.level > best.name.size * 10 + best.level) {
            best = rule;
        }
    }
    return best;
}

START_TEST(search_without_case_finds_what_a_scan_finds)
{
    static const char *const forms[] = {"session", "service", "service_prefix", "node"};
    static const char *const levels[] = {"read", "write", "deny"};
    char text[4096] = "";
    char name[5];
    struct rk_prng prng;

    rk_prng_seed(&prng, (uint64_t)_i);
    for (int i = 0; i < 10 * _i; i++) {
        spelling_draw(&prng, name);
        (void)snprintf(strchr(text, '\0'), 48, "%s \"%s\" {policy=%s}",
                       forms[rk_prng_below(&prng, 4)], name, levels[rk_prng_below(&prng, 3)]);
    }
    const struct rk_bytes rules = compile(0, text);
    for (int i = 0; i < 2000; i++) {
        struct acl_rule found;
        spelling_draw(&prng, name);
        const struct acl_rule wanted = {
            .resource = ACL_SERVICE, .is_prefix = i % 2 == 0, .name = bytes_of(name)};
        const struct acl_rule best = scan_any_case(rules, wanted);
        ck_assert(acl_rules_match_any_case(rules, wanted, &found) == (best.level != ACL_NO_RULE) &&
                  found.level == best.level && found.name.size == best.name.size);
    }
}
END_TEST

TEST_SUITE(acl_rules)
{
    tcase_add_loop_test(tcase, every_spelling_has_the_same_bytes, 0,
                        sizeof(spellings) / sizeof(spellings[0]));
    tcase_add_loop_test(tcase, mistake_is_named_with_its_line, 0,
                        sizeof(mistakes) / sizeof(mistakes[0]));
    tcase_add_test(tcase, rules_are_bounded);
    tcase_add_loop_test(tcase, search_without_case_finds_what_a_scan_finds, 0, 9);
    tcase_add_test(tcase, default_never_grants_acl);
    tcase_add_test(tcase, exact_counts_then_the_longest_prefix_then_the_strongest_level);
}
