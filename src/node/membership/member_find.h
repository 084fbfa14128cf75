/* member_find.h -- whom an administrator means. Pure. Thread: any. */
#ifndef RK_NODE_MEMBERSHIP_MEMBER_FIND_H
#define RK_NODE_MEMBERSHIP_MEMBER_FIND_H

#include "api/member_port.h"
#include "statemachine/membership.h"

/* By peer address, name, or id in digits, in this order of what `item` says. NULL: nobody. Lent from
 * `membership`. */
const struct member *member_find(const struct membership *membership,
                                 const struct admin_item *item);
/* Of two at one peer address, the one that replaces the other. */
const struct member *member_find_at(const struct membership *membership, const char *peer_address);

#endif
