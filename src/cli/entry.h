/* entry.h -- formats the fields of a key or an event as cells of a line. Each cell starts with a tab, and
 * output_append_safe() replaces its control characters.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_ENTRY_H
#define RK_CLI_ENTRY_H

#include <jansson.h>

#include "base/buf.h"

enum { ENTRY_LINE_SIZE_MAX = 5 << 20 }; /* the largest key and value, with every byte escaped */

/* Appends the string field `name`, if it exists. */
void entry_append_text(struct rk_buf *line, const json_t *object, const char *name);
/* Appends the decoded field "Value", if it exists. */
void entry_append_value(struct rk_buf *line, const json_t *object);

#endif
