/* descendants.h -- finds and signals all descendants of the calling process.
 *
 * The caller must be a subreaper (PR_SET_CHILD_SUBREAPER), so that orphans in any process group are
 * reparented to it. Daemons are excluded. A daemon is an orphan in a different session than the caller.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROCESS_DESCENDANTS_H
#define RK_CLI_PROCESS_DESCENDANTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { DESCENDANTS_DAEMONS_MAX = 64 }; /* further daemons count as normal descendants */

struct descendants {
    const char *what;   /* the raftkv subcommand, for messages */
    pid_t first;        /* the original child; never a daemon */
    pid_t helper;       /* a child that does not count, or 0 */
    pid_t spared_group; /* a process group that gets no signals, or 0 */
    bool was_refused;   /* a process could not be signaled */
    /* The fixed list of daemons, valid once is_closed is set. */
    pid_t daemons[DESCENDANTS_DAEMONS_MAX];
    uint32_t daemons_count;
    bool is_closed;
};

/* Freezes the list of daemons, so that processes orphaned by the coming shutdown are not mistaken for
 * them. */
void descendants_close(struct descendants *descendants);
/* The same, but treats all current children as daemons. */
void descendants_exclude_present(struct descendants *descendants);

/* Sends `signal` to one of them. Prints the first refusal, as for a process that sudo has started. */
void descendants_signal_one(struct descendants *descendants, pid_t pid, int signal);
/* Sends `signal` to each descendant and returns their number, including zombies. Signal 0 only counts. */
uint32_t descendants_signal(struct descendants *descendants, int signal);

#endif
