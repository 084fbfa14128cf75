/* sample.h -- checks a write to an app with large folders without reading all their keys.
 *
 * If each write merged the whole folder, the cost of filling it would grow with the square of its size.
 *
 * Thread: any, on a held root. */
#ifndef RK_APPS_SAMPLE_H
#define RK_APPS_SAMPLE_H

#include "apps/changes.h"
#include "apps/merge.h"

enum { APP_SAMPLE_KEYS = 100 }; /* the stored keys that are read of each folder */

/* Returns true if the changes do not break an app that merges without them, and false if only a whole merge can tell. Uses the
 * root of `trial`, and charges its budget only if it returns true. */
bool app_sample_merges(struct app_trial *trial, const struct app_changes *changes,
                       const struct sm_app_definition *definition);

#endif
