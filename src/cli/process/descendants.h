/* descendants.h -- every process that the calling one has started, and all that those have.
 *
 * The caller is a subreaper (PR_SET_CHILD_SUBREAPER): whoever loses its parent becomes its child, so
 * that nobody gets lost, in whichever process group it is. A daemon does not count: a child that lost
 * its parent and is in another session than the caller.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_PROCESS_DESCENDANTS_H
#define RK_CLI_PROCESS_DESCENDANTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { DESCENDANTS_DAEMONS_MAX = 64 }; /* of more, the others count like anybody */

struct descendants {
    pid_t first; /* the child that was started; it is no daemon */
    /* Who is a daemon from now on, whoever loses its parent; `is_closed`: the list is made. */
    pid_t daemons[DESCENDANTS_DAEMONS_MAX];
    uint32_t daemons_count;
    bool is_closed;
};

/* Nobody becomes a daemon any more: those whose parents are about to be ended would look like one. */
void descendants_close(struct descendants *descendants);

/* Sends `signal` to each; 0: to none. Returns how many there are; who has ended is one until it is
 * waited for. */
uint32_t descendants_signal(const struct descendants *descendants, int signal);

#endif
