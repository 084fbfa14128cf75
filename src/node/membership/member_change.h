/* member_change.h -- planning of membership changes: computes the next configuration, for an
 * administrative request or as an automatic step.
 *
 * A change is a small state machine whose whole state is in the replicated configuration: the wants_vote
 * and replaces fields of the members, and C_old. A new leader therefore continues where the previous one
 * stopped.
 *
 *   add, replace:    --> learner with wants_vote --caught up--> joint --committed--> C_new
 *   promote, remove: ---------------------------------------->  joint --committed--> C_new
 *
 * Every change of voters uses joint consensus (dissertation 4.3), and only one runs at a time. A change is
 * refused if the members that can vote now are not a quorum of C_new. Thread: the node thread; the
 * functions are pure. */
#ifndef RK_NODE_MEMBERSHIP_MEMBER_CHANGE_H
#define RK_NODE_MEMBERSHIP_MEMBER_CHANGE_H

#include <stdbool.h>

#include "api/member_port.h"
#include "node/peer/member_health.h"
#include "statemachine/membership.h"

/* Computes the configuration for `request` (ADMIN_ADD .. ADMIN_MOVE), whose new members already have IDs,
 * and fills in the ID and name of each existing member that the request names. If it returns false,
 * *outcome holds the refusal and *next is undefined. */
RK_MUST_USE bool member_change_plan(const struct membership *now, const struct member_facts *facts,
                                    struct admin_request *request, struct membership *next,
                                    struct admin_outcome *outcome);

/* Computes the automatic step: leaving a joint configuration, or promoting all learners with wants_vote.
 * Returns false if no step is due. */
RK_MUST_USE bool member_change_due(const struct membership *now, const struct member_facts *facts,
                                   struct membership *next);

#endif
