/* Parses the subset of HCL that rules use. Commas count as whitespace. C and shell comments are allowed.
 *
 *     rule  = RESOURCE "=" LEVEL | RESOURCE named | RESOURCE ["="] "{" named* "}"
 *     named = NAME ["="] "{" (ATTRIBUTE "=" VALUE)* "}" */
#include "acl/draft.h"

struct scanner {
    struct acl_draft *draft;
    const uint8_t *at; /* always past any whitespace and comments */
    const uint8_t *end;
};

static bool has(const struct scanner *scanner, const uint8_t *at, const char *text)
{
    return (size_t)(scanner->end - at) >= strlen(text) && memcmp(at, text, strlen(text)) == 0;
}

/* An unterminated comment is not skipped, because it could silently swallow deny rules. */
static const uint8_t *block_comment_end(const struct scanner *scanner)
{
    for (const uint8_t *at = scanner->at + 2; at < scanner->end; at++) {
        if (has(scanner, at, "*/")) {
            return at + 2;
        }
    }
    return scanner->at;
}

static const uint8_t *blank_end(const struct scanner *scanner)
{
    const uint8_t *at = scanner->at;

    if (has(scanner, at, "/*")) {
        return block_comment_end(scanner);
    }
    if (has(scanner, at, "#") || has(scanner, at, "//")) {
        while (at < scanner->end && *at != '\n' && *at != '\r') {
            at++;
        }
    }
    return at < scanner->end && (*at <= ' ' || *at == ',') ? at + 1 : at;
}

static void advance(struct scanner *scanner, const uint8_t *to)
{
    do {
        scanner->at = to;
        to = blank_end(scanner);
    } while (to != scanner->at);
}

static bool take(struct scanner *scanner, const char *sign)
{
    const bool is_there = has(scanner, scanner->at, sign);

    if (is_there) {
        advance(scanner, scanner->at + 1);
    }
    return is_there;
}

static bool expect(struct scanner *scanner, const char *sign, const char *reason)
{
    return take(scanner, sign) ||
           acl_draft_fail(scanner->draft, (struct rk_bytes){.data = scanner->at}, reason);
}

static const uint8_t *string_end(const struct scanner *scanner)
{
    const uint8_t *at = scanner->at + 1;

    while (at < scanner->end && *at != '"') {
        at += *at == '\\' && at + 1 < scanner->end ? 2 : 1;
    }
    return at < scanner->end ? at + 1 : at;
}

static const uint8_t *bare_end(const struct scanner *scanner)
{
    const uint8_t *at = scanner->at;

    while (at < scanner->end && (((*at | 0x20) >= 'a' && (*at | 0x20) <= 'z') ||
                                 (*at >= '0' && *at <= '9') || *at == '_' || *at == '-')) {
        at++;
    }
    return at;
}

static bool word_take(struct scanner *scanner, struct rk_bytes *ret)
{
    const uint8_t *end = has(scanner, scanner->at, "\"") ? string_end(scanner) : bare_end(scanner);

    *ret = (struct rk_bytes){.data = scanner->at, .size = (uint32_t)(end - scanner->at)};
    advance(scanner, end);
    return ret->size > 0 ||
           acl_draft_fail(scanner->draft, *ret,
                          end == scanner->end ? "unexpected end of input inside a rule"
                                              : "expected a word or a string");
}

static bool attribute_parse(struct scanner *scanner)
{
    struct rk_bytes name;
    struct rk_bytes value;

    return word_take(scanner, &name) && expect(scanner, "=", "expected =") &&
           word_take(scanner, &value) && acl_draft_attribute(scanner->draft, name, value);
}

static bool block_parse(struct scanner *scanner, bool (*item_parse)(struct scanner *scanner))
{
    (void)take(scanner, "=");
    bool is_good = expect(scanner, "{", "expected a name and then {");
    while (is_good && !take(scanner, "}")) {
        is_good = item_parse(scanner);
    }
    return is_good;
}

static bool named_parse(struct scanner *scanner)
{
    struct rk_bytes name;

    return word_take(scanner, &name) && acl_draft_name(scanner->draft, name) &&
           block_parse(scanner, attribute_parse) && acl_draft_add(scanner->draft, name);
}

static bool rule_parse(struct scanner *scanner)
{
    struct acl_draft *draft = scanner->draft;
    struct rk_bytes word;

    if (!word_take(scanner, &word) || !acl_draft_resource(draft, word)) {
        return false;
    }
    if (!acl_resource_is_named(draft->open.resource)) {
        return expect(scanner, "=", "expected =: this rule takes no name") &&
               word_take(scanner, &word) && acl_draft_level(draft, word) &&
               acl_draft_add(draft, word);
    }
    const bool is_map = has(scanner, scanner->at, "=") || has(scanner, scanner->at, "{");
    return is_map ? block_parse(scanner, named_parse) : named_parse(scanner);
}

bool acl_hcl_parse(struct acl_draft *draft)
{
    struct scanner scanner = {.draft = draft, .end = draft->text.data + draft->text.size};
    bool is_good = true;

    advance(&scanner, draft->text.data);
    while (is_good && scanner.at < scanner.end) {
        is_good = rule_parse(&scanner);
    }
    return is_good;
}
