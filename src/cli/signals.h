/* signals.h -- receives termination signals through a pollable descriptor (signalfd).
 *
 * Thread: the main one. */
#ifndef RK_CLI_SIGNALS_H
#define RK_CLI_SIGNALS_H

#include <signal.h>
#include <stdbool.h>

#include "base/status.h"

struct signals {
    int fd;          /* readable when a signal is pending */
    sigset_t before; /* the previous signal mask, for child processes */
};

/* Blocks SIGHUP, SIGINT, SIGQUIT and SIGTERM and queues them for signals_next(). Ignored signals stay
 * ignored. Errors: RK_IO (see errno); nothing is changed. */
RK_MUST_USE enum rk_status signals_take(struct signals *signals);
/* Like signals_take(), plus SIGUSR1 and SIGUSR2. */
RK_MUST_USE enum rk_status signals_take_with_user(struct signals *signals);
/* Like signals_take_with_user(), plus SIGWINCH and SIGTSTP. */
RK_MUST_USE enum rk_status signals_take_with_terminal(struct signals *signals);
void signals_give_back(struct signals *signals);

/* Returns the next pending signal, or 0. *ret_is_typed means that the terminal sent it, so the whole
 * process group has already received it. */
int signals_next(const struct signals *signals, bool *ret_is_typed);

/* Returns the number for a name such as "HUP" or "sigusr1", or 0 if the name is not supported. */
int signals_find(const char *name);

#endif
