/* app_chain.h -- validates and shows the predecessors of an app, without revealing those that the caller may not see.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_CHAIN_H
#define RK_API_APPS_APP_CHAIN_H

#include "api/apps/app_response.h"

/* Stands for the name of a hidden predecessor. No app can have this name. */
#define APP_AFTER_HIDDEN "(hidden)"

/* Checks a predecessor that differs from that of `old`. Returns false after it has responded with an error. */
bool app_chain_check(const struct api_call *call, const struct sm_app_definition *old,
                     const struct sm_app_definition *definition, struct http_response *response);
/* Responds that the chain would be a cycle or too long. */
void app_chain_refuse(const struct api_call *call, struct http_response *response);

/* Whether a freeze stops a change in a predecessor that the caller may see. */
bool app_chain_is_frozen(const struct app_view *view);

/* These add members to an open object if the app has a predecessor: After; After and Gate; Waits and Untested. */
void app_after_render(struct rk_json *json, const struct api_access *access,
                      const struct sm_root *root, const struct sm_app_definition *definition);
void app_gate_render(struct rk_json *json, const struct app_view *view, bool has_names);
void app_gate_preview_render(struct rk_json *json, const struct app_view *view,
                             const struct sm_app_hold *planned);

#endif
