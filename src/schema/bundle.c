/* bundle.c -- writes a compiled schema as one minified JSON document.
 *
 * Several files become the definitions "0", "1", ... of a new root. Every reference is rewritten as a JSON pointer
 * from that root, and identifiers are dropped, so the result does not depend on the names of the files.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/text/json_check.h"
#include "schema/compare.h"
#include "schema/compiled.h"
#include "schema/number.h"
#include "schema/pointer.h"
#include "schema/report.h"

/* A change to the value of a keyword. */
struct edit {
    const struct document_node *value;
    const struct subschema *target; /* target of a reference; NULL drops the keyword */
};

struct writer {
    const struct schema *schema;
    struct rk_buf *buf;
    struct schema_violation *violation;
    uint32_t file;
    struct rk_buf edits; /* sorted by `value` */
};

static int compare_edits(const void *a, const void *b)
{
    return compare_addresses(((const struct edit *)a)->value, ((const struct edit *)b)->value);
}

static const struct edit *find_edit(const struct writer *writer, const struct document_node *value)
{
    const struct edit key = {.value = value};

    return writer->edits.size == 0
               ? NULL
               : bsearch(&key, writer->edits.data, writer->edits.size / sizeof(key), sizeof(key),
                         compare_edits);
}

static bool fail(struct writer *writer, const struct document_node *at, const char *what)
{
    report_violation(writer->violation, at, "schema",
                     "cannot convert the schema to JSON: it has %s", what);
    writer->violation->file = writer->file;
    return false;
}

static void collect_edits(struct writer *writer)
{
    for (const struct subschema *it = writer->schema->root; it != NULL; it = it->next) {
        for (uint32_t i = 0; i < subschema_rules_count(it); i++) {
            const struct rule *rule = &it->rules[i];
            const struct edit edit = {rule->value,
                                      rule->keyword == KEYWORD_REF ? rule->children[0] : NULL};
            if (edit.target != NULL ||
                (rule->keyword >= KEYWORD_ID && rule->keyword <= KEYWORD_DYNAMIC_ANCHOR)) {
                rk_buf_append(&writer->edits, &edit, sizeof(edit));
            }
        }
    }
    if (writer->edits.size > 0) {
        qsort(writer->edits.data, writer->edits.size / sizeof(struct edit), sizeof(struct edit),
              compare_edits);
    }
}

static bool contains_edit(const struct writer *writer, const struct document_node *node)
{
    for (uint32_t i = 0; i < node->count; i++) {
        if (contains_edit(writer, node->kind == DOCUMENT_ARRAY ? &node->items[i]
                                                               : &node->members[i].value)) {
            return true;
        }
    }
    return find_edit(writer, node) != NULL;
}

/* A YAML alias, or a reference into a constant, can give one node two meanings. An edit would change one of them. */
static bool check_edits(struct writer *writer)
{
    for (const struct subschema *it = writer->schema->root; it != NULL; it = it->next) {
        for (uint32_t i = 0; i < subschema_rules_count(it); i++) {
            const struct rule *rule = &it->rules[i];
            const struct edit *edit =
                rule->keyword == KEYWORD_REF ? find_edit(writer, rule->value) : NULL;
            const bool is_data = rule->keyword == KEYWORD_CONST || rule->keyword == KEYWORD_ENUM;
            if ((edit != NULL && edit->target != rule->children[0]) ||
                (is_data && contains_edit(writer, rule->value))) {
                writer->file = it->scope->file;
                return fail(writer, rule->value, "a reference or identifier with two meanings");
            }
        }
    }
    return true;
}

/* rk_json_bytes() also escapes <, > and &, which would enlarge descriptions that contain HTML. */
static void write_string(struct rk_buf *buf, struct rk_bytes text)
{
    rk_buf_append_byte(buf, '"');
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        char escape[sizeof("\\u0000")];
        if (byte == '"' || byte == '\\' || byte == '\n') {
            rk_buf_append_byte(buf, '\\');
            rk_buf_append_byte(buf, byte == '\n' ? 'n' : byte);
        } else if (byte < ' ') {
            (void)snprintf(escape, sizeof(escape), "\\u%04x", byte);
            rk_buf_append_text(buf, escape);
        } else {
            rk_buf_append_byte(buf, byte);
        }
    }
    rk_buf_append_byte(buf, '"');
}

/* YAML has notations that JSON lacks, such as 0x1F and +.5. */
static bool write_number(struct writer *writer, const struct document_node *node)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct rk_json_fault fault;
    struct rk_bytes json;
    struct number number;

    if (rk_json_check(node->text, 1, &json, &fault) == RK_OK) {
        rk_buf_append(writer->buf, json.data, json.size);
        return true;
    }
    number_parse(node->text, &budget, &number);
    if (number.class != NUMBER_FINITE) {
        return fail(writer, node, "a number that is not finite");
    }
    rk_buf_append_text(writer->buf, number.sign < 0 ? "-" : number.sign == 0 ? "0" : "");
    for (uint32_t i = 0; i < number.count; i++) {
        rk_buf_append_u64(writer->buf, number.digits[i]);
    }
    if (number.exponent != 0) {
        rk_buf_append_byte(writer->buf, 'e');
        rk_buf_append_i64(writer->buf, number.exponent);
    }
    return true;
}

static void write_reference(struct writer *writer, const struct subschema *target)
{
    const struct document_node *node = writer->schema->files[target->scope->file].root->node;
    uint32_t route[DOCUMENT_DEPTH_MAX] = {0};
    const int count = pointer_find_route(node, target->node, route);

    rk_buf_append_text(writer->buf, "\"#/definitions/");
    rk_buf_append_u64(writer->buf, target->scope->file);
    for (int i = 0; i < count; i++) {
        pointer_append_step(writer->buf, node, route[i]);
        node =
            node->kind == DOCUMENT_ARRAY ? &node->items[route[i]] : &node->members[route[i]].value;
    }
    rk_buf_append_byte(writer->buf, '"');
}

static bool write_node(struct writer *writer, const struct document_node *node);

static bool write_children(struct writer *writer, const struct document_node *node)
{
    const bool is_array = node->kind == DOCUMENT_ARRAY;
    const char *separator = "";

    rk_buf_append_byte(writer->buf, is_array ? '[' : '{');
    for (uint32_t i = 0; i < node->count && !writer->buf->overflowed; i++) {
        const struct document_node *child = is_array ? &node->items[i] : &node->members[i].value;
        const struct edit *edit = find_edit(writer, child);
        if (edit != NULL && edit->target == NULL) {
            continue;
        }
        rk_buf_append_text(writer->buf, separator);
        separator = ",";
        if (!is_array) {
            write_string(writer->buf, node->members[i].key.text);
            rk_buf_append_byte(writer->buf, ':');
        }
        if (edit != NULL) {
            write_reference(writer, edit->target);
        } else if (!write_node(writer, child)) {
            return false;
        }
    }
    rk_buf_append_byte(writer->buf, is_array ? ']' : '}');
    return true;
}

static bool write_node(struct writer *writer, const struct document_node *node)
{
    switch (node->kind) {
    case DOCUMENT_NULL:
        rk_buf_append_text(writer->buf, "null");
        break;
    case DOCUMENT_BOOLEAN:
        rk_buf_append_text(writer->buf, compare_is_true(node) ? "true" : "false");
        break;
    case DOCUMENT_STRING:
        write_string(writer->buf, node->text);
        break;
    case DOCUMENT_NUMBER:
        return write_number(writer, node);
    case DOCUMENT_ARRAY:
    case DOCUMENT_OBJECT:
        return write_children(writer, node);
    }
    return true;
}

static bool write_files(struct writer *writer)
{
    collect_edits(writer);
    if (!check_edits(writer)) {
        return false;
    }
    rk_buf_append_text(writer->buf, "{\"$ref\":\"#/definitions/0\",\"definitions\":{");
    for (; writer->file < writer->schema->files_count; writer->file++) {
        rk_buf_append_text(writer->buf, writer->file == 0 ? "\"" : ",\"");
        rk_buf_append_u64(writer->buf, writer->file);
        rk_buf_append_text(writer->buf, "\":");
        if (!write_node(writer, writer->schema->files[writer->file].root->node)) {
            return false;
        }
    }
    rk_buf_append_text(writer->buf, "}}");
    return true;
}

enum rk_status schema_bundle(const struct schema *schema, struct rk_buf *buf,
                             struct schema_violation *violation)
{
    struct writer writer = {.schema = schema, .buf = buf, .violation = violation};

    rk_buf_init(&writer.edits, SIZE_MAX); /* at most one for each rule */
    const bool is_ok =
        schema->refers_to_files ? write_files(&writer) : write_node(&writer, schema->root->node);
    rk_buf_done(&writer.edits);
    return is_ok ? RK_OK : RK_INVALID;
}
