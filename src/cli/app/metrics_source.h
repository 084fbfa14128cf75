/* metrics_source.h -- shows in `app status` what the instances of an app count as requests, or why they count nothing.
 *
 * Thread: the main one. */
#ifndef RK_CLI_APP_METRICS_SOURCE_H
#define RK_CLI_APP_METRICS_SOURCE_H

#include "cli/call.h"

/* Appends `label` and the report that most needs attention, if the leader has one. It may send a request. */
void app_metrics_describe(const struct cli *cli, const json_t *app, const char *label,
                          struct rk_buf *out);

#endif
