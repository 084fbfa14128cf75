#include "settings/patch_split.h"

#include "base/equal.h"
#include "schema/report.h"
#include "settings/profiles.h"

enum { MEMBER_STEPS = 64 };

struct splitter {
    struct settings_value *value;
    const struct document_node *patch;
    struct schema_budget *budget;
    struct schema_violation *violation;
};

struct patch_choice patch_choice_begin(struct settings_value *value, uint32_t document)
{
    bool *is_common = arena_alloc(&value->arena, value->count * sizeof(bool));

    for (uint32_t i = 0; i < value->count; i++) {
        const struct document_node *root = &value->documents[i];
        is_common[i] = document > 0 || value->count == 1 ||
                       (root->kind == DOCUMENT_OBJECT && !profiles_has_condition(root));
    }
    return (struct patch_choice){.is_common = is_common};
}

bool patch_choice_offer(struct patch_choice *choice, uint32_t index, size_t fit, bool is_parent)
{
    if (is_parent && !choice->is_common[index]) {
        return false;
    }
    if (choice->count == 0 || fit > choice->fit) {
        *choice = (struct patch_choice){.is_common = choice->is_common, .fit = fit, .index = index};
    }
    /* A mere parent does not compete with an equal one in an earlier document. */
    const bool is_best = fit == choice->fit && (!is_parent || index == choice->index);
    choice->count += is_best;
    return is_best;
}

/* Returns a zeroed element for each document. */
static void *elements_make(const struct splitter *it, size_t size)
{
    return memset(arena_alloc(&it->value->arena, it->value->count * size), 0,
                  it->value->count * size);
}

/* A value in the place of a parent stands for the setting, because the patch would replace it. */
static const struct document_node *child_of(const struct document_node *node, struct rk_bytes name)
{
    if (node == NULL || node->kind != DOCUMENT_OBJECT) {
        return node != NULL && node->kind != DOCUMENT_NULL ? node : NULL;
    }
    const struct document_member *member = document_find(node, name);
    return member != NULL ? &member->value : NULL;
}

/* Cuts the name of a property at its first index. */
static struct rk_bytes list_name_of(struct rk_bytes name)
{
    for (uint32_t i = 1; i + 1 < name.size; i++) {
        if (name.data[i] == '[' && name.data[i + 1] >= '0' && name.data[i + 1] <= '9') {
            name.size = i;
        }
    }
    return name;
}

/* A list of properties is one setting. Unless the patch only changes an existing item, any part of the list stands for `name`. */
static void list_find(const struct splitter *it, struct rk_bytes name,
                      const struct document_node **olds)
{
    const struct rk_bytes list = list_name_of(name);

    for (uint32_t i = 0; i < it->value->count; i++) {
        if (olds[i] != NULL && document_find(it->patch, list) == NULL) {
            return;
        }
    }
    for (uint32_t i = 0; i < it->value->count; i++) {
        const struct document_node *root = &it->value->documents[i];
        for (uint32_t k = 0;
             olds[i] == NULL && k < root->count && schema_budget_spend(it->budget, 1); k++) {
            const struct rk_bytes other = root->members[k].key.text;
            if (rk_bytes_has_prefix(other, list) && schema_budget_spend(it->budget, other.size) &&
                rk_bytes_equal(list_name_of(other), list)) {
                olds[i] = &root->members[k].value;
            }
        }
    }
}

static bool leaf_place(const struct splitter *it, const struct document_node *leaf,
                       const struct document_node **olds, struct patch_choice choice,
                       struct document_node *parts)
{
    for (uint32_t i = 0; i < it->value->count; i++) {
        if (olds[i] != NULL) {
            (void)patch_choice_offer(&choice, i, PATCH_FIT_WHOLE, false);
        }
    }
    if (choice.fit != PATCH_FIT_WHOLE && leaf->kind == DOCUMENT_NULL) {
        return true;
    }
    if (choice.count == 1) {
        parts[choice.index] = *leaf;
        return true;
    }
    for (uint32_t i = 0; choice.count == 0 && i < it->value->count; i++) {
        olds[i] = &it->value->documents[i];
    }
    settings_value_report_choice(
        it->value, olds,
        choice.count > 0 ? "several documents have the setting"
                         : "the setting is new, and no document is common to all profiles",
        it->violation);
    report_path_to(it->violation, it->patch, leaf);
    return false;
}

/* Returns the members of `patch` that have a part for this document. A missing part has the line 0. */
static struct document_node part_join(struct arena *arena, const struct document_node *patch,
                                      struct document_node *const *children, uint32_t document)
{
    struct document_member *members = arena_alloc(arena, patch->count * sizeof(*members));
    const struct document_member **sorted =
        arena_alloc(arena, patch->count * sizeof(const struct document_member *));
    uint32_t *places = arena_alloc(arena, patch->count * sizeof(*places));
    struct document_node part = {
        .kind = DOCUMENT_OBJECT, .line = 1, .members = members, .sorted = sorted};

    for (uint32_t i = 0; i < patch->count; i++) {
        places[i] = part.count;
        if (children[i][document].line > 0) {
            members[part.count++] =
                (struct document_member){patch->members[i].key, children[i][document]};
        }
    }
    for (uint32_t i = 0; i < patch->count; i++) {
        const ptrdiff_t index = patch->sorted[i] - patch->members;
        if (children[index][document].line > 0) {
            *sorted++ = &members[places[index]];
        }
    }
    return part.count > 0 ? part : (struct document_node){.line = 0};
}

/* `olds` has what each document has in the place of `patch`. `choice` has the best parent so far. */
static struct document_node *node_split(const struct splitter *it,
                                        const struct document_node *patch,
                                        const struct document_node **olds,
                                        struct patch_choice choice)
{
    const uint32_t count = it->value->count;
    struct document_node *parts = elements_make(it, sizeof(*parts));

    if (patch != it->patch && (patch->kind != DOCUMENT_OBJECT || patch->count == 0)) {
        return leaf_place(it, patch, olds, choice, parts) ? parts : NULL;
    }
    const size_t fit = choice.fit + 1;
    for (uint32_t i = 0; i < count; i++) {
        if (olds[i] != NULL) {
            (void)patch_choice_offer(&choice, i, fit, true);
        }
    }
    struct document_node **children =
        arena_alloc(&it->value->arena, patch->count * sizeof(struct document_node *));
    const struct document_node **inner = elements_make(it, sizeof(const struct document_node *));
    for (uint32_t k = 0; k < patch->count; k++) {
        const struct document_member *member = &patch->members[k];
        if (!schema_budget_spend(it->budget,
                                 (uint64_t)count * (MEMBER_STEPS + member->key.text.size))) {
            report_exhausted_budget(it->violation, it->value->documents);
            return NULL;
        }
        for (uint32_t i = 0; i < count; i++) {
            inner[i] = child_of(olds[i], member->key.text);
        }
        if (it->value->format == SETTINGS_PROPERTIES) {
            list_find(it, member->key.text, inner);
        }
        children[k] = node_split(it, &member->value, inner, choice);
        if (children[k] == NULL) {
            return NULL;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        parts[i] = part_join(&it->value->arena, patch, children, i);
    }
    return parts;
}

const struct document_node *patch_split(struct settings_value *value, uint32_t document,
                                        const struct document_node *patch,
                                        struct schema_budget *budget,
                                        struct schema_violation *violation)
{
    struct splitter it = {.value = value, .patch = patch, .budget = budget, .violation = violation};

    if (!settings_value_has_document(value, document, violation)) {
        return NULL;
    }
    if (document > 0 || value->count == 1) {
        const uint32_t index = document > 0 ? document - 1 : 0;
        const struct document_node *root = &value->documents[index];
        if (!patch_is_mapping(root)) {
            report_violation(violation, root, "patch",
                             "the document is not a mapping of names to values, so a patch would "
                             "replace it; write the whole value instead");
            return NULL;
        }
        struct document_node *parts = elements_make(&it, sizeof(*parts));
        parts[index] = *patch;
        return parts;
    }
    const struct document_node **olds = elements_make(&it, sizeof(const struct document_node *));
    for (uint32_t i = 0; i < value->count; i++) {
        olds[i] = value->documents[i].kind == DOCUMENT_OBJECT ? &value->documents[i] : NULL;
    }
    return node_split(&it, patch, olds, patch_choice_begin(value, 0));
}
