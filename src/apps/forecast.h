/* forecast.h -- predicts the document that an app would be given, by running the leader's merge without proposing it.
 *
 * Thread: any, on a held root. Memory: app_forecast_done() frees. A forecast borrows from its inputs and must not be moved.
 */
#ifndef RK_APPS_FORECAST_H
#define RK_APPS_FORECAST_H

#include "apps/changes.h"
#include "apps/compose.h"

struct app_forecast {
    struct app_merge merge; /* for the fault, and the settings that are held back */
    bool is_deferred;       /* the document has to wait for the running rollout or a freeze */
    struct sm_app_hold hold;
    /* After a fault, this is the version that the app keeps. It is empty if there is none. */
    struct sm_app_version version;
    struct app_content content;
};

/* `changes` may be NULL. If `app` has only a definition, the result depends on no stored version. */
void app_forecast_make(const struct sm_root *root, const struct app_changes *changes,
                       const struct sm_app *app, struct app_forecast *ret);
/* Initializes *ret with the stable version, whatever the keys hold. */
void app_forecast_of_stable(const struct sm_root *root, const struct sm_app *app,
                            struct app_forecast *ret);
void app_forecast_done(struct app_forecast *forecast);

/* Whether any part of the setting may come from a secret key. The setting must exist. */
bool app_forecast_is_secret(const struct sm_root *root, const struct app_forecast *forecast,
                            struct rk_bytes path);

#endif
