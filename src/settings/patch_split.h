/* patch_split.h -- divides a patch among the documents of a value. */
#ifndef RK_SETTINGS_PATCH_SPLIT_H
#define RK_SETTINGS_PATCH_SPLIT_H

#include "settings/value.h"

#define PATCH_FIT_WHOLE SIZE_MAX

/* The choice of the document for one setting. `raftkv kv patch` uses it too, while it resolves a name. */
struct patch_choice {
    const bool *is_common; /* for each document: it may get new settings */
    size_t fit;
    uint32_t index; /* of the document */
    uint32_t count; /* of the best places; the choice is valid if this is 1 */
};

/* `document` is the one that the request names, or 0. Allocates in value->arena. */
struct patch_choice patch_choice_begin(struct settings_value *value, uint32_t document);
/* Offers a place in the document `index`, and returns whether it is among the best so far. `fit` grows with the part of the name that
 * exists there. `is_parent` means that the setting would be new. Offer equal fits in the order of their documents. */
bool patch_choice_offer(struct patch_choice *choice, uint32_t index, size_t fit, bool is_parent);

/* Whether a patch can treat `node` as a mapping without losing anything. Go writes an empty map as null, and PHP as []. */
static inline bool patch_is_mapping(const struct document_node *node)
{
    return node->kind == DOCUMENT_OBJECT || node->kind == DOCUMENT_NULL ||
           (node->kind == DOCUMENT_ARRAY && node->count == 0);
}

/* Returns one patch for each document, in value->arena: an object, or a null if the document stays as it is. A setting goes to
 * the document that has it. A new one goes to the first document without a profile that has most of its parents.
 * Returns NULL, with the cause in *violation, if that is ambiguous, or if the document is not a mapping. */
const struct document_node *patch_split(struct settings_value *value, uint32_t document,
                                        const struct document_node *patch,
                                        struct schema_budget *budget,
                                        struct schema_violation *violation);

#endif
