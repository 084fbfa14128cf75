/* waits.h -- reads that wait for a change of what they read (contract 1.7). They wait here, beside the
 * state machine, as memory only; an HTTP loop hears of one when its answer is due.
 *
 * Such a read is linearizable from its beginning: the node asks for a read index first, like for any read,
 * and what it has applied since then is a state of a moment before the answer. So a change of the leader
 * leaves those that wait alone; only when there is none for as long as any request waits for one, they are
 * told, so that whoever watches a lock is not left in the dark.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_WAITS_H
#define RK_NODE_REQUEST_WAITS_H

#include "base/deadlines.h"
#include "node/common/client_request.h"
#include "node/common/completions.h"
#include "node/common/context.h"

struct waits {
    struct completions *completions; /* borrowed */
    struct sm_watch_set *set;
    struct deadlines deadlines;
    struct deadlines judged;          /* those with a token, the longest unjudged first */
    const struct omap_node *acl_rows; /* of the published root, as the next */
    raft_index acl_index;
    struct client_request *first; /* of those that need a leader */
    uint64_t leaderless_since_ms; /* UINT64_MAX: there is one */
};

void waits_open(struct waits *waits, struct completions *completions);
void waits_close(struct waits *waits); /* nobody waits any more (asserted) */

/* A read that is as fresh as was asked for: answered now, or when what it reads has changed. */
void waits_add(struct waits *waits, struct client_request *request);
/* The client of request->given_up has gone: both come back, in any order. */
void waits_give_up(struct waits *waits, struct client_request *request);
/* `root` is what readers see from now on. */
void waits_published(struct waits *waits, const struct sm_root *root);

/* Answers those whose change or time has come, some of them: true, there are more. */
RK_MUST_USE bool waits_turn(struct waits *waits, const struct node_context *context);
uint64_t waits_deadline_ms(const struct waits *waits, const struct node_context *context);
void waits_stop(struct waits *waits); /* all are answered with what is there */

#endif
