/* report.h -- fills in a `struct schema_violation`. */
#ifndef RK_SCHEMA_REPORT_H
#define RK_SCHEMA_REPORT_H

#include <stdarg.h>

#include "schema/document.h"

struct excerpt {
    char text[72];
};

/* Returns the start of `text` with control characters escaped. A truncated excerpt ends with "...". */
struct excerpt excerpt_of(struct rk_bytes text);
/* The same, for a longer excerpt: appends it to the string `to`, which has room for `capacity` bytes. */
void report_append_printable(char *to, size_t capacity, struct rk_bytes text);

/* Sets the position, the rule and the message, and empties the path. The arguments must be valid UTF-8. */
void report_list(struct schema_violation *violation, const struct document_node *at,
                 const char *rule, const char *format, va_list arguments)
    __attribute__((format(printf, 4, 0)));
void report_violation(struct schema_violation *violation, const struct document_node *at,
                      const char *rule, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void report_exhausted_budget(struct schema_violation *violation, const struct document_node *at);

/* Append one step to the path. */
void report_path_key(struct schema_violation *violation, struct rk_bytes key);
void report_path_index(struct schema_violation *violation, uint32_t index);
/* Appends the step to an item or member of `parent`, and returns that child's value. */
const struct document_node *report_path_child(struct schema_violation *violation,
                                              const struct document_node *parent, uint32_t index);

/* Sets the path to the one that leads from `root` to `target`, which is a value or a key in that tree. */
void report_path_to(struct schema_violation *violation, const struct document_node *root,
                    const struct document_node *target);

/* RK_TOO_LARGE for the rule "limit", and RK_INVALID for all others. */
enum rk_status report_status(const struct schema_violation *violation);

#endif
