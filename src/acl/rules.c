/* The compiled form is empty if there are no rules. Otherwise, in little-endian:
 *
 *     u16 offset of each rule, followed by the end offset
 *     each rule: u8 resource, u8 is_prefix, u8 level, name */
#include "acl/rules.h"

#include "base/ascii.h"
#include "base/le.h"

enum { HEAD_SIZE = 3 };

const char *acl_resource_text(enum acl_resource resource)
{
    static const char *const texts[ACL_RESOURCES_COUNT] = {
        "key", "session",  "service", "node", "agent",   "event", "query",
        "acl", "operator", "keyring", "mesh", "peering", "app",   "app-instance"};

    return texts[resource];
}

const char *acl_level_text(enum acl_level level)
{
    static const char *const texts[] = {"", "read", "list", "write", "deny"};

    return texts[level];
}

static uint32_t offset_at(struct rk_bytes rules, uint32_t place)
{
    return rk_le_u16(rules.data + 2 * (size_t)place);
}

uint32_t acl_rules_count(struct rk_bytes rules)
{
    return rules.size == 0 ? 0 : offset_at(rules, 0) / 2 - 1;
}

static inline struct acl_rule rule_at(struct rk_bytes rules, uint32_t place)
{
    const uint32_t offset = offset_at(rules, place);
    const uint8_t *head = rules.data + offset;

    return (struct acl_rule){
        .resource = (enum acl_resource)head[0],
        .is_prefix = head[1] != 0,
        .level = (enum acl_level)head[2],
        .name = {.data = head + HEAD_SIZE,
                 .size = offset_at(rules, place + 1) - offset - HEAD_SIZE},
    };
}

struct acl_rule acl_rule_at(struct rk_bytes rules, uint32_t place)
{
    return rule_at(rules, place);
}

static inline int compare(const struct acl_rule *a, const struct acl_rule *b)
{
    const int order = 2 * ((int)a->resource - (int)b->resource) + a->is_prefix - b->is_prefix;

    return order != 0 ? order : rk_bytes_compare(a->name, b->name);
}

int acl_rule_compare(const struct acl_rule *a, const struct acl_rule *b)
{
    return compare(a, b);
}

/* The preceding rules must already have been validated. */
static bool rule_is_legal(struct rk_bytes rules, uint32_t place)
{
    const uint32_t end = offset_at(rules, place + 1);

    if (end > rules.size || end < offset_at(rules, place) + HEAD_SIZE) {
        return false;
    }
    const struct acl_rule rule = rule_at(rules, place);
    const struct acl_rule before = rule_at(rules, place == 0 ? 0 : place - 1);
    return rule.resource < ACL_RESOURCES_COUNT && rule.level >= ACL_READ &&
           rule.level <= ACL_DENY && (place == 0 || compare(&before, &rule) < 0);
}

bool acl_rules_are_legal(struct rk_bytes rules)
{
    if (rules.size < 2 || offset_at(rules, 0) > rules.size ||
        acl_rules_count(rules) > ACL_RULES_MAX) {
        return rules.size == 0;
    }
    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        if (!rule_is_legal(rules, i)) {
            return false;
        }
    }
    return offset_at(rules, acl_rules_count(rules)) == rules.size;
}

static inline uint32_t rank_of(struct rk_bytes rules, const struct acl_rule *rule)
{
    uint32_t low = 0;

    for (uint32_t high = acl_rules_count(rules); low < high;) {
        const uint32_t middle = (low + high) / 2;
        const struct acl_rule other = rule_at(rules, middle);
        if (compare(&other, rule) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

uint32_t acl_rules_rank(struct rk_bytes rules, const struct acl_rule *rule)
{
    return rank_of(rules, rule);
}

static uint32_t common_size(struct rk_bytes a, struct rk_bytes b)
{
    const uint32_t most = a.size < b.size ? a.size : b.size;
    uint32_t size = 0;

    while (size < most && a.data[size] == b.data[size]) {
        size++;
    }
    return size;
}

/* If the name's predecessor is not a prefix of it, no match is longer than their common prefix: retry with
 * that. */
bool acl_rules_match(struct rk_bytes rules, struct acl_rule wanted, struct acl_rule *ret)
{
    for (uint32_t rank = rank_of(rules, &wanted); rank > 0; rank = rank_of(rules, &wanted)) {
        *ret = rule_at(rules, rank - 1);
        if (!ret->is_prefix || !wanted.is_prefix || ret->resource != wanted.resource) {
            return compare(ret, &wanted) == 0;
        }
        wanted.name.size = common_size(ret->name, wanted.name);
        if (wanted.name.size == ret->name.size) {
            return true;
        }
    }
    return false;
}

static bool is_same_form(const struct acl_rule *a, const struct acl_rule *b)
{
    return a->resource == b->resource && a->is_prefix == b->is_prefix;
}

/* Returns the lowest case variant of name[at] that is greater than `byte`, or UINT8_MAX + 1 if none is. */
static uint32_t spelling_above(struct rk_bytes name, uint32_t at, uint8_t byte)
{
    if (at == name.size) {
        return UINT8_MAX + 1;
    }
    const uint32_t lower = rk_ascii_lower(name.data[at]);
    const uint32_t upper = lower >= 'a' && lower <= 'z' ? lower - 'a' + 'A' : lower;
    if (byte < upper) {
        return upper;
    }
    return byte < lower ? lower : UINT8_MAX + 1;
}

/* Skips the rule at `place` and those that have its first `size` bytes, followed by a byte below `limit`. */
static uint32_t skip_below(struct rk_bytes rules, uint32_t place, uint32_t size, uint32_t limit)
{
    const struct acl_rule first = rule_at(rules, place);
    uint32_t low = place + 1;

    for (uint32_t high = acl_rules_count(rules); low < high;) {
        const uint32_t middle = (low + high) / 2;
        const struct acl_rule other = rule_at(rules, middle);
        if (is_same_form(&other, &first) && common_size(other.name, first.name) >= size &&
            other.name.data[size] < limit) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The stored order is case-sensitive, so the search jumps from one possible spelling to the next. */
bool acl_rules_match_any_case(struct rk_bytes rules, struct acl_rule wanted, struct acl_rule *ret)
{
    const struct acl_rule first = {
        .resource = wanted.resource, .is_prefix = wanted.is_prefix, .name = rk_bytes_of("")};
    const uint32_t rank = rank_of(rules, &first);
    /* A rule for the empty name would be at rank - 1, so check there first. */
    const struct acl_rule before = rank > 0 ? rule_at(rules, rank - 1) : first;
    uint32_t place = rank > 0 && is_same_form(&before, &first) ? rank - 1 : rank;

    *ret = first;
    while (place < acl_rules_count(rules)) {
        const struct acl_rule rule = rule_at(rules, place);
        if (!is_same_form(&rule, &wanted)) {
            break;
        }
        uint32_t size = 0;
        while (size < rule.name.size && size < wanted.name.size &&
               rk_ascii_lower(rule.name.data[size]) == rk_ascii_lower(wanted.name.data[size])) {
            size++;
        }
        if (size < rule.name.size) {
            place = skip_below(rules, place, size,
                               spelling_above(wanted.name, size, rule.name.data[size]));
            continue;
        }
        if ((rule.is_prefix || size == wanted.name.size) && acl_rule_overrides(&rule, ret)) {
            *ret = rule;
        }
        place++;
    }
    return ret->level != ACL_NO_RULE;
}

bool acl_rules_find_asterisk(struct rk_bytes rules, struct acl_rule *ret)
{
    for (uint32_t i = 0; i < acl_rules_count(rules); i++) {
        *ret = rule_at(rules, i);
        if (memchr(ret->name.data, '*', ret->name.size) != NULL) {
            return true;
        }
    }
    return false;
}

static void offsets_write(const struct acl_rule *sorted, uint32_t count, struct rk_buf *compiled)
{
    uint32_t offset = 2 * (count + 1);

    for (uint32_t i = 0; i <= count; i++) {
        rk_buf_append_byte(compiled, (uint8_t)offset);
        rk_buf_append_byte(compiled, (uint8_t)(offset >> 8));
        offset += i < count ? HEAD_SIZE + sorted[i].name.size : 0;
    }
}

void acl_rules_write(const struct acl_rule *sorted, uint32_t count, struct rk_buf *compiled)
{
    if (count > 0) {
        offsets_write(sorted, count, compiled);
    }
    for (const struct acl_rule *rule = sorted; rule < sorted + count; rule++) {
        const uint8_t head[HEAD_SIZE] = {(uint8_t)rule->resource, rule->is_prefix,
                                         (uint8_t)rule->level};
        rk_buf_append(compiled, head, sizeof(head));
        rk_buf_append(compiled, rule->name.data, rule->name.size);
    }
}
