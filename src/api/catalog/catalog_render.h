/* catalog_render.h -- renders nodes, instances and checks as JSON, with Consul's fields in Consul's order.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CATALOG_CATALOG_RENDER_H
#define RK_API_CATALOG_CATALOG_RENDER_H

#include "api/catalog/catalog_view.h"
#include "base/text/json_write.h"

struct api_access; /* api/access.h */

/* "passing", "warning", "critical" */
const char *catalog_status_text(uint64_t status);
/* Returns an enum registry_status. Higher is worse, up to REGISTRY_CRITICAL. */
uint64_t catalog_check_status(const struct registry_item *check);

/* An element of catalog/nodes. */
void catalog_node_render(struct rk_json *json, const char *datacenter,
                         const struct catalog_node *node);
/* The service in catalog/node and in health/service. */
void catalog_service_render(struct rk_json *json, const struct registry_item *service);
/* An element of catalog/service, which combines node and service fields. */
void catalog_instance_render(struct rk_json *json, const char *datacenter,
                             const struct catalog_instance *instance);
/* The members of an element of health/service, without the braces. Returns the worst status of its checks. */
uint64_t catalog_health_render(struct rk_json *json, const struct api_access *access,
                               const char *datacenter, const struct sm_root *root,
                               const struct catalog_instance *instance);
/* Adds FailingSince to such an element if a check other than maintenance is critical, and the time is known. */
void catalog_failure_render(struct rk_json *json, const struct sm_root *root,
                            const struct catalog_instance *instance);
/* An element of health/checks. `service` is NULL for a node check. For `is_masked`, see access_masks_check(). */
void catalog_check_render(struct rk_json *json, const struct registry_item *check,
                          const struct registry_item *service, bool is_masked);

/* Helpers that render single fields. */
void catalog_member_bytes(struct rk_json *json, const char *name, struct rk_bytes text);
void catalog_list_render(struct rk_json *json, struct rk_bytes list);
void catalog_map_render(struct rk_json *json, const char *name, struct rk_bytes map);
void catalog_addresses_render(struct rk_json *json, const char *name, struct rk_bytes map);
void catalog_ports_render(struct rk_json *json, const char *name,
                          const struct registry_record *record);
void catalog_weights_render(struct rk_json *json, const char *name,
                            const struct registry_record *service);
void catalog_connect_render(struct rk_json *json, const char *name,
                            const struct registry_record *service);
/* Omits the field if `text` is empty. */
void catalog_optional_render(struct rk_json *json, const char *name, struct rk_bytes text);

#endif
