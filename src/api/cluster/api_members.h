/* api_members.h -- changes of the membership, our own resource: add, promote, remove, replace. All
 * are the leader's to do; a refusal says why.
 *
 * Thread: the HTTP loop that has the request; on the leader, for another node's, the node's.
 */
#ifndef RK_API_CLUSTER_API_MEMBERS_H
#define RK_API_CLUSTER_API_MEMBERS_H

#include "api/api.h"

/* Sets call->admin; returns API_ADMIN, or API_RESPOND for another datacenter. */
enum api_action admin_begin(struct api_call *call, enum admin_type type,
                            struct http_response *response);
enum api_action admin_look(struct api_call *call, struct http_response *response);
/* A text answer that says why the leader refused. */
void admin_refuse(const struct admin_outcome *outcome, uint32_t http_status,
                  struct http_response *response);

#endif
