/* readable.h -- the X-Raftkv-Readable header: how much of a listing's scope the caller may read.
 *
 * A filtered listing looks like one whose items were deleted. The header lets a client tell them apart. It depends
 * only on the caller's policies and on the request, never on stored items, so it reveals nothing about hidden ones.
 * With ACLs off only streams have it.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_READABLE_H
#define RK_API_READABLE_H

#include "api/access.h"

/* Sends "all" if ACLs are off, so that a reader notices what it loses when they are turned on. */
void readable_header_stream(const struct api_call *call, struct http_response *response);
/* For a listing of the keys with the request's prefix, or of all items of another resource. */
void readable_header_listing(const struct api_call *call, enum acl_resource resource,
                             struct http_response *response);
/* For the instances of the service that the request names, which also need node:read. */
void readable_header_service(const struct api_call *call, struct http_response *response);
/* For a machine's instances or checks. The checks of the machine itself need node:read, and an app identity counts as a
 * right to some services. "some node" implies that all services are readable. */
void readable_header_agent(const struct api_call *call, bool is_of_checks,
                           struct http_response *response);
/* For the node `name`. */
void readable_header_node(const struct api_call *call, struct rk_bytes name,
                          struct http_response *response);

#endif
