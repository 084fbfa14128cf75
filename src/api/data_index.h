/* data_index.h -- tells the response cache when a response may have changed.
 *
 * The data index of a read is a log index that rises whenever the status, headers or body of its response can
 * change. Two reads with the same identity (api_append_identity()) and the same data index, at roots of the same
 * lineage, get the same response, apart from the headers about the leader. X-Consul-Index does not always give
 * that guarantee: a list of checks, for example, also shows the tags of their services.
 *
 * A route opts in to caching by naming its kind of data. Its responses must not depend on the time, on chance, on
 * request headers, or on the caller other than through its rights.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_DATA_INDEX_H
#define RK_API_DATA_INDEX_H

#include "api/api.h"

enum api_data {
    API_DATA_NOT_CACHED,
    API_DATA_KEYS,     /* the key or prefix in the path */
    API_DATA_SERVICE,  /* the instances of the service in the path, with their nodes and checks */
    API_DATA_NODES,    /* all nodes */
    API_DATA_CATALOG,  /* all nodes and instances */
    API_DATA_REGISTRY, /* all nodes, instances and checks */
};

/* Returns 0 if the response must not be cached. The call must have been authorized at `root`.
 * Call it before api_append_identity(). */
raft_index data_index_of(struct api_call *call, const struct sm_root *root);

#endif
