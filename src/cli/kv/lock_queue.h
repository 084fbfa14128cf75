/* lock_queue.h -- waits for a lock in the cluster's queue.
 *
 * The session keeps its place for as long as one of its requests is open at a node that works. The request is therefore
 * repeated before it ends, and whenever the command has moved on to another node. Like a proxy's, it says which index it follows.
 * Otherwise an earlier request could take the place over when its frozen node wakes up, and lose it at once.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). Memory: a zeroed struct is ready for use, and
 * lock_queue_leave() frees. */
#ifndef RK_CLI_KV_LOCK_QUEUE_H
#define RK_CLI_KV_LOCK_QUEUE_H

#include "cli/kv/lock.h"
#include "cli/pending.h"

struct lock_queue {
    struct pending pending;
    char session[LOCK_ID_SIZE]; /* that of the open requests */
    uint64_t sent_ms;           /* of the newest request */
    uint64_t repeat_ms;         /* when to repeat the request */
    uint64_t skips_count;       /* that of the nodes when the request was sent */
    uint64_t retry_ms;          /* when to try a queue that has refused; 0 while it is in use */
    uint64_t index;             /* the last that a response had in PROXY_QUEUE_HEADER */
    char header[64];            /* which the requests have too */
};

/* Waits for lock->key for a few seconds at most, so that the caller can renew the session. After LOCK_NO the session keeps its place
 * until `until_ms`, provided that the caller soon calls again. If the queue refuses the session, acts as lock_take(). */
enum lock_answer lock_queue_take(struct lock_queue *queue, struct lock *lock, uint64_t until_ms);

/* Whether the last lock_queue_take() used the queue. If not, the caller must wait before the next one. */
bool lock_queue_is_used(const struct lock_queue *queue);

/* Ends the session's place, if it has one. */
void lock_queue_leave(struct lock_queue *queue);

#endif
