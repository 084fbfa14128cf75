#include "schema/names.h"

#include "base/array.h"
#include "schema/compiled.h"

enum { SUBSCHEMA_STEPS = 8 };

static void names_append(const struct document_node *node, struct rk_buf *out)
{
    if (node->kind == DOCUMENT_ARRAY) {
        rk_buf_append(out, node->items, node->count * sizeof(*node));
        return;
    }
    for (uint32_t i = 0; i < node->count; i++) {
        rk_buf_append(out, &node->members[i].key, sizeof(*node));
        if (node->members[i].value.kind == DOCUMENT_ARRAY) {
            names_append(&node->members[i].value, out);
        }
    }
}

void schema_list_names(const struct schema *schema, struct rk_buf *out)
{
    static const enum keyword keywords[] = {KEYWORD_PROPERTIES, KEYWORD_REQUIRED,
                                            KEYWORD_DEPENDENCIES, KEYWORD_DEPENDENT_REQUIRED,
                                            KEYWORD_DEPENDENT_SCHEMAS};

    for (const struct subschema *at = schema->root; at != NULL; at = at->next) {
        for (size_t i = 0; i < RK_COUNT_OF(keywords); i++) {
            const struct rule *rule = subschema_rule(at, keywords[i]);
            if (rule != NULL) {
                names_append(rule->value, out);
            }
        }
    }
}

static const struct document_node *nested_find(const struct subschema *subschema, bool is_member,
                                               uint32_t depth, struct schema_budget *budget)
{
    const struct document_node *found = NULL;

    if (subschema == NULL || !schema_budget_spend(budget, SUBSCHEMA_STEPS) ||
        depth == SUBSCHEMA_DEPTH_MAX) {
        return NULL;
    }
    for (uint32_t i = 0; found == NULL && i < subschema_rules_count(subschema); i++) {
        const struct rule *rule = &subschema->rules[i];
        const enum keyword keyword = rule->keyword;
        const uint32_t types = keyword_table[keyword].types;
        const bool is_for_same_value = types == TYPES_ALL || keyword == KEYWORD_THEN ||
                                       keyword == KEYWORD_ELSE || keyword == KEYWORD_DEPENDENCIES ||
                                       keyword == KEYWORD_DEPENDENT_SCHEMAS;
        if (is_member && types == TYPES_OBJECT) {
            return subschema->node;
        }
        for (uint32_t k = 0; (is_for_same_value || types == TYPES_OBJECT) && found == NULL &&
                             k < rule->children_count;
             k++) {
            found =
                nested_find(rule->children[k], is_member || !is_for_same_value, depth + 1, budget);
        }
    }
    return found;
}

const struct document_node *schema_find_nested_object(const struct schema *schema,
                                                      struct schema_budget *budget)
{
    return nested_find(schema->root, false, 0, budget);
}
