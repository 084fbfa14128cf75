/* store.h -- ACL objects, stored as rows of the registry's map, with which they are replicated and saved.
 *
 *   a t ACCESSOR   a token          a T DIGEST   the accessor of the token whose secret has this SHA-256
 *   a p ID         a policy         a P NAME     the ID of the policy
 *   a r ID         a role           a R NAME     the ID of the role
 *   a m ID         an auth method   a M NAME     the ID of the auth method
 *   a n ID         a binding rule
 *   a b            modified by the last bootstrap
 *   a k            exists while the setting ReadableSecrets is on (feature level 9)
 *   a c            modified by the last change of any of these
 *
 * A record is a list (base/list.h) of its fields. It has at least ACL_BASIC_FIELDS_COUNT fields, and any further
 * empty fields at its end are omitted. A token or policy without further fields is called basic. All other objects
 * need feature level 6. IDs are UUIDs.
 *
 * Thread: any thread may read a root that is held, and results point into that root. Only the node thread writes.
 */
#ifndef RK_ACL_STORE_H
#define RK_ACL_STORE_H

#include "acl/rules.h"
#include "base/uuid.h"
#include "omap/omap.h"
#include "raft/types.h"

enum {
    ACL_ROW = 'a',
    ACL_DIGEST_SIZE = 32,
    ACL_NAME_SIZE_MAX = 128,
    ACL_ROLE_NAME_SIZE_MAX = 256,
    ACL_DESCRIPTION_SIZE_MAX = 1024,
    ACL_LINKS_MAX = 32, /* policies of one token or role, and roles of one token */
    ACL_TOKENS_MAX = 110000,
    ACL_BASIC_TOKENS_MAX = 8192, /* the token limit of SM_COMMAND_ACL_SET */
    ACL_POLICIES_MAX = 4096,
    ACL_ROLES_MAX = 4096,
    ACL_METHODS_MAX = 256,
    ACL_BINDING_RULES_MAX = 1024,
    ACL_FIELD_SIZE_MAX = UINT16_MAX,
    ACL_RECORD_SIZE_MAX = 80 * 1024,
};

enum acl_table {
    ACL_TOKENS = 't',
    ACL_POLICIES = 'p',
    ACL_ROLES = 'r',
    ACL_METHODS = 'm',
    ACL_BINDING_RULES = 'n',
};
enum acl_mark { ACL_BOOTSTRAPPED = 'b', ACL_CHANGED = 'c', ACL_SECRETS_KEPT = 'k' };

enum acl_field {
    /* Unique in its table: a name, or the digest of a token's secret. Empty for the anonymous token and for
     * binding rules. */
    ACL_HANDLE,
    ACL_DESCRIPTION,

    /* Tokens and roles. */
    ACL_POLICY_LINKS = 2, /* IDs of policies, which may have been deleted since */
    ACL_IDENTITIES = 6,   /* see identity.h */
    ACL_IDENTITY_RULES,   /* compiled from the identities */

    ACL_TOKEN_CREATED = 3, /* u64 milliseconds since 1970; empty: 0 */
    ACL_TOKEN_EXPIRES,     /* same format; 0: never */
    ACL_TOKEN_LOCAL,       /* true if not empty */
    ACL_TOKEN_ROLES = 8,   /* IDs of roles, which may have been deleted since */
    ACL_TOKEN_METHOD,      /* the name of the auth method that created the token */
    ACL_TOKEN_METHOD_ID,   /* if not empty, the token is valid only while this auth method exists */
    ACL_TOKEN_SECRET,      /* empty unless created under ReadableSecrets; feature level 9 */

    ACL_POLICY_TEXT = 2,
    ACL_POLICY_RULES,       /* compiled */
    ACL_POLICY_DATACENTERS, /* a list */
    ACL_POLICY_HASH,

    ACL_METHOD_TYPE = 2,
    ACL_METHOD_DISPLAY_NAME,
    ACL_METHOD_MAX_TTL, /* u64 milliseconds; empty or 0: tokens do not expire */
    ACL_METHOD_LOCALITY,
    ACL_METHOD_CONFIG,    /* JSON text */
    ACL_METHOD_STATE_KEY, /* of an `oidc` method (auth/oidc_state.h); never rendered */

    ACL_BINDING_METHOD = 2, /* the name of the auth method */
    ACL_BINDING_SELECTOR,
    ACL_BINDING_TYPE,
    ACL_BINDING_NAME,

    ACL_BASIC_FIELDS_COUNT = 6,
    ACL_FIELDS_COUNT = 12,
};

struct acl_item {
    enum acl_table table;
    struct rk_uuid id;
    struct rk_bytes fields[ACL_FIELDS_COUNT];
    raft_index create_index;
    raft_index modify_index;
};

/* The policy global-management and the anonymous token. */
extern const struct rk_uuid acl_management_id;
extern const struct rk_uuid acl_anonymous_id;

/* "token", "policy", "role", "auth method" or "binding rule". Returns NULL if there is no such table. */
const char *acl_table_name(enum acl_table table);
uint32_t acl_table_limit(enum acl_table table);

/* Fills the fields of an item whose table is set. They point into `record`. Returns false if it is invalid. */
bool acl_record_read(struct rk_bytes record, struct acl_item *item);
void acl_record_write(const struct acl_item *item, struct rk_buf *record);
bool acl_is_basic(const struct acl_item *item);
/* Reads a field that holds milliseconds. */
uint64_t acl_token_ms(const struct acl_item *token, enum acl_field field);
bool acl_token_has_expired(const struct acl_item *token, uint64_t wall_ms);
/* Whether the token's auth method has been deleted. Such a token is invalid, and the leader removes it later. */
bool acl_token_is_orphan(const struct omap_node *rows, const struct acl_item *token);
/* Whether the token has neither expired nor lost its auth method. */
bool acl_token_is_valid(const struct omap_node *rows, const struct acl_item *token,
                        uint64_t wall_ms);
/* Takes IDs off the front of `links` until one exists in the table. Returns false if none does. */
bool acl_link_next(const struct omap_node *rows, enum acl_table table, struct rk_bytes *links,
                   struct acl_item *ret);
bool acl_links_have(struct rk_bytes links, const struct rk_uuid *id);

/* Look an object up by ID, by handle, or as the successor of an ID. The zero ID precedes all others. */
bool acl_get(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
             struct acl_item *ret);
bool acl_find(const struct omap_node *rows, enum acl_table table, struct rk_bytes handle,
              struct acl_item *ret);
bool acl_next(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
              struct acl_item *ret);
/* Like acl_get() and acl_find(), but fall back to the builtin policy of read_only.h. */
bool acl_resolve_id(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
                    struct acl_item *ret);
bool acl_resolve_name(const struct omap_node *rows, enum acl_table table, struct rk_bytes name,
                      struct acl_item *ret);
/* O(log n). */
uint64_t acl_count(const struct omap_node *rows, enum acl_table table);
/* Returns the index at which the mark was last set, or 0 if never. */
raft_index acl_mark_index(const struct omap_node *rows, enum acl_mark mark);
/* Returns the cluster setting ReadableSecrets. */
bool acl_keeps_secrets(const struct omap_node *rows);
/* Validates a row from a snapshot. Its key must have at least two bytes. */
bool acl_row_is_legal(const struct omap_entry *row);

/* Adds or replaces an item. No other item may have the same handle. `orders` has the index of links.h. */
void acl_put(struct omap *rows, struct omap *orders, raft_index index, const struct acl_item *item);
/* Does nothing if the item does not exist. */
void acl_remove(struct omap *rows, struct omap *orders, enum acl_table table, struct rk_uuid id);
/* Updates that index for a valid row that was loaded. Its key must begin with ACL_ROW. */
void acl_follow(struct omap *orders, const struct omap_entry *row);
void acl_mark(struct omap *rows, raft_index index, enum acl_mark mark);
void acl_unmark(struct omap *rows, enum acl_mark mark);
/* Copies about `size_max` bytes of these rows or of their index, beginning after the last one that `to` has. Returns
 * true if more remain. */
bool acl_copy(struct omap *to, const struct omap_node *from, uint64_t size_max);

#endif
