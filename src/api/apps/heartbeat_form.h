/* heartbeat_form.h -- parses the body of a heartbeat, and builds the registration that it describes.
 *
 * A function that returns false has put the error into the response.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_HEARTBEAT_FORM_H
#define RK_API_APPS_HEARTBEAT_FORM_H

#include "api/apps/app_form.h"

struct heartbeat_form {
    struct app_form base;
    struct sm_command_heartbeat beat; /* points into this struct */
    uint64_t ttl_ms;
    struct rk_json_value service;
    uint8_t check_id[REGISTRY_CHECK_ID_SIZE_MAX];
};

/* form->base is initialized, and the rest is zeroed. Service is not parsed yet. */
bool heartbeat_form_parse(struct heartbeat_form *form);

/* heartbeat_registration.c: appends the encoded command that registers the instance for `service`. */
bool heartbeat_registration_encode(const struct heartbeat_form *form, const struct node_view *node,
                                   struct rk_bytes service, struct rk_buf *ret);

#endif
