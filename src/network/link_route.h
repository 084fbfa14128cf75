/* link_route.h -- where a request to a peer connects to.
 *
 * libcurl counts its own lookups against a request's timeouts, so it is given the addresses from a name
 * cache. It resolves only link-local names itself, because CURLOPT_RESOLVE cannot carry an IPv6 zone.
 *
 * Thread: the link's.
 */
#ifndef RK_NETWORK_LINK_ROUTE_H
#define RK_NETWORK_LINK_ROUTE_H

#include <curl/curl.h>

#include "base/limits.h"
#include "base/net/name_cache.h"
#include "network/link.h"

/* Zero at first. Belongs to one easy handle, which points into it. */
struct link_route {
    char address[RK_ADDRESS_SIZE_MAX + 1]; /* "host:port" */
    char host[TARGET_NAME_SIZE];
    bool has_name; /* `host` needs a lookup */
    struct curl_slist *connect_to;
    struct curl_slist *resolve;
};

/* Returns false unless `address` is "host:port" and safe to put into a URL. */
bool link_route_set(struct link_route *route, const char *address);
void link_route_done(struct link_route *route);

/* Directs `easy` to the route's address. `is_in_url`: the handle's URL names that address. Unless the
 * result is LINK_LOOKUP_OK, no IP address is known and the request must not start. */
enum link_lookup link_route_apply(struct link_route *route, struct name_cache *names, CURL *easy,
                                  bool is_in_url);
/* After a failed or refused request: looks the name up again, because the peer may have moved. */
void link_route_recheck(const struct link_route *route, struct name_cache *names);

/* Keeps the name in `address` resolved, if called regularly. */
void link_route_prefetch(struct name_cache *names, const char *address);
/* Stores the results of finished lookups and logs the changes. */
void link_route_collect(struct name_cache *names);

/* Whether `text` is 1 to `size_max` visible ASCII characters, none of them in `refused`. */
bool link_is_url_part(const char *text, size_t size_max, const char *refused);

#endif
