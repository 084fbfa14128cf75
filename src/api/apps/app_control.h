/* app_control.h -- the parts of api_app_control.c that the other actions on apps share.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_CONTROL_H
#define RK_API_APPS_APP_CONTROL_H

#include "api/api.h"

/* Returns the name of a member that is known to support less than this feature level, or NULL. */
const char *app_member_below(const struct node_view *node, uint32_t level);
/* The `finish_write` function for SM_COMMAND_APP_CONTROL. */
void app_control_finish(struct api_call *call, const struct sm_result *result,
                        struct http_response *response);

#endif
