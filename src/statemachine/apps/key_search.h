/* key_search.h -- finds out whether a stored version holds a value of a key, for `kv forget`.
 *
 * It steps through the bytes of the minified document and of its sources (apps/sources.h) together. Replicas must agree
 * on the result, so a change of these rules needs a new feature level.
 *
 * Thread: any; no state.
 */
#ifndef RK_STATEMACHINE_APPS_KEY_SEARCH_H
#define RK_STATEMACHINE_APPS_KEY_SEARCH_H

#include "statemachine/apps/apps.h"

/* Whether a key in `scope` supplies a setting of the version, or an overridden or removed value, through the layer with
 * this index. The layer must overlap the scope. Returns true if the sources do not fit the document. The time is linear in
 * the size of both. */
bool sm_app_version_may_hold(const struct sm_app_version *version, uint32_t layer,
                             const struct sm_command_forget *scope);

#endif
