/* rules.h -- compiles a policy's rules into a sorted binary form that is searched in place.
 *
 * Only the node that receives a policy parses its text. All members authorize by the compiled form, so a
 * parser change cannot make them diverge. rules.c documents the byte layout.
 *
 * Thread: any; no state. */
#ifndef RK_ACL_RULES_H
#define RK_ACL_RULES_H

#include "base/buf.h"

enum { ACL_TEXT_SIZE_MAX = 32 * 1024, ACL_RULES_MAX = 1024, ACL_COMPILED_SIZE_MAX = 40 * 1024 };

/* These values are stored on disk. */
enum acl_resource {
    ACL_KEY,
    ACL_SESSION,
    ACL_SERVICE,
    ACL_NODE,
    ACL_AGENT,
    ACL_EVENT,
    ACL_QUERY,
    ACL_ACL, /* from here to ACL_PEERING, the resources have no name */
    ACL_OPERATOR,
    ACL_KEYRING,
    ACL_MESH,
    ACL_PEERING,
    ACL_APP,          /* needs feature level 9 */
    ACL_APP_INSTANCE, /* only app identities have these rules; needs feature level 10 */
    ACL_RESOURCES_COUNT
};
static inline bool acl_resource_is_named(enum acl_resource resource)
{
    return resource < ACL_ACL || resource >= ACL_APP;
}

/* These values are stored on disk. If two rules have the same name, the greater level wins. */
enum acl_level { ACL_NO_RULE, ACL_READ, ACL_LIST, ACL_WRITE, ACL_DENY };

const char *acl_resource_text(enum acl_resource resource);
const char *acl_level_text(enum acl_level level);

struct acl_rule {
    enum acl_resource resource;
    bool is_prefix;
    enum acl_level level;
    struct rk_bytes name;
};

/* Whether `rule` takes precedence over `other`. Both match one name, and both are exact or both prefixes. */
static inline bool acl_rule_overrides(const struct acl_rule *rule, const struct acl_rule *other)
{
    return rule->name.size == other->name.size ? rule->level > other->level
                                               : rule->name.size > other->name.size;
}

struct acl_fault {
    uint32_t line;      /* 1-based */
    const char *reason; /* static text */
};

/* Compiles HCL, or JSON if the text begins with a brace, and appends at most ACL_COMPILED_SIZE_MAX bytes.
 * On an error, appends nothing, sets *fault and returns false. */
RK_MUST_USE bool acl_compile(struct rk_bytes text, struct rk_buf *compiled,
                             struct acl_fault *fault);

/* Validates untrusted bytes as compiled rules. The functions below require valid rules. */
bool acl_rules_are_legal(struct rk_bytes rules);
uint32_t acl_rules_count(struct rk_bytes rules);
/* The returned name points into `rules`. */
struct acl_rule acl_rule_at(struct rk_bytes rules, uint32_t place);
/* < 0, 0, > 0: by resource, then exact before prefix, then by name. */
int acl_rule_compare(const struct acl_rule *a, const struct acl_rule *b);
/* How many rules sort before `rule`, or equal to it. O(log n). */
uint32_t acl_rules_rank(struct rk_bytes rules, const struct acl_rule *rule);
/* Finds the exact rule for wanted.name or, with is_prefix, the longest prefix rule. Returns false if none
 * matches. */
bool acl_rules_match(struct rk_bytes rules, struct acl_rule wanted, struct acl_rule *ret);
/* The same, ignoring ASCII case. Of rules that differ only in case, the one with the greatest level. */
bool acl_rules_match_any_case(struct rk_bytes rules, struct acl_rule wanted, struct acl_rule *ret);
/* Finds the first rule with a '*' in its name. That byte matches only itself, which the author seldom intends. */
bool acl_rules_find_asterisk(struct rk_bytes rules, struct acl_rule *ret);
/* Appends the compiled form of rules, which must be sorted and distinct. */
void acl_rules_write(const struct acl_rule *sorted, uint32_t count, struct rk_buf *compiled);

#endif
