/* app_warnings.h -- reports the warnings of apps (apps/warnings.h) in responses.
 *
 * They come only from the layers that the caller may read, and so does the work that limits them.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APP_WARNINGS_H
#define RK_API_APP_WARNINGS_H

#include "api/api.h"
#include "apps/write_check.h"

/* Adds the app's warnings to trial->warnings. Returns true if the whole app has merged without a fault. */
bool app_warnings_collect(const struct api_access *access, struct app_trial *trial,
                          const struct sm_app_definition *definition);
/* Writes the member "Warnings" if the app has any. */
void app_warnings_report(struct rk_json *json, const struct api_access *access,
                         const struct sm_root *root, const struct sm_app_definition *definition);

struct app_prediction {
    struct app_warnings warnings; /* free with app_warnings_done() */
    struct app_set merged;        /* saves app_write_check_judge() from merging these apps again */
};

/* Finds the warnings that these changes would add to the first few apps that use them. */
void app_warnings_predict(const struct api_call *call, const struct app_changes *changes,
                          struct app_prediction *ret);

/* Adds as many warnings to the X-Raftkv-Warning header as fit. */
void app_warnings_send(struct api_call *call, const struct app_warnings *warnings);

/* Warns if a freeze covers an app that uses the changed keys. */
void app_warnings_send_freeze(struct api_call *call, const struct app_changes *changes);

#endif
