/* api_acl.h -- what the reads and the writes of /v1/acl share. Thread: the HTTP loop that has the request. */
#ifndef RK_API_ACL_API_ACL_H
#define RK_API_ACL_API_ACL_H

#include "api/acl/acl_json.h"

/* Which of the two the route is about. */
enum acl_table acl_table_of(const struct api_call *call);
/* What the path names by its ID. False: there is none, and the response is the 404. */
bool acl_named_get(const struct api_call *call, const struct sm_root *root,
                   struct http_response *response, struct acl_item *ret);
void acl_say_missing(const struct api_call *call, struct http_response *response);
/* The last members of a token or a policy, and the end of its object. */
void acl_item_end(struct rk_json *json, raft_index create_index, raft_index modify_index);

#endif
