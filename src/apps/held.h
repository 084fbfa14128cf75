/* held.h -- finds the settings that are held back: those in which a failed document differs from the stable one.
 *
 * The arguments are documents that app_merge() wrote. Thread: any.
 */
#ifndef RK_APPS_HELD_H
#define RK_APPS_HELD_H

#include "base/bytes.h"

#include <stdbool.h>

/* Visits the names, such as "db.url", of the added, changed and removed settings in order, until `visit` returns false.
 * A name is valid only during its visit. */
void app_held_visit(struct rk_bytes stable, struct rk_bytes held,
                    bool (*visit)(void *context, struct rk_bytes name), void *context);
/* Whether `document` agrees with `held` in all those settings. */
bool app_held_remains(struct rk_bytes stable, struct rk_bytes held, struct rk_bytes document);

#endif
