/* app_runs.h -- parses what an instance says about its process, and renders the starts and exits of the stable version.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_RUNS_H
#define RK_API_APPS_APP_RUNS_H

#include "api/apps/app_response.h"

/* Fills beat->process from the header X-Raftkv-Process, if the cluster can store it. Returns false, with a 400 in the
 * response, if the header is malformed. */
bool app_process_parse(const struct api_call *call, struct http_response *response,
                       struct sm_command_heartbeat *beat);

/* Adds the member Runs to an open object. */
void app_runs_render(struct rk_json *json, const struct app_view *view);

#endif
