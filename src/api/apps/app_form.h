/* app_form.h -- parses the JSON bodies that define an app and that report a version.
 *
 * A function that returns false has put the error into the response.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_FORM_H
#define RK_API_APPS_APP_FORM_H

#include "api/app_access.h"
#include "base/text/json_read.h"

struct app_form {
    struct api_call *call;
    struct http_response *response;
    struct rk_json_value body;
    struct rk_buf texts; /* the decoded strings, to which the results point */
};

void app_form_init(struct app_form *form, struct api_call *call, struct http_response *response);
void app_form_done(struct app_form *form);

/* The result is valid, except that its schema has not been compiled and that hidden layers have empty names. */
bool app_form_definition(struct app_form *form, struct sm_app_definition *ret);
/* ret->node is empty if the body names none. */
bool app_form_report(struct app_form *form, struct sm_app_report *ret);

/* -- for heartbeat_form.c -- */

/* Reads the body, and parses the fields that reports and heartbeats share. */
bool app_form_outcome(struct app_form *form, struct sm_app_report *ret);
/* Replaces *text with at most `size_max` bytes that quote no secret of the report's app (app_mask.h). */
void app_form_mask(struct app_form *form, const struct sm_app_report *report, uint32_t size_max,
                   struct rk_bytes *text);
/* A null is an empty string, and an empty ID leaves *ret unchanged. */
bool app_form_string(struct app_form *form, const struct rk_json_value *value, const char *name,
                     struct rk_bytes *ret);
bool app_form_id(struct app_form *form, const struct rk_json_value *value, const char *name,
                 struct rk_uuid *ret);
/* Parses milliseconds. The caller reports the error. */
bool app_form_duration(struct rk_bytes text, struct sm_app_amount *ret);
bool app_form_has_only_known_fields(const struct app_form *form);

#endif
