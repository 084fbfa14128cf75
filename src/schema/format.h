/* format.h -- the supported values of the `format` keyword. Each is enforced by a regular expression. */
#ifndef RK_SCHEMA_FORMAT_H
#define RK_SCHEMA_FORMAT_H

#include <stdint.h>

enum { FORMATS_COUNT = 11 };

struct format {
    const char *name;
    const char *pattern;
    uint32_t size_max; /* 0: unlimited */
    const char *example;
};

extern const struct format format_table[FORMATS_COUNT];

#endif
