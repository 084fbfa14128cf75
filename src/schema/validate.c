#include "schema/validate.h"

#include <stddef.h>

#include "base/heap.h"
#include "schema/compare.h"
#include "schema/format.h"
#include "schema/number.h"

enum { SUBSCHEMA_STEPS = 2, RULE_STEPS = 2, ALTERNATIVE_STEPS = 3 };

/* After a limit is reached, every check fails at once and validate_document() disregards the result. */
struct validator {
    struct schema_budget *budget;
    struct failure *failure;
    uint32_t depth;
    bool is_too_deep;
    bool is_template;
    /* Placeholders that passed unchecked; a match that raises it is uncertain. */
    uint32_t skipped_count;
    /* The innermost value to which `unevaluatedItems` or `unevaluatedProperties` will be applied, or NULL. */
    const struct document_node *tracked;
    /* A stack of the uint32_t indexes of its evaluated children. A subschema that fails removes its entries. */
    struct rk_buf evaluated;
};

static bool check(struct validator *validator, const struct subschema *subschema,
                  const struct document_node *node);

static bool spend(struct validator *validator, uint64_t steps)
{
    return schema_budget_spend(validator->budget, steps) && !validator->is_too_deep;
}

static bool fail_with(struct validator *validator, const struct rule *rule,
                      const struct document_node *at, uint32_t first, uint32_t second)
{
    memset(validator->failure, 0, offsetof(struct failure, route));
    validator->failure->rule = rule;
    validator->failure->at = at;
    validator->failure->numbers[0] = first;
    validator->failure->numbers[1] = second;
    return false;
}

static bool fail(struct validator *validator, const struct rule *rule,
                 const struct document_node *at)
{
    return fail_with(validator, rule, at, 0, 0);
}

/* Records that the failure is in the item or member with this index. */
static bool fail_in_child(struct validator *validator, uint32_t index)
{
    validator->failure->route[validator->failure->depth++] = index;
    return false;
}

/* The schema `false` has no rules, so its failure is attributed to the keyword that contains it. */
static bool fail_in_rule(struct validator *validator, const struct rule *rule)
{
    if (validator->failure->rule == NULL) {
        validator->failure->rule = rule;
        validator->failure->is_forbidden = true;
    }
    return false;
}

static void mark_evaluated(struct validator *validator, const struct document_node *node,
                           uint32_t index)
{
    if (node == validator->tracked && spend(validator, 2)) {
        rk_buf_append(&validator->evaluated, &index, sizeof(index));
    }
}

/* ---- scalars ---- */

static bool has_type(struct validator *validator, uint32_t types, const struct document_node *node)
{
    struct number number;

    if ((types & 1U << node->kind) != 0) {
        return true;
    }
    if ((types & TYPES_INTEGER) == 0 || node->kind != DOCUMENT_NUMBER) {
        return false;
    }
    number_parse(node->text, validator->budget, &number);
    return number_is_integer(&number);
}

static bool number_satisfies(struct validator *validator, const struct rule *rule,
                             const struct document_node *node)
{
    struct number number;
    struct number bound;

    number_parse(node->text, validator->budget, &number);
    number_parse(rule->value->text, validator->budget, &bound);
    if (rule->keyword == KEYWORD_MULTIPLE_OF) {
        return spend(validator, number.count + (number.exponent - bound.exponent > 8 ? 64 : 8)) &&
               number_is_multiple(&number, &bound);
    }
    const int order = number_compare(&number, &bound);
    return number.class != NUMBER_NAN && (rule->keyword == KEYWORD_MINIMUM             ? order >= 0
                                          : rule->keyword == KEYWORD_EXCLUSIVE_MINIMUM ? order > 0
                                          : rule->keyword == KEYWORD_MAXIMUM           ? order <= 0
                                                                                       : order < 0);
}

static bool check_size(struct validator *validator, const struct rule *rule,
                       const struct document_node *node, bool is_minimum)
{
    uint32_t size = node->count;

    if (node->kind == DOCUMENT_STRING && spend(validator, node->text.size / 6)) {
        for (uint32_t i = 0; i < node->text.size; i++) {
            size += (node->text.data[i] & 0xc0) != 0x80 ? 1 : 0;
        }
    }
    return (is_minimum ? size >= rule->number : size <= rule->number) ||
           fail_with(validator, rule, node, size, 0);
}

static bool matches(struct validator *validator, const struct regexp *regexp, struct rk_bytes text)
{
    return spend(validator, 1) && regexp_matches_within(regexp, text, &validator->budget->steps);
}

static bool has_format(struct validator *validator, const struct rule *rule, struct rk_bytes text)
{
    const uint32_t size_max = format_table[rule->number].size_max;

    if (rule->patterns == NULL) {
        return rule->number != FORMAT_REGEX ||
               (spend(validator, text.size) && format_is_regex(text));
    }
    return (size_max == 0 || text.size <= size_max) && matches(validator, rule->patterns[0], text);
}

/* ---- arrays ---- */

static bool check_item(struct validator *validator, const struct subschema *subschema,
                       const struct document_node *node, uint32_t index)
{
    mark_evaluated(validator, node, index);
    return check(validator, subschema, &node->items[index]) || fail_in_child(validator, index);
}

static bool check_items(struct validator *validator, const struct subschema *subschema,
                        const struct rule *rule, const struct document_node *node)
{
    const struct rule *items = subschema_rule(subschema, KEYWORD_ITEMS);
    const bool has_item_list = items != NULL && items->value->kind == DOCUMENT_ARRAY;
    const struct rule *tuple =
        has_item_list ? items : subschema_rule(subschema, KEYWORD_PREFIX_ITEMS);
    const bool is_positional = rule->value->kind == DOCUMENT_ARRAY;

    /* Without a known draft, `additionalItems` can also follow `prefixItems`. */
    if (rule->keyword == KEYWORD_ADDITIONAL_ITEMS && tuple == NULL) {
        return true;
    }
    for (uint32_t i = is_positional || tuple == NULL ? 0 : tuple->children_count;
         i < node->count && (!is_positional || i < rule->children_count); i++) {
        if (!check_item(validator, rule->children[is_positional ? i : 0], node, i)) {
            return false;
        }
    }
    return true;
}

static bool check_contains(struct validator *validator, const struct subschema *subschema,
                           const struct rule *rule, const struct document_node *node)
{
    const struct rule *minimum = subschema_rule(subschema, KEYWORD_MIN_CONTAINS);
    const struct rule *maximum = subschema_rule(subschema, KEYWORD_MAX_CONTAINS);
    const uint32_t needed = minimum != NULL ? minimum->number : 1;
    const bool marks = node == validator->tracked && subschema->scope->draft >= DRAFT_2020;
    uint32_t count = 0;

    for (uint32_t i = 0;
         i < node->count && (count < needed || maximum != NULL || marks) && spend(validator, 1);
         i++) {
        if (check(validator, rule->children[0], &node->items[i])) {
            count++;
            if (marks) {
                mark_evaluated(validator, node, i);
            }
        }
    }
    if (count < needed) {
        return fail_with(validator, minimum != NULL ? minimum : rule, node, count, 0);
    }
    return maximum == NULL || count <= maximum->number ||
           fail_with(validator, maximum, node, count, 0);
}

static bool check_unique(struct validator *validator, const struct rule *rule,
                         const struct document_node *node)
{
    uint32_t *order = compare_sort(node, validator->budget);
    bool is_unique = true;

    for (uint32_t i = 1; is_unique && i < node->count && spend(validator, 1); i++) {
        const struct document_node *item = &node->items[order[i]];
        if (compare_nodes(&node->items[order[i - 1]], item, validator->budget) == 0) {
            (void)fail_with(validator, rule, item, order[i - 1], order[i]);
            is_unique = fail_in_child(validator, order[i]);
        }
    }
    rk_heap_free(order);
    return is_unique;
}

/* ---- objects ---- */

static const struct document_member *find(struct validator *validator,
                                          const struct document_node *object, struct rk_bytes key)
{
    const uint32_t levels = 32 - (uint32_t)__builtin_clz(object->count | 1);

    return spend(validator, 1 + (uint64_t)levels * (1 + key.size / 64)) ? document_find(object, key)
                                                                        : NULL;
}

/* Reports a forbidden property at its name instead of its value. */
static bool check_member(struct validator *validator, const struct subschema *subschema,
                         const struct document_node *node, uint32_t index)
{
    mark_evaluated(validator, node, index);
    if (check(validator, subschema, &node->members[index].value)) {
        return true;
    }
    if (validator->failure->rule == NULL) {
        validator->failure->at = &node->members[index].key;
        validator->failure->is_name = true;
    }
    return fail_in_child(validator, index);
}

static bool check_properties(struct validator *validator, const struct rule *rule,
                             const struct document_node *node)
{
    for (uint32_t i = 0; i < node->count && spend(validator, 0); i++) {
        const struct document_member *property =
            find(validator, rule->value, node->members[i].key.text);
        if (property != NULL &&
            !check_member(validator, rule->children[property - rule->value->members], node, i)) {
            return false;
        }
    }
    return true;
}

static bool check_pattern_properties(struct validator *validator, const struct rule *rule,
                                     const struct document_node *node)
{
    for (uint32_t i = 0; i < node->count && spend(validator, 1); i++) {
        for (uint32_t k = 0; k < rule->children_count; k++) {
            if (matches(validator, rule->patterns[k], node->members[i].key.text) &&
                !check_member(validator, rule->children[k], node, i)) {
                return false;
            }
        }
    }
    return true;
}

static bool check_additional_properties(struct validator *validator,
                                        const struct subschema *subschema, const struct rule *rule,
                                        const struct document_node *node)
{
    const struct rule *properties = subschema_rule(subschema, KEYWORD_PROPERTIES);
    const struct rule *patterns = subschema_rule(subschema, KEYWORD_PATTERN_PROPERTIES);

    for (uint32_t i = 0; i < node->count && spend(validator, 0); i++) {
        const struct rk_bytes key = node->members[i].key.text;
        bool is_declared = properties != NULL && find(validator, properties->value, key) != NULL;
        for (uint32_t k = 0; !is_declared && patterns != NULL && k < patterns->children_count;
             k++) {
            is_declared = matches(validator, patterns->patterns[k], key);
        }
        if (!is_declared && !check_member(validator, rule->children[0], node, i)) {
            return false;
        }
    }
    return true;
}

static bool check_property_names(struct validator *validator, const struct rule *rule,
                                 const struct document_node *node)
{
    for (uint32_t i = 0; i < node->count; i++) {
        if (!check(validator, rule->children[0], &node->members[i].key)) {
            validator->failure->is_name = true;
            return fail_in_child(validator, i);
        }
    }
    return true;
}

static bool check_required(struct validator *validator, const struct rule *rule,
                           const struct document_node *names, const struct document_node *node)
{
    for (uint32_t i = 0; i < names->count; i++) {
        if (find(validator, node, names->items[i].text) == NULL) {
            (void)fail(validator, rule, node);
            validator->failure->detail = &names->items[i];
            return false;
        }
    }
    return true;
}

static bool check_dependencies(struct validator *validator, const struct rule *rule,
                               const struct document_node *node)
{
    for (uint32_t i = 0; i < rule->children_count && spend(validator, 0); i++) {
        const struct document_member *dependency = &rule->value->members[i];
        if (find(validator, node, dependency->key.text) == NULL) {
            continue;
        }
        if (rule->children[i] != NULL) {
            if (!check(validator, rule->children[i], node)) {
                return false;
            }
        } else if (!check_required(validator, rule, &dependency->value, node)) {
            validator->failure->numbers[0] = i;
            return false;
        }
    }
    return true;
}

/* ---- combinations ---- */

/* The entries of validator->evaluated from the offset `start` on belong to the subschema of this rule. */
static bool check_unevaluated(struct validator *validator, const struct rule *rule,
                              const struct document_node *node, size_t start)
{
    const uint32_t *indexes = (const void *)validator->evaluated.data;
    bool *is_evaluated = rk_heap_zalloc(node->count, sizeof(bool));
    bool is_valid = true;

    (void)spend(validator, 8 + node->count / 4 + (validator->evaluated.size - start) / 16);
    for (size_t i = start / sizeof(*indexes); i < validator->evaluated.size / sizeof(*indexes);
         i++) {
        is_evaluated[indexes[i]] = true;
    }
    for (uint32_t i = 0; is_valid && i < node->count; i++) {
        is_valid = is_evaluated[i] || (node->kind == DOCUMENT_ARRAY ? check_item : check_member)(
                                          validator, rule->children[0], node, i);
    }
    rk_heap_free(is_evaluated);
    return is_valid;
}

static bool check_all(struct validator *validator, const struct rule *rule,
                      const struct document_node *node)
{
    for (uint32_t i = 0; rule != NULL && i < rule->children_count; i++) {
        if (!check(validator, rule->children[i], node)) {
            return false;
        }
    }
    return true;
}

static bool check_conditional(struct validator *validator, const struct subschema *subschema,
                              const struct rule *rule, const struct document_node *node)
{
    const uint32_t skipped_count = validator->skipped_count;
    const bool is_match = check_all(validator, rule, node);
    const struct rule *branch = subschema_rule(subschema, is_match ? KEYWORD_THEN : KEYWORD_ELSE);

    return (is_match && validator->skipped_count != skipped_count) ||
           check_all(validator, branch, node) || fail_in_rule(validator, branch);
}

enum { CLOSENESS_FORBIDDEN, CLOSENESS_TYPE, CLOSENESS_CONST, CLOSENESS_ENUM, CLOSENESS_OTHER };

/* Estimates how likely it is that the user meant the alternative with this failure. A wrong type, or a wrong constant
 * in a property such as "kind", suggests another alternative. Otherwise the deeper failure has matched more. */
static uint32_t closeness(const struct failure *failure)
{
    if (failure->rule == NULL) {
        return CLOSENESS_FORBIDDEN;
    }
    const enum keyword keyword = failure->rule->keyword;
    if (keyword == KEYWORD_TYPE && failure->depth == 0) {
        return CLOSENESS_TYPE;
    }
    if ((keyword == KEYWORD_CONST || keyword == KEYWORD_ENUM) && failure->depth <= 1) {
        return keyword == KEYWORD_CONST || failure->rule->value->count == 1 ? CLOSENESS_CONST
                                                                            : CLOSENESS_ENUM;
    }
    return CLOSENESS_OTHER + (failure->is_name ? failure->depth - 1 : failure->depth);
}

static bool check_alternatives(struct validator *validator, const struct rule *rule,
                               const struct document_node *node)
{
    struct failure *failure = validator->failure;
    struct failure best = {.at = node};
    uint32_t match = UINT32_MAX;
    const uint32_t skipped_count = validator->skipped_count;

    for (uint32_t i = 0; i < rule->children_count && spend(validator, ALTERNATIVE_STEPS); i++) {
        if (check(validator, rule->children[i], node)) {
            /* Every matching alternative contributes evaluated children. */
            if (rule->keyword == KEYWORD_ANY_OF && node != validator->tracked) {
                return true;
            }
            if (rule->keyword == KEYWORD_ONE_OF && match != UINT32_MAX &&
                validator->skipped_count == skipped_count) {
                return fail_with(validator, rule, node, match, i);
            }
            match = i;
        } else if (closeness(failure) > closeness(&best)) {
            best = *failure;
        } else if (closeness(failure) == CLOSENESS_TYPE && closeness(&best) == CLOSENESS_TYPE) {
            best.numbers[0] |= failure->numbers[0];
        }
    }
    if (match != UINT32_MAX) {
        return true;
    }
    if (best.choice == NULL && closeness(&best) > CLOSENESS_TYPE) {
        best.choice = rule;
    }
    *failure = best;
    return false;
}

static bool check_rule(struct validator *validator, const struct subschema *subschema,
                       const struct rule *rule, const struct document_node *node)
{
    const enum keyword keyword = rule->keyword;
    const uint32_t skipped_count = validator->skipped_count;

    switch ((int)keyword) {
    case KEYWORD_TYPE:
        return has_type(validator, rule->number, node) ||
               fail_with(validator, rule, node, rule->number, 0);
    case KEYWORD_CONST:
        return compare_nodes(rule->value, node, validator->budget) == 0 ||
               fail(validator, rule, node);
    case KEYWORD_ENUM:
        return compare_contains(rule->value, rule->order, node, validator->budget) ||
               fail(validator, rule, node);
    case KEYWORD_MINIMUM:
    case KEYWORD_EXCLUSIVE_MINIMUM:
    case KEYWORD_MAXIMUM:
    case KEYWORD_EXCLUSIVE_MAXIMUM:
    case KEYWORD_MULTIPLE_OF:
        return number_satisfies(validator, rule, node) || fail(validator, rule, node);
    case KEYWORD_MIN_LENGTH:
    case KEYWORD_MIN_ITEMS:
    case KEYWORD_MIN_PROPERTIES:
        return check_size(validator, rule, node, true);
    case KEYWORD_MAX_LENGTH:
    case KEYWORD_MAX_ITEMS:
    case KEYWORD_MAX_PROPERTIES:
        return check_size(validator, rule, node, false);
    case KEYWORD_PATTERN:
        return matches(validator, rule->patterns[0], node->text) || fail(validator, rule, node);
    case KEYWORD_FORMAT:
        return has_format(validator, rule, node->text) || fail(validator, rule, node);
    case KEYWORD_PREFIX_ITEMS:
    case KEYWORD_ITEMS:
    case KEYWORD_ADDITIONAL_ITEMS:
        return check_items(validator, subschema, rule, node);
    case KEYWORD_CONTAINS:
        return check_contains(validator, subschema, rule, node);
    case KEYWORD_UNIQUE_ITEMS:
        return !compare_is_true(rule->value) || check_unique(validator, rule, node);
    case KEYWORD_PROPERTIES:
        return check_properties(validator, rule, node);
    case KEYWORD_PATTERN_PROPERTIES:
        return check_pattern_properties(validator, rule, node);
    case KEYWORD_ADDITIONAL_PROPERTIES:
        return check_additional_properties(validator, subschema, rule, node);
    case KEYWORD_PROPERTY_NAMES:
        return check_property_names(validator, rule, node);
    case KEYWORD_REQUIRED:
        return check_required(validator, rule, rule->value, node);
    case KEYWORD_DEPENDENCIES:
    case KEYWORD_DEPENDENT_REQUIRED:
    case KEYWORD_DEPENDENT_SCHEMAS:
        return check_dependencies(validator, rule, node);
    case KEYWORD_ANY_OF:
    case KEYWORD_ONE_OF:
        return check_alternatives(validator, rule, node);
    case KEYWORD_NOT:
        return !check_all(validator, rule, node) || validator->skipped_count != skipped_count ||
               fail(validator, rule, node);
    case KEYWORD_IF:
        return check_conditional(validator, subschema, rule, node);
    default: /* $ref and allOf */
        return check_all(validator, rule, node);
    }
}

static bool check(struct validator *validator, const struct subschema *subschema,
                  const struct document_node *node)
{
    const uint32_t count = subschema_rules_count(subschema);
    const struct document_node *const outer_tracked = validator->tracked;
    const size_t start = validator->evaluated.size;
    const enum keyword unevaluated =
        node->kind == DOCUMENT_ARRAY ? KEYWORD_UNEVALUATED_ITEMS : KEYWORD_UNEVALUATED_PROPERTIES;
    bool is_valid = true;

    validator->is_too_deep |= validator->depth == SUBSCHEMA_DEPTH_MAX;
    if (!spend(validator, SUBSCHEMA_STEPS + count / 2) ||
        (subschema->node->kind == DOCUMENT_BOOLEAN && !compare_is_true(subschema->node))) {
        return fail(validator, NULL, node);
    }
    if (validator->is_template && node->kind == DOCUMENT_STRING &&
        spend(validator, node->text.size / 16) && schema_has_placeholder(node)) {
        validator->skipped_count++;
        return true;
    }
    validator->depth++;
    if (node->count > 0 && (subschema->keywords >> unevaluated & 1) != 0) {
        validator->tracked = node;
    }
    for (uint32_t i = 0; is_valid && i < count; i++) {
        const struct rule *rule = &subschema->rules[i];
        if ((keyword_table[rule->keyword].types & 1U << node->kind) == 0) {
            continue;
        }
        if (!spend(validator, RULE_STEPS)) {
            is_valid = fail(validator, NULL, node);
        } else if (rule->keyword == unevaluated) {
            is_valid = check_unevaluated(validator, rule, node, start);
        } else {
            is_valid = check_rule(validator, subschema, rule, node);
        }
        is_valid = is_valid || fail_in_rule(validator, rule);
    }
    validator->depth--;
    validator->tracked = outer_tracked;
    if (!is_valid || node != outer_tracked) {
        validator->evaluated.size = start;
    }
    return is_valid;
}

enum validate_result validate_document(const struct subschema *schema,
                                       const struct document_node *root, bool is_template,
                                       struct schema_budget *budget, struct failure *failure)
{
    struct validator validator = {.budget = budget, .failure = failure, .is_template = is_template};

    rk_buf_init(&validator.evaluated, SIZE_MAX); /* the budget limits its size */
    const bool is_valid = check(&validator, schema, root);
    rk_buf_done(&validator.evaluated);
    if (validator.is_too_deep) {
        return VALIDATE_TOO_DEEP;
    }
    if (budget->steps < 0) {
        return VALIDATE_EXHAUSTED;
    }
    return is_valid ? VALIDATE_VALID : VALIDATE_INVALID;
}

bool validate_part(const struct subschema *schema, const struct document_node *node, uint32_t depth,
                   struct schema_budget *budget)
{
    struct failure failure;
    struct validator validator = {.budget = budget, .failure = &failure, .depth = depth};

    rk_buf_init(&validator.evaluated, SIZE_MAX); /* the budget limits its size */
    const bool is_valid = check(&validator, schema, node);
    rk_buf_done(&validator.evaluated);
    return is_valid && spend(&validator, 0);
}
