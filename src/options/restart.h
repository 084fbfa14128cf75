/* restart.h -- finds the settings that have changed in the configuration file and that only a restart applies.
 *
 * Thread: any. */
#ifndef RK_OPTIONS_RESTART_H
#define RK_OPTIONS_RESTART_H

#include "base/buf.h"

/* A tls_restart_finder (tls/restart.h). `context` is the struct options of the start, as options_load() filled it. */
bool options_restart_find(const void *context, struct rk_buf *names);

#endif
