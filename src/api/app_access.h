/* app_access.h -- decides what a caller may learn about apps. A NULL access allows everything.
 *
 * Key rules protect settings and the names of layers. An `app` rule reveals only that an app exists, and its status.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APP_ACCESS_H
#define RK_API_APP_ACCESS_H

#include "api/access.h"
#include "statemachine/apps/apps.h"

/* For error messages. */
#define APP_NAME_RULE "at most 128 letters, digits, '-', '_' and '.', in segments separated by '/'"

/* Whether the caller may read every key of the layer or layers. */
bool app_access_reads_layer(const struct api_access *access, struct rk_bytes layer);
bool app_access_reads(const struct api_access *access, const struct sm_app_layers *layers);
/* Removes the layers that the caller may not read, and with them the schema. Returns whether there were any. The result
 * may have no layers, and then merges into an empty document. */
bool app_access_reduce(const struct api_access *access, struct sm_app_definition *definition);
/* Whether the caller may write every key of the layer. */
bool app_access_writes_layer(const struct api_access *access, struct rk_bytes layer);

/* Whether the caller has the app's identity, and so may read the documents that its instances are offered. */
bool app_access_is_instance(const struct api_access *access, struct rk_bytes name);
/* Whether an app identity lets the caller register the instance, or the one that has the check. The result depends on the
 * definitions of apps, so a response that is cached by the catalog's index must not use it. */
bool app_access_owns_instance(const struct api_access *access, const struct sm_root *root,
                              const struct registry_item *instance);
bool app_access_owns_check(const struct api_access *access, const struct sm_root *root,
                           const struct registry_item *check);

/* Whether the caller may know that the app exists. */
bool app_access_shows(const struct api_access *access, const struct sm_app_definition *app);
/* Denies the request, with a text that is the same for a hidden app and for a missing one. */
void app_access_deny(struct api_access *access, struct rk_bytes name);
/* Rewords the denial of an instance's request to name the app's service, if the caller may not write it. The state machine
 * hides that name from tokens that may not read the service. Call it only if the caller may know the app. */
void app_access_name_service(struct api_access *access, const struct sm_root *root,
                             const struct sm_app_definition *app);

/* The token's rules are no longer available when a write completes. app_access_remember() therefore records which apps
 * are visible at `root`. Its result may be NULL; free it with rk_heap_free(). */
struct visible_apps *app_access_remember(const struct api_access *access,
                                         const struct sm_root *root);
bool app_access_recalls(const struct visible_apps *visible, struct rk_bytes name);

#endif
