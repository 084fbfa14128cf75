/* outage_lines.h -- writes the log lines about services that go down or return and about lost locks, at a limited rate.
 * They never quote a check's output, a key, or a session's name, which often contains a key. Thread: the node thread. */
#ifndef RK_NODE_STATUS_OUTAGE_LINES_H
#define RK_NODE_STATUS_OUTAGE_LINES_H

#include "registry/read.h"
#include "statemachine/losses.h"

enum { OUTAGE_LINES_MAX = 200, OUTAGE_LINES_PERIOD_MS = 60000 }; /* for each event */
enum outage_event { OUTAGE_SERVICE_DOWN, OUTAGE_SERVICE_UP, OUTAGE_LOCKS_LOST, OUTAGE_EVENTS };

/* Starts zeroed. */
struct outage_lines {
    uint64_t period_end_ms;
    uint64_t counts[OUTAGE_EVENTS]; /* in this period, including the lines that were left out */
};

/* The instance that was the last to fail or the first to return. */
struct outage_reason {
    const char *cause;
    uint32_t status; /* of an HTTP response, or 0 */
    uint64_t wall_ms;
    char host[REGISTRY_NAME_SIZE_MAX + 1];
    char instance[REGISTRY_NAME_SIZE_MAX + 1];
    char check[REGISTRY_CHECK_ID_SIZE_MAX + 1];
};

/* Sets the cause, the status and the check from a critical check. */
void outage_reason_set_check(struct outage_reason *reason, const struct registry_item *check);
/* Returns the Unix time of the last entry in `root`. Without a journal or key history, it is the current time. */
uint64_t outage_wall_ms(const struct sm_root *root);

void outage_lines_service(struct outage_lines *lines, enum outage_event event, const char *service,
                          const struct outage_reason *reason);
void outage_lines_sessions(struct outage_lines *lines, const struct sm *sm);
/* At the end of a period, reports how many lines were left out. */
void outage_lines_turn(struct outage_lines *lines, uint64_t now_ms);

#endif
