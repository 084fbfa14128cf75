/* binding.c -- validates a document as Spring would bind it. It writes a copy with the schema's spelling of each name and
 * the schema's type for each value, and validates that. */
#include <stdlib.h>

#include "apps/convert.h"
#include "apps/json.h"
#include "apps/spring/property.h"
#include "base/array.h"
#include "base/equal.h"
#include "base/text/slice.h"
#include "schema/names.h"
#include "schema/report.h"
#include "schema/text.h"
#include "settings/quote.h"

enum { VALUE_STEPS = 16 };

struct binder {
    const struct schema *schema;
    struct schema_budget *budget;
    struct rk_buf names; /* struct document_node: those of the schema, sorted */
    struct schema_path path;
    struct arena arena;
    struct rk_buf out;
};

/* ---- the schema's names ---- */

static int name_compare(const void *a, const void *b)
{
    return spring_name_compare(((const struct document_node *)a)->text,
                               ((const struct document_node *)b)->text);
}

static bool sort_spend(struct schema_budget *budget, size_t count, struct rk_bytes name)
{
    return schema_budget_spend(budget, merger_sort_steps(count, 0) * (1 + name.size / 4));
}

static bool names_load(const struct schema *schema, struct schema_budget *budget,
                       struct rk_buf *ret, struct schema_violation *violation)
{
    const struct document_node *at = schema_find_nested_object(schema, budget);
    const char *problem =
        "a nested object would check nothing; name each setting in full, as in \"db.url\"";

    rk_buf_init(ret, SIZE_MAX);
    schema_list_names(schema, ret);
    struct document_node *names = (void *)ret->data;
    const size_t count = ret->size / sizeof(*names);
    for (size_t i = 0; i < count; i++) {
        (void)sort_spend(budget, count, names[i].text);
        if (names[i].text.size > SPRING_NAME_SIZE_MAX) {
            at = &names[i];
            problem = "a name must have at most 1024 bytes";
        }
    }
    if (budget->steps < 0) {
        report_exhausted_budget(violation, &(struct document_node){.line = 0});
        return false;
    }
    if (at == NULL && count > 0) {
        qsort(names, count, sizeof(*names), name_compare);
    }
    for (size_t i = 0; at == NULL && i < count; i++) {
        if (text_contains(names[i].text, "[0]")) {
            at = &names[i];
            problem = "a list is an array; describe it with \"items\"";
        } else if (i > 0 && name_compare(&names[i - 1], &names[i]) == 0 &&
                   !rk_bytes_equal(names[i - 1].text, names[i].text)) {
            at = &names[i];
            problem = "the schema has this name in two spellings; use one";
        }
    }
    if (at != NULL) {
        report_violation(violation, at, "schema", "with Spring's rules, %s", problem);
    }
    return at == NULL;
}

bool spring_schema_check(const struct schema *schema, struct schema_budget *budget,
                         struct schema_violation *violation)
{
    struct rk_buf names;
    const bool is_valid = names_load(schema, budget, &names, violation);

    rk_buf_done(&names);
    return is_valid;
}

/* Returns false if the schema does not have the name. */
static bool respell(const struct binder *it, struct rk_bytes *name)
{
    const struct document_node wanted = {.text = *name};
    const size_t count = it->names.size / sizeof(wanted);
    const struct document_node *found =
        count > 0 && sort_spend(it->budget, count, *name)
            ? bsearch(&wanted, it->names.data, count, sizeof(wanted), name_compare)
            : NULL;

    *name = found != NULL ? found->text : *name;
    return found != NULL;
}

/* ---- values ---- */

static void value_write(struct binder *it, const struct document_node *node);

static void item_write(struct binder *it, uint32_t index, const struct document_node *item)
{
    rk_buf_append_text(&it->out, index > 0 ? "," : "");
    it->path.steps[it->path.count++] = (struct schema_step){.is_item = true, .index = index};
    value_write(it, item);
    it->path.count--;
}

static bool boolean_write(struct binder *it, struct rk_bytes text)
{
    static const char *const words[] = {"true", "false", "yes", "no", "on", "off", "1", "0"};

    for (size_t i = 0; i < RK_COUNT_OF(words); i++) {
        if (text.size == strlen(words[i]) &&
            spring_name_compare(text, rk_bytes_of(words[i])) == 0) {
            rk_buf_append_text(&it->out, words[i % 2]);
            return true;
        }
    }
    return false;
}

static bool number_write(struct binder *it, const struct document_node *string)
{
    struct document *converted = convert_string(it->schema, &it->path, string, it->budget);
    const bool is_number = converted != NULL && document_root(converted)->kind == DOCUMENT_NUMBER;

    if (is_number) {
        app_json_node(&it->out, document_root(converted));
    }
    document_free(converted);
    return is_number;
}

/* Returns false, and writes nothing, if the scalar needs no conversion or Spring has none. */
static bool conversion_write(struct binder *it, const struct document_node *node)
{
    struct document_node string = {.kind = DOCUMENT_STRING, .text = node->text};
    const uint32_t kinds = schema_kinds_at(it->schema, &it->path, &string, it->budget);
    struct rk_bytes text = spring_trim(node->text);

    if ((kinds & 1U << node->kind) != 0 || schema_has_placeholder(node)) {
        return false;
    }
    if (((kinds & 1U << DOCUMENT_NUMBER) != 0 && number_write(it, &string)) ||
        ((kinds & 1U << DOCUMENT_BOOLEAN) != 0 && boolean_write(it, text))) {
        return true;
    }
    if ((kinds & 1U << DOCUMENT_STRING) != 0) {
        app_json_node(&it->out, &string);
    } else if ((kinds & 1U << DOCUMENT_ARRAY) != 0) {
        rk_buf_append_byte(&it->out, '[');
        for (uint32_t i = 0; text.size > 0; i++) {
            string.text = spring_item_take(&text);
            item_write(it, i, &string);
        }
        rk_buf_append_byte(&it->out, ']');
    } else if ((kinds & 1U << DOCUMENT_NULL) != 0 && text.size == 0) {
        rk_buf_append_text(&it->out, "null");
    } else {
        return false;
    }
    return true;
}

/* ---- objects ---- */

struct field {
    struct rk_bytes name;
    /* Its key is the rest of the name, and empty unless the field is nested. */
    struct document_member inner;
    uint32_t position;
    bool is_omitted;
};

static int by_position(const void *left, const void *right)
{
    return (int)((const struct field *)left)->position -
           (int)((const struct field *)right)->position;
}

static int by_name(const void *left, const void *right)
{
    const int order =
        text_compare(((const struct field *)left)->name, ((const struct field *)right)->name);

    return order != 0 ? order : by_position(left, right);
}

/* In a list, `args.limit` becomes `limit` in `args`, unless the schema has the full name. The app's profile need not be
 * declared. */
static struct field field_of(const struct binder *it, const struct document_node *object,
                             uint32_t position)
{
    const struct document_member *member = &object->members[position];
    struct field field = {
        .name = member->key.text, .inner.value = member->value, .position = position};
    struct rk_bytes rest = field.name;
    struct spring_part part;

    if (respell(it, &field.name)) {
        return field;
    }
    if (it->path.count == 0) {
        field.is_omitted = spring_name_take(&rest, "spring.profiles");
    } else if (spring_part_take(&rest, &part)) {
        field.name = part.text;
        (void)respell(it, &field.name);
        (void)text_take(&rest, ".");
        field.inner.key.text = rest;
    }
    return field;
}

/* Leaves one of the fields, which have the same name. It gets the nested ones as its members. */
static void fields_join(struct binder *it, struct field *fields, uint32_t count)
{
    struct document_member *members = arena_alloc(&it->arena, count * sizeof(*members));
    struct document_node object = {.kind = DOCUMENT_OBJECT, .members = members};

    for (uint32_t i = 0; i < count; i++) {
        fields[i].is_omitted |= i > 0;
        if (fields[i].inner.key.text.size > 0) {
            members[object.count++] = fields[i].inner;
        }
    }
    if (object.count > 0) {
        fields->inner.value = object;
    }
}

static void object_write(struct binder *it, const struct document_node *object)
{
    struct field *fields = arena_alloc(&it->arena, object->count * sizeof(*fields));
    const char *separator = "";

    for (uint32_t i = 0; i < object->count; i++) {
        fields[i] = field_of(it, object, i);
        (void)schema_budget_spend(it->budget,
                                  sizeof(*fields) + fields[i].name.size +
                                      merger_sort_steps(object->count, fields[i].name.size));
    }
    qsort(fields, object->count, sizeof(*fields), by_name);
    for (uint32_t first = 0, end = 0; first < object->count; first = end) {
        while (end < object->count && rk_bytes_equal(fields[end].name, fields[first].name)) {
            end++;
        }
        fields_join(it, fields + first, end - first);
    }
    qsort(fields, object->count, sizeof(*fields), by_position);
    rk_buf_append_byte(&it->out, '{');
    for (uint32_t i = 0; i < object->count; i++) {
        rk_buf_append_text(&it->out, it->path.count == 0 ? "\n" : "");
        if (!fields[i].is_omitted) {
            rk_buf_append_text(&it->out, separator);
            separator = ",";
            quote_json(&it->out, fields[i].name);
            rk_buf_append_byte(&it->out, ':');
            it->path.steps[it->path.count++] = (struct schema_step){.name = fields[i].name};
            value_write(it, &fields[i].inner.value);
            it->path.count--;
        }
    }
    rk_buf_append_byte(&it->out, '}');
}

static void value_write(struct binder *it, const struct document_node *node)
{
    const bool may_descend =
        it->path.count < DOCUMENT_DEPTH_MAX &&
        schema_budget_spend(
            it->budget, VALUE_STEPS + (node->kind == DOCUMENT_STRING ? node->text.size / 4 : 0));

    if (may_descend && node->kind == DOCUMENT_OBJECT) {
        object_write(it, node);
    } else if (may_descend && node->kind == DOCUMENT_ARRAY) {
        rk_buf_append_byte(&it->out, '[');
        for (uint32_t i = 0; i < node->count; i++) {
            item_write(it, i, &node->items[i]);
        }
        rk_buf_append_byte(&it->out, ']');
    } else if (!may_descend || !conversion_write(it, node)) {
        app_json_node(&it->out, node);
    }
}

enum rk_status spring_validate(const struct schema *schema, struct rk_bytes document,
                               struct schema_budget *budget, struct schema_violation *violation)
{
    struct binder it = {.schema = schema, .budget = budget};
    struct document *parsed = NULL;
    enum rk_status status =
        names_load(schema, budget, &it.names, violation)
            ? document_parse(document, DOCUMENT_JSON, budget, &parsed, violation)
            : report_status(violation);

    rk_buf_init(&it.out, SIZE_MAX); /* the budget limits its size */
    if (status == RK_OK) {
        value_write(&it, document_root(parsed));
        status = schema_validate_template(schema, rk_buf_bytes(&it.out), budget, violation);
    } else {
        violation->line = 0;
    }
    document_free(parsed);
    rk_buf_done(&it.out);
    rk_buf_done(&it.names);
    arena_done(&it.arena);
    return status;
}
