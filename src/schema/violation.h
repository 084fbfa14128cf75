/* violation.h -- the position at which a document or a schema was rejected, and the reason. */
#ifndef RK_SCHEMA_VIOLATION_H
#define RK_SCHEMA_VIOLATION_H

#include <stdint.h>

enum { SCHEMA_PATH_SIZE = 256, SCHEMA_MESSAGE_SIZE = 384 };

/* `path` and `message` are NUL-terminated UTF-8 without control characters. They may contain property names from the
 * document and values from the schema, but never a value from the document. */
struct schema_violation {
    uint32_t line;   /* from 1 */
    uint32_t column; /* from 1, in characters */
    uint32_t file;   /* in a schema: 0 for the main file, else the number from options.load */
    /* Static text: a JSON Schema keyword, "syntax", "limit" (see RK_TOO_LARGE), or "schema" (the schema is invalid). */
    const char *rule;
    char path[SCHEMA_PATH_SIZE]; /* JSON pointer; "" for the root; ends with "..." if truncated */
    char message[SCHEMA_MESSAGE_SIZE];
};

#endif
