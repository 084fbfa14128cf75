/* rollout_events.h -- derives the events of `raftkv app watch` from successive states of an app.
 *
 * The list of apps has only the last rollout of each app. The leader's timeline supplies the cause of a wait, and the
 * outcomes of the rollouts that were followed by another one between two reads.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_ROLLOUT_EVENTS_H
#define RK_CLI_APP_ROLLOUT_EVENTS_H

#include "cli/reply.h"

/* Appends the events between two entries of the list of apps to the array `events`. `before` is NULL for a new app, and
 * may be `app` itself. Records the current wait in `app`, which must be the `before` of the next call. With `checks_wait`, it
 * asks the leader about an active rollout even if its state is unchanged. May send requests. */
void rollout_events_find(const struct cli *cli, const json_t *before, json_t *app, bool checks_wait,
                         json_t *events);

#endif
