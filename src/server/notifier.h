/* notifier.h -- sends readiness, status and watchdog notifications to systemd; see sd_notify(3).
 *
 * Without NOTIFY_SOCKET in the environment, nothing is sent. No call blocks.
 *
 * Thread: the main thread. */
#ifndef RK_SERVER_NOTIFIER_H
#define RK_SERVER_NOTIFIER_H

#include "http/loops.h"
#include "node/node.h"

/* Call once, before loading the data. The socket is never closed. Disables the watchdog until the first
 * report. An unusable NOTIFY_SOCKET only causes a warning. */
void notifier_start(void);

/* Call when all listeners are up, and then every second. Reports READY, even without a quorum, and a
 * status line that matches /healthz and /readyz. Pings the watchdog unless the node loop, the disk or an
 * HTTP loop is stuck. A failed notification is retried in the next call. */
void notifier_report(struct node *node, const struct http_loops *loops);

/* Reports the start of a graceful shutdown. */
void notifier_stopping(void);

/* Sets the final status line before the process exits. Control characters become spaces. */
void notifier_ended(const char *status);

#endif
