/* hotfix.h -- writes a key, and makes the change stable in its apps at once (--now).
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_HOTFIX_H
#define RK_CLI_KV_HOTFIX_H

#include "cli/call.h"

#define HOTFIX_HEADER "X-Raftkv-Hotfix: true"

/* Returns the request that lists the apps of the key. Pass it to hotfix_permit() before the write, which has HOTFIX_HEADER,
 * and to hotfix_send() after it. `document` is that of a patch, or 0. */
struct call hotfix_begin(const struct cli *cli, const struct args *args, bool is_patch);
enum cli_exit hotfix_permit(struct call *call);
enum cli_exit hotfix_send(struct call *listing, const struct args *args,
                          const struct client_request *write, uint32_t document);

/* All of these steps. `write` is the unsent PUT of the key. It is sent only if the hotfix is permitted, and is freed in any case. */
enum cli_exit hotfix_run(struct call write, const struct args *args);

#endif
