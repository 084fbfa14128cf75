/* internal.h -- what the registry's files share. */
#ifndef RK_REGISTRY_INTERNAL_H
#define RK_REGISTRY_INTERNAL_H

#include "registry/check.h"
#include "registry/extra.h"
#include "registry/registry.h"

/* record.c: `record` with the status and output of `old`. */
void registry_keep_status(struct rk_bytes record, const struct registry_record *old,
                          struct rk_buf *buf);
void registry_set_status(const struct registry_record *check, enum registry_status status,
                         struct rk_bytes output, struct rk_buf *buf);

/* registry.c: the row is there with this record, until `end_ms` (0: for good); one that is the same stays as it is. */
void registry_item_put(struct registry *registry, raft_index index, const struct registry_key *key,
                       struct rk_bytes record, uint64_t end_ms);

/* node.c: the registration's node has a row, which says where it is. */
void registry_node_put(struct registry *registry, raft_index index,
                       const struct registry_registration *registration);

/* limits.c: all is there that it needs, and there is room; if not, *ret_fault says why. */
bool registry_may_register(const struct registry *registry,
                           const struct registry_registration *registration,
                           struct registry_fault *ret_fault);

/* leave.c: all checks of the instance go, but its maintenance and those that the registration has;
 * NULL: all. */
void registry_checks_remove(struct registry *registry, raft_index index, struct rk_bytes node,
                            struct rk_bytes service, const struct registry_registration *but);

/* leave.c: the node has no serfHealth of the registry's any more. */
void registry_host_check_remove(struct registry *registry, raft_index index, struct rk_bytes node);

/* check.c: the item counts (`by` 1), or no longer (-1), in registry_tally(). */
void registry_tally_add(struct registry *registry, const struct registry_item *item, int by);

/* names.c: adds a service's name, or a node's name and ID, to the indexes of names.h, or removes them. */
void registry_names_set_service(struct registry *registry, struct rk_bytes name, bool is_present);
void registry_names_set_node(struct registry *registry, const struct registry_item *node,
                             bool is_present);

/* endpoint.c: the index by address and port. */
void registry_endpoint_add(struct registry *registry, const struct registry_item *item);
void registry_endpoint_remove(struct registry *registry, const struct registry_item *item);

/* maintenance.c: when a check with this record that comes at `time_ms` goes by itself; 0: never. */
uint64_t registry_end_ms(struct rk_bytes check, uint64_t time_ms);
/* After a row was put; before one is replaced or deleted. */
void registry_end_add(struct registry *registry, const struct omap_entry *row);
void registry_end_remove(struct registry *registry, struct rk_bytes row_key);
/* That of the service ends, unless it began after the entry `begun_by`. */
void registry_maintenance_end(struct registry *registry, raft_index index, struct rk_bytes service,
                              raft_index begun_by);

static inline void registry_check_lost(const struct registry *registry,
                                       const struct registry_item *check)
{
    if (registry->on_check_lost != NULL) {
        registry->on_check_lost(registry->owner, check);
    }
}

/* order.c */
void registry_order_add(struct registry *registry, const struct registry_item *item);
void registry_order_remove(struct registry *registry, const struct registry_item *item);
/* Of an instance, or (`service` empty) the node's own. */
uint64_t registry_checks_count(const struct registry *registry, struct rk_bytes node,
                               struct rk_bytes service);
/* How many things of the kind the node has; without a node: how many there are. */
uint64_t registry_rows_count(const struct registry *registry, enum registry_kind kind,
                             struct rk_bytes node);
/* The node's item after the one with this ID; empty: its first. */
bool registry_after(const struct registry *registry, enum registry_kind kind, struct rk_bytes node,
                    struct rk_bytes id, struct registry_item *ret);
/* The same of the checks of an instance, or (`service` empty) of the node's own. */
bool registry_check_after(const struct registry *registry, struct rk_bytes node,
                          struct rk_bytes service, struct rk_bytes id, struct registry_item *ret);
/* The services with which the item is shown have changed. */
void registry_touch(struct registry *registry, raft_index index, const struct registry_item *item);
/* The service gets a new index; or loses its own, if it has no instance any more. */
void registry_service_changed(struct registry *registry, raft_index index, struct rk_bytes service);
/* registry_service_changed() for an instance that was removed from its service's order. */
void registry_instance_left(struct registry *registry, raft_index index,
                            const struct registry_item *instance);
/* One of these went; `row` as in key.h. */
void registry_note_gone(struct registry *registry, raft_index index, uint8_t row);

#endif
