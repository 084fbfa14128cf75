#include "unit/api/acl/acl_reference.h"

#include <stdio.h>
#include <string.h>

struct rule_list {
    uint32_t count;
    uint32_t secrets_count;
    const char *secrets[REF_SECRETS];
    struct ref_rule rules[(REF_POLICIES + REF_ROLES + 1) * REF_RULES_MAX];
};

bool ref_has_prefix(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

bool ref_token_is_valid(const struct ref_acls *acls, uint32_t token)
{
    const struct ref_token *it = &acls->tokens[token];

    return it->exists && (it->expires_ms == 0 || acls->now_ms < it->expires_ms);
}

bool ref_has_policy(const struct ref_acls *acls, uint32_t token, uint32_t policy)
{
    bool has = acls->tokens[token].grants.has_policy[policy];

    for (uint32_t r = 0; r < REF_ROLES; r++) {
        has = has || (acls->tokens[token].has_role[r] && acls->roles[r].grants.has_policy[policy]);
    }
    return has;
}

static void add_write_rule(struct rule_list *list, const char *name, const char *suffix)
{
    struct ref_rule *rule = &list->rules[list->count++];

    *rule = (struct ref_rule){.level = REF_WRITE};
    (void)snprintf(rule->name, sizeof(rule->name), "%s%s", name, suffix);
}

static void collect_identities(const struct ref_grants *grants, enum ref_resource resource,
                               struct rule_list *list)
{
    if (resource == REF_SERVICE && grants->service != NULL) {
        add_write_rule(list, grants->service, "");
        add_write_rule(list, grants->service, "-sidecar-proxy");
    }
    if (resource == REF_NODE && grants->node != NULL) {
        add_write_rule(list, grants->node, "");
    }
    if ((resource == REF_SERVICE && (grants->service != NULL || grants->node != NULL)) ||
        (resource == REF_NODE && grants->service != NULL)) {
        list->rules[list->count++] = (struct ref_rule){.level = REF_READ, .is_prefix = true};
    }
}

static void collect_rules(const struct ref_acls *acls, uint32_t token, enum ref_resource resource,
                          struct rule_list *ret)
{
    ret->count = 0;
    ret->secrets_count = 0;
    for (uint32_t s = 0; resource == REF_KEY && s < REF_SECRETS; s++) {
        if (acls->secret_prefixes[s][0] != '\0') {
            ret->secrets[ret->secrets_count++] = acls->secret_prefixes[s];
        }
    }
    collect_identities(&acls->tokens[token].grants, resource, ret);
    for (uint32_t r = 0; r < REF_ROLES; r++) {
        if (acls->tokens[token].has_role[r]) {
            collect_identities(&acls->roles[r].grants, resource, ret);
        }
    }
    for (uint32_t p = 0; p < REF_POLICIES; p++) {
        const struct ref_policy *policy = &acls->policies[p];
        const bool applies = policy->exists && ref_has_policy(acls, token, p);
        for (uint32_t r = 0; applies && r < policy->rules_count; r++) {
            if (policy->rules[r].resource == resource) {
                ret->rules[ret->count++] = policy->rules[r];
            }
        }
    }
}

/* An exact rule wins, then the longest prefix, then deny, write, list and read. */
static size_t precedence(const struct ref_rule *rule)
{
    return (rule->is_prefix ? strlen(rule->name) : REF_NAME_SIZE) * (REF_DENY + 1) + rule->level;
}

static bool grants(const struct rule_list *list, const char *name, enum ref_level level,
                   bool by_default)
{
    const struct ref_rule *best = NULL;

    for (uint32_t i = 0; i < list->count; i++) {
        const struct ref_rule *rule = &list->rules[i];
        const bool matches =
            rule->is_prefix ? ref_has_prefix(name, rule->name) : strcmp(name, rule->name) == 0;
        if (matches && (best == NULL || precedence(rule) > precedence(best))) {
            best = rule;
        }
    }
    for (uint32_t s = 0; s < list->secrets_count; s++) {
        if (ref_has_prefix(name, list->secrets[s]) &&
            (best == NULL || !ref_has_prefix(best->name, list->secrets[s]))) {
            return false;
        }
    }
    if (best == NULL) {
        return by_default;
    }
    return level == REF_WRITE ? best->level == REF_WRITE : best->level != REF_DENY;
}

/* Every name below the prefix is decided like one of these samples: the prefix, a secret prefix or a rule's name, by
 * itself or followed by a character that no rule contains. */
static bool has_decision_below(const struct rule_list *list, struct ref_need need, bool by_default,
                               bool decision)
{
    char longer[REF_NAME_SIZE + 1];

    for (uint32_t i = 0; i <= list->count + list->secrets_count; i++) {
        const char *name = i < list->count   ? list->rules[i].name
                           : i > list->count ? list->secrets[i - list->count - 1]
                                             : need.name;
        (void)snprintf(longer, sizeof(longer), "%s~", name);
        if (ref_has_prefix(name, need.name) &&
            (grants(list, name, need.level, by_default) == decision ||
             grants(list, longer, need.level, by_default) == decision)) {
            return true;
        }
    }
    return false;
}

bool ref_allows(const struct ref_acls *acls, uint32_t token, struct ref_need need)
{
    const bool by_default = acls->allows_by_default && need.resource != REF_ACL;
    struct rule_list list;

    if (!ref_token_is_valid(acls, token)) {
        return false;
    }
    if (acls->tokens[token].is_management) {
        return true;
    }
    collect_rules(acls, token, need.resource, &list);
    switch (need.scope) {
    case REF_ALL_BELOW:
        return !has_decision_below(&list, need, by_default, false);
    case REF_SOME_BELOW:
        return has_decision_below(&list, need, by_default, true);
    case REF_NOT_DENIED:
        return grants(&list, need.name, REF_READ, true);
    case REF_NAME:
        break;
    }
    return grants(&list, need.name, need.level, by_default);
}
