#include "schema/explain.h"

#include <stdio.h>

#include "schema/format.h"
#include "schema/report.h"

enum { LIST_SIZE_MAX = 160 };

/* Twice the final size, so that only report_list() truncates it. */
struct message {
    char text[2 * SCHEMA_MESSAGE_SIZE];
};

__attribute__((format(printf, 2, 3))) static void add(struct message *message, const char *format,
                                                      ...)
{
    const size_t size = strlen(message->text);
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(message->text + size, sizeof(message->text) - size, format, arguments);
    va_end(arguments);
}

static void add_value(struct message *message, const struct document_node *value)
{
    if (value->kind == DOCUMENT_ARRAY || value->kind == DOCUMENT_OBJECT) {
        add(message, "the %s on line %u of the schema", keyword_type_names[value->kind],
            value->line);
    } else if (value->kind == DOCUMENT_STRING) {
        add(message, "\"%s\"", excerpt_of(value->text).text);
    } else {
        add(message, "%s", value->kind == DOCUMENT_NULL ? "null" : excerpt_of(value->text).text);
    }
}

static void add_enum(struct message *message, const struct document_node *values)
{
    uint32_t i = 0;

    add(message, "%s", values->count > 0 ? "must be one of " : "the schema allows no value here");
    for (; i < values->count && strlen(message->text) < LIST_SIZE_MAX; i++) {
        add(message, "%s", i > 0 ? ", " : "");
        add_value(message, &values->items[i]);
    }
    if (i < values->count) {
        add(message, " and %u more", values->count - i);
    }
}

static void add_types(struct message *message, uint32_t types, const struct document_node *node)
{
    const char *separator = "expected ";

    for (uint32_t type = TYPE_NAMES_COUNT; type-- > 0;) {
        if ((types & 1U << type) != 0) {
            add(message, "%s%s", separator, keyword_type_names[type]);
            separator = " or ";
        }
    }
    add(message, ", found %s", keyword_type_names[node->kind]);
    if ((types & TYPES_STRING) != 0 &&
        (node->kind == DOCUMENT_NUMBER || node->kind == DOCUMENT_BOOLEAN)) {
        add(message, "; quote the value to make it a string");
    }
}

/* For the keywords whose message is a phrase followed by the keyword's value. */
static bool add_comparison(struct message *message, const struct rule *rule)
{
    static const char *const phrases[KEYWORDS_COUNT] = {
        [KEYWORD_CONST] = "must be",
        [KEYWORD_MINIMUM] = "must be at least",
        [KEYWORD_EXCLUSIVE_MINIMUM] = "must be greater than",
        [KEYWORD_MAXIMUM] = "must be at most",
        [KEYWORD_EXCLUSIVE_MAXIMUM] = "must be less than",
        [KEYWORD_MULTIPLE_OF] = "must be a multiple of",
        [KEYWORD_PATTERN] = "must match the pattern",
    };

    if (phrases[rule->keyword] == NULL) {
        return false;
    }
    add(message, "%s ", phrases[rule->keyword]);
    add_value(message, rule->value);
    return true;
}

static void add_size(struct message *message, const struct failure *failure)
{
    static const char *const units[][2] = {
        [DOCUMENT_STRING] = {"characters", "character"},
        [DOCUMENT_ARRAY] = {"items", "item"},
        [DOCUMENT_OBJECT] = {"properties", "property"},
    };
    const uint32_t bound = failure->rule->number;

    add(message, "must have at %s %u %s, but has %u",
        failure->numbers[0] < bound ? "least" : "most", bound, units[failure->at->kind][bound == 1],
        failure->numbers[0]);
}

static void add_cause(struct message *message, const struct failure *failure)
{
    const struct rule *rule = failure->rule;

    switch ((int)rule->keyword) {
    case KEYWORD_TYPE:
        add_types(message, failure->numbers[0], failure->at);
        break;
    case KEYWORD_ENUM:
        add_enum(message, rule->value);
        break;
    case KEYWORD_FORMAT:
        add(message, "must be a valid %s, such as \"%s\"", format_table[rule->number].name,
            format_table[rule->number].example);
        break;
    case KEYWORD_CONTAINS:
        add(message, "must contain an item that matches \"contains\" on line %u of the schema",
            rule->value->line);
        break;
    case KEYWORD_MIN_CONTAINS:
    case KEYWORD_MAX_CONTAINS:
        add(message, "the number of items that match \"contains\" must be at %s %u, but is %u",
            rule->keyword == KEYWORD_MIN_CONTAINS ? "least" : "most", rule->number,
            failure->numbers[0]);
        break;
    case KEYWORD_UNIQUE_ITEMS:
        add(message, "items must be unique, but item %u equals item %u", failure->numbers[1],
            failure->numbers[0]);
        break;
    case KEYWORD_REQUIRED:
        add(message, "the required property \"%s\" is missing",
            excerpt_of(failure->detail->text).text);
        break;
    case KEYWORD_DEPENDENCIES:
    case KEYWORD_DEPENDENT_REQUIRED:
        add(message, "the property \"%s\" is required when \"%s\" is present",
            excerpt_of(failure->detail->text).text,
            excerpt_of(rule->value->members[failure->numbers[0]].key.text).text);
        break;
    case KEYWORD_ONE_OF:
        add(message, "must match exactly one alternative, but matches alternatives %u and %u",
            failure->numbers[0], failure->numbers[1]);
        break;
    case KEYWORD_NOT:
        add(message, "must not match \"not\" on line %u of the schema", rule->value->line);
        break;
    default:
        if (!add_comparison(message, rule)) {
            add_size(message, failure);
        }
    }
}

void explain_failure(const struct failure *failure, const struct document_node *root,
                     struct schema_violation *violation)
{
    struct message message = {""};
    const struct document_node *node = root;

    if (failure->rule != NULL && !failure->is_forbidden) {
        add(&message, "%s", failure->is_name ? "invalid property name: " : "");
        add_cause(&message, failure);
    } else if (failure->is_name) {
        add(&message, "the property \"%s\" is not allowed", excerpt_of(failure->at->text).text);
    } else {
        add(&message, "the schema allows no value here");
    }
    if (failure->choice != NULL) {
        add(&message, " (in the closest alternative of \"%s\")",
            keyword_table[failure->choice->keyword].name);
    }
    report_violation(violation, failure->at,
                     failure->rule != NULL ? keyword_table[failure->rule->keyword].name : "false",
                     "%s", message.text);
    for (uint32_t i = failure->depth; i-- > 0;) {
        node = report_path_child(violation, node, failure->route[i]);
    }
}
