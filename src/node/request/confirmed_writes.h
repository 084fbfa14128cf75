/* confirmed_writes.h -- a queue of writes that the leader may answer without a log entry.
 *
 * Such an answer is a linearizable read of the state. Each write therefore waits for a heartbeat round
 * that begins after its arrival and confirms the leadership. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_CONFIRMED_WRITES_H
#define RK_NODE_REQUEST_CONFIRMED_WRITES_H

#include "node/propose/pending.h"
#include "node/propose/proposals.h"
#include "node/request/reads.h"

enum {
    CONFIRMED_WRITES_MAX = 1 << 15,
    CONFIRMED_WRITES_TURN_MAX = 1024, /* handled in one iteration of the event loop */
};

struct queued_write {
    struct queued_write *next;
    struct origin origin;
    struct rk_buf frame;
    raft_term term;
    uint64_t round;
};

/* Zeroed, except for the two borrowed pointers. */
struct confirmed_writes {
    struct proposals *proposals;
    struct node_reads *reads;
    struct queued_write *first;
    struct queued_write *last;
    uint32_t count;
};

/* Takes over the frame. Errors: RK_BUSY; the frame stays the caller's. */
RK_MUST_USE enum rk_status confirmed_writes_add(struct confirmed_writes *queue,
                                                struct rk_buf *frame, struct origin origin);

/* Returns the first write if its heartbeat round has completed, otherwise NULL. Writes from a lost
 * leadership are rejected with RK_NOT_LEADER. Finish the write with one of the next two functions. */
struct queued_write *confirmed_writes_next(struct confirmed_writes *queue);
void confirmed_writes_propose(struct confirmed_writes *queue);
void confirmed_writes_answer(struct confirmed_writes *queue, struct sm_result *result);

/* Whether confirmed_writes_next() has work to do. */
bool confirmed_writes_are_due(const struct confirmed_writes *queue);

/* Rejects all writes with RK_NOT_LEADER. */
void confirmed_writes_stop(struct confirmed_writes *queue);

#endif
