/* rights.h -- what one token may do.
 *
 * An exact rule counts before any prefix, then the longest prefix; of several policies on the same one deny,
 * then write, list, read. Without a rule the default counts, which never grants `acl`.
 *
 * DNS finds services and nodes in any case. With is_strict, such a name must therefore be allowed twice: as it is
 * spelled, and by the rules that match it when case is ignored. The second check only ever takes rights away.
 *
 * Thread: any. Rules are lent from the rows: they last as long as no ACL object changes in that map.
 */
#ifndef RK_ACL_RIGHTS_H
#define RK_ACL_RIGHTS_H

#include "acl/store.h"

/* The distinct policies of a token and its roles. The identities of the token or of a role count as one more. */
enum { ACL_RULE_SETS_MAX = 128 };

/* All zero: nothing is allowed. */
struct acl_rights {
    struct rk_uuid accessor;
    bool allows_by_default;
    bool
        is_strict; /* also the checks of feature level 5, which older log entries are replayed without */
    bool has_too_many; /* rule sets: nothing is allowed, because an omitted one might deny */
    uint32_t count;
    uint64_t version;     /* differs once the token or one of its roles or policies has changed */
    uint64_t rules_index; /* the latest modify index of the objects that `rules` are lent from */
    uint64_t expires_ms;  /* since 1970; 0: never. For who has a clock to look at */
    struct rk_bytes rules[ACL_RULE_SETS_MAX];
};

/* False: there is no such token, and *ret allows nothing. The anonymous one is always there. */
bool acl_rights_of(const struct omap_node *rows, struct rk_uuid accessor, bool allows_by_default,
                   struct acl_rights *ret);

/* The same for a token that need not be stored. */
void acl_rights_of_token(const struct omap_node *rows, const struct acl_item *token,
                         bool allows_by_default, struct acl_rights *ret);

/* `level` is ACL_READ or ACL_WRITE: on the name; on all names with the prefix; possibly on some of them. */
bool acl_allows(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes name,
                enum acl_level level);
bool acl_allows_all(const struct acl_rights *rights, enum acl_resource resource,
                    struct rk_bytes prefix, enum acl_level level);
bool acl_allows_some(const struct acl_rights *rights, enum acl_resource resource,
                     struct rk_bytes prefix, enum acl_level level);

/* Queries are found without regard to case, so they are judged in lower case, which their rules are in.
 * The result is lent from `room`, of at least name.size bytes; that may be where the name is. */
struct rk_bytes acl_query_name(struct rk_bytes name, uint8_t *room);

/* A cut after `key`, up to which all keys are readable if it is and hidden if it is not. A listing thus takes a
 * step for each rule, not for each hidden key. Lent from the rules or the key. */
struct omap_cut acl_key_range_end(const struct acl_rights *rights, struct rk_bytes key);

/* What clients look for in a 403. */
#define ACL_NOT_FOUND "ACL not found"
/* Appends "Permission denied: ..."; returns false. */
bool acl_refuse(const struct acl_rights *rights, enum acl_resource resource, struct rk_bytes name,
                enum acl_level level, struct rk_buf *why);

#endif
