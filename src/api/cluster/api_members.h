/* api_members.h -- RaftKV's own membership routes: add, promote, remove and replace. The leader executes
 * them.
 *
 * Thread: the HTTP loop that owns the request, or the leader's node thread for a forwarded request. */
#ifndef RK_API_CLUSTER_API_MEMBERS_H
#define RK_API_CLUSTER_API_MEMBERS_H

#include "api/api.h"

/* Sets call->admin; returns API_ADMIN, or API_RESPOND for another datacenter. */
enum api_action admin_begin(struct api_call *call, enum admin_type type,
                            struct http_response *response);
enum api_action admin_look(struct api_call *call, struct http_response *response);
/* Builds a text response with the reason why the leader rejected the request. */
void admin_refuse(const struct admin_outcome *outcome, uint32_t http_status,
                  struct http_response *response);

#endif
