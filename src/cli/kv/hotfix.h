/* hotfix.h -- writes a key, and makes the change stable in its apps at once (--now).
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_HOTFIX_H
#define RK_CLI_KV_HOTFIX_H

#include "cli/call.h"

/* `write` is the unsent PUT or PATCH of the key. It is sent only if the hotfix is permitted, and is freed in any case. */
enum cli_exit hotfix_run(struct call write, const struct args *args);

#endif
