/* config_edit.h -- lookups in a cluster configuration, and the edits that a membership change consists of,
 * including joint consensus (dissertation 4.3). member_change.h decides whether an edit is allowed.
 * Thread: any; the functions are pure. */
#ifndef RK_NODE_MEMBERSHIP_CONFIG_EDIT_H
#define RK_NODE_MEMBERSHIP_CONFIG_EDIT_H

#include "api/member_port.h"
#include "statemachine/membership.h"

/* Finds item->who by peer address if item->is_address is set, otherwise by name and then by decimal ID.
 * Returns a pointer into `membership`, or NULL. */
const struct member *member_find(const struct membership *membership,
                                 const struct admin_item *item);
/* If a member and its replacement share the address, returns the replacement. */
const struct member *member_find_at(const struct membership *membership, const char *peer_address);
/* The position in membership->members of a member that must exist. */
uint32_t member_position(const struct membership *membership, raft_node_id id);

/* The current voters become C_old. C_new starts as a copy, which the caller then edits. */
void joint_enter(struct membership *membership);
/* Drops C_old, and with it every member that is neither in C_new nor a learner. */
void joint_leave(struct membership *membership);

/* Makes a learner a voter of C_new. */
void member_promote(struct member *member);
/* Removes a learner at once. Removes a voter from C_new, entering a joint configuration if necessary. */
void member_remove(struct membership *membership, raft_node_id id);

#endif
