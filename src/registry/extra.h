/* extra.h -- the registry's auxiliary tables: user events, network coordinates and prepared queries. Each
 * row has a name and a record; `kind` is REGISTRY_EVENT, _COORDINATE or _QUERY.
 *
 * Thread: any thread may read a held root, from which results borrow. Only the node thread writes. */
#ifndef RK_REGISTRY_EXTRA_H
#define RK_REGISTRY_EXTRA_H

#include "registry/read.h"

enum { REGISTRY_EVENTS_MAX = 256, REGISTRY_COORDINATES_MAX = 1024, REGISTRY_QUERIES_MAX = 1024 };

struct registry_extra {
    struct rk_bytes name; /* an event's number in 8 bytes, a coordinate's node, a query's ID */
    struct registry_record record;
    raft_index create_index;
    raft_index modify_index;
};

/* Returns false if the row does not exist. `name` need not be valid. */
bool registry_extra_get(const struct registry_root *root, enum registry_kind kind,
                        struct rk_bytes name, struct registry_extra *ret);
/* Find the row after or before `name`, or the first or last if it is empty. Return false if there is none. */
bool registry_extra_next(const struct registry_root *root, enum registry_kind kind,
                         struct rk_bytes name, struct registry_extra *ret);
bool registry_extra_previous(const struct registry_root *root, enum registry_kind kind,
                             struct rk_bytes name, struct registry_extra *ret);
uint64_t registry_extras_count(const struct registry_root *root, enum registry_kind kind);

/* Events are numbered from 1 as they are fired. */
uint64_t registry_event_number(const struct registry_extra *event);

/* Returns true if the query can be looked up by name. A template always can, even with an empty name
 * (prefix). */
static inline bool registry_query_is_named(const struct registry_record *query)
{
    return registry_text(query, REGISTRY_QUERY_NAME).size > 0 ||
           registry_text(query, REGISTRY_QUERY_TEMPLATE).size > 0;
}
/* Returns whether the query has a field that needs feature level 6. */
bool registry_query_is_extended(const struct registry_record *query);
/* Responses show this text instead of a query's token. In an update, it means that the stored token is kept. */
#define REGISTRY_QUERY_TOKEN_HIDDEN "<hidden>"
bool registry_query_keeps_token(const struct registry_record *query);
/* Finds a query whose field `tag` (REGISTRY_QUERY_NAME or _SESSION) equals `text`, ignoring case. */
bool registry_query_find(const struct registry_root *root, uint8_t tag, struct rk_bytes text,
                         struct registry_extra *ret);

/* Decodes a row. Returns false if it is invalid or belongs to another table. */
bool registry_extra_read(const struct omap_entry *row, struct registry_extra *ret);

/* --- writing: the caller validates names and records, and enforces the limits above --- */

struct registry;

void registry_extra_put(struct registry *registry, raft_index index, enum registry_kind kind,
                        struct rk_bytes name, struct rk_bytes record);
void registry_extra_remove(struct registry *registry, raft_index index,
                           const struct registry_extra *extra);
/* Drops the oldest event if there are more than REGISTRY_EVENTS_MAX. */
void registry_event_append(struct registry *registry, raft_index index, struct rk_bytes record);
/* Adds the secondary index entries for a row. Rows of other tables are ignored. */
void registry_extra_follow(struct registry *registry, const struct omap_entry *row);

#endif
