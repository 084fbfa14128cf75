/* store.h -- tokens and policies as rows of the registry's map, with which they are replicated and saved.
 *
 *   a t ACCESSOR   a token      a T DIGEST   the accessor of the token whose secret has this SHA-256
 *   a p ID         a policy     a P NAME     the ID of the policy
 *   a b            modified by the last bootstrap
 *   a c            modified by the last change of any of these
 *
 * A record is a list (base/list.h) of all its fields. IDs are UUIDs.
 *
 * Thread: reading any, on a root that somebody holds, and what is lent lives as long; writing the node thread.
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
    ACL_DESCRIPTION_SIZE_MAX = 1024,
    ACL_LINKS_MAX = 32, /* policies of one token */
    ACL_TOKENS_MAX = 8192,
    ACL_POLICIES_MAX = 4096,
    ACL_RECORD_SIZE_MAX = 80 * 1024,
};

enum acl_table { ACL_TOKENS = 't', ACL_POLICIES = 'p' };
enum acl_mark { ACL_BOOTSTRAPPED = 'b', ACL_CHANGED = 'c' };

enum acl_field {
    ACL_HANDLE, /* unique in its table: a policy's name; the digest of a token's secret, of the anonymous one empty */
    ACL_DESCRIPTION,

    ACL_TOKEN_LINKS = 2, /* IDs of policies, which may have gone since */
    ACL_TOKEN_CREATED,   /* u64 milliseconds since 1970; empty: 0 */
    ACL_TOKEN_EXPIRES,   /* the same; 0: never */
    ACL_TOKEN_LOCAL,     /* not empty: true */

    ACL_POLICY_TEXT = 2,
    ACL_POLICY_RULES,       /* compiled */
    ACL_POLICY_DATACENTERS, /* a list */
    ACL_POLICY_HASH,
    ACL_FIELDS_COUNT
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

/* Fills the fields of an item that has its table, lent from `record`. False: it is no legal record. */
bool acl_record_read(struct rk_bytes record, struct acl_item *item);
void acl_record_write(const struct acl_item *item, struct rk_buf *record);
uint64_t acl_token_ms(const struct acl_item *token, enum acl_field field);
bool acl_token_has_expired(const struct acl_item *token, uint64_t wall_ms);
/* Takes links off the front up to one whose policy exists. False: there is none. */
bool acl_link_next(const struct omap_node *rows, struct rk_bytes *links, struct acl_item *ret);

/* By ID; by handle; the one after an ID, of which all zero is before the first. False: there is none. */
bool acl_get(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
             struct acl_item *ret);
bool acl_find(const struct omap_node *rows, enum acl_table table, struct rk_bytes handle,
              struct acl_item *ret);
bool acl_next(const struct omap_node *rows, enum acl_table table, struct rk_uuid id,
              struct acl_item *ret);
bool acl_is_full(const struct omap_node *rows, enum acl_table table);
/* 0: it never happened. */
raft_index acl_mark_index(const struct omap_node *rows, enum acl_mark mark);
/* Whether an image may have this row, whose key has two bytes or more. */
bool acl_row_is_legal(const struct omap_entry *row);

/* Adds or replaces an item whose handle no other has. */
void acl_put(struct omap *rows, raft_index index, const struct acl_item *item);
/* Nothing happens where there is none. */
void acl_remove(struct omap *rows, enum acl_table table, struct rk_uuid id);
void acl_mark(struct omap *rows, raft_index index, enum acl_mark mark);
/* Copies all these rows into a map that has none. */
void acl_copy(struct omap *to, const struct omap_node *from);

#endif
