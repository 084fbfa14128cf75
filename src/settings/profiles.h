/* profiles.h -- groups the documents of a file by the Spring profiles that activate them. */
#ifndef RK_SETTINGS_PROFILES_H
#define RK_SETTINGS_PROFILES_H

#include "settings/reading.h"

/* Fills the sections of reading->settings. Fails if a document has a condition other than a list of profiles. */
bool profiles_separate(struct reading *reading);

/* Whether a document applies only to some profiles or platforms. */
bool profiles_has_condition(const struct document_node *root);

#endif
