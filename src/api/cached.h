/* cached.h -- reads with ?cached, which Consul answers from its agent's cache while the servers are down.
 *
 * A node needs no such cache, because it has a copy of the state. A cached read is linearizable while the node
 * is in contact with a leader (a miss). Otherwise it is a stale read (a hit), provided that the last contact is
 * recent enough for the request's Cache-Control header.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CACHED_H
#define RK_API_CACHED_H

#include "api/api.h"

/* Parses Cache-Control, and switches to a stale read if the node has lost its leader. Call it after
 * read_options_take(). Returns false, with an error in `response`, if the header is malformed. */
bool cached_begin(struct api_call *call, const struct node_view *node,
                  struct http_response *response);

/* Switches a read that failed for lack of a leader to a stale read. Returns false if that is not allowed. */
bool cached_fall_back(struct api_call *call, const struct node_view *node);

/* Whether a ?cached read of local state now exceeds its staleness limit, for example after blocking. */
bool cached_is_too_old(const struct api_call *call, const struct node_view *node);

/* Adds X-Cache and Age to the response to a cached read. */
void cached_headers(const struct api_call *call, const struct node_view *node,
                    struct http_response *response);

#endif
