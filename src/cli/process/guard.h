/* guard.h -- runs a command and ends all that it has started when its time is over.
 *
 * The guard is a process of its own between this program and the command. So the end comes in time
 * whatever this program waits for, also when it was stopped or killed. It tells all descendants of the
 * command, in whichever process group they are (descendants.h).
 *
 * Thread: the main one. Times are those of rk_boottime_ms().
 */
#ifndef RK_CLI_PROCESS_GUARD_H
#define RK_CLI_PROCESS_GUARD_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/status.h"

struct guard {
    pid_t pid;
    int line; /* can be read once all has ended */
};

/* What becomes of the processes that a command leaves running when it ends by itself. */
enum guard_leftovers {
    GUARD_AWAIT,
    GUARD_END, /* SIGTERM a second later, SIGKILL after five more */
    GUARD_LEAVE,
};

struct guard_command {
    const char *what; /* raftkv's own command, for messages */
    char **argv;
    char **environment; /* NULL: this program's; argv[0] is looked for in this program's PATH */
    int input;          /* the descriptor that becomes its standard input */
    enum guard_leftovers leftovers;
};

/* What holds from now on. */
struct guard_order {
    int signal;          /* sent to all of them at once; 0: none */
    bool is_typed;       /* by the terminal, which has told them already */
    bool is_for_command; /* not for what that has started */
    uint64_t term_ms;    /* when they get SIGTERM; once they have, no order takes it back */
    uint64_t kill_ms;    /* when they get SIGKILL */
};

struct guard_report {
    int status;   /* the command's, as a shell says it: 126 and 127 when it could not be started */
    bool was_cut; /* term_ms came before the end */
};

/* Starts the command with the signal mask `mask`. Errors: RK_IO (errno): nothing was started. */
RK_MUST_USE enum rk_status guard_start(struct guard *guard, const struct guard_command *command,
                                       const sigset_t *mask, const struct guard_order *order);

void guard_tell(const struct guard *guard, const struct guard_order *order);

/* Whether guard_end() would return at once. */
bool guard_has_ended(const struct guard *guard);

/* Waits for the end of all. Errors: RK_UNKNOWN: the guard itself was killed, and with it the command;
 * what that had started may go on. */
RK_MUST_USE enum rk_status guard_end(struct guard *guard, struct guard_report *ret);

#endif
