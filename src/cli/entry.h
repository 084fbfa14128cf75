/* entry.h -- what the API says of a key, as a line for people: parts with a tab before each, control bytes
 * as '?', so that a value can neither break a line nor speak to a terminal.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_ENTRY_H
#define RK_CLI_ENTRY_H

#include <jansson.h>

#include "base/buf.h"

enum { ENTRY_LINE_SIZE_MAX = 5 << 20 }; /* of the greatest value and key, with every byte escaped */

/* Appends the text that `object` has under `name`; nothing where it has none. */
void entry_append_text(struct rk_buf *line, const json_t *object, const char *name);
/* Appends what its "Value" holds in base64; nothing where it has none. */
void entry_append_value(struct rk_buf *line, const json_t *object);

#endif
