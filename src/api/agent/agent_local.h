/* agent_local.h -- serves the requests of a proxy that runs local checks. They have PROXY_LOCAL_HEADER. See "Local checks" in
 * docs/internals/proxy.md.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_AGENT_AGENT_LOCAL_H
#define RK_API_AGENT_AGENT_LOCAL_H

#include "api/catalog/registration.h"

/* Whether the request has the header with this value. */
bool agent_local_is(const struct api_call *call, const char *value);

/* Proposes the renewal of PROXY_CHECK. If the proxy has begun or ceased to run local checks, it records that instead. */
enum api_action agent_local_renew(struct api_call *call, const struct caller *caller,
                                  const struct sm_command *renewal, size_t size);

/* Both need node:write, and must come from the proxy's address. */
void agent_local_list(struct api_call *call, const struct sm_root *root,
                      const struct node_view *node, struct http_response *response);
enum api_action agent_local_report(struct api_call *call, const struct node_view *node,
                                   struct http_response *response);

#endif
