/* app_identity.h -- decides which service an app identity may register.
 *
 * An identity names only its app, and the app's definition names the service. Defining an app must not be a way to
 * impersonate another team's service, so a definition records whether whoever chose the service could write it.
 * Without such a record, as below feature level 10, only the app's default service is allowed.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_ACCESS_APP_IDENTITY_H
#define RK_STATEMACHINE_ACCESS_APP_IDENTITY_H

#include "statemachine/apps/apps.h"

/* Sets is_service_granted and is_service_denied in a definition that `definer` (NULL without ACLs) is about to store. An
 * unchanged service keeps its record, unless the definition arrives with is_service_granted and the definer may write it. */
void sm_app_service_record(const struct sm_root *root, const struct acl_rights *definer,
                           struct sm_app_definition *definition);
/* Whether the app's identity may register the app's service. */
bool sm_app_service_is_allowed(const struct sm_app_definition *app);

/* Whether an app identity lets the token register and report the instances of this app. */
bool sm_app_identity_runs(const struct acl_rights *rights, const struct sm_app_definition *app);
/* Whether that is true of some app with this service. */
bool sm_app_identity_has_service(const struct sm_root *root, const struct acl_rights *rights,
                                 struct rk_bytes service);
/* Whether the instance's metadata names an app whose identity the token has. Whoever put it there could write the instance. */
bool sm_app_identity_owns(const struct acl_rights *rights, const struct registry_record *instance);
/* Appends the cause to a denial, if the token has the identity of an app that is not allowed its service `service`. */
void sm_app_identity_explain(const struct sm_root *root, const struct acl_rights *rights,
                             struct rk_bytes service, struct rk_buf *why);

#endif
