#include "acl/rights.h"

#include <stddef.h>

#include "acl/secret_prefixes.h"
#include "base/array.h"
#include "base/ascii.h"
#include "base/net/local_proxy.h"

/* The objects that a token's rights come from. Changing or adding one raises `newest`, and deleting one lowers
 * `count`, so the pair identifies a version of the rights. */
struct sources {
    raft_index newest;
    uint32_t count;
};
enum { SOURCES_MAX = (ACL_LINKS_MAX + 1) * (ACL_LINKS_MAX + 1) };

static enum acl_origin origin_of(const struct acl_item *item)
{
    const struct rk_bytes name = item->fields[ACL_HANDLE];

    if (item->table != ACL_POLICIES) {
        return ACL_OF_OPERATOR;
    }
    if (rk_bytes_has_prefix(name, rk_bytes_of(PROXY_GROUP_POLICY))) {
        return ACL_OF_GROUP;
    }
    return rk_bytes_has_prefix(name, rk_bytes_of(PROXY_MACHINE_POLICY)) ? ACL_OF_MACHINE
                                                                        : ACL_OF_OPERATOR;
}

static void add_source(struct acl_rights *rights, struct sources *sources,
                       const struct acl_item *item)
{
    const struct rk_bytes rules =
        item->fields[item->table == ACL_POLICIES ? ACL_POLICY_RULES : ACL_IDENTITY_RULES];
    bool is_new = item->table == ACL_POLICIES || rules.size > 0;

    sources->count++;
    sources->newest = item->modify_index > sources->newest ? item->modify_index : sources->newest;
    for (uint32_t i = 0; is_new && i < rights->count; i++) {
        is_new = rights->rules[i].data != rules.data;
    }
    if (is_new && rights->count == ACL_RULE_SETS_MAX) {
        rights->has_too_many = true;
    } else if (is_new) {
        rights->origins[rights->count] = (uint8_t)origin_of(item);
        rights->has_machine_policy |= rights->origins[rights->count] != ACL_OF_OPERATOR;
        rights->rules[rights->count++] = rules;
        if (rules.size > ACL_SMALL_RULES_SIZE_MAX && item->modify_index > rights->rules_index) {
            rights->rules_index = item->modify_index;
        }
    }
}

static void add_token_or_role(const struct omap_node *rows, struct acl_rights *rights,
                              struct sources *sources, const struct acl_item *item)
{
    struct rk_bytes links = item->fields[ACL_POLICY_LINKS];
    struct acl_item policy;

    add_source(rights, sources, item);
    while (acl_link_next(rows, ACL_POLICIES, &links, &policy)) {
        add_source(rights, sources, &policy);
        rights->is_management |= rk_uuid_equal(&policy.id, &acl_management_id);
    }
}

/* Before the ACL bootstrap, anybody can obtain a management token, and no acl_index tracks changes of the list. */
static void add_secrets(const struct omap_node *rows, struct acl_rights *rights,
                        struct sources *sources)
{
    const struct secret_prefixes secrets = secret_prefixes_get(rows);

    if (secrets.index > 0 && !rights->is_management && acl_mark_index(rows, ACL_CHANGED) > 0) {
        rights->secrets = secrets.rules;
        rights->rules_index =
            secrets.index > rights->rules_index ? secrets.index : rights->rules_index;
        sources->newest = secrets.index > sources->newest ? secrets.index : sources->newest;
    }
}

void acl_rights_of_token(const struct omap_node *rows, const struct acl_item *token,
                         bool allows_by_default, struct acl_rights *ret)
{
    struct rk_bytes links = token->fields[ACL_TOKEN_ROLES];
    struct sources sources = {.count = 0};
    struct acl_item role;

    memset(ret, 0, offsetof(struct acl_rights, rules));
    ret->accessor = token->id;
    ret->allows_by_default = allows_by_default;
    ret->expires_ms = acl_token_ms(token, ACL_TOKEN_EXPIRES);
    add_token_or_role(rows, ret, &sources, token);
    while (acl_link_next(rows, ACL_ROLES, &links, &role)) {
        add_token_or_role(rows, ret, &sources, &role);
    }
    add_secrets(rows, ret, &sources);
    ret->version = sources.newest * SOURCES_MAX + sources.count - 1;
    if (ret->has_too_many) {
        ret->count = 0;
        ret->is_management = false;
    }
}

bool acl_rights_of(const struct omap_node *rows, struct rk_uuid accessor, bool allows_by_default,
                   struct acl_rights *ret)
{
    struct acl_item token;
    const bool is_stored =
        acl_get(rows, ACL_TOKENS, accessor, &token) && !acl_token_is_orphan(rows, &token);
    const bool exists = is_stored || rk_uuid_equal(&accessor, &acl_anonymous_id);

    if (!is_stored) {
        token = (struct acl_item){.table = ACL_TOKENS, .id = accessor};
    }
    acl_rights_of_token(rows, &token, exists && allows_by_default, ret);
    return exists;
}

/* Returns the winning rule across all policies, or ACL_NO_RULE with an empty name if none matches. */
static inline struct acl_rule best_of(const struct acl_rights *rights, struct acl_rule wanted,
                                      bool (*match)(struct rk_bytes rules, struct acl_rule wanted,
                                                    struct acl_rule *ret))
{
    struct acl_rule best = {.resource = wanted.resource};
    struct acl_rule rule;

    if (wanted.resource == ACL_APP && wanted.is_prefix && rights->is_management) {
        best.level = ACL_WRITE;
    }
    for (uint32_t i = 0; i < rights->count; i++) {
        if (match(rights->rules[i], wanted, &rule) && acl_rule_overrides(&rule, &best)) {
            best = rule;
        }
    }
    if (rights->secrets.size > 0 && wanted.resource == ACL_KEY && wanted.is_prefix &&
        match(rights->secrets, wanted, &rule) && rule.name.size > best.name.size) {
        best = rule;
    }
    return best;
}

/* Permissions can change only at the names in these rule sets: the token's own, and then the secret prefixes. */
static uint32_t sets_count(const struct acl_rights *rights)
{
    return rights->count + (rights->secrets.size > 0);
}

static struct rk_bytes set_at(const struct acl_rights *rights, uint32_t place)
{
    return place < rights->count ? rights->rules[place] : rights->secrets;
}

static inline struct acl_rule best_match(const struct acl_rights *rights,
                                         enum acl_resource resource, struct rk_bytes name,
                                         bool is_prefix)
{
    const struct acl_rule wanted = {.resource = resource, .is_prefix = is_prefix, .name = name};

    return best_of(rights, wanted, acl_rules_match);
}

static struct acl_rule best_match_any_case(const struct acl_rights *rights,
                                           enum acl_resource resource, struct rk_bytes name)
{
    struct acl_rule wanted = {.resource = resource, .name = name};
    const struct acl_rule exact = best_of(rights, wanted, acl_rules_match_any_case);

    wanted.is_prefix = true;
    return exact.level != ACL_NO_RULE ? exact : best_of(rights, wanted, acl_rules_match_any_case);
}

static bool grants(const struct acl_rights *rights, struct acl_rule rule, enum acl_level level)
{
    if (rule.level == ACL_NO_RULE) {
        return rights->allows_by_default && !rights->has_too_many && rule.resource != ACL_ACL;
    }
    return rule.level != ACL_DENY && rule.level >= level;
}

bool acl_allows(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes name,
                enum acl_level level)
{
    const struct acl_rule exact = best_match(rights, resource, name, false);
    const bool ignores_case =
        rights->is_strict && (resource == ACL_SERVICE || resource == ACL_NODE);

    return grants(rights,
                  exact.level != ACL_NO_RULE ? exact : best_match(rights, resource, name, true),
                  level) &&
           (!ignores_case || grants(rights, best_match_any_case(rights, resource, name), level));
}

/* Reads the rule at `place`. Returns false if there is none, or its resource or is_prefix differs from
 * `like`. */
static bool like_at(struct rk_bytes rules, uint32_t place, const struct acl_rule *like,
                    struct acl_rule *ret)
{
    if (place == acl_rules_count(rules)) {
        return false;
    }
    *ret = acl_rule_at(rules, place);
    return ret->resource == like->resource && ret->is_prefix == like->is_prefix;
}

/* Returns true if a rule of this policy under the prefix top->name yields `verdict` and is not overridden. */
static bool policy_has_below(const struct acl_rights *rights, struct rk_bytes rules,
                             const struct acl_rule *top, bool verdict)
{
    struct acl_rule rule;

    for (uint32_t at = acl_rules_rank(rules, top);
         like_at(rules, at, top, &rule) && rk_bytes_has_prefix(rule.name, top->name); at++) {
        if (grants(rights, rule, top->level) == verdict &&
            grants(rights, best_match(rights, rule.resource, rule.name, rule.is_prefix),
                   top->level) == verdict) {
            return true;
        }
    }
    return false;
}

/* Returns true if some name with the prefix top.name gets `verdict` (allowed or denied). */
static bool has_verdict(const struct acl_rights *rights, struct acl_rule top, bool verdict)
{
    bool has =
        acl_allows(rights, top.resource, top.name, top.level) == verdict ||
        grants(rights, best_match(rights, top.resource, top.name, true), top.level) == verdict;

    for (uint32_t i = 0; !has && i < 2 * sets_count(rights); i++) {
        top.is_prefix = i % 2 != 0;
        has = policy_has_below(rights, set_at(rights, i / 2), &top, verdict);
    }
    return has;
}

bool acl_allows_all(const struct acl_rights *rights, enum acl_resource resource,
                    struct rk_bytes prefix, enum acl_level level)
{
    return !has_verdict(
        rights, (struct acl_rule){.resource = resource, .name = prefix, .level = level}, false);
}

bool acl_allows_some(const struct acl_rights *rights, enum acl_resource resource,
                     struct rk_bytes prefix, enum acl_level level)
{
    return has_verdict(
        rights, (struct acl_rule){.resource = resource, .name = prefix, .level = level}, true);
}

bool acl_denies_by_name(const struct acl_rights *rights, enum acl_resource resource,
                        struct rk_bytes name)
{
    const struct acl_rule wanted = {.resource = resource, .name = name};

    return best_of(rights, wanted, acl_rules_match_any_case).level == ACL_DENY;
}

bool acl_has_app_identity(const struct acl_rights *rights, struct rk_bytes app)
{
    return best_match(rights, ACL_APP_INSTANCE, app, false).level == ACL_WRITE &&
           !acl_denies_by_name(rights, ACL_APP, app);
}

bool acl_app_identity_next(const struct acl_rights *rights, struct acl_app_cursor *cursor)
{
    while (cursor->set < rights->count) {
        const struct rk_bytes rules = rights->rules[cursor->set];
        const struct acl_rule last = {.resource = ACL_APP_INSTANCE, .name = cursor->app};
        struct acl_rule next;
        if (!like_at(rules, acl_rules_rank(rules, &last), &last, &next)) {
            *cursor = (struct acl_app_cursor){.set = cursor->set + 1};
            continue;
        }
        cursor->app = next.name;
        if (!acl_denies_by_name(rights, ACL_APP, next.name)) {
            return true;
        }
    }
    return false;
}

struct rk_bytes acl_query_name(struct rk_bytes name, uint8_t *room)
{
    for (uint32_t i = 0; i < name.size; i++) {
        room[i] = rk_ascii_lower(name.data[i]);
    }
    return (struct rk_bytes){.data = room, .size = name.size};
}

static bool is_before(struct rk_bytes name, struct omap_cut cut)
{
    if (cut.side == OMAP_AFTER_PREFIX && rk_bytes_has_prefix(name, cut.key)) {
        return true;
    }
    const int order = rk_bytes_compare(name, cut.key);
    return order < 0 || (order == 0 && cut.side == OMAP_AFTER);
}

static struct omap_cut earlier_of(struct omap_cut a, struct omap_cut b)
{
    const int order = rk_bytes_compare(a.key, b.key);

    if (order == 0) {
        return a.side < b.side ? a : b;
    }
    return (order < 0 ? !is_before(b.key, a) : is_before(a.key, b)) ? a : b;
}

/* The range ends with the key's rule or at the next rule, whichever comes first. */
static struct acl_key_range range_in(struct rk_bytes rules, struct rk_bytes key)
{
    struct acl_rule wanted = {.resource = ACL_KEY, .name = key};
    struct acl_rule rule;

    if (acl_rules_match(rules, wanted, &rule)) {
        return (struct acl_key_range){rule, {.key = rule.name, .side = OMAP_AFTER}};
    }
    wanted.is_prefix = true;
    if (!acl_rules_match(rules, wanted, &rule)) {
        rule = (struct acl_rule){.resource = ACL_KEY, .is_prefix = true};
    }
    struct acl_key_range range = {rule, {.key = rule.name, .side = OMAP_AFTER_PREFIX}};
    for (int i = 0; i < 2; i++) {
        wanted.is_prefix = i != 0;
        if (like_at(rules, acl_rules_rank(rules, &wanted), &wanted, &rule) &&
            is_before(rule.name, range.end)) {
            range.end = (struct omap_cut){.key = rule.name, .side = OMAP_BEFORE};
        }
    }
    return range;
}

static const struct acl_key_range *range_at(struct acl_key_walk *walk, uint32_t place,
                                            struct rk_bytes key)
{
    const struct acl_rights *rights = walk->rights;
    struct acl_key_range *range = &walk->ranges[place];

    if (walk->has_begun && is_before(key, range->end)) {
        return range;
    }
    if (place == 0) {
        *range = range_in(rights->secrets, key);
    } else if (place >= rights->count) {
        *range = range_in(
            rights->count > 0 ? rights->rules[place - rights->count] : rk_bytes_of(NULL), key);
    } else {
        const struct acl_key_range *a = range_at(walk, 2 * place, key);
        const struct acl_key_range *b = range_at(walk, 2 * place + 1, key);
        const bool a_wins = a->rule.is_prefix == b->rule.is_prefix
                                ? acl_rule_overrides(&a->rule, &b->rule)
                                : b->rule.is_prefix;
        *range = (struct acl_key_range){a_wins ? a->rule : b->rule, earlier_of(a->end, b->end)};
    }
    return range;
}

void acl_key_walk_begin(struct acl_key_walk *walk, const struct acl_rights *rights)
{
    walk->rights = rights;
    walk->has_begun = false;
}

bool acl_key_walk_to(struct acl_key_walk *walk, struct rk_bytes key)
{
    if (!walk->has_begun || !is_before(key, walk->end)) {
        const struct acl_key_range *secret = range_at(walk, 0, key);
        const struct acl_key_range *own = range_at(walk, 1, key);
        const bool is_secret = secret->rule.name.size > own->rule.name.size;
        walk->is_readable = grants(walk->rights, is_secret ? secret->rule : own->rule, ACL_READ);
        walk->end = earlier_of(own->end, secret->end);
        walk->has_begun = true;
    }
    return walk->is_readable;
}

struct omap_cut acl_key_range_end(const struct acl_rights *rights, struct rk_bytes key)
{
    struct acl_key_walk walk;

    acl_key_walk_begin(&walk, rights);
    (void)acl_key_walk_to(&walk, key);
    return walk.end;
}

struct acl_rights acl_rights_without_secrets(const struct acl_rights *rights)
{
    struct acl_rights copy = *rights;

    copy.secrets.size = 0;
    return copy;
}

/* Whether only a secret prefix denies the key, or some key with that prefix. */
static bool is_denied_as_secret(const struct acl_rights *rights, struct rk_bytes key,
                                enum acl_level level)
{
    const struct acl_rights broad = acl_rights_without_secrets(rights);

    return acl_allows(rights, ACL_KEY, key, level) ? acl_allows_all(&broad, ACL_KEY, key, level)
                                                   : acl_allows(&broad, ACL_KEY, key, level);
}

/* `scope` follows the name, and explains what the missing rule must cover. */
static bool refuse(const struct acl_rights *rights, enum acl_resource resource,
                   struct rk_bytes name, enum acl_level level, const char *scope,
                   struct rk_buf *why)
{
    char accessor[RK_UUID_TEXT_SIZE];
    const char *const parts[] = {"Permission denied: token with AccessorID '",
                                 accessor,
                                 "' lacks permission '",
                                 acl_resource_text(resource),
                                 ":",
                                 acl_level_text(level),
                                 "'"};

    rk_uuid_format(&rights->accessor, accessor);
    for (size_t i = 0; i < RK_COUNT_OF(parts); i++) {
        rk_buf_append_text(why, parts[i]);
    }
    if (acl_resource_is_named(resource)) {
        rk_buf_append_text(why, " on \"");
        rk_buf_append(why, name.data, name.size);
        rk_buf_append_text(why, "\"");
        rk_buf_append_text(why, scope);
    }
    if (rights->has_too_many) {
        rk_buf_append_text(why, ": the token and its roles have more than 128 policies");
    } else if (resource == ACL_KEY && secret_prefixes_overlap(rights->secrets, name) &&
               is_denied_as_secret(rights, name, level)) {
        rk_buf_append_text(why, ": secret keys need a rule at or below their secret prefix");
    } else if (best_match(rights, resource, name, false).level == ACL_DENY) {
        rk_buf_append_text(why, ": a deny rule for it overrides any grant");
    }
    return false;
}

bool acl_refuse(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes name,
                enum acl_level level, struct rk_buf *why)
{
    return refuse(rights, resource, name, level, "", why);
}

bool acl_refuse_prefix(const struct acl_rights *rights, enum acl_resource resource,
                       struct rk_bytes prefix, enum acl_level level, struct rk_buf *why)
{
    return refuse(rights, resource, prefix, level,
                  " (this needs a prefix rule, and no rule below it may grant less)", why);
}

bool acl_refuse_id(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes id,
                   enum acl_level level, struct rk_buf *why)
{
    const char *scope =
        resource == ACL_SERVICE ? " (an ID: if it exists, the rule must name its service)"
        : resource == ACL_QUERY ? " (if that is an ID, the rule must name its query)"
                                : " (an ID: if it exists, the rule must name its node)";

    return refuse(rights, resource, id, level, scope, why);
}
