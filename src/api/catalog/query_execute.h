/* query_execute.h -- the instances that a prepared query finds, in a random order.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_CATALOG_QUERY_EXECUTE_H
#define RK_API_CATALOG_QUERY_EXECUTE_H

#include "api/api.h"

/* Makes the body of the answer, with at most ?limit instances. `query` is lent by `root`, which stays held if
 * the body is streamed (*ret_streams). */
void query_execute(const struct api_call *call, const struct sm_root *root,
                   const struct registry_record *query, struct http_response *response,
                   bool *ret_streams);

#endif
