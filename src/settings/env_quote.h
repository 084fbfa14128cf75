/* env_quote.h -- writes a value of a .env file.
 *
 * The format has no standard. Shells, Docker Compose and the dotenv libraries of Python and Node.js agree only about plain words and
 * about quotes without escapes. Any other notation is written where the old value used it. A value that fits none of these gets the
 * escapes of a shell, and a warning. Thread: any. */
#ifndef RK_SETTINGS_ENV_QUOTE_H
#define RK_SETTINGS_ENV_QUOTE_H

#include "base/buf.h"
#include "settings/patch_listener.h"

/* Appends `value` as the replacement of `old`, which includes its quotes and is empty for a new variable.
 * Returns NULL, or why the value cannot be written. */
const char *env_quote(struct rk_buf *out, struct rk_bytes value, struct rk_bytes old,
                      const struct patch_listener *listener);

#endif
