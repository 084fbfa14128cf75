/* host.h -- whose a registration is: the host that made it, whichever member it asked.
 *
 * `?node=` names the host. Else it is the caller's address, behind trusted-proxies the last one of
 * X-Forwarded-For that is no proxy; where a member has that address, or the caller is on
 * the member's own machine, that member's node. Of several members on one machine it is the first by name, so
 * that all of them say the same.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_CATALOG_HOST_H
#define RK_API_CATALOG_HOST_H

#include <string.h>

#include "api/api.h"
#include "registry/record.h"

struct host {
    char name[REGISTRY_NAME_SIZE_MAX + 1];
    char address[RK_ADDRESS_SIZE_MAX + 1]; /* "": that of the member, who says it */
};

/* False: `?node=` is no name, and the response says so. */
bool host_find(const struct api_call *call, const struct node_view *node,
               struct http_response *response, struct host *ret);
/* The same once that was looked at. */
void host_of(const struct api_call *call, const struct node_view *node, struct host *ret);

/* Where the call comes from, as other machines would say it, whatever `?node=` says. */
void host_origin(const struct api_call *call, const struct node_view *node,
                 char ret[RK_ADDRESS_SIZE_MAX + 1]);

/* Whether the caller runs on another machine than the member that took the request. */
bool host_is_remote(const struct api_call *call, const struct node_view *node);

/* Adds X-Raftkv-Source, the caller's address, if the request names its host with `?node=`. Such a client cannot
 * otherwise tell that its address has changed. */
void host_source_header(const struct api_call *call, struct http_response *response);

/* Of a route: a read of what the host has. */
enum api_action host_read_begin(struct api_call *call, const struct node_view *node,
                                struct http_response *response);

static inline struct rk_bytes host_name(const struct host *host)
{
    return (struct rk_bytes){.data = (const uint8_t *)host->name,
                             .size = (uint32_t)strlen(host->name)};
}

#endif
