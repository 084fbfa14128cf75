/* settings_text.h -- reads and edits the NAME=VALUE lines of raftkv.conf and of environment files. A line may begin
 * with `export`, which an edit keeps.
 *
 * Thread: any; no state. */
#ifndef RK_CLI_SETTINGS_TEXT_H
#define RK_CLI_SETTINGS_TEXT_H

#include "base/buf.h"

enum { SETTINGS_TEXT_SIZE_MAX = 1 << 20 };

/* Copies the last value of `name`, without its quotes or comment. Returns false and stores "" if the value is missing,
 * empty or too long. */
bool settings_text_get(struct rk_bytes text, const char *name, char *ret, size_t ret_size);

/* Removes the lines that set `name`, and appends a new one unless `value` is NULL. `equals` is "=" or " = ". The value
 * is quoted if necessary, and must contain no single quote or line break. */
void settings_text_set(struct rk_buf *text, const char *name, const char *equals,
                       const char *value);

#endif
