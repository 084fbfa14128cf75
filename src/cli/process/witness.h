/* witness.h -- finds out whether a signal was sent to the caller's whole process group.
 *
 * The receiver of a signal cannot tell. The witness is an idle child in that group, in which such signals stay pending. It runs
 * cat(1), because a process of raftkv's own would also get the signals of `pkill raftkv`, which the group does not.
 *
 * Thread: the main one, which must block the signals in question. */
#ifndef RK_CLI_PROCESS_WITNESS_H
#define RK_CLI_PROCESS_WITNESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* A zeroed struct has no process, and witnesses nothing. That is also the result of any failure. */
struct witness {
    pid_t pid;
    int input;        /* the process exits when this is closed */
    uint64_t signals; /* witnessed and not yet taken; bit 0 is signal 1 */
};

void witness_start(struct witness *witness);
void witness_stop(struct witness *witness);

/* Whether the group has got `signal` since the last call for it. May wait 20 ms, and may replace the process. */
bool witness_take(struct witness *witness, int signal);

#endif
