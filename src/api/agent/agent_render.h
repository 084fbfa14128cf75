/* agent_render.h -- an instance as an agent shows it: other members, in another order, than the catalog.
 *
 * Thread: any.
 */
#ifndef RK_API_AGENT_AGENT_RENDER_H
#define RK_API_AGENT_AGENT_RENDER_H

#include "api/catalog/catalog_render.h"

/* Of all that is registered of it. */
uint64_t agent_service_hash(const struct registry_item *service);
/* `has_hash`: as agent/service/ID shows it. */
void agent_service_render(struct rk_json *json, const char *datacenter,
                          const struct registry_item *service, bool has_hash);

#endif
