/* compile.c -- checks the keywords of a schema and converts them to rules. */
#include "base/equal.h"
#include "base/heap.h"
#include "schema/compare.h"
#include "schema/number.h"
#include "schema/reference.h"
#include "schema/report.h"

enum { RULE_STEPS = 40, PATTERN_STEPS = 200 };

static bool expect(struct compiler *compiler, const struct rule *rule, bool is_valid,
                   const char *expected)
{
    return is_valid || compiler_fail(compiler, rule->value, "\"%s\" must be %s",
                                     keyword_table[rule->keyword].name, expected);
}

static void *new_pointers(struct compiler *compiler, uint32_t count)
{
    const size_t size = count * sizeof(void *);

    return memset(arena_alloc(&compiler->schema->arena, size), 0, size);
}

/* ---- subschemas ---- */

/* The child of `$ref` remains NULL until reference_resolve() finds it. */
static bool compile_child(struct compiler *compiler, const struct scope *scope, struct rule *rule)
{
    rule->children = new_pointers(compiler, 1);
    rule->children_count = 1;
    return rule->keyword == KEYWORD_REF ||
           compiler_queue(compiler, scope, rule->value, &rule->children[0]);
}

static bool check_names(struct compiler *compiler, const struct document_node *names)
{
    if (names->kind != DOCUMENT_ARRAY) {
        return compiler_fail(compiler, names, "expected an array of property names");
    }
    for (uint32_t i = 0; i < names->count; i++) {
        if (names->items[i].kind != DOCUMENT_STRING) {
            return compiler_fail(compiler, &names->items[i],
                                 "a property name must be a string: quote it");
        }
    }
    return compiler_spend(compiler, names, names->count);
}

static bool compile_children(struct compiler *compiler, const struct scope *scope,
                             struct rule *rule)
{
    const struct document_node *value = rule->value;

    rule->children = new_pointers(compiler, value->count);
    rule->children_count = value->count;
    for (uint32_t i = 0; i < value->count; i++) {
        const struct document_node *child =
            value->kind == DOCUMENT_ARRAY ? &value->items[i] : &value->members[i].value;
        const bool is_names =
            rule->keyword == KEYWORD_DEPENDENT_REQUIRED ||
            (rule->keyword == KEYWORD_DEPENDENCIES && child->kind == DOCUMENT_ARRAY);
        if (is_names ? !check_names(compiler, child)
                     : !compiler_queue(compiler, scope, child, &rule->children[i])) {
            return false;
        }
    }
    return true;
}

static bool compile_tuple(struct compiler *compiler, const struct subschema *subschema,
                          struct rule *rule)
{
    return expect(compiler, rule,
                  subschema->scope->draft != DRAFT_2020 &&
                      subschema_rule(subschema, KEYWORD_PREFIX_ITEMS) == NULL,
                  "a single schema in draft 2020-12: move the list to \"prefixItems\"") &&
           compile_children(compiler, subschema->scope, rule);
}

/* ---- other values ---- */

static bool compile_regexp(struct compiler *compiler, const struct document_node *at,
                           struct rk_bytes pattern, struct regexp **ret)
{
    const char *reason = NULL;
    const char *basic_reason = NULL;

    *ret = regexp_new_ecma(pattern, &reason);
    if (*ret == NULL) {
        *ret = regexp_new(pattern, &basic_reason); /* a stored schema may have the syntax of RE2 */
    }
    if (*ret == NULL) {
        return compiler_fail(compiler, at, "invalid pattern \"%s\": %s", excerpt_of(pattern).text,
                             reason);
    }
    compiler->schema->patterns_size += regexp_size(*ret);
    rk_buf_append(&compiler->schema->patterns, ret, sizeof(struct regexp *));
    return compiler_spend(compiler, at, PATTERN_STEPS + (uint64_t)regexp_compile_steps(*ret));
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

static bool compile_format(struct compiler *compiler, enum draft draft, struct rule *rule)
{
    /* Drafts after 7 treat formats as annotations. All but `regex` stay enforced there for compatibility. */
    if (draft <= DRAFT_7 &&
        rk_bytes_equal_text(rule->value->text, format_table[FORMAT_REGEX].name)) {
        rule->number = FORMAT_REGEX;
        return true;
    }
    for (uint32_t i = 0; i < FORMAT_REGEX; i++) {
        if (rk_bytes_equal_text(rule->value->text, format_table[i].name)) {
            rule->number = i;
            rule->patterns = new_pointers(compiler, 1);
            const bool is_ok =
                compiler->formats[i] != NULL ||
                compile_regexp(compiler, rule->value, rk_bytes_of(format_table[i].pattern),
                               &compiler->formats[i]);
            rule->patterns[0] = compiler->formats[i];
            return is_ok;
        }
    }
    return compiler_warn(compiler, rule->value, IGNORED_FORMAT);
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

/* In draft 4, `exclusiveMinimum: true` takes its bound from `minimum`, which precedes it in the keyword table. */
static bool compile_exclusive(struct compiler *compiler, const struct subschema *subschema,
                              struct rule *rule)
{
    const enum draft draft = subschema->scope->draft;
    const enum keyword inclusive =
        rule->keyword == KEYWORD_EXCLUSIVE_MINIMUM ? KEYWORD_MINIMUM : KEYWORD_MAXIMUM;
    const struct rule *bound = subschema_rule(subschema, inclusive);

    if (rule->value->kind != DOCUMENT_BOOLEAN || bound == NULL ||
        (draft != DRAFT_4 && draft != DRAFT_UNKNOWN)) {
        return compile_number(compiler, rule, SHAPE_NUMBER);
    }
    rule->keyword = compare_is_true(rule->value) ? rule->keyword : inclusive;
    rule->value = bound->value;
    return true;
}

static bool compile_types(struct compiler *compiler, struct rule *rule)
{
    const bool is_list = rule->value->kind == DOCUMENT_ARRAY && rule->value->count > 0;

    for (uint32_t i = 0; i < (is_list ? rule->value->count : 1); i++) {
        const struct document_node *name = is_list ? &rule->value->items[i] : rule->value;
        uint32_t type = name->kind == DOCUMENT_STRING ? 0 : TYPE_NAMES_COUNT;
        while (type < TYPE_NAMES_COUNT &&
               !rk_bytes_equal_text(name->text, keyword_type_names[type])) {
            type++;
        }
        if (type == TYPE_NAMES_COUNT) {
            return compiler_fail(compiler, name,
                                 "a type must be \"object\", \"array\", \"string\", \"integer\", "
                                 "\"number\", \"boolean\" or \"null\" (in quotes)");
        }
        if ((rule->number & 1U << type) != 0) {
            return compiler_fail(compiler, name, "the type is listed twice");
        }
        rule->number |= 1U << type;
    }
    return true;
}

static bool compile_enum(struct compiler *compiler, struct rule *rule)
{
    const size_t size = rule->value->count * sizeof(uint32_t);
    uint32_t *order = compare_sort(rule->value, compiler->budget);

    rule->order = memcpy(arena_alloc(&compiler->schema->arena, size), order, size);
    rk_heap_free(order);
    return true;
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
    case SHAPE_ARRAY: /* only annotations have this shape */
        break;
    case SHAPE_BOOLEAN:
        return expect(compiler, rule, rule->value->kind == DOCUMENT_BOOLEAN, "true or false");
    case SHAPE_STRING:
        return expect(compiler, rule, is_string, "a string");
    case SHAPE_NUMBER:
    case SHAPE_DIVISOR:
    case SHAPE_COUNT:
        return compile_number(compiler, rule, shape);
    case SHAPE_EXCLUSIVE:
        return compile_exclusive(compiler, subschema, rule);
    case SHAPE_NAMES:
        return expect(compiler, rule, is_array, "an array of property names") &&
               check_names(compiler, rule->value);
    case SHAPE_TYPES:
        return compile_types(compiler, rule);
    case SHAPE_ENUM:
        return expect(compiler, rule, is_array, "an array") && compile_enum(compiler, rule);
    case SHAPE_PATTERN:
        return expect(compiler, rule, is_string, "a string") && compile_pattern(compiler, rule);
    case SHAPE_FORMAT:
        return expect(compiler, rule, is_string, "a string") &&
               compile_format(compiler, subschema->scope->draft, rule);
    case SHAPE_REFERENCE:
        return expect(compiler, rule, is_string, "a quoted string such as \"#/$defs/NAME\"") &&
               compile_child(compiler, subschema->scope, rule);
    case SHAPE_DYNAMIC:
        return compiler_fail(compiler, rule->value,
                             "the dynamic reference \"%s\" cannot be enforced: use \"$ref\"",
                             keyword_table[rule->keyword].name);
    case SHAPE_SCHEMA:
        return compile_child(compiler, subschema->scope, rule);
    case SHAPE_SCHEMA_LIST:
        return expect(compiler, rule, is_list, "a non-empty array of schemas") &&
               compile_children(compiler, subschema->scope, rule);
    case SHAPE_SCHEMA_OR_LIST:
        return is_array ? compile_tuple(compiler, subschema, rule)
                        : compile_child(compiler, subschema->scope, rule);
    case SHAPE_SCHEMA_MAP:
    case SHAPE_DEPENDENCIES:
    case SHAPE_PATTERN_MAP:
        return expect(compiler, rule, is_object, "an object") &&
               compile_children(compiler, subschema->scope, rule) &&
               (shape != SHAPE_PATTERN_MAP || compile_key_patterns(compiler, rule));
    }
    return true;
}

static bool check_annotation(struct compiler *compiler, const struct document_member *member,
                             enum shape shape)
{
    const enum document_kind kind = shape == SHAPE_STRING  ? DOCUMENT_STRING
                                    : shape == SHAPE_ARRAY ? DOCUMENT_ARRAY
                                                           : DOCUMENT_BOOLEAN;

    return shape == SHAPE_ANY || member->value.kind == kind ||
           compiler_warn(compiler, &member->key, IGNORED_ANNOTATION);
}

/* If the member has an effect, adds it to the subschema's keywords and to `values`. */
static bool select_keyword(struct compiler *compiler, struct subschema *subschema,
                           const struct document_member *member,
                           const struct document_node **values)
{
    const enum keyword keyword = keyword_find(member->key.text);
    const enum draft draft = subschema->scope->draft;

    if (keyword == KEYWORDS_COUNT || !keyword_is_in_draft(keyword, draft)) {
        return compiler_warn(compiler, &member->key,
                             keyword == KEYWORDS_COUNT ? IGNORED_KEYWORD : IGNORED_IN_DRAFT);
    }
    if (keyword >= KEYWORD_COMMENT) {
        return check_annotation(compiler, member, keyword_table[keyword].shape);
    }
    if (draft <= DRAFT_7 && keyword != KEYWORD_REF && keyword_table[keyword].types != TYPES_NONE &&
        document_find(subschema->node, rk_bytes_of("$ref")) != NULL) {
        return compiler_warn(compiler, &member->key, IGNORED_NEXT_TO_REF);
    }
    subschema->keywords |= UINT64_C(1) << keyword;
    values[keyword] = &member->value;
    return true;
}

static bool compile_subschema(struct compiler *compiler, struct subschema *subschema)
{
    const struct document_node *node = subschema->node;
    const struct document_node *values[KEYWORDS_COUNT] = {0};

    compiler->file = subschema->outer->file;
    bool is_ok = node->count == 0 || reference_declare(compiler, subschema);
    for (uint32_t i = 0; is_ok && i < node->count; i++) {
        is_ok = compiler_spend(compiler, node, RULE_STEPS) &&
                select_keyword(compiler, subschema, &node->members[i], values);
    }
    subschema->rules = arena_alloc(&compiler->schema->arena,
                                   subschema_rules_count(subschema) * sizeof(struct rule));
    for (enum keyword keyword = 0; is_ok && keyword < KEYWORDS_COUNT; keyword++) {
        if (values[keyword] != NULL) {
            struct rule *rule = &subschema->rules[subschema_rule_index(subschema, keyword)];
            *rule = (struct rule){.keyword = keyword, .value = values[keyword]};
            is_ok =
                compile_rule(compiler, subschema, rule) && compiler_spend(compiler, rule->value, 0);
        }
    }
    return is_ok;
}

/* Resolving a reference can add subschemas, which can declare the target of another reference. A missing target is
 * therefore reported only after a whole pass has added nothing. */
static bool compile_all(struct compiler *compiler)
{
    struct subschema **queued = &compiler->schema->root;

    for (bool is_final = false;;) {
        struct subschema **const tail = compiler->tail;
        for (struct subschema *it = compiler->schema->root; it != NULL; it = it->next) {
            for (; *queued != NULL; queued = &(*queued)->next) {
                if (!compile_subschema(compiler, *queued)) {
                    return false;
                }
            }
            if (!reference_resolve(compiler, it, is_final)) {
                return false;
            }
        }
        if (is_final && compiler->tail == tail) {
            return true;
        }
        is_final = compiler->tail == tail;
    }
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
        compiler->file = subschema->scope->file;
        return compiler_fail(compiler, subschema->node,
                             "references are nested more than %d levels deep", SUBSCHEMA_DEPTH_MAX);
    }
    subschema->cycle_search = SUBSCHEMA_VISITING;
    for (uint32_t i = 0; i < subschema_rules_count(subschema); i++) {
        const struct rule *rule = &subschema->rules[i];
        for (uint32_t k = 0; applies_in_place(rule->keyword) && k < rule->children_count; k++) {
            struct subschema *child = rule->children[k];
            if (child != NULL && child->cycle_search == SUBSCHEMA_VISITING) {
                compiler->file = subschema->scope->file;
                return compiler_fail(
                    compiler, rule->value,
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

enum rk_status schema_compile(struct rk_bytes text, const struct schema_options *options,
                              struct schema_budget *budget, struct schema **ret,
                              struct schema_violation *violation)
{
    struct schema *schema = rk_heap_zalloc(1, sizeof(*schema));
    struct compiler compiler = {
        .schema = schema, .budget = budget, .violation = violation, .tail = &schema->root};

    if (options != NULL) {
        compiler.options = *options;
    }
    rk_buf_init(&schema->patterns, SIZE_MAX);
    bool is_ok = compiler_add_file(&compiler, text) && compile_all(&compiler);
    for (struct subschema *it = schema->root; is_ok && it != NULL; it = it->next) {
        is_ok = check_cycles(&compiler, it, 0);
    }
    compiler_done(&compiler);
    if (!is_ok) {
        violation->file = compiler.file;
        schema_free(schema);
        return report_status(violation);
    }
    *ret = schema;
    return RK_OK;
}
