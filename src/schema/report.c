#include "schema/report.h"

#include <stdio.h>

#include "base/utf8.h"
#include "schema/pointer.h"

enum { ESCAPE_SIZE = sizeof("\\u0000") };

/* Writes the printable form of the first character of `text`, and returns the size of that character. */
static uint32_t escape(struct rk_bytes text, bool is_pointer, char ret[ESCAPE_SIZE])
{
    const uint32_t size = rk_utf8_size(text.data, text.size);
    const uint8_t first = text.data[0];

    if (size == 0 || first < 0x20 || first == 0x7f) {
        (void)snprintf(ret, ESCAPE_SIZE, "\\u%04x", first);
        return 1;
    }
    if (first == 0xc2 && text.data[1] < 0xa0) {
        (void)snprintf(ret, ESCAPE_SIZE, "\\u%04x", text.data[1]);
    } else if (is_pointer && (first == '~' || first == '/')) {
        memcpy(ret, first == '~' ? "~0" : "~1", sizeof("~0"));
    } else {
        memcpy(ret, text.data, size);
        ret[size] = '\0';
    }
    return size;
}

/* Appends to the string `to`. Once the string is nearly full, it gets an ellipsis and stops growing. */
static void append(char *to, size_t capacity, struct rk_bytes text, bool is_pointer)
{
    const size_t full_size = capacity - ESCAPE_SIZE - strlen("...");
    size_t size = strlen(to);

    while (text.size > 0 && size < full_size) {
        const uint32_t taken = escape(text, is_pointer, to + size);
        size += strlen(to + size);
        text.data += taken;
        text.size -= taken;
    }
    if (text.size > 0 && strcmp(to + size - strlen("..."), "...") != 0) {
        memcpy(to + size, "...", sizeof("..."));
    }
}

struct excerpt excerpt_of(struct rk_bytes text)
{
    struct excerpt excerpt = {""};

    append(excerpt.text, sizeof(excerpt.text), text, false);
    return excerpt;
}

void report_append_printable(char *to, size_t capacity, struct rk_bytes text)
{
    append(to, capacity, text, false);
}

void report_list(struct schema_violation *violation, const struct document_node *at,
                 const char *rule, const char *format, va_list arguments)
{
    char message[SCHEMA_MESSAGE_SIZE];

    (void)vsnprintf(message, sizeof(message), format, arguments);
    *violation = (struct schema_violation){.line = at->line, .column = at->column, .rule = rule};
    append(violation->message, sizeof(violation->message), rk_bytes_of(message), false);
}

void report_violation(struct schema_violation *violation, const struct document_node *at,
                      const char *rule, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    report_list(violation, at, rule, format, arguments);
    va_end(arguments);
}

void report_exhausted_budget(struct schema_violation *violation, const struct document_node *at)
{
    report_violation(violation, at, "limit",
                     "the input is too large or too complex to check within the work limit");
}

void report_path_key(struct schema_violation *violation, struct rk_bytes key)
{
    append(violation->path, sizeof(violation->path), rk_bytes_of("/"), false);
    append(violation->path, sizeof(violation->path), key, true);
}

void report_path_index(struct schema_violation *violation, uint32_t index)
{
    char digits[sizeof("4294967295")];

    (void)snprintf(digits, sizeof(digits), "%u", index);
    report_path_key(violation, rk_bytes_of(digits));
}

const struct document_node *report_path_child(struct schema_violation *violation,
                                              const struct document_node *parent, uint32_t index)
{
    if (parent->kind == DOCUMENT_ARRAY) {
        report_path_index(violation, index);
        return &parent->items[index];
    }
    report_path_key(violation, parent->members[index].key.text);
    return &parent->members[index].value;
}

void report_path_to(struct schema_violation *violation, const struct document_node *root,
                    const struct document_node *target)
{
    uint32_t route[DOCUMENT_DEPTH_MAX] = {0};
    const int count = pointer_find_route(root, target, route);
    const struct document_node *node = root;

    violation->path[0] = '\0';
    for (int i = 0; i < count; i++) {
        node = report_path_child(violation, node, route[i]);
    }
}

enum rk_status report_status(const struct schema_violation *violation)
{
    return strcmp(violation->rule, "limit") == 0 ? RK_TOO_LARGE : RK_INVALID;
}
