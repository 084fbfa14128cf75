/* addition.c -- follows the path of a changed member through the schema.
 *
 * Values beside the path are unchanged, and the subschemas that `properties` and its relatives apply to them depend only on their
 * names, so they still pass. Only the rules of the objects along the path and of the new value can fail. */
#include "schema/addition.h"

#include "base/equal.h"
#include "schema/validate.h"

enum { SUBSCHEMA_STEPS = 6 };

struct proof {
    const struct schema_addition *addition;
    struct schema_budget *budget;
    uint32_t depth; /* of active subschemas, as validate.c counts them */
};

/* An object along the path, and its member that leads on. */
struct place {
    uint32_t level;
    const struct document_node *object;
    const struct document_member *member;
};

static bool may_enter(struct proof *proof, const struct subschema *subschema)
{
    return proof->depth < SUBSCHEMA_DEPTH_MAX &&
           schema_budget_spend(proof->budget, SUBSCHEMA_STEPS + subschema_rules_count(subschema));
}

static bool constrains_objects(const struct rule *rule)
{
    return (keyword_table[rule->keyword].types & TYPES_OBJECT) != 0 ||
           rule->keyword == KEYWORD_THEN || rule->keyword == KEYWORD_ELSE;
}

/* The result is meaningless once the budget is exhausted. */
static bool matches(struct proof *proof, const struct regexp *pattern, struct rk_bytes name)
{
    return schema_budget_spend(proof->budget, 1) &&
           regexp_matches_within(pattern, name, &proof->budget->steps);
}

/* ---- rules whose verdict on an object does not depend on one of its members ---- */

static bool ignores(struct proof *proof, const struct subschema *subschema, struct rk_bytes name);

static bool list_lacks(struct proof *proof, const struct document_node *names, struct rk_bytes name)
{
    bool lacks = schema_budget_spend(proof->budget, names->count);

    for (uint32_t i = 0; lacks && i < names->count; i++) {
        lacks = !rk_bytes_equal(names->items[i].text, name);
    }
    return lacks;
}

static bool children_ignore(struct proof *proof, const struct rule *rule, struct rk_bytes name)
{
    bool do_all = schema_budget_spend(proof->budget, rule->children_count);

    for (uint32_t i = 0; do_all && i < rule->children_count; i++) {
        if (rule->keyword == KEYWORD_PATTERN_PROPERTIES) {
            do_all = !matches(proof, rule->patterns[i], name);
        } else {
            do_all = rule->children[i] != NULL
                         ? ignores(proof, rule->children[i], name)
                         : list_lacks(proof, &rule->value->members[i].value, name);
        }
    }
    return do_all;
}

static bool rule_ignores(struct proof *proof, const struct rule *rule, struct rk_bytes name)
{
    switch ((int)rule->keyword) {
    case KEYWORD_TYPE:
        return true;
    case KEYWORD_PROPERTIES:
        return document_find(rule->value, name) == NULL;
    case KEYWORD_REQUIRED:
        return list_lacks(proof, rule->value, name);
    case KEYWORD_DEPENDENCIES:
    case KEYWORD_DEPENDENT_REQUIRED:
    case KEYWORD_DEPENDENT_SCHEMAS:
        return document_find(rule->value, name) == NULL && children_ignore(proof, rule, name);
    case KEYWORD_PATTERN_PROPERTIES:
    case KEYWORD_REF:
    case KEYWORD_ALL_OF:
    case KEYWORD_ANY_OF:
    case KEYWORD_ONE_OF:
    case KEYWORD_NOT:
    case KEYWORD_IF:
    case KEYWORD_THEN:
    case KEYWORD_ELSE:
        return children_ignore(proof, rule, name);
    default:
        return false;
    }
}

static bool ignores(struct proof *proof, const struct subschema *subschema, struct rk_bytes name)
{
    const uint32_t count = subschema_rules_count(subschema);
    bool do_all = may_enter(proof, subschema);

    proof->depth++;
    for (uint32_t i = 0; do_all && i < count; i++) {
        do_all = !constrains_objects(&subschema->rules[i]) ||
                 rule_ignores(proof, &subschema->rules[i], name);
    }
    proof->depth--;
    return do_all;
}

/* ---- rules that must hold ---- */

static bool holds(struct proof *proof, const struct subschema *subschema,
                  const struct document_node *node, uint32_t level);

static bool holds_for_member(struct proof *proof, const struct subschema *subschema,
                             const struct place *at)
{
    return holds(proof, subschema, &at->member->value, at->level + 1);
}

/* Checks `properties`, `patternProperties` and `additionalProperties`. */
static bool member_rules_hold(struct proof *proof, const struct subschema *subschema,
                              const struct place *at)
{
    const struct rk_bytes name = at->member->key.text;
    const struct rule *properties = subschema_rule(subschema, KEYWORD_PROPERTIES);
    const struct rule *patterns = subschema_rule(subschema, KEYWORD_PATTERN_PROPERTIES);
    const struct rule *additional = subschema_rule(subschema, KEYWORD_ADDITIONAL_PROPERTIES);
    const struct document_member *property =
        properties != NULL ? document_find(properties->value, name) : NULL;
    bool is_declared = property != NULL;
    bool do_all =
        property == NULL ||
        holds_for_member(proof, properties->children[property - properties->value->members], at);

    for (uint32_t i = 0; do_all && patterns != NULL && i < patterns->children_count; i++) {
        if (matches(proof, patterns->patterns[i], name)) {
            is_declared = true;
            do_all = holds_for_member(proof, patterns->children[i], at);
        }
    }
    return do_all && (is_declared || additional == NULL ||
                      holds_for_member(proof, additional->children[0], at));
}

static bool rule_holds(struct proof *proof, const struct rule *rule, const struct place *at)
{
    bool do_all = true;

    switch ((int)rule->keyword) {
    case KEYWORD_PROPERTIES: /* see member_rules_hold() */
    case KEYWORD_PATTERN_PROPERTIES:
    case KEYWORD_ADDITIONAL_PROPERTIES:
    case KEYWORD_REQUIRED: /* the object has only gained members */
    case KEYWORD_MIN_PROPERTIES:
        return true;
    case KEYWORD_MAX_PROPERTIES:
        return at->object->count + proof->addition->omitted_count <= rule->number;
    case KEYWORD_PROPERTY_NAMES:
        return validate_part(rule->children[0], &at->member->key, proof->depth, proof->budget);
    case KEYWORD_REF:
    case KEYWORD_ALL_OF:
        for (uint32_t i = 0; do_all && i < rule->children_count; i++) {
            do_all = holds(proof, rule->children[i], at->object, at->level);
        }
        return do_all;
    default:
        return rule_ignores(proof, rule, at->member->key.text);
    }
}

/* `level` steps of the path lead to `node`. */
static bool holds(struct proof *proof, const struct subschema *subschema,
                  const struct document_node *node, uint32_t level)
{
    const struct schema_path *path = proof->addition->path;
    const uint32_t count = subschema_rules_count(subschema);

    if (level == path->count) {
        return validate_part(subschema, node, proof->depth, proof->budget);
    }
    if (node->kind != DOCUMENT_OBJECT || !may_enter(proof, subschema)) {
        return false;
    }
    const struct place at = {level, node, document_find(node, path->steps[level].name)};
    proof->depth++;
    bool do_all = at.member != NULL && member_rules_hold(proof, subschema, &at);
    for (uint32_t i = 0; do_all && i < count; i++) {
        do_all = !constrains_objects(&subschema->rules[i]) ||
                 rule_holds(proof, &subschema->rules[i], &at);
    }
    proof->depth--;
    return do_all;
}

bool schema_addition_is_safe(const struct schema *schema, const struct schema_addition *addition,
                             struct schema_budget *budget)
{
    struct proof proof = {.addition = addition, .budget = budget};

    return holds(&proof, schema->root, addition->root, 0) && budget->steps >= 0;
}
