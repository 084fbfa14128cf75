/* head.h -- what the head of a request tells before its body has arrived.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_HEAD_H
#define RK_API_HEAD_H

#include "api/api.h"
#include "base/net/ledger.h"

/* In api.c. Like api_begin_as(), but it stops after finding the route and the token. call->route is NULL if there is no route
 * or the target is malformed. `access` is NULL if ACLs are not enforced. api_end() must follow. */
void api_begin_head(struct api_call *call, struct api_access *access,
                    const struct api_options *options, const struct http_request *request,
                    const struct node_view *node);

/* Returns the client that shared resources are charged to. An invalid token counts as none. */
struct ledger_client head_client(const struct api_call *call);
/* Whether ACLs deny the request whatever its body is. The root must still be held. */
bool head_is_denied(const struct api_call *call);

#endif
