/* host.h -- determines the host (catalog node) that an agent request belongs to, whichever member receives
 * it.
 *
 * `?node=` or the caller's proxy names the host. Otherwise the caller's address identifies it; behind trusted-proxies, that is
 * the last non-proxy address in X-Forwarded-For. A caller at a member's address or on its machine belongs
 * to that member's node. If several members share a machine, the first by name is used, so that all
 * members agree.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_HOST_H
#define RK_API_CATALOG_HOST_H

#include <string.h>

#include "api/api.h"
#include "registry/record.h"

struct host {
    char name[REGISTRY_NAME_SIZE_MAX + 1];
    char address[RK_ADDRESS_SIZE_MAX + 1]; /* "" for a member that publishes its own address */
};

/* The machine that has sent a request. A handler fills it once, and uses it only while it has the view of the cluster. Finding the
 * machine's other host needs the catalog, so machine.h does that on demand. */
struct caller {
    const struct node_view *node;
    const char *given_name;  /* from `?node=`, or NULL */
    const char *proxy_name;  /* of the caller's proxy, or NULL */
    const char *member_name; /* of the member at the caller's address, or NULL */
    bool is_loopback;
    bool is_own;                           /* the request is about the machine of that proxy */
    char address[RK_ADDRESS_SIZE_MAX + 1]; /* as other machines see it, regardless of the names */
    struct host host; /* has the first of the three names that exists, or else the address */
};

/* Returns false, with an error response, if `?node=` is not a valid name. */
bool host_caller_find(const struct api_call *call, const struct node_view *node,
                      struct http_response *response, struct caller *ret);
/* The same, for a call that has no `?node=` or is already validated. */
void host_caller_of(const struct api_call *call, const struct node_view *node, struct caller *ret);

/* Finds the host that the caller would have with a valid `name`, or, for NULL, without `?node=` and a named proxy. */
void host_named(const struct caller *caller, const char *name, struct host *ret);
/* Whether the caller runs on another machine than the member that took the request. */
bool host_is_remote(const struct api_call *call, const struct caller *caller);

/* These return only `proxy_name` and `address`, for the routes that need no host. */
const char *host_of_proxy(const struct api_call *call);
void host_origin(const struct api_call *call, const struct node_view *node,
                 char ret[RK_ADDRESS_SIZE_MAX + 1]);

/* Returns the node for the sessions of a proxy that has a member's name. The sessions of all machines without a named proxy
 * are on the members, so a rule for the name itself would cover those too. */
void host_name_apart(const char *name, char ret[RK_NODE_NAME_SIZE_MAX + 1]);

/* Adds X-Raftkv-Source, the caller's address, if the request names its host with `?node=`. Such a client cannot
 * otherwise tell that its address has changed. */
void host_source_header(const struct api_call *call, struct http_response *response);

/* The `begin` function of routes that read the host's registrations. */
enum api_action host_read_begin(struct api_call *call, const struct node_view *node,
                                struct http_response *response);

static inline struct rk_bytes host_name(const struct host *host)
{
    return rk_bytes_of(host->name);
}

#endif
