/* separate.h -- sends the state in struct presence as separate registrations, reports and TTL updates.
 *
 * These requests repair a registration whose heartbeats are refused, and renew the TTL while a report is held back.
 *
 * Thread: the main one. Both functions return whether they succeeded. The response is in the instance's call. */
#ifndef RK_CLI_APP_RUN_SEPARATE_H
#define RK_CLI_APP_RUN_SEPARATE_H

#include "cli/app/run/presence.h"

/* Sends the registration and the report if they are due, and sets `is_refused`. */
bool separate_send_updates(struct presence *presence);
/* Updates the TTL check, and registers the instance if it is missing. */
bool separate_send_status(struct presence *presence);

#endif
