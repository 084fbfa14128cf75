/* lookup.h -- decides which catalog node or service a name or a node ID refers to.
 *
 * Thread: any, on a held root. A returned name is valid as long as the root and the arguments.
 */
#ifndef RK_STATEMACHINE_LOOKUP_H
#define RK_STATEMACHINE_LOOKUP_H

#include "statemachine/command.h"

/* --- for reads ---
 *
 * These functions return an empty name if nothing matches. They prefer an exact match to one in another case. Items
 * that `reader` may not read are treated as missing; a NULL reader may read everything. */

struct rk_bytes sm_lookup_service(const struct sm_root *root, const struct acl_rights *reader,
                                  struct rk_bytes name);
struct rk_bytes sm_lookup_node(const struct sm_root *root, const struct acl_rights *reader,
                               struct rk_bytes name);
/* `id` is a node's ID, or at least its first eight characters if they are unique. */
struct rk_bytes sm_lookup_node_id(const struct sm_root *root, const struct acl_rights *reader,
                                  struct rk_bytes id);

/* --- for commands; the results are replicated, so a released rule cannot change --- */

/* Returns the registered node that has this complete ID, or an empty name. Members have IDs of their own and never
 * match. */
struct rk_bytes sm_lookup_id_holder(const struct sm_root *root, struct rk_bytes id);
/* Returns the ID that a valid node record claims for the node `name`. It is empty for a member. */
struct rk_bytes sm_lookup_claimed_id(const struct sm_root *root, struct rk_bytes name,
                                     struct rk_bytes record);
/* Whether two node records with one ID describe the same machine, which they do if their addresses are equal. */
bool sm_lookup_is_same_host(struct rk_bytes record, struct rk_bytes other_record);
/* Returns the node that has the ID and the address of a valid record for the node `name`, or an empty name. */
struct rk_bytes sm_lookup_renamed(const struct sm_root *root, struct rk_bytes name,
                                  struct rk_bytes record);
/* Whether a claim fails because the name belongs to another live node. `stored_id` is that node's ID, and
 * `serf_health` the record of its serfHealth check, which is empty if there is none. */
bool sm_lookup_name_is_reserved(struct rk_bytes stored_id, struct rk_bytes serf_health,
                                bool is_id_taken);

/* The effect of a registration command on the nodes in a given state. */
struct sm_node_claim {
    struct registry_registration registration; /* has_node is set if a missing node is created */
    struct rk_bytes renamed;                   /* the previous name of the node, or empty */
    bool is_reserved;                          /* the registration is refused */
};
struct sm_node_claim sm_lookup_claim(const struct sm_root *root, const struct sm_command *command);

#endif
