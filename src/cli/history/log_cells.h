/* log_cells.h -- prints the table cells that `raftkv log`, `raftkv kv log` and `raftkv app log` share.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_HISTORY_LOG_CELLS_H
#define RK_CLI_HISTORY_LOG_CELLS_H

#include "cli/reply.h"

/* Unlike output_escaped(), this also escapes tabs, which separate the columns. */
void log_cells_text(FILE *file, struct rk_bytes text);
/* Prints a string field, or "-" if it is empty. */
void log_cells_field(FILE *file, const json_t *object, const char *name);
void log_cells_author(FILE *file, const json_t *version);
/* Appends an event of the cluster log as a part of a line. */
void log_cells_event(struct rk_buf *out, const json_t *event);
/* Prints the author and the message of a version, and ends the row. */
void log_cells_attribution(FILE *file, const json_t *version);

#endif
