/* format.h -- the supported values of the `format` keyword. */
#ifndef RK_SCHEMA_FORMAT_H
#define RK_SCHEMA_FORMAT_H

#include <stdbool.h>

#include "base/bytes.h"

enum { FORMAT_REGEX = 11, FORMATS_COUNT };

struct format {
    const char *name;
    const char *pattern; /* NULL for FORMAT_REGEX */
    uint32_t size_max;   /* 0: unlimited */
    const char *example;
};

extern const struct format format_table[FORMATS_COUNT];

/* Checks the structure of a regular expression: its groups, classes and backslashes are complete, and each repetition
 * has an operand. Compiling it instead would reject valid expressions, such as those with backreferences. */
bool format_is_regex(struct rk_bytes text);

#endif
