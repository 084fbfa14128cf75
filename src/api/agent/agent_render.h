/* agent_render.h -- renders an instance in the agent API's format, whose fields differ from the catalog's.
 *
 * Thread: any. */
#ifndef RK_API_AGENT_AGENT_RENDER_H
#define RK_API_AGENT_AGENT_RENDER_H

#include "api/catalog/catalog_render.h"

/* Returns a hash of the instance's whole registration. */
uint64_t agent_service_hash(const struct registry_item *service);
/* Unless `hash` is 0, it is added as ContentHash, as in /v1/agent/service/ID. */
void agent_service_render(struct rk_json *json, const char *datacenter,
                          const struct registry_item *service, uint64_t hash);

#endif
