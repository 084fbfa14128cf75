/* expand.h -- turns a YAML, JSON, .env or .properties file into one key for each leaf.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SYNC_EXPAND_H
#define RK_CLI_SYNC_EXPAND_H

#include "base/buf.h"

enum { EXPAND_REASON_SIZE = 512 };

/* Receives one leaf. Returns NULL, or the reason why the leaf is rejected. */
typedef const char *expand_visit(void *context, struct rk_bytes key, struct rk_bytes value,
                                 uint32_t line);

struct expansion {
    struct rk_buf
        *key; /* initially the key of the whole file, with the extension; it is overwritten */
    expand_visit *visit;
    void *context;
    /* Set after an error. */
    uint32_t line;
    char reason[EXPAND_REASON_SIZE];
};

struct expand_format;

/* Returns the format that the file's extension indicates, or NULL. */
const struct expand_format *expand_format_of(const char *file_name);

/* Visits each leaf. Its key is the file's key without the extension, followed by the path of the leaf.
 * Returns false after the first error. */
bool expand(const struct expand_format *format, struct rk_bytes text, struct expansion *expansion);

#endif
