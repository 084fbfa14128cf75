/* joined.h -- compares settings that join the values of several layers, such as spring.config.import.
 *
 * The source of such a setting names one layer. The parts from the other layers are recorded as its overrides.
 */
#ifndef RK_APPS_JOINED_H
#define RK_APPS_JOINED_H

#include "apps/compose.h"

/* Returns the layers that give the setting a part in `content` which it lacks in `other`, as a bit for each index in `layers`.
 * Bit layers->count stands for any other layer. Returns 0 if the setting is joined in neither.
 *
 * The source's own part is not recorded, so it counts only if `other` has no part from that layer. */
uint64_t app_joined_changes(const struct app_content *content, const struct app_content *other,
                            struct rk_bytes path, const struct sm_app_layers *layers);

#endif
