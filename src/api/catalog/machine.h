/* machine.h -- joins the two hosts that a machine with a named proxy can have: its name, and its address.
 *
 * What was registered before the proxy got its name stays on the host of the address, with its status, its sessions and its
 * ACL rules. Requests through the proxy find it there. Conversely, `?node=ADDRESS` finds what is registered under the name.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_MACHINE_H
#define RK_API_CATALOG_MACHINE_H

#include "api/catalog/catalog_list.h"
#include "api/catalog/host.h"

/* Whether the catalog node has a live proxy. */
bool machine_has_proxy(const struct sm_root *root, struct rk_bytes name);

/* Finds the other host of the machine that the request addresses. Returns false if the catalog has none. */
bool machine_other_host(const struct caller *caller, const struct sm_root *root, struct host *ret);

/* Replaces caller->host with the other one if the item is there, or if it is an address that only stands for the name. */
void machine_locate(struct caller *caller, const struct sm_root *root, enum registry_kind kind,
                    struct rk_bytes id);

/* List the items of the request's host, and then those of the other host that have another ID. */
void machine_list_begin(struct catalog_list *list, const struct caller *caller,
                        enum registry_kind kind);
bool machine_list_next(struct catalog_list *list, struct registry_item *ret);

/* Whether the token is that of an invited machine, and the host is that of the address from which it calls. The machine's
 * instances are there while another machine has its name, and the invitation could not know the address.
 * Machines behind NAT share that host, so the token must also cover all its services. */
bool machine_is_allowed_from_address(const struct api_call *call, const struct host *host);

/* Whether the token lacks a write rule for the named machine, but has one for its address, as from before it had a name. */
bool machine_is_allowed_by_address(const struct api_call *call, const struct host *host);

/* Warns if the name of the caller's proxy belongs to a catalog node at another address. */
void machine_check_address(struct api_call *call, const struct caller *caller);

#endif
