/* report.h -- sends the state in struct presence, as a report or as a heartbeat.
 *
 * A heartbeat replaces four requests: the check of the owner, the TTL update, the report and the wait for a version. It never
 * registers the instance, because two runs with the same ID hand the registration over themselves (instance.h).
 *
 * Thread: the main one. The response is in the instance's call. */
#ifndef RK_CLI_APP_RUN_REPORT_H
#define RK_CLI_APP_RUN_REPORT_H

#include "cli/app/run/presence.h"

enum beat_result {
    BEAT_COUNTED,
    BEAT_NEW_OFFER, /* counted, and the feed is out of date */
    BEAT_FAILED,    /* for a cause that may pass */
    BEAT_REFUSED,   /* for example, the registration is not this run's */
};

bool report_send(struct presence *presence);
/* Waits up to `wait_ms` for an offer other than that of the feed. */
enum beat_result report_beat(struct presence *presence, uint64_t wait_ms);
/* Returns the Retry-After of the last response, up to a minute, or 0 unless its status is 429. */
uint64_t report_retry_after_ms(const struct presence *presence);

#endif
