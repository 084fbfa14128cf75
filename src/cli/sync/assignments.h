/* assignments.h -- parsers for .env files and Java .properties files.
 *
 * Both accept a byte order mark, and LF, CRLF or CR at the end of a line.
 * Thread: any. Memory: rk_heap; assignments_done() frees.
 */
#ifndef RK_CLI_SYNC_ASSIGNMENTS_H
#define RK_CLI_SYNC_ASSIGNMENTS_H

#include "base/buf.h"

struct assignments {
    struct rk_bytes rest;
    uint32_t line; /* at which `rest` starts */
    /* The current assignment. */
    uint32_t start_line;
    struct rk_buf name;
    struct rk_buf value;
    const char *fault; /* static; NULL: no syntax error */
};

/* `text` is borrowed, and must be UTF-8 without NUL. */
void assignments_init(struct assignments *file, struct rk_bytes text);
void assignments_done(struct assignments *file);

/* Reads the next assignment. Returns false at the end of the file, or with file->fault after an error. */
typedef bool assignments_next(struct assignments *file);
bool assignments_next_env(struct assignments *file);
bool assignments_next_property(struct assignments *file);

#endif
