/* rules.h -- the conditions and thresholds of the findings that follow from one node's view.
 *
 * A node applies them to its own view. For a node that does not serve its findings, the command line applies them to a
 * view that it rebuilds from that node's status. A field that is zero in such a view causes no finding.
 *
 * Thread: any. */
#ifndef RK_API_FINDINGS_RULES_H
#define RK_API_FINDINGS_RULES_H

#include "api/findings/findings.h"

/* Checks the node's readiness, disk and certificate, and the size of the data. `now_s` is Unix time. */
void rules_check_condition(const struct node_view *node, uint64_t now_s, struct findings *findings);

/* Checks everything that the calling process knows about itself. `node` must be its own full view. */
void rules_check_self(const struct node_view *node, struct findings *findings);

void rules_check_key_file(const char *member, bool prevents_restart, bool is_world_readable,
                          struct findings *findings);

struct finding rules_diverged(const char *member, raft_index index);

/* Checks the other members and the failure tolerance. `leader` must be the view of a leader. */
void rules_check_members(const struct node_view *leader, struct findings *findings);

/* Whether the leader has lost contact with the member. */
bool rules_is_unreachable(const struct node_view *leader, const struct node_view_member *member);

/* Returns how many more voters may fail. */
uint32_t rules_spare_voters(const struct node_view *leader);

/* An `offset_ms` other than 0 is by how much the member's clock is ahead of the leader's. */
void rules_check_clock(const char *member, const char *leader, int64_t offset_ms,
                       struct findings *findings);

#endif
