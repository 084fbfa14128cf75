/* internal.h -- functions that are private to src/registry. */
#ifndef RK_REGISTRY_INTERNAL_H
#define RK_REGISTRY_INTERNAL_H

#include "registry/check.h"
#include "registry/extra.h"
#include "registry/registry.h"

/* record.c: appends `record` with the status and output of `old`. */
void registry_keep_status(struct rk_bytes record, const struct registry_record *old,
                          struct rk_buf *buf);
void registry_set_status(const struct registry_record *check, enum registry_status status,
                         struct rk_bytes output, struct rk_buf *buf);

/* registry.c: stores a row that expires at `end_ms` (0: never). An identical row is left untouched. */
void registry_item_put(struct registry *registry, raft_index index, const struct registry_key *key,
                       struct rk_bytes record, uint64_t end_ms);

/* node.c: creates the row of the registration's node, or updates it if the registration overrides it. */
void registry_node_put(struct registry *registry, raft_index index,
                       const struct registry_registration *registration);

/* limits.c: verifies that referenced items exist and no limit is exceeded. Otherwise sets *ret_fault. */
bool registry_may_register(const struct registry *registry,
                           const struct registry_registration *registration,
                           struct registry_fault *ret_fault);

/* mark.c: removes the instance's REGISTRY_MARK_UNCHECKED, if it has one. */
void registry_unchecked_mark_remove(struct registry *registry, raft_index index,
                                    struct rk_bytes node, struct rk_bytes instance);

/* leave.c: removes the instance's checks, except its maintenance check and those in `but`. If `but` is
 * NULL, removes all of them. */
void registry_checks_remove(struct registry *registry, raft_index index, struct rk_bytes node,
                            struct rk_bytes service, const struct registry_registration *but);

/* leave.c: removes the serfHealth check that the registry created for the node. */
void registry_host_check_remove(struct registry *registry, raft_index index, struct rk_bytes node);

/* leave.c: removes the instances of a host that has been dead for long, except those that may run elsewhere or have a
 * deadline of their own. */
void registry_dead_remove(struct registry *registry, raft_index index, struct rk_bytes node);

/* life.c: call these after an instance was registered, and before a check gets a new status or output. */
void registry_stamp_registration(struct registry *registry, struct rk_bytes node,
                                 struct rk_bytes id);
void registry_stamp_result(struct registry *registry, const struct registry_item *check,
                           enum registry_status status, struct rk_bytes output);

/* check.c: adds the item to registry_tally() and registry_walk_failing() (`by` = 1), or subtracts it (-1). */
void registry_tally_add(struct registry *registry, const struct registry_item *item, int by);
/* check.c: gives a check that was copied from `from` the registry_failing_since_ms() that it has there. */
void registry_failure_time_copy(struct registry *registry, const struct registry_root *from,
                                const struct registry_item *check);

/* names.c: adds a service's name, or a node's name and ID, to the indexes of names.h, or removes them. */
void registry_names_set_service(struct registry *registry, struct rk_bytes name, bool is_present);
void registry_names_set_node(struct registry *registry, const struct registry_item *node,
                             bool is_present);

/* endpoint.c: the index by address and port. */
void registry_endpoint_add(struct registry *registry, const struct registry_item *item);
void registry_endpoint_remove(struct registry *registry, const struct registry_item *item);

/* maintenance.c: returns when a check that is registered at `time_ms` expires, or 0 for never. */
uint64_t registry_end_ms(struct rk_bytes check, uint64_t time_ms);
/* Maintain the expiry index: add after storing a row, and remove before replacing or deleting it. */
void registry_end_add(struct registry *registry, const struct omap_entry *row);
void registry_end_remove(struct registry *registry, struct rk_bytes row_key);
/* Ends the service's maintenance, unless it began after the log index `begun_by`. */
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
/* Counts an instance's checks, or the node's own if `service` is empty. */
uint64_t registry_checks_count(const struct registry *registry, struct rk_bytes node,
                               struct rk_bytes service);
/* Counts the node's items of this kind, or all such items if `node` is empty. */
uint64_t registry_rows_count(const struct registry *registry, enum registry_kind kind,
                             struct rk_bytes node);
/* Finds the node's next item after `id`, or its first if `id` is empty. */
bool registry_after(const struct registry *registry, enum registry_kind kind, struct rk_bytes node,
                    struct rk_bytes id, struct registry_item *ret);
/* The same for an instance's checks, or the node's own if `service` is empty. */
bool registry_check_after(const struct registry *registry, struct rk_bytes node,
                          struct rk_bytes service, struct rk_bytes id, struct registry_item *ret);
/* Advances the modify index of every service whose listing includes the item. */
void registry_touch(struct registry *registry, raft_index index, const struct registry_item *item);
/* Advances the service's modify index, or deletes it if no instance remains. */
void registry_service_changed(struct registry *registry, raft_index index, struct rk_bytes service);
/* Like registry_service_changed(), for an instance that was removed from the by-service index. */
void registry_instance_left(struct registry *registry, raft_index index,
                            const struct registry_item *instance);
/* Records the index of a deletion from the table `row` (see key.h). */
void registry_record_deletion(struct registry *registry, raft_index index, uint8_t row);

#endif
