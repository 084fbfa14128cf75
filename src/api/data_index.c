#include "api/data_index.h"

#include "acl/secret_prefixes.h"
#include "api/access.h"
#include "api/request.h"
#include "api/router.h"
#include "base/min.h"
#include "registry/check.h"
#include "registry/names.h"
#include "settings/settings.h"

static raft_index registry_data_index(const struct sm_root *root)
{
    const raft_index catalog = sm_catalog_index(root);
    const raft_index checks = sm_checks_index(root);

    return catalog > checks ? catalog : checks;
}

/* The built-in `consul` service uses the whole catalog's index: its own index misses member changes. */
static raft_index service_data_index(const struct api_call *call, const struct sm_root *root)
{
    const struct rk_bytes name = request_key(call);

    if (registry_equal_in_any_case(name, REGISTRY_BYTES(SM_SERVICE_OF_MEMBERS))) {
        return registry_data_index(root);
    }
    return access_index(call->access, root, SM_TOPIC_SERVICE_LOOKUP, name);
}

/* Other parameters disable caching, as they may read more than the current keys. Rendering a single key is
 * faster than a cache lookup, so it is cached only for blocking queries, many of which wake at once, and for
 * ?pointer, which parses the value. */
static raft_index keys_data_index(const struct api_call *call, const struct sm_root *root)
{
    const parameter_set known = PARAMETERS_READ | PARAMETER(raw) | PARAMETER(recurse) |
                                PARAMETER(keys) | PARAMETER(cursor) | PARAMETER(object) |
                                PARAMETER(separator) | PARAMETER(seperator) | PARAMETER(limit) |
                                PARAMETER(start_after) | PARAMETER(pointer);

    if ((call->parameters.given & ~known) != 0) {
        return 0;
    }
    if (call->parameters.recurse || call->parameters.keys) {
        return access_index(call->access, root, SM_TOPIC_PREFIX, request_key(call));
    }
    if (call->topic.kind == SM_TOPIC_NONE && call->parameters.pointer == NULL) {
        return 0;
    }
    /* The ETag changes when the key becomes secret. */
    return rk_max_u64(sm_kv_index_of_key(root, request_key(call)),
                      secret_prefixes_get(root->registry.rows).index);
}

raft_index data_index_of(struct api_call *call, const struct sm_root *root)
{
    switch (call->route->data) {
    case API_DATA_KEYS:
        /* The format of a key without an extension depends on apps and schemas. */
        return call->parameters.pointer != NULL &&
                       settings_format_of(request_key(call)) == SETTINGS_NONE
                   ? 0
                   : keys_data_index(call, root);
    case API_DATA_SERVICE:
        return service_data_index(call, root);
    case API_DATA_NODES:
        return sm_nodes_index(root);
    case API_DATA_CATALOG:
        return sm_catalog_index(root);
    case API_DATA_REGISTRY:
        return registry_data_index(root);
    case API_DATA_NOT_CACHED:
        break;
    }
    return call->route->data_index != NULL ? call->route->data_index(call, root) : 0;
}
