/* app_rewind.h -- reads the former content of a layer from the key history, for a merge of the past.
 *
 * Thread: any, on a held root. */
#ifndef RK_API_APPS_APP_REWIND_H
#define RK_API_APPS_APP_REWIND_H

#include "apps/changes.h"
#include "statemachine/query.h"

enum { APP_REWIND_KEYS_MAX = 100000 }; /* more than the settings that fit in a document */

/* Adds the changes that return a layer to its content after `index`, and adds the keys of a folder to *keys_count.
 * Returns false if that content is unknown, or if the count reaches APP_REWIND_KEYS_MAX. */
bool app_rewind_layer(const struct sm_root *root, struct rk_bytes layer, raft_index index,
                      struct app_changes *changes, uint32_t *keys_count);

#endif
