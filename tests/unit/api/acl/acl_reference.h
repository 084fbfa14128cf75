/* acl_reference.h -- a reference authorizer, written from docs/reference/acl.md. It shares no code with src/ and prefers
 * the obvious algorithm to the fast one. */
#ifndef RK_TESTS_UNIT_API_ACL_ACL_REFERENCE_H
#define RK_TESTS_UNIT_API_ACL_ACL_REFERENCE_H

#include <stdbool.h>
#include <stdint.h>

enum { REF_NAME_SIZE = 20, REF_RULES_MAX = 12, REF_POLICIES = 6, REF_ROLES = 3, REF_TOKENS = 6 };

enum { REF_SECRETS = 3 };

enum ref_resource {
    REF_KEY,
    REF_SESSION,
    REF_SERVICE,
    REF_NODE,
    REF_EVENT,
    REF_APP,
    REF_ACL,
    REF_OPERATOR
};
/* In ascending precedence among rules for the same name. */
enum ref_level { REF_READ, REF_LIST, REF_WRITE, REF_DENY };

enum ref_scope {
    REF_NAME,       /* the name itself */
    REF_ALL_BELOW,  /* every possible name with this prefix */
    REF_SOME_BELOW, /* at least one possible name with this prefix */
    REF_NOT_DENIED, /* the name, but only an explicit deny counts */
};

struct ref_rule {
    enum ref_resource resource;
    enum ref_level level;
    bool is_prefix;
    char name[REF_NAME_SIZE];
};

struct ref_policy {
    bool exists;
    uint32_t rules_count;
    struct ref_rule rules[REF_RULES_MAX];
};

/* The part that tokens and roles have in common. */
struct ref_grants {
    bool has_policy[REF_POLICIES];
    const char *service; /* name of a service identity for this datacenter, or NULL */
    const char *node;    /* likewise, for a node identity */
};

struct ref_role {
    bool exists;
    struct ref_grants grants;
};

struct ref_token {
    bool exists;
    bool is_management;
    uint64_t expires_ms; /* 0: never */
    bool is_from_method;
    bool has_role[REF_ROLES];
    struct ref_grants grants;
};

struct ref_acls {
    bool allows_by_default;
    uint64_t now_ms;
    char secret_prefixes[REF_SECRETS][REF_NAME_SIZE]; /* empty if unused */
    struct ref_policy policies[REF_POLICIES];
    struct ref_role roles[REF_ROLES];
    struct ref_token tokens[REF_TOKENS];
};

struct ref_need {
    enum ref_resource resource;
    enum ref_level level; /* REF_READ or REF_WRITE */
    enum ref_scope scope;
    const char *name; /* must not contain '~' */
};

bool ref_token_is_valid(const struct ref_acls *acls, uint32_t token);
/* Directly or through a role. */
bool ref_has_policy(const struct ref_acls *acls, uint32_t token, uint32_t policy);
bool ref_allows(const struct ref_acls *acls, uint32_t token, struct ref_need need);
bool ref_has_prefix(const char *name, const char *prefix);

#endif
