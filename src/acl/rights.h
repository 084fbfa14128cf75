/* rights.h -- evaluates the permissions of one ACL token.
 *
 * An exact rule takes precedence, then the longest prefix rule. Among rules for the same name, the order
 * is deny, write, list, read. If no rule matches, the default policy applies, but it never grants `acl`.
 *
 * A secret prefix acts as a `deny` rule that yields to any rule at or below it. Management tokens are exempt.
 *
 * DNS lookups of services and nodes ignore case. With is_strict, such a name must therefore be allowed
 * both as spelled and by the rules that match it case-insensitively. The second check can only remove
 * permissions.
 *
 * Thread: any. The rules borrow from the rows and stay valid until an ACL object in that map changes. */
#ifndef RK_ACL_RIGHTS_H
#define RK_ACL_RIGHTS_H

#include "acl/store.h"

/* The distinct policies of a token and its roles. The identities of the token or of a role count as one more. */
enum { ACL_RULE_SETS_MAX = 128 };
/* Rule sets of up to this many bytes are cheap enough to compare by content on every request. */
enum { ACL_SMALL_RULES_SIZE_MAX = 1024 };

/* Who made a rule set. The state machine ignores this; see api/machine_rights.h. */
enum acl_origin { ACL_OF_OPERATOR, ACL_OF_MACHINE, ACL_OF_GROUP };

/* A zeroed struct allows nothing. */
struct acl_rights {
    struct rk_uuid accessor;
    bool allows_by_default;
    /* Enables the checks added in feature level 5. Older log entries are replayed without them. */
    bool is_strict;
    bool has_too_many; /* too many rule sets: denies all, since an omitted set might deny */
    /* The token has global-management, which implies `app_prefix "" { policy = "write" }`. The stored policy lacks that
     * rule, because it may date from before feature level 9. */
    bool is_management;
    bool has_machine_policy;            /* some origin is not ACL_OF_OPERATOR */
    uint8_t origins[ACL_RULE_SETS_MAX]; /* the enum acl_origin of each of `rules` */
    uint32_t count;
    uint64_t version;     /* differs once the token, its roles, its policies or `secrets` change */
    uint64_t rules_index; /* highest modify index of `secrets` and the large `rules` */
    uint64_t expires_ms;  /* Unix time, or 0 for never; the caller must check it */
    struct rk_bytes secrets; /* the secret prefixes that restrict the token (secret_prefixes.h) */
    struct rk_bytes rules[ACL_RULE_SETS_MAX];
};

/* Returns false if the token does not exist; *ret then allows nothing. The anonymous token always exists. */
bool acl_rights_of(const struct omap_node *rows, struct rk_uuid accessor, bool allows_by_default,
                   struct acl_rights *ret);

/* The same for a token that need not be stored. */
void acl_rights_of_token(const struct omap_node *rows, const struct acl_item *token,
                         bool allows_by_default, struct acl_rights *ret);

/* Returns the permissions that the token would have if no prefix were secret. */
struct acl_rights acl_rights_without_secrets(const struct acl_rights *rights);

/* Test for ACL_READ or ACL_WRITE on one name, on all names with a prefix, or on at least some of them. */
bool acl_allows(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes name,
                enum acl_level level);
bool acl_allows_all(const struct acl_rights *rights, enum acl_resource resource,
                    struct rk_bytes prefix, enum acl_level level);
bool acl_allows_some(const struct acl_rights *rights, enum acl_resource resource,
                     struct rk_bytes prefix, enum acl_level level);

/* Whether a `deny` rule has exactly this name, in any case. Only such a rule overrides an identity. */
bool acl_denies_by_name(const struct acl_rights *rights, enum acl_resource resource,
                        struct rk_bytes name);
/* Whether the token has the identity of this app. Neither the default policy nor global-management implies one. */
bool acl_has_app_identity(const struct acl_rights *rights, struct rk_bytes app);

/* Zero it to begin. */
struct acl_app_cursor {
    uint32_t set;
    struct rk_bytes app;
};
/* Sets cursor->app to the next app whose identity the token has. An app may repeat. Returns false at the end. */
bool acl_app_identity_next(const struct acl_rights *rights, struct acl_app_cursor *cursor);

/* Lowercases a prepared query's name, because query lookups ignore case and query rules are stored in
 * lower case. The result is written to `room`, which needs name.size bytes and may be the name's own
 * storage. */
struct rk_bytes acl_query_name(struct rk_bytes name, uint8_t *room);

/* Evaluates ACL_READ for keys in ascending order. A key costs one comparison while the same rules apply, and after that
 * only the rule sets whose range has ended are searched again. */
struct acl_key_walk {
    const struct acl_rights *rights; /* borrowed; must not change during the walk */
    bool has_begun;
    bool is_readable;
    struct omap_cut end; /* the keys from the last one up to here are equally readable */
    /* A tournament tree with its root at 1 and a leaf for each rule set. The secret prefixes are at 0. */
    struct acl_key_range {
        struct acl_rule rule;
        struct omap_cut end;
    } ranges[2 * ACL_RULE_SETS_MAX];
};
void acl_key_walk_begin(struct acl_key_walk *walk, const struct acl_rights *rights);
/* Returns whether the key is readable. It must not sort before the previous key. */
bool acl_key_walk_to(struct acl_key_walk *walk, struct rk_bytes key);
/* Returns the `end` of a walk to this one key. It borrows from the rules. */
struct omap_cut acl_key_range_end(const struct acl_rights *rights, struct rk_bytes key);

/* Consul clients match this text in a 403 response. */
#define ACL_NOT_FOUND "ACL not found"
/* Appends "Permission denied: ..."; returns false. */
bool acl_refuse(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes name,
                enum acl_level level, struct rk_buf *why);
/* The same if the permission is needed on all names with the prefix. */
bool acl_refuse_prefix(const struct acl_rights *rights, enum acl_resource resource,
                       struct rk_bytes prefix, enum acl_level level, struct rk_buf *why);
/* The same for an item that was requested by an ID, and whose name must stay hidden. It need not exist. */
bool acl_refuse_id(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes id,
                   enum acl_level level, struct rk_buf *why);

#endif
