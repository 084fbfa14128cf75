/* restart.h -- reports the changed settings that a reload cannot apply. Thread: any, unless noted. */
#ifndef RK_TLS_RESTART_H
#define RK_TLS_RESTART_H

#include "base/buf.h"
#include "tls/state.h"

/* Appends the names of those settings, separated by ", ". Returns false if it cannot read the configuration. */
typedef bool tls_restart_finder(const void *context, struct rk_buf *names);

/* Call this before other threads use `state`. `context` is borrowed. */
void tls_restart_set_finder(struct tls_state *state, tls_restart_finder *finder,
                            const void *context);

/* Call this after a reload. Logs the names, and appends them and a NUL to the empty `names`. They are "none" if no
 * setting needs a restart, and "unknown" if the finder fails. `state` may be NULL. Blocks on file I/O. */
void tls_restart_report(const struct tls_state *state, struct rk_buf *names);

enum { TLS_RESTART_NAMES_SIZE = 4096 }; /* enough for the names of all settings */

#endif
