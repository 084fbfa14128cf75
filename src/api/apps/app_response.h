/* app_response.h -- renders the JSON that several responses about apps share, without what the caller may not read.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_RESPONSE_H
#define RK_API_APPS_APP_RESPONSE_H

#include "api/app_access.h"
#include "base/text/json_write.h"

/* An app as one caller sees it. The pointers are borrowed. */
struct app_view {
    const struct api_access *access;
    const struct sm_root *root;
    struct sm_app app;
};

/* These add members to an open object. An ID of zeros becomes "". */
void app_text_render(struct rk_json *json, const char *name, struct rk_bytes text);
void app_id_render(struct rk_json *json, const char *name, const struct rk_uuid *id);
void app_steps_render(struct rk_json *json, const struct sm_app_steps *steps);
/* Adds Name, Service, Layers and Policy. */
void app_outline_render(struct rk_json *json, const struct api_access *access,
                        const struct sm_app_definition *definition);

/* Writes an object. */
void app_version_render(struct rk_json *json, const struct app_view *view,
                        const struct sm_app_version *version);

#endif
