/* app_request.h -- finds the app and the version that a request names.
 *
 * A function that takes a response and returns false has put an error into it, or has denied the request.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_REQUEST_H
#define RK_API_APPS_APP_REQUEST_H

#include "api/app_access.h"

/* The fields of a route whose path ends with the name of an app. */
#define APP_PATH(prefix) \
    .path = (prefix), .rest = "app", .rest_is_name = true, .rest_missing = "Missing app name"

bool app_name_check(const struct api_call *call, struct http_response *response);
/* The `begin` function of a read that has nothing else to validate. */
enum api_action app_read_begin(struct api_call *call, const struct node_view *node,
                               struct http_response *response);

/* Finds the app in the path, if the caller may see it. */
bool app_find(const struct api_call *call, const struct sm_root *root,
              struct http_response *response, struct sm_app *ret);

/* Like propose(), for a command that needs the app in the path to exist. */
enum api_action app_propose(struct api_call *call, const struct sm_command *command,
                            size_t bytes_size, struct http_response *response);
/* Call this after proposing an instance's command, whose own authorization would tell a missing app from a hidden one, and
 * could name its service. A caller who may know the app is told which service it needs. */
void app_deny_if_hidden(const struct api_call *call);

/* The value of ?version. */
struct app_version_name {
    uint64_t number; /* 0 if the version is named by its ID */
    struct rk_uuid id;
};
/* Succeeds without changing *ret if the request has no ?version. */
bool app_version_parse(const struct api_call *call, struct http_response *response,
                       struct app_version_name *ret);
bool app_version_look_up(const struct sm_root *root, struct rk_bytes app,
                         const struct app_version_name *name, struct sm_app_version *ret);

/* Responds with `The app "NAME" PROBLEM`. */
enum api_action app_answer_error(const struct api_call *call, struct http_response *response,
                                 uint32_t status, const char *problem);
void app_answer_no_version(const struct api_call *call, const struct sm_app *app,
                           struct http_response *response);

#endif
