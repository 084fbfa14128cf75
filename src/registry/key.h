/* key.h -- where things stand in the registry's two maps; for src/registry alone.
 *
 * `rows` is what is replicated:          `orders` follows from it:
 *   c NODE 0 CHECK     a check             k NODE 0 INSTANCE 0 CHECK  (INSTANCE empty: the node's own)
 *   i SERVICE          its last change     s SERVICE 0 NODE 0 INSTANCE    value: its tags
 *   n NODE             a node              j KIND NODE 0 INSTANCE       flags: how many vital checks
 *   s NODE 0 INSTANCE  an instance         f KIND NODE 0 INSTANCE       flags: how many of them are critical
 *   d NAME             a doubt             e TIME ROW                   maintenance that ends then
 *   m SERVICE          its maintenance:    p PORT SIZE ADDRESS NODE 0 INSTANCE  (a node: PORT 0, INSTANCE empty)
 *                      a check of all its instances
 *   t c|i|n|s          the last time that one of these went
 *
 * And those of extra.h, each with a record, and with a `t` row too:
 *   e NUMBER           a user event
 *   o NODE             a coordinate
 *   q ID               a prepared query    q TAG SIZE TEXT ID           by name and by session, in lower case
 *
 * The modify index of an `s` order is that of the last change to the instance, its node or its checks, or of the
 * removal of the instance before it. It is not replicated: see registry_walk_service_unchanged().
 *
 * Rows that begin with `a` are ACL objects: acl/store.h.
 *
 * The value of a check, a node and an instance is its record. Names hold no 0 (registry_name_is_legal()).
 * The flags of a check are the cluster time at which it goes by itself, or 0.
 */
#ifndef RK_REGISTRY_KEY_H
#define RK_REGISTRY_KEY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "registry/record.h"

enum {
    REGISTRY_ROW_CHECK = 'c',
    REGISTRY_ROW_DOUBT = 'd',
    REGISTRY_ROW_INDEX = 'i',
    REGISTRY_ROW_MAINTENANCE = 'm',
    REGISTRY_ROW_NODE = 'n',
    REGISTRY_ROW_SERVICE = 's',
    REGISTRY_ROW_GONE = 't',
    REGISTRY_ROW_EVENT = 'e',
    REGISTRY_ROW_COORDINATE = 'o',
    REGISTRY_ROW_QUERY = 'q',

    REGISTRY_ORDER_END = 'e',
    REGISTRY_ORDER_CRITICAL = 'f',
    REGISTRY_ORDER_CHECKED = 'j',
    REGISTRY_ORDER_CHECK = 'k',
    REGISTRY_ORDER_SERVICE_NAME = 'l', /* these three: names.c */
    REGISTRY_ORDER_NODE_NAME = 'n',
    REGISTRY_ORDER_NODE_ID = 'u',
    REGISTRY_ORDER_ENDPOINT = 'p',
    REGISTRY_ORDER_QUERY = 'q',
    REGISTRY_ORDER_TOUCHED = 'w', /* NODE: its services have the index of the entry under way */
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

/* A key begins with what it is of; each name is put behind it. Names are within their bounds (asserted). */
void registry_key_begin(struct registry_key *key, uint8_t row);
void registry_key_add(struct registry_key *key, struct rk_bytes name);
/* Ends a name that others stand behind. */
void registry_key_part(struct registry_key *key);

/* The row of a node (`id` empty), an instance or a check. */
void registry_key_of(struct registry_key *key, enum registry_kind kind, struct rk_bytes node,
                     struct rk_bytes id);
/* Whether something may be called so: 1 to so many bytes, none of them 0. */
bool registry_name_is_legal(struct rk_bytes name);
bool registry_id_is_legal(enum registry_kind kind, struct rk_bytes id);
/* Whether it is that of a node, an instance or a check. */
bool registry_key_is_legal(struct rk_bytes key);
/* The beginning, in `orders`, of the checks of an instance or (`service` empty) of the node itself. */
void registry_order_key_of_checks(struct registry_key *key, struct rk_bytes node,
                                  struct rk_bytes service);
/* Takes a name and the 0 behind it off the front. */
struct rk_bytes registry_key_take(struct rk_bytes *rest);

#endif
