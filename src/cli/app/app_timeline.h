/* app_timeline.h -- describes what an app's rollout waits for and what it has done, which only the leader knows.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_APP_TIMELINE_H
#define RK_CLI_APP_APP_TIMELINE_H

#include "cli/call.h"
#include "cli/reply.h"

/* Requests the timeline for the status `app`, and appends lines that each begin with a line break. It appends nothing if the app has
 * had no rollout, or the server has no timelines. */
void app_timeline_describe(const struct cli *cli, const json_t *app, struct rk_buf *out);

/* Adds the member Wait of the timeline to the JSON output of `status`, which has returned the status of an app. It does nothing
 * without --json, or if the timeline is unavailable. */
void app_timeline_attach(struct call *status);

/* Appends one line with the cause of the wait, and the advice if it needs a person. It appends nothing if the cause is unknown. */
void app_timeline_cause_describe(const struct cli *cli, const char *name, struct rk_buf *out);

#endif
