#include "schema/compile.h"

#include <search.h>

#include "base/heap.h"
#include "schema/compare.h"
#include "schema/format.h"
#include "schema/number.h"
#include "schema/pointer.h"
#include "schema/report.h"
#include "schema/text.h"

enum { SUBSCHEMA_STEPS = 100, RULE_STEPS = 40, PATTERN_STEPS = 200 };

struct compiler {
    struct compiled *compiled;
    const struct document_node *root;
    struct schema_budget *budget;
    struct schema_violation *violation;
    void *by_node;           /* a tsearch() tree of all subschemas */
    struct subschema **tail; /* of the list of all subschemas, which is also the work queue */
    struct regexp *formats[FORMATS_COUNT];
};

__attribute__((format(printf, 3, 4))) static bool
fail(struct compiler *compiler, const struct document_node *at, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    report_list(compiler->violation, at, "schema", format, arguments);
    va_end(arguments);
    report_path_to(compiler->violation, compiler->root, at);
    return false;
}

static bool spend(struct compiler *compiler, const struct document_node *at, uint64_t steps)
{
    if (!schema_budget_spend(compiler->budget, steps)) {
        report_exhausted_budget(compiler->violation, at);
        return false;
    }
    return true;
}

static bool expect(struct compiler *compiler, const struct rule *rule, bool is_valid,
                   const char *expected)
{
    return is_valid || fail(compiler, rule->value, "\"%s\" must be %s",
                            keyword_table[rule->keyword].name, expected);
}

static void *new_pointers(struct compiler *compiler, uint32_t count)
{
    const size_t size = count * sizeof(void *);

    return memset(arena_alloc(&compiler->compiled->arena, size), 0, size);
}

/* ---- subschemas ---- */

static int compare_subschemas(const void *a, const void *b)
{
    const uintptr_t left = (uintptr_t)((const struct subschema *)a)->node;
    const uintptr_t right = (uintptr_t)((const struct subschema *)b)->node;

    return (left > right) - (left < right);
}

static void keep_subschema(void *subschema)
{
    (void)subschema;
}

/* Returns the subschema of `node`, and queues it for compilation if it is new. The queue keeps a long chain of
 * references from using the stack. */
static bool queue(struct compiler *compiler, const struct document_node *node,
                  struct subschema **ret)
{
    if (node->kind != DOCUMENT_OBJECT && node->kind != DOCUMENT_BOOLEAN) {
        return fail(compiler, node, "a schema must be an object or a boolean, found %s",
                    keyword_type_names[node->kind]);
    }
    struct subschema *subschema = arena_alloc(&compiler->compiled->arena, sizeof(*subschema));
    *subschema = (struct subschema){.node = node};
    struct subschema **slot = tsearch(subschema, &compiler->by_node, compare_subschemas);
    if (slot == NULL) {
        rk_heap_exhausted("subschemas");
    }
    if (*slot == subschema) {
        *compiler->tail = subschema;
        compiler->tail = &subschema->next;
    }
    *ret = *slot;
    return spend(compiler, node, SUBSCHEMA_STEPS);
}

static bool compile_child(struct compiler *compiler, struct rule *rule,
                          const struct document_node *node)
{
    rule->children = new_pointers(compiler, 1);
    rule->children_count = 1;
    return queue(compiler, node, &rule->children[0]);
}

static bool check_names(struct compiler *compiler, const struct document_node *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        if (names->items[i].kind != DOCUMENT_STRING) {
            return fail(compiler, &names->items[i], "a property name must be a string: quote it");
        }
    }
    return spend(compiler, names, names->count);
}

static bool compile_children(struct compiler *compiler, struct rule *rule)
{
    const struct document_node *value = rule->value;

    rule->children = new_pointers(compiler, value->count);
    rule->children_count = value->count;
    for (uint32_t i = 0; i < value->count; i++) {
        const struct document_node *child =
            value->kind == DOCUMENT_ARRAY ? &value->items[i] : &value->members[i].value;
        const bool is_names =
            rule->keyword == KEYWORD_DEPENDENCIES && child->kind == DOCUMENT_ARRAY;
        if (is_names ? !check_names(compiler, child)
                     : !queue(compiler, child, &rule->children[i])) {
            return false;
        }
    }
    return true;
}

static bool compile_reference(struct compiler *compiler, struct rule *rule)
{
    const struct document_node *value = rule->value;

    if (!expect(compiler, rule, value->kind == DOCUMENT_STRING,
                "a quoted string such as \"#/definitions/NAME\"") ||
        !spend(compiler, value, RULE_STEPS + 2 * (uint64_t)value->text.size)) {
        return false;
    }
    struct rk_bytes fragment = value->text;
    if (!text_take(&fragment, "#")) {
        return fail(compiler, value,
                    "only local references such as \"#/definitions/NAME\" are supported");
    }
    const struct document_node *target = pointer_resolve(compiler->root, fragment);
    if (target == NULL) {
        return fail(compiler, value, "the reference \"%s\" does not point into this schema",
                    excerpt_of(value->text).text);
    }
    return compile_child(compiler, rule, target);
}

/* ---- other values ---- */

static bool compile_regexp(struct compiler *compiler, const struct document_node *at,
                           struct rk_bytes pattern, struct regexp **ret)
{
    const char *reason = NULL;

    *ret = regexp_new(pattern, &reason);
    if (*ret == NULL) {
        return fail(compiler, at,
                    "invalid pattern: %s (patterns use RE2 syntax, without lookaround, "
                    "backreferences, \\u and \\p)",
                    reason);
    }
    rk_buf_append(&compiler->compiled->patterns, ret, sizeof(struct regexp *));
    return spend(compiler, at, PATTERN_STEPS + (uint64_t)regexp_compile_steps(*ret));
}

static bool compile_pattern(struct compiler *compiler, struct rule *rule)
{
    rule->patterns = new_pointers(compiler, 1);
    return compile_regexp(compiler, rule->value, rule->value->text, &rule->patterns[0]);
}

static bool compile_key_patterns(struct compiler *compiler, struct rule *rule)
{
    rule->patterns = new_pointers(compiler, rule->value->count);
    for (uint32_t i = 0; i < rule->value->count; i++) {
        const struct document_node *key = &rule->value->members[i].key;
        if (!compile_regexp(compiler, key, key->text, &rule->patterns[i])) {
            return false;
        }
    }
    return true;
}

static bool compile_format(struct compiler *compiler, struct rule *rule)
{
    for (uint32_t i = 0; i < FORMATS_COUNT; i++) {
        if (text_is(rule->value->text, format_table[i].name)) {
            rule->number = i;
            rule->patterns = new_pointers(compiler, 1);
            const bool is_ok =
                compiler->formats[i] != NULL ||
                compile_regexp(compiler, rule->value, text_of(format_table[i].pattern),
                               &compiler->formats[i]);
            rule->patterns[0] = compiler->formats[i];
            return is_ok;
        }
    }
    return fail(compiler, rule->value,
                "the format \"%s\" cannot be enforced: remove it or use \"pattern\"",
                excerpt_of(rule->value->text).text);
}

static bool compile_number(struct compiler *compiler, struct rule *rule, enum shape shape)
{
    struct number number;

    if (!expect(compiler, rule, rule->value->kind == DOCUMENT_NUMBER, "a number")) {
        return false;
    }
    number_parse(rule->value->text, compiler->budget, &number);
    if (!expect(compiler, rule, number.class == NUMBER_FINITE, "a finite number")) {
        return false;
    }
    if (shape == SHAPE_COUNT) {
        const bool is_count = number_is_integer(&number) && number.sign >= 0;
        rule->number = is_count ? number_to_count(&number) : 0;
        return expect(compiler, rule, is_count, "an integer that is not negative");
    }
    return shape != SHAPE_DIVISOR ||
           expect(compiler, rule, number.sign > 0 && number.count <= NUMBER_DIVISOR_DIGITS_MAX,
                  "a positive number with at most 18 significant digits");
}

static bool compile_types(struct compiler *compiler, struct rule *rule)
{
    const bool is_list = rule->value->kind == DOCUMENT_ARRAY && rule->value->count > 0;

    for (uint32_t i = 0; i < (is_list ? rule->value->count : 1); i++) {
        const struct document_node *name = is_list ? &rule->value->items[i] : rule->value;
        uint32_t type = name->kind == DOCUMENT_STRING ? 0 : TYPE_NAMES_COUNT;
        while (type < TYPE_NAMES_COUNT && !text_is(name->text, keyword_type_names[type])) {
            type++;
        }
        if (type == TYPE_NAMES_COUNT) {
            return fail(compiler, name,
                        "a type must be \"object\", \"array\", \"string\", \"integer\", "
                        "\"number\", \"boolean\" or \"null\" (in quotes)");
        }
        if ((rule->number & 1U << type) != 0) {
            return fail(compiler, name, "the type is listed twice");
        }
        rule->number |= 1U << type;
    }
    return true;
}

static bool compile_enum(struct compiler *compiler, struct rule *rule)
{
    const size_t size = rule->value->count * sizeof(uint32_t);
    uint32_t *order = compare_sort(rule->value, compiler->budget);

    rule->order = memcpy(arena_alloc(&compiler->compiled->arena, size), order, size);
    rk_heap_free(order);
    return true;
}

static bool is_draft_7(const struct document_node *value)
{
    if (value->kind != DOCUMENT_STRING) {
        return false;
    }
    struct rk_bytes rest = value->text;
    return (text_take(&rest, "http://") || text_take(&rest, "https://")) &&
           text_take(&rest, "json-schema.org/draft-07/schema") &&
           (rest.size == 0 || text_is(rest, "#"));
}

static bool compile_rule(struct compiler *compiler, const struct subschema *subschema,
                         struct rule *rule)
{
    const enum shape shape = keyword_table[rule->keyword].shape;
    const bool is_string = rule->value->kind == DOCUMENT_STRING;
    const bool is_array = rule->value->kind == DOCUMENT_ARRAY;
    const bool is_list = is_array && rule->value->count > 0;
    const bool is_object = rule->value->kind == DOCUMENT_OBJECT;

    switch (shape) {
    case SHAPE_ANY:
        break;
    case SHAPE_BOOLEAN:
        return expect(compiler, rule, rule->value->kind == DOCUMENT_BOOLEAN, "true or false");
    case SHAPE_STRING:
        return expect(compiler, rule, is_string, "a string");
    case SHAPE_ARRAY:
        return expect(compiler, rule, is_array, "an array");
    case SHAPE_NUMBER:
    case SHAPE_DIVISOR:
    case SHAPE_COUNT:
        return compile_number(compiler, rule, shape);
    case SHAPE_NAMES:
        return expect(compiler, rule, is_array, "an array of property names") &&
               check_names(compiler, rule->value);
    case SHAPE_TYPES:
        return compile_types(compiler, rule);
    case SHAPE_ENUM:
        return expect(compiler, rule, is_list, "a non-empty array") && compile_enum(compiler, rule);
    case SHAPE_PATTERN:
        return expect(compiler, rule, is_string, "a string") && compile_pattern(compiler, rule);
    case SHAPE_FORMAT:
        return expect(compiler, rule, is_string, "a string") && compile_format(compiler, rule);
    case SHAPE_REFERENCE:
        return compile_reference(compiler, rule);
    case SHAPE_DIALECT:
        return expect(compiler, rule, is_draft_7(rule->value),
                      "\"http://json-schema.org/draft-07/schema#\": only draft 7 is supported");
    case SHAPE_ID:
        /* A nested $id would change the meaning of the references below it. */
        return expect(compiler, rule, is_string && subschema->node == compiler->root,
                      "a string at the top level of the schema");
    case SHAPE_SCHEMA:
        return compile_child(compiler, rule, rule->value);
    case SHAPE_SCHEMA_LIST:
        return expect(compiler, rule, is_list, "a non-empty array of schemas") &&
               compile_children(compiler, rule);
    case SHAPE_SCHEMA_OR_LIST:
        return is_array ? compile_children(compiler, rule)
                        : compile_child(compiler, rule, rule->value);
    case SHAPE_SCHEMA_MAP:
    case SHAPE_DEPENDENCIES:
    case SHAPE_PATTERN_MAP:
        return expect(compiler, rule, is_object, "an object") && compile_children(compiler, rule) &&
               (shape != SHAPE_PATTERN_MAP || compile_key_patterns(compiler, rule));
    }
    return true;
}

static bool check_keyword(struct compiler *compiler, const struct document_node *object,
                          const struct document_node *key, enum keyword keyword)
{
    if (keyword == KEYWORDS_COUNT) {
        const char *suggestion = keyword_suggest(key->text);
        return suggestion != NULL
                   ? fail(compiler, key, "unsupported keyword \"%s\"; did you mean \"%s\"?",
                          excerpt_of(key->text).text, suggestion)
                   : fail(compiler, key,
                          "unsupported keyword \"%s\": only the validation keywords of JSON "
                          "Schema draft 7 are allowed",
                          excerpt_of(key->text).text);
    }
    /* Accepting the keyword would suggest that it is enforced. */
    if (keyword != KEYWORD_REF && keyword_table[keyword].types != TYPES_NONE &&
        document_find(object, text_of("$ref")) != NULL) {
        return fail(compiler, key,
                    "draft 7 ignores \"%s\" next to \"$ref\": move the reference into \"allOf\"",
                    keyword_table[keyword].name);
    }
    return true;
}

static bool compile_subschema(struct compiler *compiler, struct subschema *subschema)
{
    const struct document_node *node = subschema->node;
    enum keyword found[KEYWORDS_COUNT]; /* a keyword cannot occur twice */

    for (uint32_t i = 0; i < node->count; i++) {
        const enum keyword keyword = keyword_find(node->members[i].key.text);
        if (!check_keyword(compiler, node, &node->members[i].key, keyword)) {
            return false;
        }
        found[i] = keyword;
        subschema->keywords |= UINT64_C(1) << keyword;
    }
    subschema->rules = arena_alloc(&compiler->compiled->arena, node->count * sizeof(struct rule));
    for (uint32_t i = 0; i < node->count; i++) {
        struct rule *rule = &subschema->rules[subschema_rule_index(subschema, found[i])];
        *rule = (struct rule){.keyword = found[i], .value = &node->members[i].value};
        if (!compile_rule(compiler, subschema, rule) || !spend(compiler, rule->value, RULE_STEPS)) {
            return false;
        }
    }
    return true;
}

/* ---- cycles ---- */

/* Whether the keyword applies its subschemas to the value itself instead of a part of the value. */
static bool applies_in_place(enum keyword keyword)
{
    return keyword == KEYWORD_REF || (keyword >= KEYWORD_DEPENDENCIES && keyword <= KEYWORD_ELSE);
}

static bool check_cycles(struct compiler *compiler, struct subschema *subschema, uint32_t depth)
{
    if (subschema->cycle_search == SUBSCHEMA_VISITED) {
        return true;
    }
    if (depth == SUBSCHEMA_DEPTH_MAX) {
        return fail(compiler, subschema->node, "references are nested more than %d levels deep",
                    SUBSCHEMA_DEPTH_MAX);
    }
    subschema->cycle_search = SUBSCHEMA_VISITING;
    for (uint32_t i = 0; i < subschema_rules_count(subschema); i++) {
        const struct rule *rule = &subschema->rules[i];
        for (uint32_t k = 0; applies_in_place(rule->keyword) && k < rule->children_count; k++) {
            struct subschema *child = rule->children[k];
            if (child != NULL && child->cycle_search == SUBSCHEMA_VISITING) {
                return fail(compiler, rule->value,
                            "references form a cycle that never descends into a property or item");
            }
            if (child != NULL && !check_cycles(compiler, child, depth + 1)) {
                return false;
            }
        }
    }
    subschema->cycle_search = SUBSCHEMA_VISITED;
    return true;
}

bool compile_schema(struct compiled *compiled, const struct document_node *root,
                    struct schema_budget *budget, struct schema_violation *violation)
{
    struct compiler compiler = {.compiled = compiled,
                                .root = root,
                                .budget = budget,
                                .violation = violation,
                                .tail = &compiled->root};

    rk_buf_init(&compiled->patterns, SIZE_MAX);
    bool is_ok = queue(&compiler, root, &compiled->root);
    for (struct subschema *it = compiled->root; is_ok && it != NULL; it = it->next) {
        is_ok = compile_subschema(&compiler, it);
    }
    for (struct subschema *it = compiled->root; is_ok && it != NULL; it = it->next) {
        is_ok = check_cycles(&compiler, it, 0);
    }
    tdestroy(compiler.by_node, keep_subschema);
    return is_ok;
}

void compiled_done(struct compiled *compiled)
{
    struct regexp *const *patterns = (const void *)compiled->patterns.data;

    for (size_t i = 0; i < compiled->patterns.size / sizeof(struct regexp *); i++) {
        regexp_free(patterns[i]);
    }
    rk_buf_done(&compiled->patterns);
    arena_done(&compiled->arena);
}
