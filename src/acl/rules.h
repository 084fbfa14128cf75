/* rules.h -- the rules of one policy, compiled into sorted bytes that are searched as they are stored.
 *
 * Only the node that is asked parses a policy's text. All members judge by the compiled form, so a later
 * parser cannot make them differ. Byte layout: head of rules.c.
 *
 * Thread: any; no state.
 */
#ifndef RK_ACL_RULES_H
#define RK_ACL_RULES_H

#include "base/buf.h"

enum { ACL_TEXT_SIZE_MAX = 32 * 1024, ACL_RULES_MAX = 1024, ACL_COMPILED_SIZE_MAX = 40 * 1024 };

/* Values on disk. */
enum acl_resource {
    ACL_KEY,
    ACL_SESSION,
    ACL_SERVICE,
    ACL_NODE,
    ACL_AGENT,
    ACL_EVENT,
    ACL_QUERY,
    ACL_ACL, /* from here on: without a name */
    ACL_OPERATOR,
    ACL_KEYRING,
    ACL_MESH,
    ACL_PEERING,
    ACL_RESOURCES_COUNT
};
/* Values on disk. Of two rules for the same name the greater one counts. */
enum acl_level { ACL_NO_RULE, ACL_READ, ACL_LIST, ACL_WRITE, ACL_DENY };

const char *acl_resource_text(enum acl_resource resource);
const char *acl_level_text(enum acl_level level);

struct acl_rule {
    enum acl_resource resource;
    bool is_prefix;
    enum acl_level level;
    struct rk_bytes name;
};

/* Whether `rule` takes precedence over another one that matches the same name in the same form. */
static inline bool acl_rule_overrides(const struct acl_rule *rule, const struct acl_rule *other)
{
    return rule->name.size == other->name.size ? rule->level > other->level
                                               : rule->name.size > other->name.size;
}

struct acl_fault {
    uint32_t line;      /* from 1 */
    const char *reason; /* static text */
};

/* Appends the compiled form of HCL or, if it begins with a brace, JSON: at most ACL_COMPILED_SIZE_MAX bytes.
 * False: nothing is appended, and *fault says why. */
RK_MUST_USE bool acl_compile(struct rk_bytes text, struct rk_buf *compiled,
                             struct acl_fault *fault);

/* Whether bytes from outside are compiled rules; all below takes no others. */
bool acl_rules_are_legal(struct rk_bytes rules);
uint32_t acl_rules_count(struct rk_bytes rules);
/* Its name is lent from `rules`. */
struct acl_rule acl_rule_at(struct rk_bytes rules, uint32_t place);
/* < 0, 0, > 0: by resource, then exact before prefix, then by name. */
int acl_rule_compare(const struct acl_rule *a, const struct acl_rule *b);
/* How many rules sort before `rule`, or equal to it. O(log n). */
uint32_t acl_rules_rank(struct rk_bytes rules, const struct acl_rule *rule);
/* The exact rule for the name of `wanted`, or with is_prefix the longest prefix rule. False: there is none. */
bool acl_rules_match(struct rk_bytes rules, struct acl_rule wanted, struct acl_rule *ret);
/* The same, ignoring ASCII case. Of rules that differ only in case, the one with the greatest level. */
bool acl_rules_match_any_case(struct rk_bytes rules, struct acl_rule wanted, struct acl_rule *ret);
/* Finds the first rule with a '*' in its name. That byte matches only itself, which the author seldom intends. */
bool acl_rules_find_asterisk(struct rk_bytes rules, struct acl_rule *ret);
/* Appends rules that are sorted and distinct. */
void acl_rules_write(const struct acl_rule *sorted, uint32_t count, struct rk_buf *compiled);

#endif
