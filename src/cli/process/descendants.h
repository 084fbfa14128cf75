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
    pid_t first; /* the original child; never a daemon */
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

/* Sends `signal` to each descendant and returns their number, including zombies. Signal 0 only counts. */
uint32_t descendants_signal(const struct descendants *descendants, int signal);

#endif
