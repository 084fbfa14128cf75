/* key.h -- the key layout of the registry's two maps. Private to src/registry.
 *
 *  `rows` is the replicated data:        `orders` has secondary indexes derived from it:
 *    c NODE 0 CHECK     a check             k NODE 0 INSTANCE 0 CHECK  (INSTANCE is empty for a node check)
 *    i SERVICE          its last change     s SERVICE 0 NODE 0 INSTANCE  value: its tags
 *    n NODE             a node              j KIND NODE 0 INSTANCE       flags: number of vital checks
 *    s NODE 0 INSTANCE  an instance         f KIND NODE 0 INSTANCE       flags: number of critical ones
 *    d NAME             a doubt (report.h)  e TIME ROW                   maintenance that expires at TIME
 *    m SERVICE          its maintenance,    p PORT SIZE ADDRESS NODE 0 INSTANCE  (a node: PORT 0, INSTANCE empty)
 *                       shown as a check on all its instances
 *    h NODE 0 INSTANCE  its kept maintenance (kept.h)
 *    t c|i|n|s          the index of the last deletion from that table
 *                                           b STATUS NODE 0 CHECK        a check that is not passing
 *
 * The tables of extra.h also hold records and have a `t` row:
 *    e NUMBER           a user event
 *    o NODE             a coordinate
 *    q ID               a prepared query    q TAG SIZE TEXT ID           by name and by session, in lower case
 *
 * The modify index of an `s` entry in `orders` tracks the instance, its node, its checks, and the removal
 * of the preceding instance. It is not replicated: see registry_walk_service_unchanged().
 *
 * A `b`, `f` or `j` entry keeps the registry's wall_ms and epoch_ms of its creation as create_index and lock_index.
 *
 * Rows that begin with `a` are ACL objects (acl/store.h), and such orders are their index (acl/links.h). The row `xs`
 * belongs to acl/secret_prefixes.h, and those that begin with `xq` to quota_row.h.
 *
 * The value of a check, node or instance row is its record. Names contain no NUL
 * (registry_name_is_legal()). The flags of a check row are the cluster time at which it expires, or 0. */
#ifndef RK_REGISTRY_KEY_H
#define RK_REGISTRY_KEY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "registry/record.h"

enum {
    REGISTRY_ROW_CHECK = 'c',
    REGISTRY_ROW_DOUBT = 'd',
    REGISTRY_ROW_KEPT = 'h',
    REGISTRY_ROW_INDEX = 'i',
    REGISTRY_ROW_MAINTENANCE = 'm',
    REGISTRY_ROW_NODE = 'n',
    REGISTRY_ROW_SERVICE = 's',
    REGISTRY_ROW_GONE = 't',
    REGISTRY_ROW_EVENT = 'e',
    REGISTRY_ROW_COORDINATE = 'o',
    REGISTRY_ROW_QUERY = 'q',

    REGISTRY_ORDER_FAILING = 'b',
    REGISTRY_ORDER_END = 'e',
    REGISTRY_ORDER_CRITICAL = 'f',
    REGISTRY_ORDER_CHECKED = 'j',
    REGISTRY_ORDER_CHECK = 'k',
    REGISTRY_ORDER_SERVICE_NAME = 'l', /* these three: names.c */
    REGISTRY_ORDER_NODE_NAME = 'n',
    REGISTRY_ORDER_NODE_ID = 'u',
    REGISTRY_ORDER_ENDPOINT = 'p',
    REGISTRY_ORDER_QUERY = 'q',
    REGISTRY_ORDER_TOUCHED = 'w', /* key NODE: its services are already marked as changed */
    REGISTRY_ORDER_SERVICE = 's',

    REGISTRY_KEY_SIZE_MAX = 1 + 3 * (REGISTRY_NAME_SIZE_MAX + 1) + REGISTRY_CHECK_ID_SIZE_MAX,
};

struct registry_key {
    uint32_t size;
    uint8_t bytes[REGISTRY_KEY_SIZE_MAX];
};

static inline struct rk_bytes registry_key_bytes(const struct registry_key *key)
{
    return (struct rk_bytes){.data = key->bytes, .size = key->size};
}

/* Start a key with its table's letter, and append a name. The size limit is asserted. */
void registry_key_begin(struct registry_key *key, uint8_t row);
void registry_key_add(struct registry_key *key, struct rk_bytes name);
/* Appends the NUL byte that ends one component of a key. */
void registry_key_part(struct registry_key *key);

/* Builds the row key of a node (`id` empty), an instance or a check. */
void registry_key_of(struct registry_key *key, enum registry_kind kind, struct rk_bytes node,
                     struct rk_bytes id);
/* A valid name or ID is non-empty, within its size limit, and contains no NUL. */
bool registry_name_is_legal(struct rk_bytes name);
bool registry_id_is_legal(enum registry_kind kind, struct rk_bytes id);
/* Returns true for a valid row key of a node, an instance or a check. */
bool registry_key_is_legal(struct rk_bytes key);
/* Builds the prefix in `orders` of an instance's checks, or of the node's own if `service` is empty. */
void registry_order_key_of_checks(struct registry_key *key, struct rk_bytes node,
                                  struct rk_bytes service);
/* Builds the prefix in `orders` of the checks with this status. */
void registry_order_key_of_failing(struct registry_key *key, enum registry_status status);
/* Consumes a name and its terminating NUL from the front of *rest. */
struct rk_bytes registry_key_take(struct rk_bytes *rest);

#endif
