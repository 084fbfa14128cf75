/* app_timeline.h -- describes what an app's rollout waits for and what it has done, which only the leader knows.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_APP_TIMELINE_H
#define RK_CLI_APP_APP_TIMELINE_H

#include "cli/reply.h"

/* Requests the timeline for the status `app`, and appends lines that each begin with a line break. It appends nothing if the app has
 * had no rollout, or the server has no timelines. */
void app_timeline_describe(const struct cli *cli, const json_t *app, struct rk_buf *out);

#endif
