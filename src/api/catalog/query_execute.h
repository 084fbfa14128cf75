/* query_execute.h -- executes a prepared query and renders its instances in random order.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_QUERY_EXECUTE_H
#define RK_API_CATALOG_QUERY_EXECUTE_H

#include "api/catalog/query_resolve.h"

/* Renders the response, with at most ?limit instances. Takes over the open `query` and closes it. `root` stays
 * held if the body is streamed (*ret_streams). */
void query_execute(const struct api_call *call, const struct sm_root *root,
                   const struct node_view *node, const struct query *query,
                   struct http_response *response, bool *ret_streams);

#endif
