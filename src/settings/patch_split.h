/* patch_split.h -- divides a patch among the documents of a value. */
#ifndef RK_SETTINGS_PATCH_SPLIT_H
#define RK_SETTINGS_PATCH_SPLIT_H

#include "settings/value.h"

/* Returns one patch for each document, in value->arena: an object, or a null if the document stays as it is. A setting goes to
 * the document that has it. A new one goes to the first document without a profile that has most of its parents.
 * Returns NULL, with the cause in *violation, if that is ambiguous, or if the document is not a mapping. */
const struct document_node *patch_split(struct settings_value *value, uint32_t document,
                                        const struct document_node *patch,
                                        struct schema_budget *budget,
                                        struct schema_violation *violation);

#endif
