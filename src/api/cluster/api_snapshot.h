/* api_snapshot.h -- /v1/snapshot: the whole state out, as a backup, and back in.
 *
 * Thread: the HTTP loop that has the request. The bytes are the server's business: here is what a
 * request may ask for, and the head of its answer.
 */
#ifndef RK_API_CLUSTER_API_SNAPSHOT_H
#define RK_API_CLUSTER_API_SNAPSHOT_H

#include "api/api.h"

/* Whether the request's body is a backup, which may be large. */
bool snapshot_takes_body(const struct http_request *request);

#endif
