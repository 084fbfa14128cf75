/* folder_bound.h -- computes upper bounds on what the stored keys of a folder can add to a merged document.
 *
 * Each thread remembers its latest results, and reads only the keys that were written since. Replaced and deleted values
 * therefore stay in a bound until the caller asks for a tight one, which reads the whole folder.
 *
 * Thread: any, on a held root. */
#ifndef RK_APPS_FOLDER_BOUND_H
#define RK_APPS_FOLDER_BOUND_H

#include "schema/budget.h"
#include "statemachine/apps/apps.h"

struct app_folder_bound {
    uint64_t document_size;
    uint64_t paths_size; /* see APP_PATHS_SIZE_MAX */
    /* In addition, if a schema converts strings to lists or objects. */
    uint64_t converted_paths_size;
};

/* Adds the bounds of the folder to *sum. Charges the budget, but does not stop when it is exhausted. */
void app_folder_bound_add(const struct sm_root *root, struct rk_bytes folder, bool is_tight,
                          struct schema_budget *budget, struct app_folder_bound *sum);

#endif
