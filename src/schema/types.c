#include "schema/types.h"

#include "schema/compare.h"
#include "schema/compiled.h"

enum { SUBSCHEMA_STEPS = 6 };

struct search {
    const struct schema_path *path;
    const struct document_node *string;
    struct schema_budget *budget;
    uint32_t depth;
};

/* `at` is the number of steps that lead to the value that `subschema` describes. */
static uint32_t kinds_of(struct search *search, const struct subschema *subschema, uint32_t at);

/* Returns the kinds that all subschemas of the rule allow. `rule` may be NULL. */
static uint32_t kinds_of_all(struct search *search, const struct rule *rule, uint32_t at)
{
    uint32_t kinds = TYPES_ALL;

    for (uint32_t i = 0; rule != NULL && i < rule->children_count && search->budget->steps >= 0;
         i++) {
        kinds &= kinds_of(search, rule->children[i], at);
    }
    return kinds;
}

static uint32_t kinds_of_any(struct search *search, const struct rule *rule, uint32_t at)
{
    uint32_t kinds = rule == NULL ? TYPES_ALL : TYPES_NONE;

    for (uint32_t i = 0; rule != NULL && i < rule->children_count && search->budget->steps >= 0;
         i++) {
        kinds |= kinds_of(search, rule->children[i], at);
    }
    return kinds;
}

static uint32_t kinds_of_constants(struct search *search, const struct document_node *constants,
                                   uint32_t count)
{
    uint32_t kinds = TYPES_NONE;

    for (uint32_t i = 0; i < count && schema_budget_spend(search->budget, 1); i++) {
        if (constants[i].kind != DOCUMENT_STRING ||
            compare_nodes(&constants[i], search->string, search->budget) == 0) {
            kinds |= 1U << constants[i].kind;
        }
    }
    return kinds;
}

static uint32_t kinds_of_value(struct search *search, const struct subschema *subschema)
{
    const struct rule *type = subschema_rule(subschema, KEYWORD_TYPE);
    const struct rule *constant = subschema_rule(subschema, KEYWORD_CONST);
    const struct rule *list = subschema_rule(subschema, KEYWORD_ENUM);
    uint32_t kinds = type != NULL ? type->number : TYPES_ALL;

    kinds = (kinds & TYPES_ALL) | ((kinds & TYPES_INTEGER) != 0 ? TYPES_NUMBER : 0);
    if (constant != NULL) {
        kinds &= kinds_of_constants(search, constant->value, 1);
    }
    if (list != NULL) {
        kinds &= kinds_of_constants(search, list->value->items, list->value->count);
    }
    return kinds;
}

static uint32_t kinds_of_member(struct search *search, const struct subschema *subschema,
                                uint32_t at)
{
    const struct rk_bytes name = search->path->steps[at].name;
    const struct rule *properties = subschema_rule(subschema, KEYWORD_PROPERTIES);
    const struct rule *patterns = subschema_rule(subschema, KEYWORD_PATTERN_PROPERTIES);
    const struct document_member *property =
        properties != NULL ? document_find(properties->value, name) : NULL;
    bool is_declared = property != NULL;
    uint32_t kinds = TYPES_ALL;

    (void)schema_budget_spend(search->budget, name.size / 8);
    if (property != NULL) {
        kinds =
            kinds_of(search, properties->children[property - properties->value->members], at + 1);
    }
    for (uint32_t i = 0;
         patterns != NULL && i < patterns->children_count && schema_budget_spend(search->budget, 1);
         i++) {
        if (regexp_matches_within(patterns->patterns[i], name, &search->budget->steps)) {
            is_declared = true;
            kinds &= kinds_of(search, patterns->children[i], at + 1);
        }
    }
    return is_declared
               ? kinds
               : kinds_of_all(search, subschema_rule(subschema, KEYWORD_ADDITIONAL_PROPERTIES),
                              at + 1);
}

static uint32_t kinds_of_item(struct search *search, const struct subschema *subschema, uint32_t at)
{
    const uint32_t index = search->path->steps[at].index;
    const struct rule *items = subschema_rule(subschema, KEYWORD_ITEMS);
    const bool has_item_list = items != NULL && items->value->kind == DOCUMENT_ARRAY;
    const struct rule *tuple =
        has_item_list ? items : subschema_rule(subschema, KEYWORD_PREFIX_ITEMS);
    const struct rule *additional =
        tuple != NULL ? subschema_rule(subschema, KEYWORD_ADDITIONAL_ITEMS) : NULL;

    if (tuple != NULL && index < tuple->children_count) {
        return kinds_of(search, tuple->children[index], at + 1);
    }
    return kinds_of_all(search, has_item_list ? NULL : items, at + 1) &
           kinds_of_all(search, additional, at + 1);
}

static uint32_t kinds_of(struct search *search, const struct subschema *subschema, uint32_t at)
{
    if (!schema_budget_spend(search->budget, SUBSCHEMA_STEPS) ||
        search->depth == SUBSCHEMA_DEPTH_MAX) {
        return TYPES_ALL;
    }
    if (subschema->node->kind == DOCUMENT_BOOLEAN) {
        return compare_is_true(subschema->node) ? TYPES_ALL : TYPES_NONE;
    }
    search->depth++;
    uint32_t kinds = kinds_of_value(search, subschema);
    if (at < search->path->count && search->path->steps[at].is_item) {
        kinds = (kinds & TYPES_ARRAY) != 0 ? kinds_of_item(search, subschema, at) : TYPES_NONE;
    } else if (at < search->path->count) {
        kinds = (kinds & TYPES_OBJECT) != 0 ? kinds_of_member(search, subschema, at) : TYPES_NONE;
    }
    kinds &= kinds_of_all(search, subschema_rule(subschema, KEYWORD_REF), at);
    kinds &= kinds_of_all(search, subschema_rule(subschema, KEYWORD_ALL_OF), at);
    kinds &= kinds_of_any(search, subschema_rule(subschema, KEYWORD_ANY_OF), at);
    kinds &= kinds_of_any(search, subschema_rule(subschema, KEYWORD_ONE_OF), at);
    if (subschema_rule(subschema, KEYWORD_IF) != NULL) {
        kinds &= kinds_of_all(search, subschema_rule(subschema, KEYWORD_THEN), at) |
                 kinds_of_all(search, subschema_rule(subschema, KEYWORD_ELSE), at);
    }
    search->depth--;
    return kinds;
}

uint32_t schema_kinds_at(const struct schema *schema, const struct schema_path *path,
                         const struct document_node *string, struct schema_budget *budget)
{
    return kinds_of(&(struct search){.path = path, .string = string, .budget = budget},
                    schema->root, 0);
}
